package io.meshd.control;

import io.meshd.control.ControlException.Code;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** What a client asks of the daemon, and its form on the control socket: a command, and arguments. */
public sealed interface ControlRequest permits AdministratorRequest, ControlRequest.Simple, ControlRequest.Admit,
        ControlRequest.CancelInvitation, ControlRequest.Meet, ControlRequest.RenewKey, ControlRequest.StartNetwork,
        ControlRequest.Why, ControlRequest.DecisionLogs, DecideRequest, HistoryRequest, InviteRequest, LogRequest,
        PingRequest, PlanRequest, PolicyRequest, DeviceRequest, ControlRequest.Wake, ControlRequest.Sites,
        ControlRequest.Members,
        TakeoverRequest, MoveRequest {
    /** Longest time for a test of the network. */
    Duration LOOK_MAX = Duration.ofSeconds(3);

    /** The same if it needs the DHT. */
    Duration DHT_LOOK_MAX = Duration.ofSeconds(35);
    /** A slow host needs seconds for its first certificate. */
    Duration SERVICES_MAX = Duration.ofSeconds(30);
    /** A slow host needs seconds to change its interface, routes and firewall. */
    Duration RELOAD_MAX = Duration.ofSeconds(30);

    /** The command on the socket. */
    String command();

    /** The arguments on the socket. */
    default Map<String, Object> arguments() {
        return Map.of();
    }

    /** The additional time for requests that have to wait. */
    default Duration ownTime() {
        return Duration.ZERO;
    }

    /**
     * Whether members of the group {@code meshd} may ask this: it changes nothing here, and the answer has no secret.
     */
    default boolean isLook() {
        return switch (this) {
            case Simple simple -> switch (simple) {
                case STATUS, PEERS, ROUTES, EXITS, SESSIONS, COUNTERS, SNAPSHOT, NETCHECK, INVITATIONS, TRUST_ENTRIES,
                        WATCH, CERTIFICATES, TRY_SITES ->
                    true;
                case RELOAD, READINESS, NEW_ROOT, STOP -> false;
            };
            case AdministratorRequest request -> request.action() == AdministratorRequest.Action.LIST;
            case DeviceRequest device -> device.action() == DeviceRequest.Action.LIST;
            case PolicyRequest policy ->
                policy.action().compareTo(PolicyRequest.Action.ABOUT) <= 0;
            case Why _,DecisionLogs _,PingRequest _,LogRequest _,HistoryRequest _,Sites _,Wake _,Members _ -> true;
            // The daemon would read files for a user who may not read them.
            case PlanRequest plan -> plan.config() == null && plan.trust() == null;
            case InviteRequest _,DecideRequest _,CancelInvitation _,Meet _,Admit _,RenewKey _,StartNetwork _ -> false;
            case TakeoverRequest _,MoveRequest _ -> false;
        };
    }

    /** The requests without arguments. */
    enum Simple implements ControlRequest {
        /** Asks for a {@link StatusReport}. */
        STATUS,
        /** Asks for a {@link PeersReport}. */
        PEERS,
        /** Asks for a {@link RoutesReport}. */
        ROUTES,
        /** Asks for an {@link ExitsReport}. */
        EXITS,
        /** Asks for a {@link SessionsReport}. */
        SESSIONS,
        /** Asks for a {@link CountersReport}. */
        COUNTERS,
        /** Asks for a {@link SnapshotReport}. */
        SNAPSHOT,
        /** Tests the network again, for a {@link NetcheckReport}. */
        NETCHECK,
        /** Applies configuration and trust as they are now, and asks for a {@link ReloadReport}. */
        RELOAD,
        /** Asks for an {@link InvitationsReport}. */
        INVITATIONS,
        /** Asks for a {@link TrustReport}. */
        TRUST_ENTRIES,
        /** Opens sessions with the peers that this host may reach, and asks for a {@link Readiness}. */
        READINESS,
        /** Asks for a {@link WatchReport} now and every few seconds, until the client closes the connection. */
        WATCH,
        /** Asks for the mesh's root certificate and the certificates of this host. */
        CERTIFICATES,
        /** Replaces the root, and asks for the same. */
        NEW_ROOT,
        /** Tries the HTTPS sites of this host, and asks for the results. */
        TRY_SITES,
        /** Stops the network, and the daemon if it is the first one. */
        STOP;

        @Override
        public String command() {
            return name().toLowerCase(Locale.ROOT);
        }

        @Override
        public Duration ownTime() {
            return switch (this) {
                case NETCHECK -> DHT_LOOK_MAX;
                case CERTIFICATES, NEW_ROOT, TRY_SITES -> SERVICES_MAX;
                case RELOAD -> RELOAD_MAX;
                default -> Duration.ZERO;
            };
        }
    }

    /** Asks for a {@link WhyReport}: how a peer is reached. */
    record Why(String target) implements ControlRequest {
        public static final Duration ANSWER_MAX = Duration.ofMillis(2_500);

        @Override
        public String command() {
            return "why";
        }

        /** The daemon may first wait for the answer of an idle peer. */
        @Override
        public Duration ownTime() {
            return ANSWER_MAX;
        }

        @Override
        public Map<String, Object> arguments() {
            return Map.of("target", target);
        }
    }

    /** Asks the members in the LAN of a peer to wake it. */
    record Wake(String target) implements ControlRequest {
        @Override
        public String command() {
            return "wake";
        }

        @Override
        public Map<String, Object> arguments() {
            return Map.of("target", target);
        }

        @Override
        public Duration ownTime() {
            return SERVICES_MAX;
        }
    }

    /** Asks for the list of members. With {@code health}, an administrator first asks them for their warnings. */
    record Members(boolean health) implements ControlRequest {

        @Override
        public String command() {
            return "members";
        }

        @Override
        public Map<String, Object> arguments() {
            return Map.of("health", health);
        }

        @Override
        public Duration ownTime() {
            return SERVICES_MAX;
        }
    }

    /** Asks for the sites that an address may reach; null stands for this host. */
    record Sites(@Nullable IpAddress from) implements ControlRequest {
        @Override
        public String command() {
            return "sites";
        }

        @Override
        public Map<String, Object> arguments() {
            return from == null ? Map.of() : Map.of("from", List.of(Prefix.host(from).toString()));
        }
    }

    /** Cancels an invitation, given by its id, the beginning of its id, or its name. */
    record CancelInvitation(String target, boolean removesHosts) implements ControlRequest {
        @Override
        public String command() {
            return "cancel_invitation";
        }

        @Override
        public Duration ownTime() {
            return removesHosts ? Duration.ofMinutes(1) : Duration.ZERO;
        }

        @Override
        public Map<String, Object> arguments() {
            return removesHosts ? Map.of("target", target, "remove_hosts", true) : Map.of("target", target);
        }
    }

    /** Asks for a {@link MeetReport}: where a host behind another NAT can reach this one. */
    record Meet(List<HostPort> stunServers) implements ControlRequest {
        public Meet {
            stunServers = List.copyOf(stunServers);
        }

        @Override
        public String command() {
            return "meet";
        }

        @Override
        public Map<String, Object> arguments() {
            return Map.of("stun_servers", Arguments.texts(stunServers));
        }

        @Override
        public Duration ownTime() {
            return LOOK_MAX;
        }
    }

    /** Admits a newcomer. {@code answer} is the line that it printed and that the operator typed here. */
    record Admit(String answer) implements ControlRequest {
        @Override
        public String command() {
            return "admit";
        }

        @Override
        public Map<String, Object> arguments() {
            return Map.of("answer", answer);
        }

        @Override
        public Duration ownTime() {
            return LOOK_MAX;
        }
    }

    /**
     * Tells the peers the next key of this host, for a {@code KeyRenewalReport}.
     *
     * @param recovery the recovery key, if the operator typed it
     * @param force    whether to continue if nobody can learn the key now
     */
    record RenewKey(@Nullable String recovery, boolean force) implements ControlRequest {
        private static final Duration TIME_MAX = Duration.ofSeconds(10);

        @Override
        public String command() {
            return "renew_key";
        }

        @Override
        public Map<String, Object> arguments() {
            return recovery == null ? Map.of("force", force) : Map.of("force", force, "recovery", recovery);
        }

        @Override
        public Duration ownTime() {
            return TIME_MAX;
        }
    }

    /** Starts an additional network of the daemon, unless it runs already, and waits until it is ready. */
    record StartNetwork(String name) implements ControlRequest {
        private static final Duration TIME_MAX = Duration.ofSeconds(10);

        @Override
        public String command() {
            return "start_network";
        }

        @Override
        public Map<String, Object> arguments() {
            return Map.of("name", name);
        }

        @Override
        public Duration ownTime() {
            return TIME_MAX;
        }
    }

    /**
     * Parses a request.
     *
     * @throws ControlException if the line is not a valid request
     */
    static ControlRequest parse(byte[] line) throws ControlException {
        JsonNode document = document(line);
        JsonNode version = document.path("version");
        if (!version.isInt() || version.intValue() != ControlProtocol.VERSION) {
            throw new ControlException(Code.UNSUPPORTED_VERSION,
                    "this daemon speaks version " + ControlProtocol.VERSION + " of the control protocol");
        }
        JsonNode command = document.path("command");
        if (!command.isString()) {
            throw new ControlException(Code.MALFORMED, "\"command\" must be a text");
        }
        JsonNode arguments = document.path("arguments");
        if (!(arguments.isMissingNode() || arguments.isNull() || arguments.isObject())) {
            throw new ControlException(Code.MALFORMED, "\"arguments\" must be an object");
        }
        try {
            return read(command.stringValue(), new Arguments(arguments));
        } catch (IllegalArgumentException e) {
            throw new ControlException(Code.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
        }
    }

    private static JsonNode document(byte[] line) throws ControlException {
        JsonNode document;
        try {
            document = Json.parse(line);
        } catch (IOException _) {
            document = MissingNode.getInstance();
        }
        if (!document.isObject()) {
            throw new ControlException(Code.MALFORMED, "a request is one JSON object on one line");
        }
        return document;
    }

    private static ControlRequest read(String command, Arguments arguments) throws ControlException {
        return switch (command) {
            case AdministratorRequest.COMMAND -> AdministratorRequest.read(arguments);
            case TakeoverRequest.COMMAND -> TakeoverRequest.read(arguments);
            case MoveRequest.COMMAND -> MoveRequest.read(arguments);
            case DecideRequest.COMMAND -> DecideRequest.read(arguments);
            case DeviceRequest.COMMAND -> DeviceRequest.read(arguments);
            case PolicyRequest.COMMAND -> PolicyRequest.read(arguments);
            case "decisions" -> new DecisionLogs(arguments.textOrNull("host"));
            case "why" -> new Why(arguments.text("target"));
            case "members" -> new Members(arguments.flag("health"));
            case "wake" -> new Wake(arguments.text("target"));
            case "sites" ->
                new Sites(arguments.prefixes("from").stream().map(Prefix::address).findFirst().orElse(null));
            case "ping" -> PingRequest.read(arguments);
            case "log" -> LogRequest.read(arguments);
            case "history" -> HistoryRequest.read(arguments);
            case "invite" -> InviteRequest.read(arguments);
            case "cancel_invitation" -> new CancelInvitation(arguments.text("target"), arguments.flag("remove_hosts"));
            case "plan" -> PlanRequest.read(arguments);
            case "meet" -> new Meet(arguments.places("stun_servers"));
            case "admit" -> new Admit(arguments.text("answer"));
            case "renew_key" -> new RenewKey(arguments.textOrNull("recovery"), arguments.flag("force"));
            case "start_network" -> new StartNetwork(arguments.text("name"));
            default -> simple(command);
        };
    }

    private static Simple simple(String command) throws ControlException {
        for (Simple one : Simple.values()) {
            if (one.command().equals(command)) {
                return one;
            }
        }
        throw new ControlException(Code.UNKNOWN_COMMAND, "there is no such command");
    }

    /**
     * Asks for a {@link DecisionsReport}.
     *
     * @param host only the decisions about this host and by it; null for all
     */
    record DecisionLogs(@Nullable String host) implements ControlRequest {
        @Override
        public String command() {
            return "decisions";
        }

        @Override
        public Map<String, Object> arguments() {
            return host == null ? Map.of() : Map.of("host", host);
        }
    }
}
