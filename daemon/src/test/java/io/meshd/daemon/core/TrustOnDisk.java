package io.meshd.daemon.core;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.TrustReading;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.InviteRequest;
import io.meshd.daemon.trust.InvitationHandler;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.Identity;
import io.meshd.identity.IdentityFile;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.PeerGrant;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.trust.TrustMap;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.log.Founders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the trust of one simulated host in real files. The daemon's own {@link InvitationHandler} and
 * {@link TrustService} process the messages of introducers and guests and write files, from which the node gets
 * its new trust.
 *
 * <p>Runs only in the caller's thread, by the caller's clock.
 */
public final class TrustOnDisk implements AutoCloseable {
    /** A file system in memory, if there is one, because the test writes and syncs hundreds of files a second. */
    private static final Path MEMORY = Path.of("/dev/shm");

    /** The test itself fetches the map, when it reads the files again. */
    private static final TrustService.Receiver RECEIVER = new TrustService.Receiver() {
        @Override
        public void decided(TrustMap map, TrustReading files) {}

        @Override
        public void afterwards(Runnable work) {
            work.run();
        }
    };

    private final Path directory;
    private final Home home;
    private final InstantSource clock;
    private final Inbox inbox = new Inbox();
    private final EventLog log = new EventLog();
    private ConfigurationSources sources;
    private TrustService trust;
    private InvitationHandler invitations;
    private Snapshot snapshot;

    /** Creates the files of the host with this identity, which trusts no peer yet. */
    public TrustOnDisk(String name, Identity identity, InstantSource clock) {
        this.clock = clock;
        try {
            this.directory = Files.isWritable(MEMORY)
                    ? Files.createTempDirectory(MEMORY, "meshd-test")
                    : Files.createTempDirectory("meshd-test");
            this.home = Home.at(directory.resolve("home"));
            Files.createDirectories(home.state());
            Files.createDirectories(home.operatorTrust());
            Files.writeString(home.config(), "[node]\nname = \"" + name + "\"\nnetwork_id = \"home-net\"\n"
                    + "[tun]\nenabled = false\n");
            AtomicFile.write(home.identity(), IdentityFile.write(identity), Access.SECRET);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        restart();
    }

    /** Forgets all that is not in the files. */
    public void restart() {
        try {
            sources = new ConfigurationSources(home, new ConfigLoader(home, null, Overrides.NONE), clock);
            snapshot = read();
            trust = new TrustService(home, clock, new NodeLink(inbox), log, () -> snapshot, (_, work) -> work.run(),
                    new TrustService.Outside(_ -> List.of(), RECEIVER, _ -> false));
            invitations = new InvitationHandler(home, clock, new NodeLink(inbox), log, trust, () -> snapshot,
                    (_, work) -> work.run());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public TrustService trustService() {
        return trust;
    }

    public InvitationHandler invitationHandler() {
        return invitations;
    }

    public Snapshot snapshot() {
        return snapshot;
    }

    /** A service that does all its work in the caller's thread. */
    public static TrustService service(Home home, InstantSource clock, Inbox inbox, EventLog log,
            Supplier<Snapshot> snapshot, HostNetworks networks) throws IOException {
        return new TrustService(home, clock, new NodeLink(inbox), log, snapshot, (_, work) -> work.run(),
                new TrustService.Outside(networks, RECEIVER, _ -> false));
    }

    /** The invitations of a daemon that has just started. */
    public static InvitationHandler invitations(Home home, InstantSource clock, EventLog log,
            Supplier<Snapshot> snapshot)
            throws IOException {
        Inbox inbox = new Inbox();
        TrustService trust = service(home, clock, inbox, log, snapshot, _ -> List.of());
        InvitationHandler invitations = new InvitationHandler(home, clock, new NodeLink(inbox), log, trust, snapshot,
                (_, work) -> work.run());
        trust.begin(List.of());
        return invitations;
    }

    /** What a daemon makes of its files and these decisions. */
    public static Snapshot with(ConfigurationSources sources, Snapshot files, TrustMap map) {
        return sources.snapshot(files.setup(), files.reading(), map);
    }

    private Snapshot read() throws IOException {
        try {
            return sources.load();
        } catch (ConfigException e) {
            throw new AssertionError("what a host wrote itself keeps it from starting: " + e.getMessage(), e);
        }
    }

    /**
     * Trusts a peer as {@code meshd trust} does.
     *
     * @param options the options in front of the key, with a blank at the end; empty for none
     */
    public void trust(String name, PublicKey key, String options) {
        try {
            Files.writeString(home.operatorTrust().resolve(name + ".pub"),
                    options + new OpenSshKey(key, "").line() + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads the files again, as the trust watcher does, and informs the other parts of the daemon. */
    public List<PeerGrant> reread() {
        try {
            snapshot = with(sources, read(), trust.map());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        log.names(snapshot.names(), snapshot.tunnelNames());
        trust.follow(snapshot);
        return snapshot.node().grants();
    }

    /** Processes the complete set of introductions from an introducer. */
    public void introduced(PublicKey introducer, List<Introduction> introductions) {
        trust.heard(introducer, introductions);
    }

    /** Processes the decisions of administrators. */
    public void decided(DecisionStore.View decisions) {
        trust.heard(decisions);
    }

    /** Processes in which log a peer says that it decides. */
    public void claimed(PublicKey peer, @Nullable Founders founders) {
        trust.claimed(peer, founders);
    }

    /** Processes the decisions that the node has added to a log. */
    public void logChanged() {
        trust.settleSoon();
    }

    /** Processes a guest's request to join. */
    public void joining(PublicKey guest, Frame.Join join) {
        invitations.joining(guest, join);
    }

    /** Makes an invitation as {@code meshd invite} does. */
    public InvitationToken invite(List<Prefix> prefixes, InetSocketAddress at) {
        try {
            String token = invitations
                    .invite(new InviteRequest(null, prefixes, false, 3_600, List.of()), null, List.of(at))
                    .token();
            return ((InvitationToken.Genuine) InvitationToken.read(token)).token();
        } catch (ControlException e) {
            throw new AssertionError(e);
        }
    }

    /** Runs the tasks that other parts of the daemon have queued for the node. */
    public void tell(MeshNode node, long nowNanos) {
        try {
            for (Inbox.Work work = inbox.poll(0); work != null; work = inbox.poll(0)) {
                work.task().run(node, nowNanos);
            }
        } catch (InterruptedException e) {
            throw new AssertionError("nothing waits here", e);
        }
    }

    /** The warnings that status shows now. */
    public List<String> warnings() {
        return log.warnings();
    }

    /** Total size of all files. */
    public long bytes() {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
