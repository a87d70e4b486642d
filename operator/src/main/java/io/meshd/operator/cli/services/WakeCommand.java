package io.meshd.operator.cli.services;

import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.control.services.SitesReport;
import io.meshd.control.services.WakeReport;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.trust.ServiceCommand;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Wakes a peer, or says what wakes this host: {@code meshd wake}. */
public final class WakeCommand implements Command {

    private static final String BY = "by";
    private static final String WAIT = "wait";
    private static final int WAIT_SECONDS = 120;
    private static final int ECHO_MILLIS = 2_000;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("wake", "Wake a peer that sleeps or is shut down.").taking("[PEER]", 0, 1)
                .saying("A member in the peer's LAN sends the magic packet of Wake-on-LAN, if the policy lets this host",
                        "reach the peer. The command repeats that until the peer answers. For the name of an",
                        "HTTPS site, it also waits for the service.")
                .with(CommandSpec.value(WAIT, "SECONDS", "give up after this time (default " + WAIT_SECONDS + ")"),
                        CommandSpec.value(BY, "command|connection|never", "set what wakes this host"))
                .example("meshd wake nas", "wake nas, and wait for it")
                .example("sudo meshd wake --by connection", "on nas: `ssh nas.mesh` wakes it too");
    }

    @Override
    public boolean edits(Invocation invocation) {
        return invocation.has(BY);
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        if (invocation.has(BY) == (invocation.argument(0) != null)) {
            throw invocation.usage("expected a PEER, or --by on the host that is to be woken");
        }
        if (invocation.has(BY)) {
            configure(invocation, invocation.word(BY, ""));
        } else {
            wake(invocation, invocation.number(WAIT, WAIT_SECONDS, 1, 3_600));
        }
        return ExitStatus.DONE;
    }

    private static void configure(Invocation invocation, String by)
            throws CommandException, ConfigException, ControlException, IOException {
        ServiceCommand.configure(invocation, new ConfigEdit().set("services", "wake", "\"" + by + "\""), switch (by) {
            case "never" -> "no member wakes this host";
            case "command" -> "only `meshd wake` wakes this host";
            default -> "`meshd wake` and each TCP connection that the policy allows wake this host";
        });
        try {
            invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).warningDetails().stream()
                    .filter(one -> Warning.WAKE_UNARMED.equals(one.subject())).map(Warning::text)
                    .forEach(invocation::warn);
        } catch (NotRunningException _) {
            invocation.note("the members learn this when the daemon runs");
        }
    }

    private static void wake(Invocation invocation, int seconds)
            throws CommandException, ControlException, IOException, InterruptedException {
        ControlClient daemon = invocation.daemon();
        long begun = System.nanoTime();
        WakeReport last = null;
        Set<String> told = new HashSet<>();
        while (daemon.ask(new PingRequest(invocation.peer(), 1, ECHO_MILLIS, ECHO_MILLIS, 0), PingReport.class)
                .replies().isEmpty()) {
            WakeReport report = daemon.ask(new ControlRequest.Wake(invocation.peer()), WakeReport.class);
            if (report.problem() != null) {
                throw CommandException.failed("cannot wake " + report.name() + ": " + report.problem());
            }
            if (last == null && report.unarmed()) {
                invocation.warn("the interface of " + report.name() + " was not set to wake: " + WakeReport.ARMING);
            } else if (last != null && told.add(progress(report))) {
                invocation.note(progress(report));
            }
            if (last != null && System.nanoTime() - begun > TimeUnit.SECONDS.toNanos(seconds)) {
                throw CommandException.failed(report.name() + " has not answered within " + seconds + " s"
                        + (report.sent().isEmpty()
                                ? ""
                                : ": check its power and cable, Wake-on-LAN in its firmware, and that meshd "
                                        + "starts at its boot. Wi-Fi needs `iw phy PHY wowlan enable magic-packet`"));
            }
            last = report;
        }
        awaitSite(invocation, begun + TimeUnit.SECONDS.toNanos(seconds), last != null);
        invocation.line(invocation.peer() + (last == null
                ? " is online already"
                : " is online, after " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun) + " s"));
    }

    /** For a host's own name, the host is what counts. */
    private static void awaitSite(Invocation invocation, long endNanos, boolean hasWoken)
            throws CommandException, ControlException, IOException, InterruptedException {
        SitesReport.Site site = site(invocation);
        if (site != null && (hasWoken || site.state() != SitesReport.State.SERVING)) {
            invocation.note(site.host() + " is online; waiting for " + site.url());
        }
        // What the host has said before its sleep may still stand.
        for (boolean isStale = hasWoken; site != null
                && (isStale || site.state() != SitesReport.State.SERVING); isStale = false) {
            if (!isStale && System.nanoTime() - endNanos > 0) {
                throw CommandException.failed(
                        site.host() + " is online, but " + site.url() + " does not work: see `meshd status` there");
            }
            TimeUnit.SECONDS.sleep(1);
            site = site(invocation);
        }
    }

    private static SitesReport.@Nullable Site site(Invocation invocation)
            throws CommandException, ControlException, IOException {
        String typed = invocation.peer();
        return invocation.daemon().ask(new ControlRequest.Sites(null), SitesReport.class).sites().stream()
                .filter(site -> !site.name().equals(site.host())
                        && (typed.equals(site.name()) || (site.url() + ":").startsWith("https://" + typed + ":")))
                .findFirst().orElse(null);
    }

    private static String progress(WakeReport report) {
        if (!report.sent().isEmpty()) {
            return "the magic packet was sent by " + Texts.list(report.sent());
        } else if (!report.failed().isEmpty()) {
            return Texts.list(report.failed())
                    + " cannot send the magic packet: let broadcasts to udp/9 out of the firewall there";
        } else if (!report.refused().isEmpty()) {
            return "refused by " + Texts.list(report.refused()) + ", where the policy differs, or " + report.name()
                    + " was never seen";
        }
        return report.elsewhere().isEmpty()
                ? "no member in its LAN has answered yet"
                : "no member seems to be in its LAN: that of " + Texts.list(report.elsewhere())
                        + " has the same addresses, but another router. The packet was sent there nevertheless";
    }
}
