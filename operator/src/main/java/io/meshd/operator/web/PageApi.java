package io.meshd.operator.web;

import io.meshd.config.files.ShellText;
import io.meshd.control.AdministratorRequest;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DeviceRequest;
import io.meshd.control.HistoryRequest;
import io.meshd.control.Json;
import io.meshd.control.PolicyRequest;
import io.meshd.control.RoutesReport;
import io.meshd.identity.IpAddress;
import io.meshd.netio.netlink.SocketOwner;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Answers what the page asks below {@code /api/}. Any thread. */
final class PageApi {
    /** Half of the connections that the daemon grants to members of its group. */
    private static final int QUESTIONS_MAX = 4;
    /** Peers get one of them, for a tenth of the time, so that they cannot keep the daemon busy. */
    private static final int PEER_SHARE_DIVISOR = 10;
    private static final long WAIT_SECONDS = 20;
    private static final long ROUTES_FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Peers include guests and whole LANs, which are not to know rules, invitations or decisions. */
    private static final Set<String> FOR_PEERS = Set.of("GET session", "GET why", "GET history", "GET sites");

    private final ControlClient daemon;
    private final PageCommands commands;
    private final PageKeys keys;
    private final boolean mayAct;
    private final Semaphore ownQuestions = new Semaphore(QUESTIONS_MAX - 1, true);
    private final Semaphore peerQuestions = new Semaphore(1, true);
    private final Object changes = new Object();
    private @Nullable RoutesReport routes;
    private long routesNanos;
    /** When the next question of a peer may begin. Guarded by {@link #peerQuestions}. */
    private long peerTurnNanos = System.nanoTime();

    /**
     * What a page may do.
     *
     * @param secret  of its new session; null if it has one or needs none
     * @param role    "peer" sees paths, "viewer" sees all, "operator" also acts
     * @param program how the commands begin that it shows
     */
    record Session(@Nullable String secret, String role, String program) {
        @Override
        public String toString() {
            return role;
        }
    }

    /**
     * The result of an action.
     *
     * @param command what an operator would have typed
     * @param report  what it prints with {@code --json}; null if it failed, unless it is a refused change of the policy
     * @param notes   its notes, warnings and errors
     * @param code    the QR code for a new device; empty for all else
     */
    record Done(String command, boolean succeeded, @Nullable JsonNode report, String notes, List<String> code) {
        @Override
        public String toString() {
            return command;
        }
    }

    PageApi(ControlClient daemon, PageCommands commands, PageKeys keys, boolean mayAct) {
        this.daemon = daemon;
        this.commands = commands;
        this.keys = keys;
        this.mayAct = mayAct;
    }

    PageAnswer answer(String name, PageRequest request, Audience audience) throws PageRefusal, IOException {
        boolean isLocal = audience instanceof Audience.Local;
        String asked = request.method() + " " + name;
        if (isLocal && asked.equals("POST session")) {
            String secret = keys.open(request.bearer(), () -> SocketOwner.of(request.client(), request.server()));
            if (secret == null) {
                throw new PageRefusal(HttpResponseStatus.UNAUTHORIZED, PageKeys.NEEDED);
            }
            return session(secret, true);
        }
        audience.admit(request);
        if (!isLocal && !FOR_PEERS.contains(asked)) {
            throw new PageRefusal(HttpResponseStatus.FORBIDDEN, "Peers may only view paths and their history.");
        }
        return switch (asked) {
            case "GET session" -> session(null, isLocal);
            case "GET why" -> ask(new ControlRequest.Why(request.query().getOrDefault("peer", "")), isLocal);
            case "GET history" -> history(request.query(), isLocal);
            case "GET sites" ->
                ask(new ControlRequest.Sites(isLocal ? null : IpAddress.of(request.client().getAddress())), isLocal);
            case "POST wake" -> ask(new ControlRequest.Wake(request.query().getOrDefault("peer", "")), isLocal);
            case "GET doctor" -> doctor();
            case "GET peers" -> ask(ControlRequest.Simple.PEERS, isLocal);
            case "GET members" -> ask(new ControlRequest.Members(request.query().containsKey("health")), isLocal);
            case "GET policy" -> ask(PolicyRequest.SHOW, isLocal);
            case "GET reach" -> ask(new PolicyRequest(PolicyRequest.Action.TABLE,
                    Stream.of("from", "to").map(side -> request.query().getOrDefault(side, "")).toList(), null, null),
                    isLocal);
            case "GET invitations" -> ask(ControlRequest.Simple.INVITATIONS, isLocal);
            case "GET administrators" ->
                ask(new AdministratorRequest(AdministratorRequest.Action.LIST, null, null), isLocal);
            case "GET decisions" -> ask(new ControlRequest.DecisionLogs(null), isLocal);
            case "POST action" -> PageAnswer.json(Json.lineBytes(act(request.body())));
            default -> throw new PageRefusal(HttpResponseStatus.NOT_FOUND, "There is no such request.");
        };
    }

    private PageAnswer session(@Nullable String secret, boolean isLocal) {
        return PageAnswer.json(Json.lineBytes(isLocal
                ? new Session(secret, mayAct ? "operator" : "viewer", commands.program())
                : new Session(null, "peer", "meshd")));
    }

    private PageAnswer history(Map<String, String> query, boolean isLocal) throws PageRefusal, IOException {
        HistoryRequest request;
        try {
            request = new HistoryRequest(query.get("peer"), Integer.parseInt(query.getOrDefault("since", "")),
                    Integer.parseInt(query.getOrDefault("until", "0")),
                    Integer.parseInt(query.getOrDefault("points", "")));
        } catch (IllegalArgumentException _) {
            throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, "The period is not valid.");
        }
        return ask(request, isLocal);
    }

    private PageAnswer ask(ControlRequest request, boolean isLocal) throws PageRefusal, IOException {
        Semaphore turn = isLocal ? ownQuestions : peerQuestions;
        try {
            if (!turn.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw new PageRefusal(HttpResponseStatus.TOO_MANY_REQUESTS, "Too many ask at a time: try again.");
            }
            try {
                if (isLocal) {
                    return PageAnswer.json(daemon.document(request));
                }
                TimeUnit.NANOSECONDS.sleep(peerTurnNanos - System.nanoTime());
                long begun = System.nanoTime();
                try {
                    return PageAnswer.json(daemon.document(request));
                } finally {
                    peerTurnNanos = begun + PEER_SHARE_DIVISOR * (System.nanoTime() - begun);
                }
            } finally {
                turn.release();
            }
        } catch (ControlException e) {
            throw new PageRefusal(e.code() == ControlException.Code.NOT_FOUND
                    ? HttpResponseStatus.NOT_FOUND
                    : HttpResponseStatus.SERVICE_UNAVAILABLE, message(e));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new PageRefusal(HttpResponseStatus.SERVICE_UNAVAILABLE, "The server ends.");
        }
    }

    static String message(ControlException e) {
        return e.code() == ControlException.Code.UNKNOWN_COMMAND
                ? HistoryRequest.OLD_DAEMON
                : String.valueOf(e.getMessage());
    }

    /** Returns the daemon's routes, which it is asked for at most once a second. */
    synchronized RoutesReport routes() throws PageRefusal {
        RoutesReport known = routes;
        if (known == null || System.nanoTime() - routesNanos > ROUTES_FRESH_NANOS) {
            try {
                known = daemon.ask(ControlRequest.Simple.ROUTES, RoutesReport.class);
            } catch (IOException | ControlException _) {
                throw new PageRefusal(HttpResponseStatus.SERVICE_UNAVAILABLE, "meshd does not answer.");
            }
            routes = known;
            routesNanos = System.nanoTime();
        }
        return known;
    }

    private PageAnswer doctor() throws PageRefusal {
        PageCommands.Outcome outcome = run(List.of("doctor"));
        if (outcome.out().isEmpty()) {
            throw new PageRefusal(HttpResponseStatus.SERVICE_UNAVAILABLE, outcome.err());
        }
        return PageAnswer.json(outcome.out().getBytes(StandardCharsets.UTF_8));
    }

    private Done act(String body) throws PageRefusal, IOException {
        if (!mayAct) {
            throw new PageRefusal(HttpResponseStatus.FORBIDDEN,
                    "To change something, run `" + ShellText.forThisSystem("sudo meshd web") + "`.");
        }
        JsonNode wanted;
        PageAction action;
        try {
            wanted = Json.parse(body.getBytes(StandardCharsets.UTF_8));
            action = PageAction.valueOf(wanted.path("action").asString("").toUpperCase(Locale.ROOT));
        } catch (IOException | IllegalArgumentException _) {
            throw new PageRefusal(HttpResponseStatus.BAD_REQUEST, "There is no such action.");
        }
        List<String> arguments = action.arguments(wanted);
        if (action == PageAction.PHONE) {
            requireFreeName(wanted.path("name").asString(""));
        }
        PageCommands.Outcome outcome = run(arguments);
        JsonNode report = outcome.out().isBlank() ? null : Json.parse(outcome.out().getBytes(StandardCharsets.UTF_8));
        return new Done(
                commands.program() + " " + arguments.stream().map(ShellText::word).collect(Collectors.joining(" ")),
                outcome.status() == 0, report, outcome.err().strip(),
                report != null && report.has("config") ? commands.code(report.path("config").asString("")) : List.of());
    }

    /** For a device that exists, the command would give its former key these groups and this time. */
    private void requireFreeName(String name) throws PageRefusal, IOException {
        try {
            for (ControlRequest request : List.of(DeviceRequest.LIST, ControlRequest.Simple.PEERS)) {
                if (Json.parse(daemon.document(request)).findValuesAsString("name").contains(name)) {
                    throw new PageRefusal(HttpResponseStatus.CONFLICT,
                            name + " exists already. Remove it under Members, or choose another name.");
                }
            }
        } catch (ControlException e) {
            throw new PageRefusal(HttpResponseStatus.SERVICE_UNAVAILABLE, String.valueOf(e.getMessage()));
        }
    }

    /** One command at a time, as an operator would type them. */
    private PageCommands.Outcome run(List<String> arguments) {
        synchronized (changes) {
            return commands.run(Stream.concat(arguments.stream(), Stream.of("--json")).toList());
        }
    }
}
