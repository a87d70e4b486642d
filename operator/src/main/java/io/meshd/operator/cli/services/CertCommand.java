package io.meshd.operator.cli.services;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.services.CertificatesReport;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.operator.cli.trust.ServiceCommand;
import io.meshd.trust.certificates.MeshRoot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps certificate files for other servers, and hands out the root: {@code meshd cert}. */
public final class CertCommand implements Command {

    private static final String REMOVE = "remove";
    private static final String TRUST = "trust";
    private static final String SYSTEM = "system";
    private static final String ROOT = "root";
    private static final String NEW_ROOT = "new-root";
    private static final String NO_ROOT = "the mesh has no root now. It gets one with its next certificate: "
            + "see `meshd help expose`";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("cert", "Get a certificate for a name of this host, or trust those of the mesh.")
                .taking("[NAME]", 0, 1)
                .saying("With NAME, the daemon keeps a certificate and its key fresh in two files, for a server of your",
                        "own. Without arguments, the command lists the root certificate and the certificates of this host.")
                .with(CommandSpec.flag(TRUST, "let your browsers trust the mesh's root certificate, and no former one"),
                        CommandSpec.flag(SYSTEM, "with --trust: the system's store instead, for curl, Go and Java"),
                        CommandSpec.flag(REMOVE,
                                "stop renewing NAME; with --trust: remove the root certificate, or that with the ID NAME"),
                        CommandSpec.flag(ROOT, "print the root certificate, for phones and single programs"),
                        CommandSpec.flag(NEW_ROOT,
                                "on an administrator: replace the root certificate, as for a new domain"),
                        CommandSpec.flag(Prompt.YES, "do not ask"))
                .example("sudo meshd cert --trust", "open https://wiki.mesh without a warning")
                .example("meshd cert --root > mesh.crt", "the file for a phone")
                .example("sudo meshd cert wiki", "files for nginx");
    }

    @Override
    public boolean edits(Invocation invocation) {
        return !invocation.arguments().isEmpty() && !invocation.has(TRUST);
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        boolean hasName = !invocation.arguments().isEmpty();
        if (hasName && invocation.has(TRUST) && invocation.has(REMOVE)) {
            return stores(invocation).remove(invocation.peer());
        } else if (Stream.of(TRUST, ROOT, NEW_ROOT).filter(invocation::has).count() > (hasName ? 0 : 1)) {
            throw invocation.usage("give only one of NAME, --trust, --root and --new-root");
        } else if (invocation.has(TRUST)) {
            return trust(invocation);
        } else if (invocation.has(SYSTEM) || (invocation.has(REMOVE) && !hasName)) {
            throw invocation
                    .usage(invocation.has(SYSTEM) ? "--system needs --trust" : "--remove needs a NAME or --trust");
        } else if (hasName) {
            return keep(invocation);
        } else if (invocation.has(ROOT)) {
            invocation.verbatim(checked(invocation, CertifiedNames.report(invocation).decodedRoot()).pem());
        } else if (invocation.has(NEW_ROOT)) {
            replaceRoot(invocation);
        } else {
            CertificatesReport report = CertifiedNames.report(invocation);
            list(invocation, report);
            if (report.root() != null) {
                MeshRoot _ = checked(invocation, report.decodedRoot());
            }
        }
        return ExitStatus.DONE;
    }

    private static int keep(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        Config config = invocation.config();
        String name = CertifiedNames.parse(invocation, config, invocation.peer());
        List<String> wanted = new ArrayList<>(config.services().certificates());
        boolean wasThere = wanted.removeIf(name::equals);
        if (!invocation.has(REMOVE)) {
            wanted.add(name);
            CertifiedNames.requirePossible(config.services().https(), wanted, List.of());
        } else if (!wasThere) {
            throw CommandException
                    .failed(name + " is not in services.certificates: for a site, see `meshd help expose`");
        }
        Path files = invocation.home().certificates().resolve(name);
        ServiceCommand.configure(invocation, new ConfigEdit().setList("services", "certificates", wanted),
                (invocation.has(REMOVE)
                        ? "unless it serves the name itself, the daemon no longer renews "
                        : "the daemon renews ") + files + ".crt and " + files
                        + ".key");
        return invocation.has(REMOVE) || CertifiedNames.await(invocation, name) != null
                ? ExitStatus.DONE
                : ExitStatus.FAILED;
    }

    /**
     * An administrator could choose a public domain for the root. Only this host's configuration says what the mesh's
     * is.
     */
    private static MeshRoot checked(Invocation invocation, @Nullable MeshRoot root)
            throws CommandException, ConfigException, IOException {
        String domain = invocation.config().names().domain();
        if (root == null) {
            throw CommandException.failed(NO_ROOT);
        } else if (!root.domain().equals(domain)) {
            throw CommandException.failed("the mesh's root certificate is for ." + root.domain()
                    + ", but its names end in ."
                    + domain
                    + " here: names.domain must be the same on all hosts, and differ from that of their other meshes. "
                    + "After a change, run `meshd cert "
                    + "--new-root` on an administrator");
        }
        return root;
    }

    private static RootTrust stores(Invocation invocation) throws CommandException, IOException, InterruptedException {
        return invocation.has(SYSTEM) ? RootTrust.ofSystem(invocation) : RootTrust.ofBrowsers(invocation);
    }

    private static int trust(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        RootTrust stores = stores(invocation);
        CertificatesReport report;
        try {
            report = CertifiedNames.report(invocation);
        } catch (NotRunningException e) {
            if (invocation.has(REMOVE)) {
                return stores.keepOnly(null, List.of());
            }
            throw e;
        }
        MeshRoot present = report.decodedRoot();
        // After a theft, the former root must go also before there is a new one that fits.
        boolean removes = invocation.has(REMOVE) || (!report.formerRoots().isEmpty()
                && (present == null || !present.domain().equals(invocation.config().names().domain())));
        MeshRoot root = removes ? null : checked(invocation, present);
        if (root != null) {
            Stream.ofNullable(report.rootProblem()).forEach(invocation::warn);
            warnOfReach(invocation, root);
        }
        int status = stores.keepOnly(root, Stream
                .concat(report.formerRoots().stream(), Stream.ofNullable(present).map(MeshRoot::idText)).toList());
        // The daemon then updates its warnings.
        CertificatesReport _ = CertifiedNames.report(invocation);
        if (removes && !invocation.has(REMOVE)) {
            MeshRoot _ = checked(invocation, present);
        }
        invocation.note(invocation.has(SYSTEM)
                ? "programs notice this at their next start"
                : "restart the browsers" + (removes
                        ? ""
                        : ". Repeat this for a Firefox, snap or Flatpak that has never run"
                                + "; curl and other programs need --system"));
        return status;
    }

    private static void warnOfReach(Invocation invocation, MeshRoot root)
            throws CommandException, ConfigException, IOException {
        CertifiedNames.otherNetworks(invocation).stream().map(other -> other.names().domain())
                .filter(domain -> RootTrust.overlaps(root.domain(), domain))
                .forEach(domain -> invocation
                        .warn("this root overlaps ." + domain + ", the domain of another mesh of this host"));
        if (invocation.has(SYSTEM)) {
            invocation.warn(
                    "OpenSSL and Java do not keep a root within its domain in every case. An administrator of the mesh, or "
                            + "its thief, could then pose as any server on the internet to curl and other programs");
            if (!invocation.has(Prompt.YES) && !Prompt.confirms(invocation, "Let the whole system trust this CA?")) {
                throw CommandException.failed(
                        "nothing was changed: add --yes, or give single programs the file of `meshd cert --root`");
            }
        }
    }

    private static void replaceRoot(Invocation invocation) throws CommandException, ControlException, IOException {
        if (CertifiedNames.report(invocation).root() != null && !invocation.has(Prompt.YES)
                && !Prompt.confirms(invocation,
                        "Each browser and phone will warn until it has the new root. Replace it?")) {
            throw CommandException.failed(
                    "nothing was changed: each browser and phone would need the new root. To replace it, add --yes");
        }
        showRoot(invocation,
                invocation.daemon().ask(ControlRequest.Simple.NEW_ROOT, CertificatesReport.class).decodedRoot());
        invocation.note(
                "hosts get new certificates by themselves. Run `meshd cert --trust` on each machine, and "
                        + "replace the file on phones");
    }

    private static void showRoot(Invocation invocation, @Nullable MeshRoot root) {
        invocation.line(root == null
                ? NO_ROOT
                : "root " + root.idText() + " for ." + root.domain() + ", valid until " + day(root.expires()));
    }

    private static void list(Invocation invocation, CertificatesReport report) {
        showRoot(invocation, report.decodedRoot());
        TextTable table = new TextTable().row("NAME", "VALID UNTIL");
        report.certificates().forEach(one -> table.row(one.host(), one.expires() == null ? "-" : day(one.expires())));
        invocation.text(
                report.certificates().isEmpty() ? "this host has no certificates\n" : table.text(invocation.columns()));
        Stream.of(Stream.ofNullable(report.filesProblem()), Stream.ofNullable(report.rootProblem()),
                report.certificates().stream().flatMap(one -> Stream.ofNullable(one.problem())))
                .flatMap(Function.identity()).distinct()
                .forEach(invocation::warn);
    }

    private static String day(Instant time) {
        return LocalDate.ofInstant(time, ZoneOffset.UTC).toString();
    }
}
