package io.meshd.operator.cli.join;

import io.meshd.config.ConfigException;
import io.meshd.config.files.OperatingSystem;
import io.meshd.config.files.TrustedRoots;
import io.meshd.config.ports.AppKeys;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.Texts;
import io.meshd.control.plan.AppCommands;
import io.meshd.operator.backup.Restoration;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.operator.cli.trust.AdminCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Leaves a mesh: the reverse of {@code join}. */
public final class LeaveCommand implements Command {
    private static final String FORGET_KEY = "forget-key";

    private final NodeRunner runner;
    private final Supervisor supervisor;

    public LeaveCommand(NodeRunner runner) {
        this(runner, new Supervisor());
    }

    LeaveCommand(NodeRunner runner, Supervisor supervisor) {
        this.runner = runner;
        this.supervisor = supervisor;
    }

    /**
     * What the command has done.
     *
     * @param left      whether this host was in a mesh
     * @param networkId the mesh
     * @param members   the hosts that were trusted
     * @param removed   deleted files
     * @param changed   settings that were removed from the configuration
     */
    record Left(boolean left, String networkId, List<String> members, List<String> removed, List<String> changed) {
        Left {
            members = List.copyOf(members);
            removed = List.copyOf(removed);
            changed = List.copyOf(changed);
        }

        Map<String, @Nullable Object> document() {
            Map<String, @Nullable Object> document = new LinkedHashMap<>();
            document.put("left", left);
            document.put("network_id", networkId);
            document.put("members", members);
            document.put("removed", removed);
            document.put("settings", changed);
            return document;
        }
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("leave", "Leave the mesh, so that this host can join another one.")
                .saying("The command tells the peers that this host is gone, stops the daemon, and removes the",
                        "trust in all hosts, claims, exposed ports, the exit node, the settings of `meshd join`,",
                        "and what the daemon remembers",
                        "of the mesh. Open invitations of this host end.",
                        "",
                        "The key of this host, its name, WireGuard devices without an expiry and additional networks",
                        "stay; the daemon starts again if there are any. Devices that were under the rules of the mesh",
                        "reach nothing until you admit them again. With --network NAME, the command leaves only that",
                        "network, and removes its configuration and devices.",
                        "",
                        "Other hosts trust this host until you run `meshd untrust` on an administrator. An ephemeral",
                        "host vanishes at once.")
                .reporting()
                .with(CommandSpec.flag(Prompt.YES, "do not ask"),
                        CommandSpec.flag(FORGET_KEY, "delete the key of this host, too"))
                .example("sudo meshd leave", "ask, then leave")
                .example("sudo meshd leave --network office --yes", "leave an additional network without a question");
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        boolean asJson = invocation.isJson();
        boolean forgetsKey = invocation.has(FORGET_KEY);
        Leaving leaving = Leaving.prepare(invocation, runner, supervisor, forgetsKey);
        if (leaving.isNeeded()) {
            warnOfOffice(invocation, leaving);
            for (TrustedRoots.Entry entry : TrustedRoots.read(invocation.home())) {
                invocation.warn(entry.user().equals(TrustedRoots.SYSTEM)
                        ? "this system trusts the mesh's root certificate until you run "
                                + "`meshd cert --trust --system --remove`"
                        : "the browsers of " + entry.user()
                                + " trust the mesh's root certificate until `meshd cert --trust --remove`");
            }
            List<String> blocked = leaving.blockedDevices();
            if (!blocked.isEmpty()) {
                invocation.warn("without the rules of the mesh, " + Texts.list(blocked)
                        + " will reach nothing. To let a "
                        + "device reach all ports of this host afterwards, run `meshd peer add NAME --expires never`");
            }
        }
        if (leaving.isNeeded() && !invocation.has(Prompt.YES) && !Prompt.confirms(invocation, leaving.question())) {
            throw CommandException.failed("nothing was changed: to leave without a question, use --yes");
        }
        String ofApp = Files.exists(AppKeys.file(invocation.home())) && invocation.config().userspace().app().isOn()
                ? new AppCommands(OperatingSystem.ofThisHost()).removal(invocation.config().names().domain())
                : "";
        Left left = leaving.isNeeded()
                ? leaving.leave()
                : new Left(false, leaving.networkId(), List.of(), List.of(), List.of());
        Path copies = Restoration.keptDirectory(invocation.home().first());
        if (forgetsKey && left.left() && Files.isDirectory(copies)) {
            invocation.warn("the files that `meshd restore` has replaced can still contain the key: delete " + copies);
        }
        if (asJson) {
            invocation.json(left.document());
        } else if (left.left()) {
            invocation.line("left " + leaving.name()
                    + (left.members().isEmpty() ? "" : "; no longer trusts " + Texts.list(left.members()))
                    + (left.removed().isEmpty() ? "" : "\nremoved " + Texts.list(left.removed()))
                    + (left.changed().isEmpty()
                            ? ""
                            : "\nremoved from the configuration: " + Texts.list(left.changed())));
            invocation.verbatim(ofApp);
        } else {
            String network = invocation.home().network();
            invocation.line(network == null ? "this host is in no mesh" : "this host is in no network " + network);
        }
        return ExitStatus.DONE;
    }

    private static void warnOfOffice(Invocation invocation, Leaving leaving) throws CommandException, IOException {
        AdministratorsReport report = AdminCommand.administrators(invocation);
        if (report == null && leaving.hasInvited()) {
            invocation.warn("this host has invited others, and may be their only administrator. To hand that over, "
                    + "start the daemon and run `meshd admin add NAME` first");
        } else if (report != null && report.includesThisHost() && leaving.hasMembers()) {
            String own = report.administrators().stream().filter(AdministratorsReport.Administrator::isThisHost)
                    .findFirst().orElseThrow().name();
            invocation.warn(report.administrators().size() == 1
                    ? "this host is the only administrator: without it, nobody can admit or remove hosts for the mesh "
                            + "any more. To hand over, run `meshd admin add NAME` and `meshd admin remove " + own
                            + " --recovery` first"
                    : "this host is an administrator, and its key remains one until you run `meshd admin remove " + own
                            + "`");
        }
    }
}
