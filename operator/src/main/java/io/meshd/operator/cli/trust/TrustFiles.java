package io.meshd.operator.cli.trust;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.IdentityStore;
import io.meshd.config.Setup;
import io.meshd.config.TrustReading;
import io.meshd.config.TrustStore;
import io.meshd.config.WrittenKeys;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.StrictModes;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.TrustReport;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.FileText;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.OwnKey;
import io.meshd.trust.TrustFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads, checks and changes the trust files of one home, for commands. */
public final class TrustFiles {
    private static final String SUFFIX = ".pub";
    /** Enough for a key line with comments. */
    private static final int FILE_BYTES_MAX = 512 * 1024;

    private final Home home;
    private final Config config;
    private final PublicKey self;
    private final TrustStore store;
    private final Instant now;
    /** The operator's trust files by the names of the peers; null until first needed. */
    private @Nullable Map<String, Path> byName;
    /** The trust before this command changes it; null until first needed. */
    private @Nullable Trust former;

    TrustFiles(Home home, Config config, PublicKey self, Instant now) {
        this(home, config, self, Setup.store(home, config, self), now);
    }

    private TrustFiles(Home home, Config config, PublicKey self, TrustStore store, Instant now) {
        this.home = home;
        this.config = config;
        this.self = self;
        this.store = store;
        this.now = now;
    }

    /** Reads the trust. This host's key is a placeholder if the identity cannot be read; see {@link #withOwnKey}. */
    public static TrustFiles of(Invocation invocation) throws CommandException, ConfigException, IOException {
        Config config = invocation.config();
        Path path = config.node().identityPath();
        PublicKey self = Setup.NOBODY;
        if (Files.isReadable(path)) {
            Identity identity = IdentityStore.load(path);
            self = identity.publicKey();
            identity.destroy();
        }
        return new TrustFiles(invocation.home(), config, self, invocation.environment().clock().instant());
    }

    /**
     * Reads the trust for a command that changes nothing. If this user may not read all trust files, asks the running
     * daemon.
     */
    static TrustFiles toLook(Invocation invocation) throws CommandException, ConfigException, IOException {
        TrustFiles files = of(invocation);
        if (files.home.trustDirectories().stream()
                .allMatch(directory -> Files.isReadable(directory) || Files.notExists(directory))) {
            return files;
        }
        try {
            List<TrustEntry> entries = invocation.daemon()
                    .ask(ControlRequest.Simple.TRUST_ENTRIES, TrustReport.class).entries();
            return new TrustFiles(files.home, files.config, files.self, new TrustStore(List.of(), entries,
                    files.config.policy().accept(), files.config.self(files.self)), files.now);
        } catch (NotRunningException | ControlException _) {
            return files;
        }
    }

    /** The same files for a command that prints this host's key or addresses. */
    TrustFiles withOwnKey(Invocation invocation) throws CommandException, ConfigException, IOException {
        return self.equals(Setup.NOBODY) ? new TrustFiles(home, config, OwnKey.readOrCreate(invocation), now) : this;
    }

    /** Whether this is the key of this node. */
    boolean isOwn(PublicKey key) {
        return key.equals(self);
    }

    /** Reads the present trust. */
    public TrustReading read() {
        return store.read(now);
    }

    /** The configuration and trust with which this node would run now. */
    ComparedSetup side() {
        return new ComparedSetup(config, read().trust(), self);
    }

    /** Returns all entries, including expired ones. */
    public List<TrustEntry> entries() {
        return store.entries();
    }

    /** The port rules for peers without rules of their own. */
    ServiceRules forAll() {
        return config.policy().accept();
    }

    /** The moment that decides which entries have expired. */
    Instant now() {
        return now;
    }

    /**
     * Returns the file for a name, or where to create it. An existing file can have another spelling, such as
     * "Beta.PUB".
     */
    Path file(String name) {
        if (byName == null) {
            Map<String, Path> files = new HashMap<>();
            TrustStore.files(home.operatorTrust(), _ -> true).forEach(file -> files.merge(TrustStore.name(file), file,
                    (one, other) -> String.valueOf(one.getFileName()).equals(TrustStore.name(one) + SUFFIX)
                            ? one
                            : other));
            byName = files;
        }
        return byName.getOrDefault(name, home.operatorTrust().resolve(name + SUFFIX));
    }

    /**
     * Adds to an entry the preshared key and the introducer option of the file that it replaces, so that they are not
     * lost.
     */
    AuthorizedKey.Member keeping(AuthorizedKey.Member entry) throws IOException {
        Path file = file(entry.name());
        // Parse the file directly: an entry keeps its preshared key option even if the file with that key is missing.
        String text = Files.isRegularFile(file) && Files.isReadable(file)
                ? FileText.of(StrictModes.read(file, FILE_BYTES_MAX)).orNull()
                : null;
        return text != null && AuthorizedKey.parse(entry.name(), text).orNull() instanceof AuthorizedKey.Member before
                && before.key().equals(entry.key())
                        ? new AuthorizedKey.Member(entry.name(), entry.key(), entry.prefixes(), entry.traffic(),
                                entry.relay(), before.introducer() || entry.introducer(), entry.expires(), entry.seed(),
                                before.pskFile(), entry.comment())
                        : entry;
    }

    /**
     * Returns the port rules that apply to a peer before this command changes its trust; null if it has none of its
     * own. If the key is not trusted now, for example because its trust has expired, they are what all its entries with
     * port rules allow.
     */
    @Nullable
    ServiceRules accept(TunnelKey key) {
        if (former == null) {
            former = read().trust();
        }
        TrustedPeer peer = former.peer(key);
        if (peer != null) {
            return peer.entry().traffic().accept();
        }
        return entries().stream().map(TrustEntry::key).filter(entry -> entry.tunnelKey().equals(key))
                .map(entry -> entry.traffic().accept()).filter(Objects::nonNull).reduce(ServiceRules::and).orElse(null);
    }

    /** The present entry of a WireGuard device; null if there is none with this name. */
    AuthorizedKey.@Nullable Stock device(String name) {
        return entries().stream().map(TrustEntry::key).filter(entry -> entry.name().equals(name))
                .filter(AuthorizedKey.Stock.class::isInstance).map(AuthorizedKey.Stock.class::cast).findFirst()
                .orElse(null);
    }

    /** The present entry of a WireGuard device; null if it is not trusted under this name and key. */
    AuthorizedKey.@Nullable Stock device(String name, TunnelKey key) {
        return entries().stream().map(TrustEntry::key).filter(entry -> entry.name().equals(name))
                .filter(AuthorizedKey.Stock.class::isInstance).map(AuthorizedKey.Stock.class::cast)
                .filter(entry -> entry.tunnelKey().equals(key)).findFirst().orElse(null);
    }

    /** Returns the first of these entries that has the key of this node; null if none has. */
    public static AuthorizedKey.@Nullable Member member(List<TrustEntry> entries, PublicKey key) {
        return entries.stream().map(TrustEntry::key).filter(AuthorizedKey.Member.class::isInstance)
                .map(AuthorizedKey.Member.class::cast).filter(member -> member.key().equals(key)).findFirst()
                .orElse(null);
    }

    /** Returns the prefixes that a key is already trusted with. */
    List<Prefix> prefixes(PublicKey key) {
        return entries().stream().map(TrustEntry::key).filter(entry -> entry.tunnelKey().equals(key.tunnelKey()))
                .findFirst().map(AuthorizedKey::prefixes).orElse(List.of());
    }

    /**
     * Adds to an entry everything that its key is already trusted with, under its present name. An expiry stays,
     * also one in the past.
     *
     * @throws CommandException if two prefixes of the peer would have the same addresses on this host
     */
    AuthorizedKey.Member adding(AuthorizedKey.Member entry) throws CommandException, IOException {
        AuthorizedKey.Member before = member(entries(), entry.key());
        if (before == null) {
            return keeping(entry);
        }

        List<PrefixMapping> mappings = new ArrayList<>(entry.traffic().mappings());
        before.traffic().mappings().stream()
                .filter(old -> mappings.stream().noneMatch(mapping -> mapping.there().equals(old.there())))
                .forEach(mappings::add);
        int metric = entry.traffic().metric() == 0 ? before.traffic().metric() : entry.traffic().metric();
        List<Prefix> prefixes = Stream.of(before.prefixes(), replacedAddresses(before, entry), entry.prefixes())
                .flatMap(List::stream).distinct().toList();
        TrafficOptions traffic = store.described(Objects.requireNonNull(present(entry.key()))).former()
                .restored(new TrafficOptions(mappings, metric, entry.traffic().accept()), before, prefixes);
        String as = TrafficArguments.as(traffic);
        if (as != null
                && PrefixMapping.parseList(as, prefixes) instanceof Parsed.Invalid<List<PrefixMapping>> invalid) {
            throw CommandException.usage("this does not fit the present options of " + before.name() + ": "
                    + invalid.message() + ": choose other addresses with --as");
        }
        return new AuthorizedKey.Member(before.name(), entry.key(), prefixes, traffic,
                before.relay() || entry.relay(), before.introducer() || entry.introducer(),
                entry.expires() == null ? before.expires() : entry.expires(),
                entry.seed() == null ? before.seed() : entry.seed(),
                before.pskFile(), before.comment());
    }

    /** Returns the derived addresses that the first prefix of a family would take from the peer. */
    private List<Prefix> replacedAddresses(AuthorizedKey before, AuthorizedKey.Member added) {
        return config.tun().deriveFrom().of(added.key()).stream()
                .filter(address -> before.prefixes().stream().noneMatch(prefix -> isSameFamily(prefix, address))
                        && added.prefixes().stream().anyMatch(prefix -> isSameFamily(prefix, address))
                        && added.prefixes().stream().noneMatch(prefix -> prefix.contains(address)
                                && !prefix.isDefaultRoute()))
                .map(address -> Prefix.around(address, address.bits())).toList();
    }

    private static boolean isSameFamily(Prefix prefix, IpAddress address) {
        return prefix.address().isV6() == address.isV6();
    }

    /**
     * The result of writing entries.
     *
     * @param refused the reasons by the names of refused entries
     * @param notes   notes for the operator about derived addresses that another peer owns
     */
    record Written(Map<String, String> refused, List<Trust.Note> notes) {}

    /**
     * Checks an entry as {@link #check} does, then writes its file. An existing entry with the same name and key is
     * replaced.
     *
     * @return notes for the operator
     */
    List<Trust.Note> write(AuthorizedKey entry) throws CommandException, IOException {
        List<Trust.Note> notes = check(entry);
        writeFile(entry);
        return notes;
    }

    /** Writes the entries that contradict no others. All must have different names. */
    Written write(Collection<? extends AuthorizedKey> entries) throws IOException {
        Written checked = check(entries, null);
        for (AuthorizedKey entry : entries) {
            if (!checked.refused.containsKey(entry.name())) {
                writeFile(entry);
            }
        }
        return checked;
    }

    /** Whether the daemon wrote this entry, so that it follows the administrators. */
    boolean isDaemons(TrustEntry entry) {
        return store.described(entry).origin() != null;
    }

    /** The entry of a host that counts, the operator's own before the daemon's; null if it has none. */
    @Nullable
    TrustEntry present(PublicKey key) {
        return entries().stream()
                .filter(entry -> entry.key() instanceof AuthorizedKey.Member member && member.key().equals(key))
                .min(Comparator.comparing((TrustEntry entry) -> entry.isExpired(now)).thenComparing(this::isDaemons))
                .orElse(null);
    }

    /** Checks an entry that is to {@link #replace} the present one of its host; returns notes for the operator. */
    List<Trust.Note> checkChange(AuthorizedKey.Member entry, TrustEntry present) throws CommandException {
        if (!entry.name().equals(present.key().name())) {
            if (path(present) == null) {
                throw CommandException.failed(present.key().name()
                        + " is trusted by the configuration: change its name in " + present.source());
            }
            if (Files.exists(file(entry.name()))) {
                throw CommandException.usage(file(entry.name()) + " exists already: choose another name, or run `meshd "
                        + "untrust " + entry.name() + "` first");
            }
        }
        return check(entry, path(present) == null ? null : present);
    }

    /** Replaces the present entry of a host. A file of the daemon remains one, so that a removal still applies. */
    void replace(AuthorizedKey.Member entry, TrustEntry present) throws IOException {
        Path before = path(present);
        Path file = target(entry, present);
        TrustFile changed = store.described(present).changed(entry, config.tun().deriveFrom());
        if (before != null && isDaemons(present)) {
            if (!before.equals(file)) {
                AtomicFile.rename(before, file.getFileName());
            }
            AtomicFile.write(file, changed.text(), Access.PUBLIC);
            return;
        }
        writeFile(entry, new TrustFile(changed.entry(), null, null, changed.former()).text());
        // In this order, the key is trusted all the time.
        if (before != null && !before.equals(file)) {
            AtomicFile.delete(before);
        }
    }

    /** Where {@link #replace} writes. */
    Path target(AuthorizedKey.Member entry, TrustEntry present) {
        Path before = path(present);
        if (before == null || !isDaemons(present)) {
            return file(entry.name());
        }
        return entry.name().equals(present.key().name()) ? before : before.resolveSibling(entry.name() + SUFFIX);
    }

    /** Replaces the entry in this file, and keeps its comments, because the daemon may need them. */
    void rewrite(Path file, AuthorizedKey entry) throws IOException {
        TrustFile before = store.described(new TrustEntry(entry, file.toString()));
        if (before.origin() != null && entry instanceof AuthorizedKey.Member member) {
            AtomicFile.write(file, before.renewed(member, config.tun().deriveFrom()).text(), Access.PUBLIC);
            return;
        }
        String comments = FileText.of(StrictModes.read(file, FILE_BYTES_MAX)).orThrow().lines()
                .filter(line -> line.strip().startsWith("#")).map(line -> line + "\n").collect(Collectors.joining());
        AtomicFile.write(file, comments + entry.text(), Access.PUBLIC);
    }

    private void writeFile(AuthorizedKey entry) throws IOException {
        writeFile(entry, entry.text());
    }

    private void writeFile(AuthorizedKey entry, String text) throws IOException {
        AtomicFile.makeDirectory(home.operatorTrust(), home.access());
        AtomicFile.write(file(entry.name()), text, Access.PUBLIC);
    }

    /**
     * Checks an entry against all others and against this node.
     *
     * @throws CommandException with status 2 if the entry contradicts another
     */
    List<Trust.Note> check(AuthorizedKey entry) throws CommandException {
        return check(entry, null);
    }

    List<Trust.Note> check(AuthorizedKey entry, @Nullable TrustEntry replaced) throws CommandException {
        Written checked = check(List.of(entry), replaced);
        String why = checked.refused.get(entry.name());
        if (why != null) {
            throw CommandException.usage(why);
        }
        return checked.notes;
    }

    private Written check(Collection<? extends AuthorizedKey> wanted, @Nullable TrustEntry replaced) {
        Map<String, AuthorizedKey> bySource = new LinkedHashMap<>();
        wanted.forEach(entry -> bySource.put(file(entry.name()).toString(), entry));
        List<TrustEntry> present = entries().stream().filter(entry -> !entry.equals(replaced)).toList();
        // An entry that the daemon wrote for one of these keys no longer counts when the operator writes one.
        List<TrustEntry> both = new ArrayList<>(present);
        bySource.forEach((source, entry) -> both.add(new TrustEntry(entry, source)));
        Set<TrustEntry> overruled = new HashSet<>(store.overruled(both, Instant.MIN));
        Map<String, String> refused = new LinkedHashMap<>();
        List<TrustEntry> others = new ArrayList<>();
        for (TrustEntry other : present) {
            AuthorizedKey instead = bySource.get(other.source());
            if (instead != null && !overruled.contains(other)
                    && !other.key().tunnelKey().equals(instead.tunnelKey())) {
                refused.put(instead.name(), "another key already has the name " + instead.name() + ", in "
                        + other.source() + ": choose another name, or run `meshd untrust " + instead.name()
                        + "` first");
            }
            if (!overruled.contains(other) && (instead == null || refused.containsKey(instead.name()))) {
                others.add(other);
            }
        }
        while (true) {
            List<TrustEntry> all = new ArrayList<>(others);
            bySource.forEach((source, entry) -> {
                if (!refused.containsKey(entry.name())) {
                    all.add(new TrustEntry(entry, source));
                }
            });
            switch (Trust.build(config.self(self), all, now)) {
                case Trust.Consistent(Trust _, List<Trust.Note> notes) -> {
                    return new Written(refused, notes.stream()
                            .filter(note -> wanted.stream().anyMatch(entry -> entry.name().equals(note.name())))
                            .toList());
                }
                case Trust.Contradictory(List<Trust.Conflict> conflicts) -> {
                    // Contradictions among other entries are not the fault of these.
                    Map<String, String> own = new LinkedHashMap<>();
                    conflicts.stream().filter(conflict -> bySource.containsKey(conflict.source())
                            && !refused.containsKey(conflict.name()))
                            .forEach(
                                    conflict -> own.merge(conflict.name(), conflict.message(), (a, b) -> a + "; " + b));
                    if (own.isEmpty()) {
                        return new Written(refused, List.of());
                    }
                    own.forEach((name, why) -> refused.put(name, why + ", so nothing was written"));
                }
            }
        }
    }

    /**
     * All entries and files by which a peer is trusted.
     *
     * @param entries of its keys, under all names and in all places
     * @param broken  files with one of its names that contain no valid entry
     * @param keys    the keys in all of them
     */
    public record Found(List<TrustEntry> entries, List<Path> broken, Set<PublicKey> keys) {}

    /** Finds a peer by its name, also with the domain of the mesh, its peer_id or the beginning of its peer_id. */
    public Found find(String given) throws CommandException {
        List<TrustEntry> all = entries();
        String text = nameOf(given);
        Set<String> names = new LinkedHashSet<>(List.of(text));
        Set<TunnelKey> meant = new HashSet<>();
        matching(all, text).forEach(entry -> {
            names.add(entry.key().name());
            meant.add(entry.key().tunnelKey());
        });
        keys(broken(all, names), all).forEach(key -> meant.add(key.tunnelKey()));
        List<TrustEntry> entries = all.stream().filter(entry -> meant.contains(entry.key().tunnelKey())).toList();
        entries.forEach(entry -> names.add(entry.key().name()));
        List<Path> broken = broken(all, names);
        Set<PublicKey> keys = keys(broken, all);
        for (TrustEntry entry : entries) {
            if (entry.key() instanceof AuthorizedKey.Member member) {
                keys.add(member.key());
            }
        }
        return new Found(entries, broken, keys);
    }

    /** Returns the name of a peer without the domain of the mesh, unless a peer has the whole name. */
    String nameOf(String given) {
        List<TrustEntry> all = entries();
        return all.stream().anyMatch(entry -> entry.key().name().equals(given)) || !broken(all, Set.of(given)).isEmpty()
                ? given
                : config.names().withoutDomain(given);
    }

    /** Returns the files with these names that contain no valid entry. They may still contain the key of the peer. */
    private List<Path> broken(List<TrustEntry> all, Set<String> names) {
        Set<String> sources = all.stream().map(TrustEntry::source).collect(Collectors.toSet());
        return home.trustDirectories().stream()
                .flatMap(directory -> TrustStore.files(directory, names::contains).stream())
                .filter(file -> !sources.contains(file.toString())).toList();
    }

    /**
     * Returns the keys in invalid files. A file with several keys, such as a copy of OpenSSH's authorized_keys, does not
     * mean the peers that have valid entries as well.
     */
    private static Set<PublicKey> keys(List<Path> files, List<TrustEntry> all) {
        Set<PublicKey> keys = new LinkedHashSet<>();
        for (Path file : files) {
            Set<PublicKey> written = WrittenKeys.in(file);
            written.stream().filter(key -> written.size() == 1 || member(all, key) == null).forEach(keys::add);
        }
        return keys;
    }

    private static List<TrustEntry> matching(List<TrustEntry> all, String text) throws CommandException {
        List<TrustEntry> named = all.stream().filter(entry -> entry.key().name().equals(text)).toList();
        if (!named.isEmpty() || text.length() < Trust.PEER_ID_PREFIX_MIN) {
            return named;
        }
        List<TrustEntry> matching = all.stream().filter(entry -> peerIdBegins(entry, text)).toList();
        if (matching.stream().map(entry -> entry.key().tunnelKey()).distinct().count() > 1) {
            throw CommandException.failed(text + " is the beginning of several peer_ids: give more characters");
        }
        return matching;
    }

    private static boolean peerIdBegins(TrustEntry entry, String text) {
        return entry.key() instanceof AuthorizedKey.Member member && member.key().peerId().startsWith(text);
    }

    /** Returns all names, for suggestions. */
    public List<String> names() {
        return entries().stream().map(entry -> entry.key().name()).toList();
    }

    /** Returns the file of an entry; null if the entry is in the configuration. */
    @Nullable
    Path path(TrustEntry entry) {
        return store.file(entry);
    }
}
