package io.meshd.control;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.meshd.control.services.AppReport;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.policy.AccessExceptions;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of the node as a whole. In JSON, the fields of its first parts stand beside the others.
 *
 * @param daemon          the program that runs
 * @param node            this host in the mesh
 * @param publicEndpoints where others see this node
 * @param nat             the NAT in front of it
 * @param files           where the daemon reads and writes
 * @param uptimeSeconds   since the daemon started
 * @param peers           numbers of peers by class of their path
 * @param routes          numbers of routes
 * @param seeds           where the node looks for others
 * @param ciphers         the ciphers for packets on this host
 * @param warnings        what the operator should know, oldest first
 * @param warningDetails  the same with their kinds
 * @param network         name of an additional network on this host; null for the first one
 * @param networks        the additional networks of the daemon; only the report of the first one contains them
 * @param overview        what matters now; null if an earlier version of the daemon reports
 * @param exceptions      null if an earlier version of the daemon reports, and in a {@link WatchReport}
 * @param notes           what the operator may act on, although nothing is wrong
 */
public record StatusReport(@JsonUnwrapped Program daemon, @JsonUnwrapped Node node, List<String> publicEndpoints,
        Nat nat,
        @JsonUnwrapped Files files, long uptimeSeconds, PeerCounts peers, RouteCounts routes, List<Seed> seeds,
        List<Cipher> ciphers, List<String> warnings, List<Warning> warningDetails, @Nullable String network,
        List<StatusReport> networks,
        @Nullable Overview overview, @Nullable AccessExceptions exceptions, List<String> notes) {
    /** The unit that writes the names to the hosts file for a daemon that is not root. */
    public static final String NAMES_UNIT = "meshd-names";

    public StatusReport {
        publicEndpoints = List.copyOf(publicEndpoints);
        seeds = List.copyOf(seeds);
        // Earlier versions of the daemon do not report ciphers.
        ciphers = Objects.requireNonNullElse(ciphers, List.<Cipher>of()).stream().toList();
        warnings = List.copyOf(warnings);
        notes = Objects.requireNonNullElse(notes, List.<String>of()).stream().toList();
        warningDetails = Objects.requireNonNullElse(warningDetails, warnings.stream().map(Warning::of).toList())
                .stream().toList();
        networks = Objects.requireNonNullElse(networks, List.<StatusReport>of()).stream().toList();
    }

    /** Returns this report with those of the additional networks. */
    public StatusReport with(List<StatusReport> further) {
        return new StatusReport(daemon, node, publicEndpoints, nat, files, uptimeSeconds, peers, routes, seeds, ciphers,
                warnings, warningDetails, network, further, overview, exceptions, notes);
    }

    /** Returns this report without what peers must not see. */
    StatusReport withoutExceptions() {
        return new StatusReport(daemon, node, publicEndpoints, nat, files, uptimeSeconds, peers, routes, seeds, ciphers,
                warnings, warningDetails, network, networks.stream().map(StatusReport::withoutExceptions).toList(),
                overview, null, notes);
    }

    /** The texts of the warnings of some kinds. */
    public List<String> warnings(Warning.Kind... kinds) {
        return warningDetails.stream().filter(one -> List.of(kinds).contains(one.kind())).map(Warning::text).toList();
    }

    /** The texts of the warnings with a code. */
    public List<String> warnings(WarningCode code) {
        return warningDetails.stream().filter(one -> one.code() == code).map(Warning::text).toList();
    }

    /**
     * The program that runs.
     *
     * @param version its version
     * @param phase   starting, running or stopping
     * @param pid     its process
     */
    public record Program(String version, Phase phase, long pid) {}

    /**
     * This host in the mesh.
     *
     * @param name          of the node
     * @param networkId     the mesh that it belongs to
     * @param peerId        its key in base32
     * @param interfaceName of the TUN device; null with {@code --no-tun}
     * @param addresses     on that interface, with their prefix length
     * @param domain        of the names of the mesh; null if this host does not serve them
     * @param namesUnregistered whether the network namespace has no resolver or hosts file that could get the names
     * @param listenPort    the UDP port that is bound
     * @param userspace     null unless the daemon runs in user space
     */
    public record Node(String name, String networkId, String peerId,
            @JsonProperty("interface") @Nullable String interfaceName, List<String> addresses, @Nullable String domain,
            boolean namesUnregistered, int listenPort, @Nullable Userspace userspace, boolean ephemeral) {
        public Node {
            addresses = List.copyOf(addresses);
        }

        /** The one line that a start prints when the daemon is ready. */
        public String readyLine() {
            String all = String.join(", ", addresses);
            String where = interfaceName == null
                    ? "without interface"
                    : "on " + interfaceName + (all.isEmpty() ? " without address" : " with " + all);
            if (userspace != null) {
                where = "in user space with " + all
                        + (userspace.proxyPort() == 0 ? "" : ", proxy 127.0.0.1:" + userspace.proxyPort());
            }
            return "meshd is ready: " + name + " " + where + ", UDP port " + listenPort;
        }
    }

    /**
     * The open ports of a host in user space.
     *
     * @param proxyPort at 127.0.0.1; 0 if there is no proxy
     * @param wireguardApp null unless the host uses the WireGuard app
     */
    public record Userspace(int proxyPort, List<String> forwarded, List<String> exposed,
            @Nullable AppReport wireguardApp) {
        public Userspace {
            forwarded = List.copyOf(forwarded);
            exposed = List.copyOf(exposed);
        }
    }

    /**
     * Where the daemon reads and writes.
     *
     * @param home       the directory of {@code --home}; null for the system's paths
     * @param configPath the configuration in use; null if there is none
     */
    public record Files(@Nullable String home, @Nullable String configPath) {}

    /**
     * A cipher for packets.
     *
     * @param name               such as "chacha20-poly1305"
     * @param source             the implementation in use
     * @param megabytesPerSecond speed of one core, measured at the start
     * @param openssl            what the test of the host's OpenSSL 3 showed at the start; null if an earlier version
     *                           of the daemon reports
     */
    public record Cipher(String name, String source, int megabytesPerSecond, @Nullable OpenSsl openssl) {}

    /** Whether the host's OpenSSL 3 is used for a cipher, or why not. */
    public enum OpenSsl {
        /** It is used. */
        USED,
        /** Java's cipher is faster. */
        SLOWER,
        /** It lacks the cipher or gives wrong results; the log says which. */
        UNUSABLE,
        /** The host has none. */
        MISSING
    }

    /** The phases of a daemon. */
    public enum Phase {
        /** Not ready yet. */
        STARTING,
        /** Ready. */
        RUNNING,
        /** The daemon tells its peers and removes its changes to the host. */
        STOPPING
    }

    /**
     * The NAT in front of the node.
     *
     * @param mapping    its mapping behaviour
     * @param portMapped whether it forwards a port to this node on request
     * @param dht        null if an earlier version of the daemon reports
     * @param router     the same, and null if the host has a public IPv4 address, or none at all
     */
    public record Nat(MappingBehaviour mapping, boolean portMapped, @Nullable DhtReport dht,
            @Nullable RouterReport router) {

        public Nat(MappingBehaviour mapping, boolean portMapped, @Nullable DhtReport dht) {
            this(mapping, portMapped, dht, null);
        }
    }

    /**
     * Numbers of peers.
     *
     * @param configured          trusted
     * @param alive               members that answer
     * @param direct              reached directly, without the help of another peer
     * @param signalingThenDirect reached directly, after a third peer coordinated hole punching
     * @param relay               reached through a third peer
     * @param kernel              whose packets the kernel's own WireGuard carries
     */
    public record PeerCounts(int configured, int alive, int direct, int signalingThenDirect, int relay, int kernel) {}

    /**
     * Numbers of routes to the prefixes of peers.
     *
     * @param total     rows of {@code routes}: every prefix that trust grants a peer
     * @param installed in the host's routing table
     */
    public record RouteCounts(int total, int installed) {}

    /**
     * An address at which the node looks for others.
     *
     * @param source      where it comes from, such as "option", "bootstrap_peers", "trust", "txt", "disk", "lan"
     * @param address     host and port, or the domain of TXT seeds
     * @param peer        the name of the expected peer; null for any
     * @param state       "resolving", "trying", "connected", "unresolved" or, of a domain, "resolved"
     * @param lastAttempt when it was last tried; null when never
     * @param lastError   why the last attempt failed; null if it did not
     */
    public record Seed(String source, String address, @Nullable String peer, String state,
            @Nullable Instant lastAttempt, @Nullable String lastError) {}
}
