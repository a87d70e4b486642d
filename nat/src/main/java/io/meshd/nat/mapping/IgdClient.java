package io.meshd.nat.mapping;

import io.meshd.identity.IpAddress;
import io.meshd.nat.AddressScope;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Requests and renews a mapping by UPnP: searches for devices, reads their descriptions, asks for the external address,
 * and maps the port.
 *
 * <p>All requests go to the gateway's address. The search begins at once. The client requests a mapping only after a
 * call of {@link #allow}, because another protocol may have succeeded by then. If a connection cannot be used, the
 * client tries the next one, then the next device.
 */
final class IgdClient implements MappingClient {
    private static final String DESCRIPTION = "meshd";
    private static final int INVALID_ACTION = 401;
    private static final int INVALID_ARGUMENTS = 402;
    private static final int ACTION_FAILED = 501;
    private static final int NOT_IMPLEMENTED = 602;
    private static final int CONFLICT = 718;
    private static final int SAME_PORT_REQUIRED = 724;
    private static final int ONLY_PERMANENT = 725;
    private static final int OTHER_CONFLICT = 729;
    /** Error codes of devices of version 2 that lack the action AddAnyPortMapping. */
    private static final Set<Integer> LACKING = Set.of(INVALID_ACTION, INVALID_ARGUMENTS, ACTION_FAILED,
            NOT_IMPLEMENTED);
    /** The external port is in use. Some routers only report that the action failed. */
    private static final Set<Integer> TAKEN = Set.of(CONFLICT, OTHER_CONFLICT, ACTION_FAILED);
    /**
     * Values of ConnectionStatus that mean "connected": the standard one (WANIPConnection:1 section 2.2.3) and those
     * that some routers send instead.
     */
    private static final Set<String> UP = Set.of("connected", "up", "");
    /** IANA's dynamic ports, which nobody forwards by hand. */
    private static final int DYNAMIC_PORT_MIN = 49_152;
    private static final int PORT_END = 65_536;
    /** Many routers refuse lower ports, without an error code of its own for this. */
    private static final int PORT_FREE_MIN = 1_024;

    private enum Stage {
        IDLE,
        SEARCHING,
        DESCRIBING,
        FOUND,
        ADDRESS,
        STATUS,
        MAPPING,
        HOLDING,
        REMOVING,
        FAILED,
        PAUSED,
        RELEASING,
        RELEASED
    }

    private final Gateway gateway;
    private final int port;
    private final RandomGenerator random;
    private final IgdDevices devices = new IgdDevices();
    private final IgdConnections connections = new IgdConnections();
    private Stage stage = Stage.IDLE;
    private boolean allowed;
    private int searches;
    private long searchNanos;
    private Ssdp.@Nullable Device device;
    /** The connection that is being asked, or at which the port is mapped. */
    private @Nullable IgdConnection service;
    private int portsTried;
    private int wantedPort;
    private boolean permanent;
    private boolean lacksAnyPort;
    private boolean asksForAnyPort;
    private @Nullable InetAddress external;
    private @Nullable Lease lease;
    private int generation;
    private boolean replacesLost;
    /**
     * The id of the last call. The first one is random, because answers to an earlier client for this gateway may still
     * arrive.
     */
    private int callId;
    private long nextNanos = Deadlines.NEVER;
    private String state = "not asked";
    /** Why the last device or connection could not be used. */
    private String failure = "";

    IgdClient(Gateway gateway, int port, RandomGenerator random) {
        this.gateway = gateway;
        this.port = port;
        this.random = random;
        this.wantedPort = port;
        this.callId = random.nextInt();
    }

    @Override
    public void begin(long nowNanos, MappingOutbox out) {
        devices.clear();
        connections.clear();
        service = null;
        lease = null;
        external = null;
        allowed = false;
        searches = 0;
        state = "no answer yet";
        failure = "no answer";
        search(nowNanos, out);
    }

    private void search(long nowNanos, MappingOutbox out) {
        stage = Stage.SEARCHING;
        searches++;
        searchNanos = nowNanos + MappingTimings.SEARCH_NANOS;
        nextNanos = searchNanos;
        Ssdp.search(gateway, searches > 1, out);
    }

    /** Allows the client to request a mapping. */
    void allow(long nowNanos, MappingOutbox out) {
        allowed = true;
        if (stage == Stage.FOUND) {
            proceed(nowNanos, out);
        }
    }

    /** Handles an answer to a search, from any source. */
    void found(long nowNanos, byte[] datagram, MappingOutbox out) {
        Ssdp.Device found = Ssdp.device(datagram, gateway.router());
        if (found != null) {
            devices.add(found);
            if (stage == Stage.SEARCHING || stage == Stage.FOUND) {
                proceed(nowNanos, out);
            }
        }
    }

    /**
     * Does the next step towards a mapping: reads a description, asks a connection, maps the port, or searches again.
     */
    private void proceed(long nowNanos, MappingOutbox out) {
        device = devices.next(searches > 1);
        if (device != null) {
            stage = Stage.DESCRIBING;
            call(nowNanos, new HttpCall(++callId, device.url().server(), device.url().path(), null, ""), out);
        } else if (connections.isEmpty() && !Deadlines.isDue(searchNanos, nowNanos)) {
            stage = Stage.SEARCHING;
            nextNanos = searchNanos;
        } else if (connections.isEmpty() && searches < MappingTimings.SEARCHES_MAX) {
            search(nowNanos, out);
            proceed(nowNanos, out);
        } else if (connections.isEmpty()) {
            fail(failure);
        } else if (allowed) {
            choose(nowNanos, out);
        } else {
            stage = Stage.FOUND;
            state = "found";
            nextNanos = Deadlines.NEVER;
        }
    }

    private void choose(long nowNanos, MappingOutbox out) {
        IgdConnection best = connections.best();
        service = best == null ? connections.unknown() : best;
        if (best == null) {
            act(nowNanos, Stage.ADDRESS, out, "GetExternalIPAddress");
        } else {
            external = connections.external(best);
            portsTried = 0;
            wantedPort = port;
            permanent = false;
            lacksAnyPort = false;
            map(nowNanos, out);
        }
    }

    private void call(long nowNanos, HttpCall call, MappingOutbox out) {
        // Longer than the caller's own timeout, so that the caller normally reports the failure.
        nextNanos = nowNanos + 2 * HttpCall.PATIENCE_NANOS;
        out.call(gateway, call);
    }

    private void act(long nowNanos, Stage next, MappingOutbox out, String action, String... arguments) {
        IgdConnection at = Objects.requireNonNull(service, "a connection has been chosen");
        stage = next;
        call(nowNanos, new HttpCall(++callId, at.control().server(), at.control().path(), Soap.action(at, action),
                Soap.body(at, action, arguments)), out);
    }

    private void map(long nowNanos, MappingOutbox out) {
        portsTried++;
        asksForAnyPort = service != null && service.picksPort() && lease == null && !permanent && !lacksAnyPort;
        act(nowNanos, Stage.MAPPING, out, asksForAnyPort ? "AddAnyPortMapping" : "AddPortMapping",
                "NewRemoteHost", "", "NewExternalPort", Integer.toString(wantedPort), "NewProtocol", "UDP",
                "NewInternalPort", Integer.toString(port), "NewInternalClient",
                IpAddress.of(gateway.local()).toString(),
                "NewEnabled", "1", "NewPortMappingDescription", DESCRIPTION, "NewLeaseDuration",
                Integer.toString(permanent ? 0 : MappingTimings.UPNP_LEASE_SECONDS));
    }

    private void remove(long nowNanos, Stage next, MappingOutbox out) {
        int mapped = lease == null ? wantedPort : lease.external().getPort();
        act(nowNanos, next, out, "DeletePortMapping", "NewRemoteHost", "", "NewExternalPort",
                Integer.toString(mapped), "NewProtocol", "UDP");
    }

    /** Handles the answer to the last call. Answers to earlier calls are ignored. */
    void handle(long nowNanos, HttpAnswer answer, MappingOutbox out) {
        if (answer.id() != callId) {
            return;
        }
        switch (stage) {
            case DESCRIBING -> descriptionReceived(nowNanos, answer, out);
            case ADDRESS -> addressReceived(nowNanos, answer, out);
            case STATUS -> statusReceived(nowNanos, answer, out);
            case MAPPING -> mappedOrRefused(nowNanos, answer, out);
            // The mapping is requested whether or not the removal found one.
            case REMOVING -> map(nowNanos, out);
            case RELEASING -> released();
            case IDLE, SEARCHING, FOUND, HOLDING, FAILED, PAUSED, RELEASED -> {}
        }
    }

    private void descriptionReceived(long nowNanos, HttpAnswer answer, MappingOutbox out) {
        List<IgdConnection> offered = device != null && answer.isOk()
                ? IgdConnection.read(answer.body().toArray(), device.url(), device.host())
                : List.of();
        failure = offered.isEmpty() ? "it offers no port mapping" : failure;
        connections.add(offered);
        proceed(nowNanos, out);
    }

    private void addressReceived(long nowNanos, HttpAnswer answer, MappingOutbox out) {
        String text = answer.isOk() ? Soap.values(answer).getOrDefault("NewExternalIPAddress", "") : "";
        IpAddress address = IpAddress.parse(text).orNull();
        InetAddress reported = address == null || address.isV6() ? null : address.toInetAddress();
        if (lease != null && !answer.isOk()) {
            // Some routers answer this question only once.
            reported = external;
        }
        if (reported == null || AddressScope.of(reported) == AddressScope.USELESS) {
            handleFailure(nowNanos, "the router has no external address", out);
        } else if (lease != null) {
            external = reported;
            map(nowNanos, out);
        } else {
            connections.setExternal(Objects.requireNonNull(service, "it was asked"), reported);
            if (connections.areSeveral()) {
                act(nowNanos, Stage.STATUS, out, "GetStatusInfo");
            } else {
                choose(nowNanos, out);
            }
        }
    }

    private void statusReceived(long nowNanos, HttpAnswer answer, MappingOutbox out) {
        String status = Soap.values(answer).getOrDefault("NewConnectionStatus", "");
        if (!UP.contains(status.toLowerCase(Locale.ROOT))) {
            connections.markDown(Objects.requireNonNull(service, "it was asked"));
        }
        choose(nowNanos, out);
    }

    /**
     * Handles a failure. A renewal is tried again while the lease lasts; for a new mapping, the next connection is
     * tried.
     */
    private void handleFailure(long nowNanos, String why, MappingOutbox out) {
        if (lease == null && service != null) {
            failure = why;
            connections.remove(service);
            proceed(nowNanos, out);
        } else if (lease == null || lease.isOver(nowNanos)) {
            fail(why);
        } else {
            lease.planRenewal(nowNanos, random);
            stage = Stage.HOLDING;
            nextNanos = lease.renewalNanos();
        }
    }

    private void mappedOrRefused(long nowNanos, HttpAnswer answer, MappingOutbox out) {
        Map<String, String> values = Soap.values(answer);
        InetAddress address = external;
        if (Soap.isDone(answer, values) && address != null) {
            int reserved = asksForAnyPort ? Soap.port(values, "NewReservedPort") : wantedPort;
            hold(nowNanos, new InetSocketAddress(address, reserved == 0 ? wantedPort : reserved));
            return;
        }
        int code = Soap.errorCode(values);
        boolean mayTryAgain = code != 0 && portsTried < MappingTimings.PORTS_MAX;
        if (mayTryAgain && asksForAnyPort && LACKING.contains(code)) {
            lacksAnyPort = true;
            map(nowNanos, out);
        } else if (mayTryAgain && (code == ONLY_PERMANENT || code == INVALID_ARGUMENTS) && !permanent) {
            permanent = true;
            map(nowNanos, out);
        } else if (mayTryAgain && TAKEN.contains(code) && lease != null) {
            // Some routers report the host's own mapping as a conflict.
            remove(nowNanos, Stage.REMOVING, out);
        } else if (mayTryAgain && (TAKEN.contains(code) || wantedPort < PORT_FREE_MIN)) {
            wantedPort = random.nextInt(DYNAMIC_PORT_MIN, PORT_END);
            map(nowNanos, out);
        } else if (code == SAME_PORT_REQUIRED) {
            handleFailure(nowNanos, "the port is used by another host", out);
        } else {
            handleFailure(nowNanos, code == 0 ? "no valid answer to the request" : "refused, code " + code, out);
        }
    }

    private void hold(long nowNanos, InetSocketAddress at) {
        boolean isNew = lease == null || replacesLost || !lease.external().equals(at);
        generation += isNew ? 1 : 0;
        replacesLost = false;
        portsTried = 0;
        wantedPort = at.getPort();
        lease = Lease.granted(nowNanos, at, MappingTimings.UPNP_LEASE_SECONDS, random);
        stage = Stage.HOLDING;
        state = "mapped";
        nextNanos = lease.renewalNanos();
    }

    private void fail(String why) {
        stage = Stage.FAILED;
        lease = null;
        replacesLost = false;
        state = why;
        nextNanos = Deadlines.NEVER;
    }

    @Override
    public void remap(long nowNanos, MappingOutbox out) {
        if (stage == Stage.HOLDING) {
            replacesLost = true;
            portsTried = 0;
            remove(nowNanos, Stage.REMOVING, out);
        }
    }

    @Override
    public void pause() {
        stage = lease == null ? Stage.IDLE : Stage.PAUSED;
        nextNanos = Deadlines.NEVER;
    }

    @Override
    public void release(long nowNanos, MappingOutbox out) {
        boolean perhapsMapped = lease != null || stage == Stage.MAPPING;
        if (perhapsMapped && service != null) {
            remove(nowNanos, Stage.RELEASING, out);
        } else {
            released();
        }
    }

    private void released() {
        stage = Stage.RELEASED;
        lease = null;
        nextNanos = Deadlines.NEVER;
    }

    @Override
    public boolean isReleased() {
        return stage == Stage.RELEASED;
    }

    @Override
    public void handleTimeout(long nowNanos, MappingOutbox out) {
        if (!Deadlines.isDue(nextNanos, nowNanos)) {
            return;
        }
        switch (stage) {
            case SEARCHING, DESCRIBING -> proceed(nowNanos, out);
            case ADDRESS, MAPPING, REMOVING -> handleFailure(nowNanos, "no answer to the request", out);
            case STATUS -> choose(nowNanos, out);
            case HOLDING -> {
                portsTried = 0;
                act(nowNanos, Stage.ADDRESS, out, "GetExternalIPAddress");
            }
            case RELEASING -> released();
            case IDLE, FOUND, FAILED, PAUSED, RELEASED -> nextNanos = Deadlines.NEVER;
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return nextNanos;
    }

    @Override
    public @Nullable MappedPort mapped() {
        boolean holds = switch (stage) {
            case HOLDING, ADDRESS, STATUS, MAPPING, REMOVING -> true;
            case IDLE, SEARCHING, DESCRIBING, FOUND, FAILED, PAUSED, RELEASING, RELEASED -> false;
        };
        return holds && lease != null
                ? new MappedPort(gateway, MappingProtocol.UPNP, lease.external(), generation)
                : null;
    }

    @Override
    public long untilNanos() {
        return mapped() == null || lease == null || permanent ? Deadlines.NEVER : lease.endNanos();
    }

    @Override
    public boolean hasFailed() {
        return stage == Stage.FAILED;
    }

    @Override
    public long waitNanos() {
        return 0;
    }

    @Override
    public String state() {
        return state;
    }
}
