package io.meshd.operator.cli.trust;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.ports.AppConfig;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.ExitsReport;
import io.meshd.control.NotRunningException;
import io.meshd.control.ReloadReport;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Paint;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the peer that carries this host's packets to the internet. The choice is in the configuration, by the peer's
 * key, so that it survives other names, and an introducer can go on updating the trust file.
 */
public final class ExitCommand implements Command {
    private static final String OFF = "off";
    private static final String TABLE = "gateway";
    private static final String KEY = "exit";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("exit", "Send this host's internet traffic through a peer.")
                .taking("[PEER|off]", 0, 1)
                .saying("Without PEER, the command shows the peers that offer the internet, because `meshd claim",
                        "0.0.0.0/0` was run there. While the chosen peer is down, internet traffic is blocked,",
                        "until you choose another one or run `meshd exit off`. The host's own routes and earlier",
                        "routing rules, such as another VPN's, come first; `meshd status` warns of them.",
                        "",
                        "The command changes gateway.exit in the configuration, and reloads a running daemon. With",
                        "off, it also removes default routes from trust files.")
                .reporting()
                .example("meshd exit", "show the exit nodes, with their round trip times")
                .example("sudo meshd exit gate", "use gate")
                .example("sudo meshd exit off", "use this host's own connection");
    }

    @Override
    public boolean edits(Invocation invocation) {
        return !invocation.arguments().isEmpty();
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        String word = invocation.argument(0);
        Consumer<String> results = asJson ? invocation::note : invocation::line;
        if (word == null) {
            invocation.warnOfOtherConfig();
        } else if (invocation.peer().equals(OFF)) {
            leave(invocation, results);
        } else {
            use(invocation, results);
        }
        if (word == null || !invocation.peer().equals(OFF)) {
            warnOfPolicy(invocation);
        }
        if (asJson) {
            invocation.json(word == null ? report(invocation) : reportIfRunning(invocation));
        } else if (word == null) {
            invocation.text(text(report(invocation), invocation.paint()));
        }
        return ExitStatus.DONE;
    }

    private static void warnOfPolicy(Invocation invocation) throws CommandException, ControlException, IOException {
        try {
            invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class)
                    .warnings(Warning.Kind.EXIT_WITHOUT_RULE)
                    .forEach(invocation::warn);
        } catch (NotRunningException _) {
            // The daemon warns when it runs.
        }
    }

    private static ExitsReport report(Invocation invocation) throws CommandException, ControlException, IOException {
        return invocation.daemon().ask(ControlRequest.Simple.EXITS, ExitsReport.class);
    }

    private static @Nullable ExitsReport running(Invocation invocation)
            throws CommandException, ControlException, IOException {
        try {
            return report(invocation);
        } catch (NotRunningException _) {
            return null;
        }
    }

    /** Without a daemon, only the choice is known. */
    private static ExitsReport reportIfRunning(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException {
        ExitsReport report = running(invocation);
        PublicKey chosen = invocation.config().gateway().exit();
        return report == null ? new ExitsReport(chosen == null ? null : chosen.peerId(), List.of()) : report;
    }

    private static String text(ExitsReport report, Paint paint) {
        if (report.exits().isEmpty()) {
            return "no peer offers the internet: run `meshd claim 0.0.0.0/0` on the one that is to do so\n"
                    + (report.chosen() == null
                            ? ""
                            : "this host has chosen an exit node, so it has no internet until `meshd exit off`\n");
        }
        TextTable table = new TextTable().row("PEER", "OFFERS", "RTT", "STATE").leavingOut("OFFERS", "RTT")
                .wrapping("OFFERS", "STATE");
        paint.sorted(report.exits(), ExitsReport.Exit::name)
                .forEach(exit -> table.row(exit.name(), Texts.list(exit.prefixes()), Texts.ms(exit.rttMs()),
                        (exit.used() ? "in use" : "not in use") + (exit.available() ? "" : ", not available")));
        return table.text(paint.columns());
    }

    private static void use(Invocation invocation, Consumer<String> results)
            throws CommandException, ConfigException, ControlException, IOException {
        Config config = invocation.config();
        if (config.tun().mode().hasProxy() && config.userspace().app().isOn()) {
            throw CommandException.failed("this host cannot use an exit node, because " + AppConfig.NO_EXIT
                    + ". For the proxy alone, first run `meshd wireguard-app --remove`");
        }
        TrustFiles.Found found = TrustFiles.of(invocation).find(invocation.peer());
        if (found.entries().isEmpty()) {
            throw CommandException.failed("there is no peer " + invocation.peer() + ": see `meshd exit`");
        }
        if (!(found.entries().getFirst().key() instanceof AuthorizedKey.Member member)) {
            throw CommandException.failed(invocation.peer() + " is a WireGuard device: to use it, add 0.0.0.0/0 to the "
                    + "prefixes in " + found.entries().getFirst().source());
        }
        String result = (config.tun().mode().hasProxy() ? "connections of the proxy" : "packets")
                + " to the internet go through " + member.name();
        PublicKey chosen = config.gateway().exit();
        if (chosen != null && chosen.equals(member.key())) {
            results.accept(result);
            return;
        }
        if (config.node().prefixes().stream().anyMatch(Prefix::isDefaultRoute)) {
            throw CommandException.failed("this host is an exit node itself: first run `meshd claim --remove` with its "
                    + "default routes");
        }
        requireOffer(running(invocation), member);
        ServiceCommand.configure(invocation, new ConfigEdit().set(TABLE, KEY, '"' + member.key().peerId() + '"'),
                result, results);
    }

    /** Refuses a peer that would only cut this host off from the internet. */
    private static void requireOffer(@Nullable ExitsReport running, AuthorizedKey.Member member)
            throws CommandException {
        String all = Prefix.DEFAULT_ROUTES.getFirst().toString();
        if (running != null && running.exits().stream().noneMatch(
                exit -> member.key().peerId().equals(exit.peerId()) && exit.prefixes().contains(all))) {
            throw CommandException.failed(member.name() + " does not offer the internet, or has not been seen yet: run "
                    + "`meshd claim " + all + "` there");
        }
    }

    private static void leave(Invocation invocation, Consumer<String> results)
            throws CommandException, ConfigException, ControlException, IOException {
        TrustFiles files = TrustFiles.of(invocation);
        List<String> kept = new ArrayList<>();
        boolean isChanged = false;
        for (TrustEntry entry : files.entries()) {
            List<Prefix> others = entry.key().prefixes().stream().filter(prefix -> !prefix.isDefaultRoute()).toList();
            if (others.size() < entry.key().prefixes().size()) {
                Path file = files.path(entry);
                if (file != null && entry.key() instanceof AuthorizedKey.Member member) {
                    files.rewrite(file, member.withPrefixes(others));
                    results.accept("removed the default routes of " + member.name() + " from " + file);
                    isChanged = true;
                } else {
                    kept.add(entry.source());
                }
            }
        }
        String result = "packets to the internet leave by this host's own connection" + (InternetAccess.isClosed()
                ? " once the daemon starts, or after `" + InternetAccess.OPEN + "`"
                : "");
        if (invocation.config().gateway().exit() != null) {
            ServiceCommand.configure(invocation, new ConfigEdit().remove(TABLE, KEY), result, results);
        } else {
            if (isChanged) {
                reload(invocation);
            }
            if (kept.isEmpty()) {
                results.accept(result);
            }
        }
        if (!kept.isEmpty()) {
            throw CommandException.failed("default routes are left in " + String.join(", ", kept)
                    + ": remove 0.0.0.0/0 and ::/0 there, and run `meshd reload`");
        }
    }

    /** Applies the trust files now. Otherwise the daemon does so within a second. */
    private static void reload(Invocation invocation) throws CommandException, ControlException, IOException {
        try {
            var _ = invocation.daemon().ask(ControlRequest.Simple.RELOAD, ReloadReport.class);
        } catch (NotRunningException _) {
            // The daemon reads them at its next start.
        }
    }
}
