package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.meshd.daemon.proxy.ConfiguredPorts;
import io.meshd.identity.HostPort;
import io.meshd.netio.host.ListeningSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides when to try each site, and keeps the results. Thread-safe; each trial has a virtual thread. */
final class SiteHealth implements HttpsServer.Services {
    /** A request may start a service or its disks. So a site that works is left alone until there is a reason. */
    private static final Duration WORKING_AGAIN = Duration.ofHours(1);
    private static final Duration BROKEN_AGAIN = Duration.ofSeconds(30);
    private static final Duration DOUBTED_AGAIN = Duration.ofSeconds(10);
    private static final Duration STARTING_AGAIN = Duration.ofSeconds(1);

    private final LongSupplier clock;
    private final Runnable onChange;
    private final long startedNanos;
    private final Map<HttpsSite, State> states = new HashMap<>();
    /** The sites that the daemon had at its start, until their services have answered. */
    private final Set<HttpsSite> starting;

    private static final class State {
        private CompletableFuture<?> trial = CompletableFuture.completedFuture(true);
        private SiteTrial.@Nullable Result result;
        private long triedNanos;
        private boolean isDoubted;
        private Set<ListeningSocket> listeners = Set.of();
    }

    SiteHealth(List<HttpsSite> first, LongSupplier clock, Runnable onChange) {
        this.starting = new HashSet<>(first);
        this.clock = clock;
        this.startedNanos = clock.getAsLong();
        this.onChange = onChange;
    }

    @Override
    public synchronized boolean isStarting(HttpsSite site) {
        return starting.contains(site) && clock.getAsLong() - startedNanos < ConfiguredPorts.SERVICES_START.toNanos();
    }

    @Override
    public synchronized void failed(HttpsSite site) {
        State state = states.get(site);
        if (state != null && (state.result == null || state.result.problem() == null)) {
            state.isDoubted = true;
        }
    }

    /**
     * Begins the trials that are due, or all, and returns their end. A service that has started or stopped is due.
     *
     * @param listeners this host's TCP sockets
     */
    synchronized CompletableFuture<?> review(List<HttpsSite> sites, List<ListeningSocket> listeners,
            Function<HttpsSite, SiteTrial.Result> trial, boolean triesAll) {
        states.keySet().retainAll(sites);
        for (HttpsSite site : sites) {
            State state = states.computeIfAbsent(site, _ -> new State());
            HostPort address = site.target().address();
            Set<ListeningSocket> its = listeners.stream()
                    .filter(one -> address != null && site.target().isLocal() && one.port() == address.port())
                    .collect(Collectors.toSet());
            state.isDoubted |= !its.equals(state.listeners);
            state.listeners = its;
            if (state.trial.isDone() && (triesAll || isDue(site, state))) {
                state.isDoubted = false;
                state.trial = CompletableFuture.runAsync(() -> take(site, state, trial.apply(site)),
                        Thread::startVirtualThread);
            }
        }
        return CompletableFuture
                .allOf(states.values().stream().map(state -> state.trial).toArray(CompletableFuture<?>[]::new));
    }

    private boolean isDue(HttpsSite site, State state) {
        if (state.result == null) {
            return true;
        }
        Duration usual = state.result.problem() == null ? WORKING_AGAIN : BROKEN_AGAIN;
        return clock.getAsLong()
                - state.triedNanos >= (isStarting(site) ? STARTING_AGAIN : state.isDoubted ? DOUBTED_AGAIN : usual)
                        .toNanos();
    }

    private synchronized void take(HttpsSite site, State state, SiteTrial.Result result) {
        state.result = result;
        state.triedNanos = clock.getAsLong();
        if (!result.isDown()) {
            starting.remove(site);
        }
        onChange.run();
    }

    /** Null until the first trial has ended. */
    synchronized SiteTrial.@Nullable Result result(HttpsSite site) {
        State state = states.get(site);
        return state == null ? null : state.result;
    }

    /** Says how the service can be reached around the proxy; else null. {@code isOwn} tells the daemon's sockets. */
    synchronized @Nullable String bypass(HttpsSite site, Predicate<ListeningSocket> isOwn) {
        State state = states.get(site);
        if (state == null || site.has(HttpsSite.Option.ALLOW_BYPASS)) {
            return null;
        }
        String accepting = ". If it has a login of its own, or a firewall guards it, run `"
                + site.with(HttpsSite.Option.ALLOW_BYPASS).command() + "`";
        if (!site.target().isLocal()) {
            return "the service of " + site.name() + " is not at loopback: whoever else reaches " + site.target()
                    + " can skip its rules and forge names" + accepting;
        }
        return state.listeners.stream()
                .allMatch(one -> one.address().toInetAddress().isLoopbackAddress() || isOwn.test(one))
                        ? null
                        : "the service of " + site.name()
                                + " listens at more than loopback, where callers can skip its rules "
                                + "and forge their names: let it listen at 127.0.0.1" + accepting;
    }
}
