package io.meshd.operator.cli.join;

import io.meshd.config.ConfigException;
import io.meshd.config.files.PidFile;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DhtReport;
import io.meshd.control.NotRunningException;
import io.meshd.control.PeersReport;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.control.Readiness;
import io.meshd.control.ReloadReport;
import io.meshd.control.StatusReport;
import io.meshd.control.WhyReport;
import io.meshd.identity.PublicKey;
import io.meshd.netio.host.Container;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.daemon.DetachedDaemon;
import io.meshd.operator.cli.daemon.DownCommand;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.operator.cli.daemon.UpCommand;
import io.meshd.operator.cli.trust.MeshDecisions;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Starts or reloads the daemon of a host that has just joined, and waits until the inviter has answered it. */
final class JoinedDaemon {
    private static final long LOOK_MILLIS = 50;
    /** Only units of another type than notify are started before the daemon is ready. */
    private static final Duration READY_MAX = Duration.ofSeconds(60);
    /** Most daemons connect by themselves in this many looks, and then need no relay for it. */
    private static final int QUICK_LOOKS = 5;
    private static final int PING_MILLIS = 1_000;
    private static final int PINGS_PER_VERDICT = 5;
    private static final String HARD_NATS = "hard_nats";
    /** On an overloaded host, the first answers of a new daemon take longer than a request may. */
    private static final int SLOW_REQUESTS_MAX = 4;

    private final Invocation invocation;
    private final Supervisor supervisor;
    /** What has succeeded before, for error messages. */
    private final String done;
    /** What to do after a restart of the container. */
    private final String next;
    /** How long the daemon took to start. A host that was slow in that is slow in its first answers too. */
    private Duration startTime = Duration.ZERO;

    JoinedDaemon(Invocation invocation) {
        this(invocation, new Supervisor());
    }

    JoinedDaemon(Invocation invocation, Supervisor supervisor) {
        this(invocation, supervisor, "this host has joined", ", and run `meshd join` again");
    }

    JoinedDaemon(Invocation invocation, Supervisor supervisor, String done, String next) {
        this.invocation = invocation;
        this.supervisor = supervisor;
        this.done = done;
        this.next = next;
    }

    /**
     * Applies the written configuration: reloads the running daemon, restarts it if a changed key needs that, or starts
     * the package's service, or else a daemon in the background. A daemon that systemd runs stays in its unit.
     *
     * @return a line for the operator that says what was done
     */
    String bringUp() throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        String line = reloadOrStart();
        startTime = Duration.ofNanos(System.nanoTime() - begunNanos);
        if (invocation.configFile() == null && supervisor.hasUnit(invocation.home().first())
                && !supervisor.isEnabled()) {
            invocation.warn("the service does not start at boot. Run as root: systemctl enable meshd");
        }
        return line;
    }

    Duration startTime() {
        return startTime;
    }

    private String reloadOrStart()
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        OptionalLong pid = PidFile.runningPid(invocation.home());
        List<String> options = List.of();
        if (pid.isPresent()) {
            try {
                if (invocation.daemon().ask(ControlRequest.Simple.RELOAD, ReloadReport.class).applied()) {
                    return "the running daemon (pid " + pid.getAsLong() + ") has joined the mesh";
                }
            } catch (NotRunningException _) {
                // The daemon is starting or ending, so it may not have read the new configuration.
            }
            // An additional network starts again in the same process.
            if (invocation.home().network() == null) {
                if (supervisor.isContainer(pid.getAsLong())) {
                    throw CommandException.failed(done + ", but the daemon must restart to apply it, which would end "
                            + "this container: " + Container.restartAdvice() + next);
                }
                String unit = supervisor.unit(invocation.home(), pid.getAsLong());
                if (!unit.isEmpty()) {
                    return restart(unit);
                }
                options = supervisor.options(invocation.home(), pid.getAsLong());
            }
            DownCommand.stop(invocation, pid);
        } else if (invocation.home().network() == null && invocation.configFile() == null
                && supervisor.hasUnit(invocation.home())) {
            return enable();
        }
        try {
            return invocation.home().network() == null
                    ? UpCommand.launch(invocation, options)
                    : DetachedDaemon.startNetwork(invocation);
        } catch (CommandException e) {
            throw notRunning(String.valueOf(e.getMessage()));
        }
    }

    private CommandException notRunning(String reason) {
        return CommandException.failed(done + ", but its daemon does not run: " + reason);
    }

    /** Otherwise the host would leave the mesh at its next reboot. */
    private String enable() throws CommandException, ControlException, IOException, InterruptedException {
        try {
            supervisor.enable();
        } catch (CommandException e) {
            String first = String.valueOf(e.getMessage()).contains("masked") ? "systemctl unmask meshd && " : "";
            throw notRunning(e.getMessage() + " Run as root: " + first + "systemctl enable --now meshd");
        }
        awaitListening("meshd");
        return "started the service meshd, now and at each boot";
    }

    private String restart(String unit) throws CommandException, ControlException, IOException, InterruptedException {
        try {
            supervisor.restart(unit);
        } catch (CommandException e) {
            throw CommandException.failed(done + ", but " + unit + " did not restart: " + e.getMessage()
                    + " Run as root: systemctl restart " + unit);
        }
        awaitListening(unit);
        return "restarted " + unit;
    }

    private void awaitListening(String unit)
            throws CommandException, ControlException, IOException, InterruptedException {
        long endNanos = System.nanoTime() + READY_MAX.toNanos();
        while (!isListening()) {
            if (System.nanoTime() - endNanos > 0) {
                throw notRunning("see `journalctl -u " + unit + "`");
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    private boolean isListening() throws CommandException, ControlException, IOException {
        try {
            StatusReport _ = askOnce(ControlRequest.Simple.STATUS, StatusReport.class);
            return true;
        } catch (NotRunningException _) {
            return false;
        }
    }

    /**
     * Waits until the daemon has completed a handshake with the other host. Returns the addresses of this host in the
     * mesh.
     *
     * @param done  what has succeeded before, for the error message
     * @param extra how much longer to wait if other hosts have answered by {@code endNanos}
     */
    List<String> awaitAnswer(PublicKey peer, String name, String done, long endNanos, Duration extra)
            throws CommandException, ControlException, IOException, InterruptedException {
        boolean mayExtend = extra.isPositive();
        long lastNanos = endNanos;
        for (int look = 1; !hasAnswered(one -> peer.peerId().equals(one.peerId()), done); look++) {
            boolean isLate = System.nanoTime() - lastNanos > 0;
            if (isLate && mayExtend && hasAnswered(_ -> true, done)) {
                isLate = false;
                mayExtend = false;
                lastNanos = System.nanoTime() + extra.toNanos();
                invocation.note("other members have answered; waiting up to " + extra.toSeconds() + " s for " + name);
            }
            WhyReport.Verdict verdict = isLate || (look > QUICK_LOOKS && look % PINGS_PER_VERDICT == 0)
                    ? verdict(peer)
                    : null;
            if (verdict != null && (isLate || (verdict.cause().equals(HARD_NATS) && !hasOtherPeers(done)))) {
                throw CommandException.failed(done + ", but cannot connect. " + verdict.text()
                        + (verdict.remedy() == null ? "" : " " + verdict.remedy()));
            }
            if (isLate) {
                throw CommandException.failed(done + ", but " + name
                        + " has not answered yet: see `meshd why " + name + "` and `meshd doctor`");
            }
            if (look > QUICK_LOOKS) {
                ping(peer);
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        return ask(ControlRequest.Simple.STATUS, StatusReport.class, done).node().addresses();
    }

    /** A daemon that is busy, or has many peers, opens only those sessions at once for which something waits. */
    private void ping(PublicKey peer) throws CommandException, IOException {
        try {
            PingReport _ = invocation.daemon().ask(new PingRequest(peer.peerId(), 1, PING_MILLIS, PING_MILLIS, 0),
                    PingReport.class);
        } catch (ControlException | SocketTimeoutException | EOFException | NotRunningException _) {
            // The next look finds out what is wrong.
        }
    }

    /**
     * Waits until the host can do all that it may, because a script connects next.
     *
     * @param patience for the first answer of a peer, and again for the decisions
     * @throws CommandException if it is no member, or cannot know
     */
    void awaitReadiness(Duration patience)
            throws CommandException, ControlException, IOException, InterruptedException {
        Readiness found;
        try {
            found = Readiness.await(() -> ask(ControlRequest.Simple.READINESS, Readiness.class, done),
                    patience.plus(startTime));
        } catch (ControlException e) {
            if (e.code() == ControlException.Code.UNKNOWN_COMMAND) {
                // A daemon of an earlier version still runs.
                return;
            }
            throw e;
        }
        if (!found.answered() || !found.decisions() || !found.member()) {
            List<String> warnings = ask(ControlRequest.Simple.STATUS, StatusReport.class, done).warnings();
            warnings.forEach(invocation::warn);
            throw CommandException.failed(done + ", but " + (!found.answered()
                    ? "no member has answered it: they are offline, out of reach, or have removed this host. "
                            + "See `meshd doctor`"
                    : found.decisions()
                            ? "the mesh does not admit it: ask an administrator for a new invitation"
                            : "it does not have the decisions of its mesh yet: keep an administrator online, and see "
                                    + "`meshd status`")
                    + ". The daemon runs, and keeps trying");
        }
        if (!found.missing().isEmpty()) {
            invocation.note("no answer yet from " + MeshDecisions.names(found.missing()));
        }
    }

    /** What the DHT has shown of the way to a peer; null if this host does not use it. */
    private WhyReport.@Nullable Verdict verdict(PublicKey peer) throws CommandException, IOException {
        try {
            DhtReport dht = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).nat().dht();
            WhyReport why = dht == null || dht.state() != DhtReport.State.REACHED
                    ? null
                    : invocation.daemon().ask(new ControlRequest.Why(peer.peerId()), WhyReport.class);
            return why == null ? null : why.verdict();
        } catch (ControlException | SocketTimeoutException | EOFException | NotRunningException _) {
            return null;
        }
    }

    /** One of them may yet relay. */
    private boolean hasOtherPeers(String done) throws CommandException, ControlException, IOException {
        return ask(ControlRequest.Simple.PEERS, PeersReport.class, done).peers().size() > 1;
    }

    private boolean hasAnswered(Predicate<PeersReport.Peer> isMeant, String done)
            throws CommandException, ControlException, IOException {
        return ask(ControlRequest.Simple.PEERS, PeersReport.class, done).peers().stream()
                .anyMatch(peer -> isMeant.test(peer) && peer.lastHandshake() != null);
    }

    /** Asks the daemon, and repeats a request that took too long. */
    private <T> T ask(ControlRequest request, Class<T> type, String done)
            throws CommandException, ControlException, IOException {
        long endNanos = System.nanoTime() + startTime.toNanos();
        for (int i = 0; i < SLOW_REQUESTS_MAX || System.nanoTime() - endNanos < 0; i++) {
            try {
                T answer = askOnce(request, type);
                if (answer != null) {
                    return answer;
                }
            } catch (NotRunningException _) {
                throw CommandException.failed(done + ", but its daemon has ended: see its log"
                        + (supervisor.hasUnit(invocation.home().first()) ? " with `journalctl -u meshd`" : ""));
            }
        }
        throw CommandException.failed(
                done + ", but the daemon does not answer: see the load of this host, and later `meshd status`");
    }

    /** Null if the daemon runs, but has not answered in time. */
    private <T> @Nullable T askOnce(ControlRequest request, Class<T> type)
            throws CommandException, ControlException, IOException {
        try {
            return invocation.daemon().ask(request, type);
        } catch (SocketTimeoutException | EOFException _) {
            // The daemon was even too slow to say so, or this command too slow to ask.
            return null;
        } catch (ControlException e) {
            if (e.code() != ControlException.Code.TIMEOUT) {
                throw e;
            }
            return null;
        }
    }
}
