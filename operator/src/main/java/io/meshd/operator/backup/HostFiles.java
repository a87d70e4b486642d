package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.NearMisses;
import io.meshd.config.Origin;
import io.meshd.config.Overrides;
import io.meshd.config.Problem;
import io.meshd.config.RenewedKeys;
import io.meshd.config.Setting;
import io.meshd.config.TrustStore;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.FileText;
import io.meshd.identity.Identity;
import io.meshd.identity.IdentityFile;
import io.meshd.identity.Parsed;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.EndedAccess;
import io.meshd.trust.KeySuccession;
import io.meshd.trust.NarrowedAccess;
import io.meshd.trust.TrustFile;
import io.meshd.trust.TrustMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The files of all networks of a host, in memory. */
public final class HostFiles {
    /** A full trust directory, and the other files. */
    static final int FILES_MAX = 20_000;
    /** A restore holds two such sets in a heap of 64 MiB. */
    private static final int PACKED_BYTES_MAX = 16 << 20;
    /** The histories of large meshes must not take the room of keys and decisions. */
    private static final int HISTORY_BYTES_MAX = 3 << 20;
    /** Marks a backup of a version that lists each untrusted device. Only archives have this file. */
    static final BackupPath FORMAT = BackupPath.state("", "backup_format");

    final NavigableMap<BackupPath, SavedFile> files = new TreeMap<>();
    /** The files whose content is missing, each with a message. */
    final NavigableMap<BackupPath, String> unread = new TreeMap<>();
    /** Those beside the configuration of a home in one directory, which are none of its files. */
    final List<String> nearMisses = new ArrayList<>();
    private long packedBytes;
    private long historyBytes;

    HostFiles() {}

    HostFiles copy() {
        HostFiles copy = new HostFiles();
        copy.files.putAll(files);
        copy.unread.putAll(unread);
        copy.nearMisses.addAll(nearMisses);
        return copy;
    }

    /** Returns a copy for an archive of the host as it is now. */
    HostFiles withFormat(Instant now) throws IOException {
        HostFiles copy = copy();
        copy.files.put(FORMAT, new SavedFile("2\n".getBytes(UTF_8), now, false));
        return copy;
    }

    boolean hasFormat() {
        return files.containsKey(FORMAT);
    }

    void add(BackupPath path, SavedFile file) throws FileException {
        if (path.isHistory()) {
            historyBytes += file.packedSize();
            if (historyBytes > HISTORY_BYTES_MAX) {
                addUnread(path, path + " is too large for a backup");
                return;
            }
        }
        files.put(path, file);
        count(path, file.packedSize());
    }

    void addUnread(BackupPath path, String message) throws FileException {
        unread.put(path, message);
        count(path, message.length());
    }

    private void count(BackupPath path, int bytes) throws FileException {
        packedBytes += path.name().length() + bytes;
        if (packedBytes > PACKED_BYTES_MAX || files.size() + unread.size() > FILES_MAX) {
            throw new FileException("a backup holds at most " + FILES_MAX + " files, and 16 MiB after compression: "
                    + "move other programs' files out of the directories of meshd");
        }
    }

    /** Fails if an essential file is missing. Returns a warning for each other one. */
    List<String> requireComplete() throws FileException {
        for (Map.Entry<BackupPath, String> one : unread.entrySet()) {
            if (one.getKey().isEssential()) {
                throw new FileException(one.getValue());
            }
        }
        return Stream.concat(unread.values().stream().map(message -> "a file is left out: " + message),
                Stream.concat(nearMisses.stream(), nearMisses(BackupPath.config("")))
                        .map(name -> "meshd does not read " + name + ": if it has this host's settings, they belong in "
                                + "meshd.toml"))
                .toList();
    }

    /** The files that were probably meant to be this one. */
    private Stream<String> nearMisses(BackupPath right) {
        return NearMisses.of(right.name(), files.containsKey(right)).stream()
                .map(name -> new BackupPath(right.network(), right.isState(), name))
                .filter(files::containsKey)
                .map(BackupPath::toString);
    }

    /** The first network, whose name is empty, and the additional ones that have a configuration. */
    public List<String> networks() {
        return Stream
                .concat(Stream.of(""), files.keySet().stream().filter(BackupPath::isConfig).map(BackupPath::network))
                .distinct().toList();
    }

    /** The text of a state file; empty if there is none. */
    String state(String network, String name) {
        SavedFile file = files.get(BackupPath.state(network, name));
        return file == null ? "" : new String(file.content(), UTF_8);
    }

    /** Changes a state file, if these files or those of {@code other} have it. */
    void replaceState(String network, String name, String text, HostFiles other) throws IOException {
        BackupPath path = BackupPath.state(network, name);
        SavedFile file = other.files.getOrDefault(path, files.get(path));
        if (file != null) {
            files.put(path, file.with(text));
        }
    }

    /** The text of the {@link TrustMemory}, with the decisions for which it had no room. */
    String decisions(String network) {
        return state(network, BackupPath.DECISIONS) + "\n" + state(network, "decisions.unsaved");
    }

    boolean hasValidConfig(String network) throws IOException {
        try {
            Config _ = config(network);
            return files.containsKey(BackupPath.config(network));
        } catch (ConfigException _) {
            return false;
        }
    }

    Config config(String network) throws ConfigException, IOException {
        SavedFile file = files.get(BackupPath.config(network));
        return new ConfigLoader(BackupPath.home(Home.system(), network), null, Overrides.NONE)
                .parse(file == null ? new byte[0] : file.content());
    }

    /** The settings that the configuration file has, as far as they are valid. */
    Map<String, String> settings(String network) throws IOException {
        Config config = readableConfig(network);
        return config == null
                ? Map.of()
                : config.settings().stream().filter(one -> one.origin() instanceof Origin.File)
                        .collect(Collectors.toMap(Setting::key, one -> one.value().toString(), (first, _) -> first));
    }

    private @Nullable Config readableConfig(String network) throws IOException {
        try {
            return config(network);
        } catch (ConfigException e) {
            return e.partial();
        }
    }

    /** The valid trust files of a network. */
    Map<BackupPath, AuthorizedKey> trust(String network) {
        Map<BackupPath, AuthorizedKey> entries = new TreeMap<>();
        files.forEach((path, file) -> {
            if (path.network().equals(network) && path.isTrustFile()
                    && AuthorizedKey.parse(TrustStore.name(Path.of(path.name())),
                            file.text()) instanceof Parsed.Valid(AuthorizedKey entry)) {
                entries.put(path, entry);
            }
        });
        return entries;
    }

    /**
     * Adds the last trust files of peers that have no entry now. They go to the daemon's directory, because the daemon
     * could have written what they come from.
     */
    void addLastFiles(String network, List<TrustFile> last, Instant now) throws IOException {
        KeySuccession renewals = renewals(network);
        Set<PublicKey> present = peers(network).stream().map(entry -> renewals.present(EndedAccess.key(entry)))
                .collect(Collectors.toSet());
        for (TrustFile file : last) {
            String name = BackupPath.TRUST + "/" + file.entry().key().name();
            BackupPath path = BackupPath.state(network, name + ".pub");
            if (!present.contains(renewals.present(file.key()))) {
                for (int number = 2; files.containsKey(path); number++) {
                    path = BackupPath.state(network, name + "-" + number + ".pub");
                }
                files.put(path, new SavedFile(file.text().getBytes(UTF_8), now, true));
            }
        }
    }

    /** The peers in the trust files and in the configuration. */
    List<AuthorizedKey> peers(String network) throws IOException {
        return Stream.concat(trust(network).values().stream(), configured(network).stream()).toList();
    }

    List<AuthorizedKey> configured(String network) throws IOException {
        Config config = readableConfig(network);
        return config == null ? List.of() : config.allowedPeers().stream().map(TrustEntry::key).toList();
    }

    /** Takes the operator's configurations and trust files out of the state, in which all files of one folder were put. */
    void separate() {
        for (BackupPath path : List.copyOf(files.keySet())) {
            BackupPath ofOperator = new BackupPath(path.network(), false, path.name());
            if (!ofOperator.isExtra()) {
                files.put(ofOperator, files.remove(path));
            }
        }
        networks().forEach(this::moveAdmitted);
    }

    /** For the files of a home in one directory. The package's daemon can change only those in its own directory. */
    void moveAdmitted(String network) {
        trust(network).forEach((path, entry) -> {
            if (!path.isState() && isAdmitted(path, entry)) {
                files.put(BackupPath.state(network, path.name()), files.remove(path));
                String name = BackupPath.TRUST + "/" + entry.pskFile();
                SavedFile secret = files.get(new BackupPath(network, false, name));
                if (secret != null) {
                    files.put(BackupPath.state(network, name), secret);
                }
            }
        });
    }

    /** Whether the daemon has written this trust file for the administrators. */
    boolean isAdmitted(BackupPath path, AuthorizedKey entry) {
        return described(path, entry).origin() != null;
    }

    private TrustFile described(BackupPath path, AuthorizedKey entry) {
        return TrustFile.of(new TrustEntry(entry, ""), Objects.requireNonNull(files.get(path)).text());
    }

    /** What the trust files and the configuration of a network grant. */
    NarrowedAccess.Side grants(String network) throws IOException {
        Config config = readableConfig(network);
        return new NarrowedAccess.Side(decisions(network),
                Stream.concat(trust(network).entrySet().stream().map(one -> described(one.getKey(), one.getValue())),
                        configured(network).stream().map(entry -> TrustFile.of(new TrustEntry(entry, ""), "")))
                        .toList(),
                config == null ? ServiceRules.ALL : config.policy().accept());
    }

    /** The host's key in a network; null if it is missing or damaged. */
    @Nullable
    PublicKey key(String network) throws IOException {
        NamedFile named = NamedFile.identity(this, network);
        SavedFile file = named == null
                ? files.get(BackupPath.state(network, BackupPath.IDENTITY))
                : named.content(this);
        byte[] text = file == null ? null : FileText.utf8(file.content()).orNull();
        Identity identity = text == null ? null : IdentityFile.parse(text).orNull();
        if (identity == null) {
            return null;
        }
        PublicKey key = identity.publicKey();
        identity.destroy();
        return key;
    }

    KeySuccession renewals(String network) {
        return RenewedKeys.parse(state(network, "renewed_keys").lines().toList());
    }

    /** The host's name in a network; null if the files do not have it. */
    @Nullable
    String name(String network) throws IOException {
        String configured = settings(network).get("node.name");
        return configured != null
                ? configured
                : TrustMemory.seenNames(state(network, BackupPath.DECISIONS)).get(key(network));
    }

    /** The host with its key in a network, for messages. */
    String describe(String network) throws IOException {
        PublicKey key = key(network);
        return Objects.requireNonNullElse(name(network), "the host")
                + (key == null ? "" : " (" + key.fingerprint() + ")")
                + (network.isEmpty() ? "" : " in the network " + network);
    }

    /** The host with its key and its additional networks, for messages. */
    public String describe() throws IOException {
        List<String> more = networks().stream().skip(1).toList();
        return describe("") + (more.isEmpty()
                ? ""
                : " with the network" + (more.size() == 1 ? " " : "s ") + String.join(", ", more));
    }

    /** Whether a network has other hosts. */
    public boolean hasMembers(String network) throws IOException {
        return peers(network).stream().anyMatch(AuthorizedKey.Member.class::isInstance);
    }

    /** Fails unless a daemon can start with the keys and configurations. */
    void requireUsable() throws IOException {
        for (String network : networks()) {
            String expected;
            try {
                expected = config(network).node().fingerprint();
            } catch (ConfigException e) {
                Problem first = e.problems().getFirst();
                throw (IOException) new FileException("the configuration is invalid: " + new Problem(
                        Path.of(BackupPath.config(network).toString()), first.line(), first.key(), first.message()))
                        .initCause(e);
            }
            PublicKey key = key(network);
            NamedFile named = NamedFile.identity(this, network);
            BackupPath usual = BackupPath.state(network, BackupPath.IDENTITY);
            if (key == null && (network.isEmpty() || named != null || files.containsKey(usual))) {
                throw new FileException(
                        "the host's key " + (named == null ? usual : named.value()) + " is missing or damaged"
                                + nearMisses(usual).findFirst()
                                        .map(name -> ". If " + name + " has it, rename that file")
                                        .orElse(""));
            }
            // A directory has no checksum, and decisions that are cut off lack the latest removals.
            String decisions = state(network, BackupPath.DECISIONS);
            if (!decisions.isEmpty() && (!decisions.endsWith("\n") || decisions.contains("\0"))) {
                throw new FileException(BackupPath.state(network, BackupPath.DECISIONS) + " is damaged or truncated. "
                        + "If you have no good copy, move that file away: a member then sends the decisions");
            }
            if (key != null && expected != null && !expected.equals(key.fingerprint())) {
                throw new FileException("the key of " + describe(network) + " is not the one in node.fingerprint");
            }
        }
    }
}
