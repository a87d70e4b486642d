package io.meshd.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.Following;
import io.meshd.trust.KeySuccession;
import io.meshd.trust.OwnStanding;
import io.meshd.trust.PeerLimits;
import io.meshd.trust.ThisHost;
import io.meshd.trust.TrustDisk;
import io.meshd.trust.TrustFile;
import io.meshd.trust.TrustMemory;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The trust of a host on its disk. One thread at a time. */
public final class StoredTrust implements TrustDisk {
    /** Enough for the largest log, in base64. */
    private static final int MEMORY_BYTES_MAX = 128 << 20;
    private static final int LIST_BYTES_MAX = 1 << 21;
    private static final String UNSAVED = "decisions.unsaved";
    /** Earlier versions kept these, and the decisions have replaced them. */
    private static final String LAST_TRUSTED = "last_trusted";
    private static final String INTRODUCED = "introduced";

    private final Home home;
    private final TrustStore store;
    private final InstantSource clock;
    private final Revocations revocations;
    private final RenewedKeys renewedKeys;
    /** As last read, so that a list that becomes unreadable admits nobody. */
    private @Nullable Set<PublicKey> untrusted;
    private @Nullable String unread;
    private @Nullable String problem;
    /** Whether new trust files wait for {@link AtomicFile#finish}. */
    private boolean hasUnfinishedFiles;

    public StoredTrust(Home home, TrustStore store, InstantSource clock) {
        this.home = home;
        this.store = store;
        this.clock = clock;
        this.revocations = Revocations.of(home);
        this.renewedKeys = RenewedKeys.of(home);
    }

    /** What could not be read or deleted, for the operator. */
    public List<String> problems() {
        return Stream.of(unread, problem).filter(Objects::nonNull).toList();
    }

    /** Whether that may be over at the next listing. */
    public boolean isInTrouble() {
        return problem != null;
    }

    @Override
    public Listing list() throws IOException {
        problem = null;
        store.ignored().forEach(this::remove);
        TrustStore.Entries found = store.find();
        List<TrustEntry> entries = new ArrayList<>(found.all());
        // Once the operator has added an entry for a key, only that counts, even after it is removed.
        for (TrustEntry entry : store.overruled(entries, clock.instant())) {
            entries.remove(entry);
            remove(Path.of(entry.source()));
        }
        List<String> names = otherNames(home, entries);
        entries.removeAll(store.ended(entries, clock.instant()).keySet());
        return new Listing(entries.stream().map(store::described).toList(), found.isWhole(), names);
    }

    /** The names of additional networks and of trust files with an error, which no host may get. */
    public static List<String> otherNames(Home home, List<TrustEntry> entries) throws IOException {
        List<String> names = new ArrayList<>(home.network() == null ? home.networks() : List.of());
        Set<String> valid = entries.stream().map(TrustEntry::source).collect(Collectors.toSet());
        for (Path directory : home.trustDirectories()) {
            TrustStore.filesOtherThan(directory, valid).stream().map(TrustStore::name).forEach(names::add);
        }
        return names;
    }

    private void remove(Path file) {
        try {
            AtomicFile.delete(file);
            store.removed(file);
        } catch (IOException e) {
            problem = file + " has no effect any more, but the daemon cannot delete it: " + FileException.line(e);
        }
    }

    /** The next listing deletes the file. So trust in a thousand hosts ends at once, however slow the disk is. */
    @Override
    public void delete(TrustFile file) {
        if (store.file(file.entry()) != null) {
            store.ignore(file.entry());
        }
    }

    @Override
    public TrustFile write(TrustFile file, @Nullable TrustFile replaced) throws IOException {
        AuthorizedKey entry = file.entry().key();
        Path directory = home.admittedTrust();
        Path former = replaced == null ? null : store.file(replaced.entry());
        boolean isHere = former != null && directory.equals(former.getParent());
        Path path = former != null && isHere && TrustStore.name(former).equals(entry.name())
                ? former
                : directory.resolve(entry.name() + TrustDirectory.SUFFIX);
        try {
            if ((former != null && !store.isAsRead(former)) || (!path.equals(former) && Files.exists(path)
                    && WrittenKeys.in(path).stream().noneMatch(key -> key.tunnelKey().equals(entry.tunnelKey())))) {
                throw new FileException("somebody else has just changed the file of " + entry.name());
            }
            byte[] text = text(file, former);
            AtomicFile.makeDirectory(directory, home.access());
            if (former != null && isHere && !former.equals(path)) {
                AtomicFile.rename(former, path.getFileName());
            }
            // The reserve of a full disk is for the operator.
            if (former == null) {
                // A host that joins writes a file for each member.
                AtomicFile.writeOneOfMany(path, text, Access.PUBLIC);
                hasUnfinishedFiles = true;
            } else {
                AtomicFile.writeWithoutReserve(path, text, Access.PUBLIC);
            }
        } catch (IOException e) {
            throw new IOException(FileException.line(e), e);
        }
        if (former != null && !isHere && Files.isWritable(home.operatorTrust())) {
            remove(former);
        }
        return new TrustFile(new TrustEntry(entry, path.toString()), file.origin(), file.founders(), file.former());
    }

    /** Keeps the operator's comments, unless they would make the file too large to be read. */
    private static byte[] text(TrustFile file, @Nullable Path former) throws IOException {
        String notes = former == null ? "" : TrustFile.notes(TrustDirectory.anyText(former));
        byte[] whole = (notes + file.text()).getBytes(UTF_8);
        return whole.length <= TrustDirectory.FILE_MAX_BYTES ? whole : file.text().getBytes(UTF_8);
    }

    @Override
    public String memory() {
        return text(home.decisions());
    }

    @Override
    public String unsaved() {
        return text(home.state().resolve(UNSAVED));
    }

    private String text(Path file) {
        try {
            return Objects.requireNonNullElse(StateFileReader.text(file, MEMORY_BYTES_MAX), "");
        } catch (IOException e) {
            unread = "cannot read " + file + ", so the daemon starts without it: " + FileException.line(e);
            return "";
        }
    }

    @Override
    public void rememberUnsaved(String text) throws IOException {
        try {
            AtomicFile.write(home.state().resolve(UNSAVED), text, Access.SECRET);
        } catch (IOException e) {
            throw new IOException(FileException.line(e), e);
        }
    }

    @Override
    public void remember(String text) throws IOException {
        try {
            finishFiles();
            AtomicFile.makeDirectory(home.state(), Access.SECRET);
            AtomicFile.writeWithoutReserve(home.decisions(), text.getBytes(UTF_8), Access.SECRET);
            AtomicFile.delete(home.state().resolve(UNSAVED));
            AtomicFile.delete(home.state().resolve(LAST_TRUSTED));
            AtomicFile.delete(home.state().resolve(INTRODUCED));
        } catch (IOException e) {
            throw new IOException(FileException.line(e), e);
        }
    }

    /** A file that the memory names and a power failure has undone would count as deleted by the operator. */
    private void finishFiles() throws IOException {
        if (hasUnfinishedFiles && Files.isDirectory(home.admittedTrust())) {
            AtomicFile.finish(home.admittedTrust());
        }
        hasUnfinishedFiles = false;
    }

    @Override
    public String limits() {
        return text(home.limits());
    }

    @Override
    public void rememberLimits(String text) throws IOException {
        try {
            write(home.limits(), text);
        } catch (IOException e) {
            throw new IOException(FileException.line(e), e);
        }
    }

    private static void write(Path file, String text) throws IOException {
        if (text.isEmpty()) {
            AtomicFile.delete(file);
        } else {
            AtomicFile.write(file, text, Access.SECRET);
        }
    }

    /** The limits of the peers of a host, without asking its daemon. {@code self} is its key, or null if that is lost. */
    public static PeerLimits limits(Home home, @Nullable PublicKey self, List<TrustEntry> entries) {
        return PeerLimits.read(Identity.generate(new SecureRandom()), self, textIfReadable(home.limits()),
                textIfReadable(home.decisions()), entries.stream().map(TrustEntry::key).toList());
    }

    /** Keeps the limits of the devices of a host that leaves its mesh. This must precede {@link #forget}. */
    public static void keepAfterLeaving(Home home, PeerLimits limits) throws IOException {
        write(home.limits(), home.network() == null ? limits.afterLeaving() : "");
    }

    /** A host must be able to leave with a damaged file. */
    private static String textIfReadable(Path file) {
        try {
            return Objects.requireNonNullElse(StateFileReader.text(file, MEMORY_BYTES_MAX), "");
        } catch (IOException _) {
            return "";
        }
    }

    @Override
    public boolean hadRules() {
        return Files.exists(home.hasRules());
    }

    @Override
    public void rememberRules(boolean hasRules) throws IOException {
        try {
            if (hasRules) {
                AtomicFile.writeWithoutReserve(home.hasRules(), new byte[0], Access.SECRET);
            } else {
                AtomicFile.delete(home.hasRules());
            }
        } catch (IOException e) {
            throw new IOException(FileException.line(e), e);
        }
    }

    /** Deletes the decisions of a host that leaves its mesh. {@code self} is its key, or null if that goes too. */
    public static void forget(Home home, @Nullable PublicKey self, List<TrustFile> files) throws IOException {
        String text = self == null ? null : StateFileReader.text(home.decisions(), MEMORY_BYTES_MAX);
        byte[] salt = new byte[PublicKey.BYTES];
        new SecureRandom().nextBytes(salt);
        String left = self == null
                ? ""
                : TrustMemory.afterLeaving(Objects.requireNonNullElse(text, ""), self, PublicKey.of(salt), files);
        AtomicFile.delete(home.state().resolve(UNSAVED));
        AtomicFile.delete(home.hasRules());
        write(home.decisions(), left);
    }

    /** Whether a host without a running daemon is in its mesh, as far as it knows. */
    public static OwnStanding standing(Home home, Path identityFile, Instant now) throws ConfigException, IOException {
        Identity identity = IdentityStore.loadIfThere(identityFile);
        if (identity == null) {
            return OwnStanding.OUT;
        }
        try {
            return OwnStanding.of(identity, RenewedKeys.of(home).read(),
                    Objects.requireNonNullElse(StateFileReader.text(home.decisions(), MEMORY_BYTES_MAX), ""), now);
        } catch (IOException _) {
            // The daemon reports that, and fetches the decisions again.
            return OwnStanding.UNKNOWN;
        } finally {
            identity.destroy();
        }
    }

    /** See {@link TrustMemory#endingDevices}. */
    public static Set<TunnelKey> endingDevices(Home home) {
        // Only reading needs no particular key.
        return new TrustMemory(Identity.generate(new SecureRandom()), textIfReadable(home.decisions()), "")
                .endingDevices();
    }

    /** Whom a host follows, by its files. Null if it has no key yet. */
    public static @Nullable Following following(Home home, Config config, InstantSource clock)
            throws ConfigException, IOException {
        Identity identity = IdentityStore.loadIfThere(config.node().identityPath());
        if (identity == null) {
            return null;
        }
        try {
            PublicKey key = identity.publicKey();
            ThisHost host = new ThisHost(
                    new Facts(key, config.node().name(), config.configuredPrefixes(), config.relay().serve(), null),
                    config.node().networkId(), config.names().domain(), config.self(key), List::of,
                    config.policy().accept(), Map.of(),
                    Invitations.asFarAsReadable(home).all().stream().map(Invited::use).filter(Objects::nonNull)
                            .map(Invited.Use::key).collect(Collectors.toSet()),
                    Set.of());
            return Following.read(identity, new StoredTrust(home, Setup.store(home, config, key), clock), host,
                    clock.instant());
        } finally {
            identity.destroy();
        }
    }

    /** The keys that had a trust entry when a daemon of this home last looked. */
    static Set<PublicKey> seen(Home home) throws IOException {
        Set<PublicKey> keys = new HashSet<>(Objects.requireNonNullElse(lastTrusted(home), Set.of()));
        keys.addAll(TrustMemory
                .seenKeys(Objects.requireNonNullElse(StateFileReader.text(home.decisions(), MEMORY_BYTES_MAX), "")));
        return keys;
    }

    @Override
    public Set<PublicKey> untrusted() throws IOException {
        try {
            untrusted = revocations.read().keySet();
        } catch (IOException e) {
            problem = "cannot read the list of untrusted keys: " + FileException.line(e);
            if (untrusted == null) {
                throw new IOException(FileException.line(e), e);
            }
        }
        return untrusted;
    }

    /** When the trust in each of these keys ended. */
    public Map<PublicKey, Instant> ends() throws IOException {
        return revocations.read();
    }

    @Override
    public void untrust(Collection<PublicKey> again, Collection<PublicKey> ended, Instant now) throws IOException {
        Instant end = ended.isEmpty() ? now : Invitations.afterAll(home, now);
        try {
            revocations.change(again, ended.stream().collect(Collectors.toMap(key -> key, _ -> end)));
        } catch (IOException e) {
            throw new IOException(FileException.line(e), e);
        }
    }

    @Override
    public KeySuccession renewals() throws IOException {
        return renewedKeys.read();
    }

    @Override
    public void renewals(KeySuccession changed) throws IOException {
        renewedKeys.write(changed);
        store.renewed();
    }

    @Override
    public @Nullable Set<PublicKey> earlierTrusted() throws IOException {
        return lastTrusted(home);
    }

    private static @Nullable Set<PublicKey> lastTrusted(Home home) throws IOException {
        String text = StateFileReader.text(home.state().resolve(LAST_TRUSTED), LIST_BYTES_MAX);
        return text == null
                ? null
                : text.lines().map(line -> PublicKey.ofPeerId(line.strip())).filter(Objects::nonNull)
                        .collect(Collectors.toSet());
    }

    private Path recovery() {
        return home.state().resolve("recovery");
    }

    @Override
    public @Nullable RecoveryLine earlierRecovery() {
        try {
            String text = Files.exists(recovery()) ? StateFileReader.text(recovery(), LIST_BYTES_MAX) : null;
            return text == null ? null : RecoveryLine.parse(text);
        } catch (IOException _) {
            // Only hosts of the earlier version depend on it, and the operator is told to upgrade those.
            return null;
        }
    }

    @Override
    public void forgetEarlierRecovery() throws IOException {
        AtomicFile.delete(recovery());
    }
}
