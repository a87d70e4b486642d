package io.meshd.operator.cli.trust;

import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DecisionsReport;
import io.meshd.control.Delivery;
import io.meshd.control.DevicesReport;
import io.meshd.control.ReloadReport;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.NodeName;
import io.meshd.identity.TrustEntry;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Gives a host another name: on this host, and if this is an administrator, in the whole mesh. */
public final class RenameCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSpec.of("rename", "Give a host or device another name.")
                .taking("NAME NEW", 2, 2)
                .saying("On an administrator of the mesh, the new name applies on all hosts, and the",
                        "host itself takes it if its node.name was the former one. On others, only this host uses it.")
                .reporting()
                .example("sudo meshd rename raspberrypi attic", "the host raspberrypi is attic from now on")
                .example("sudo meshd rename k3vqmzpa attic", "by the beginning of its key");
    }

    /** The answer for scripts. */
    record Renamed(String former, String name, boolean everywhere, @Nullable Delivery delivery) {}

    @Override
    public boolean edits(Invocation invocation) {
        return true;
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        DeviceMembership mesh = new DeviceMembership(invocation);
        TrustFiles files = DeviceFiles.following(invocation, mesh);
        String given = files.nameOf(invocation.peer());
        List<TrustEntry> found = files.names().contains(given) ? List.of() : files.find(given).entries();
        String former = found.isEmpty() ? given : found.getFirst().key().name();
        String name = Objects.requireNonNull(invocation.argument(1));
        if (!NodeName.isValid(name)) {
            throw invocation.usage("expected a name that matches " + NodeName.RULE + ", found \"" + name + "\"");
        }
        TrustEntry present = files.entries().stream().filter(entry -> entry.key().name().equals(former)).findFirst()
                .orElse(null);
        boolean isDone = present == null && files.entries().stream().anyMatch(entry -> entry.key().name().equals(name));
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        boolean isAdministrator = administrators != null && administrators.includesThisHost();
        if (isAdministrator && present == null && former.equals(invocation.config().node().name())) {
            if (files.names().contains(name) || mesh.named(name) != null) {
                throw taken(name);
            }
            return renameThisHost(invocation, former, name);
        }
        if (administrators != null && !former.equals(name) && administrators.administrators().stream()
                .anyMatch(one -> one.name().equals(former) || one.name().equals(invocation.argument(0)))) {
            throw CommandException.failed(former + " is an administrator, which decides itself about its name: run "
                    + "`meshd rename " + former + " " + name + "` there");
        }
        DevicesReport.Device device = mesh.meant(former, present == null ? List.of() : List.of(present));
        boolean isDevice = device != null || (present != null && present.key() instanceof AuthorizedKey.Stock);
        DevicesReport.Device namesake = mesh.named(name);
        if ((present != null || isDevice) && !former.equals(name)
                && ((namesake != null && !namesake.equals(device)) || (isDevice && files.names().contains(name)))) {
            throw taken(name);
        }
        if (present == null && !isDone && device == null && namesake == null) {
            throw EphemeralPeers.withoutFile(invocation, former,
                    "there is no host " + former + ": see `meshd trust list`");
        }
        if (present == null && device == null && isAdministrator && !wasRenamed(invocation, name)) {
            throw CommandException.failed(
                    "there is no host " + former + ", and " + name + " has always had this name: see `meshd peers`");
        }
        MeshDecisions decisions = new MeshDecisions(invocation);
        if (device != null) {
            mesh.rename(device, name);
        }
        if (present != null && !former.equals(name)) {
            if (present.key() instanceof AuthorizedKey.Member member) {
                isAdministrator = decisions.change(files, member.named(name, name), present, true);
            } else {
                DeviceFiles.rename(files, present, name);
                isAdministrator = device != null;
            }
        }
        if (!asJson) {
            invocation.line(present == null && device == null
                    ? "there is no host " + former + ", and " + name + " exists already"
                    : former + " is " + name + " now" + (isAdministrator ? "" : " on this host"));
        }
        new PolicyNotes(invocation).tellOtherMeaning(name);
        Delivery delivery = isAdministrator ? decisions.await() : null;
        if (asJson) {
            invocation.json(new Renamed(former, name, isAdministrator, delivery));
        }
        return ExitStatus.DONE;
    }

    private static CommandException taken(String name) {
        return CommandException.failed("the name " + name + " is already used: choose another one");
    }

    /** The daemon of an administrator host signs the name in its configuration. */
    private static int renameThisHost(Invocation invocation, String former, String name)
            throws CommandException, ConfigException, ControlException, IOException {
        Path file = invocation.usedLoader().file();
        ConfigEdit edit = new ConfigEdit().set("node", "name", "\"" + name + "\"");
        String edited = edit.apply(Files.exists(file) ? edit.text(file, "run `meshd reload`") : "");
        if (edited == null) {
            throw CommandException.failed(file + " has a form that this command cannot edit: "
                    + String.join(", ", edit.lines()) + ", and run `meshd reload`");
        }
        invocation.writeConfig(edited);
        if (!invocation.daemon().ask(ControlRequest.Simple.RELOAD, ReloadReport.class).applied()) {
            throw CommandException.failed("the new name is in " + file + ", but other changes there need a restart "
                    + "of the daemon: see `meshd plan`");
        }
        if (!invocation.isJson()) {
            invocation.line(former + " is " + name + " now");
        }
        new PolicyNotes(invocation).tellOtherMeaning(name);
        Delivery delivery = new MeshDecisions(invocation).await();
        if (invocation.isJson()) {
            invocation.json(new Renamed(former, name, true, delivery));
        }
        return ExitStatus.DONE;
    }

    /** Whether the command may be repeated after an interruption. The renames of a device are changes of the policy. */
    private static boolean wasRenamed(Invocation invocation, String name) throws CommandException, IOException {
        try {
            return invocation.daemon().ask(new ControlRequest.DecisionLogs(name), DecisionsReport.class).decisions()
                    .stream()
                    .anyMatch(one -> one.kind().equals("rename"));
        } catch (ControlException _) {
            return true;
        }
    }
}
