package io.meshd.operator.cli.userspace;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.OperatingSystem;
import io.meshd.config.ports.AppConfig;
import io.meshd.config.ports.AppKeys;
import io.meshd.config.ports.PortForward;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.control.plan.AppCommands;
import io.meshd.control.services.AppReport;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.LoopbackPorts;
import io.meshd.operator.cli.services.CertifiedNames;
import io.meshd.operator.cli.trust.DevicePlan;
import io.meshd.operator.cli.trust.ServiceCommand;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Makes the WireGuard app the interface of a host in user space, and writes the file to import there. */
final class WireGuardAppCommand implements Command {
    private static final String OUT = "out";
    private static final String REMOVE = "remove";
    private static final String LANS = "lans";
    private static final String NO_LANS = "no-lans";
    private static final String TABLE = "userspace";
    /** Below the ports that systems give to clients, and those that Hyper-V reserves. */
    private static final int FIRST_PORT = 21_830;
    private static final int PORTS_TRIED = 500;
    /** The app names the tunnel after the file. */
    private static final Pattern FILE_NAME = Pattern.compile("([A-Za-z0-9_=+.-]{1,32})\\.conf");

    private final AppCommands commands = new AppCommands(OperatingSystem.ofThisHost());

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("wireguard-app", "Let all programs reach the mesh, by the WireGuard app.")
                .saying("Experimental, for Windows and macOS. The app becomes the interface of a host in user space,",
                        "and hands its packets to the running daemon. Peers then reach this host's ports, as far as",
                        "the policy and its firewall allow. The proxy and exposed ports go on working.", "",
                        "Import the file in the app. New members need no new import; `meshd status` says what does.")
                .with(CommandSpec.value(OUT, "FILE",
                        "write the app's configuration to FILE, readable only by its owner"),
                        CommandSpec.flag(LANS, "from now on, also route the LANs of gateways"),
                        CommandSpec.flag(NO_LANS, "route only the addresses of members; the default at first"),
                        CommandSpec.flag(REMOVE, "stop using the app, and delete its keys"))
                .example("meshd wireguard-app --out mesh.conf", "write the file to import")
                .example("meshd wireguard-app --remove", "go back to the proxy alone");
    }

    @Override
    public boolean edits(Invocation invocation) {
        return true;
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, ControlException, IOException {
        if (invocation.has(OUT) == invocation.has(REMOVE)) {
            throw invocation.usage("give either --out FILE or --remove");
        } else if (Stream.of(LANS, NO_LANS, REMOVE).filter(invocation::has).count() > 1) {
            throw invocation.usage("give only one of --lans, --no-lans and --remove");
        }
        Path out = invocation.outputFile(OUT);
        if (invocation.has(REMOVE)) {
            remove(invocation, invocation.config());
            return ExitStatus.DONE;
        }
        Matcher name = FILE_NAME.matcher(out == null ? "" : String.valueOf(out.getFileName()));
        if (out == null || !name.matches()) {
            throw invocation
                    .usage("the app needs a file name of at most 32 letters and digits with .conf, such as mesh.conf");
        }
        write(invocation, out, name.group(1));
        return ExitStatus.DONE;
    }

    private void write(Invocation invocation, Path out, String device)
            throws CommandException, ConfigException, ControlException, IOException {
        Config config = invocation.config();
        if (node(invocation).userspace() == null) {
            throw ProxyCommand.notInUserspace();
        } else if (config.gateway().exit() != null) {
            throw CommandException
                    .failed("this host uses an exit node, but " + AppConfig.NO_EXIT + ": first run `meshd exit off`");
        } else if (!Files.isWritable(out.toAbsolutePath().resolveSibling(""))) {
            throw CommandException.failed("cannot write " + out + ": choose another directory");
        }
        requireOwnRanges(invocation, config);
        AppConfig before = config.userspace().app();
        AppConfig app = new AppConfig(before.isOn() ? before.port() : freePorts(),
                invocation.has(LANS) || (before.routesLans() && !invocation.has(NO_LANS)));
        ServiceCommand.configure(invocation, new ConfigEdit().set(TABLE, "app_port", Integer.toString(app.port()))
                .set(TABLE, "app_lans", Boolean.toString(app.routesLans())),
                "", _ -> {});
        invocation.line(
                "all users of this host now reach the mesh, and peers reach its ports as far as the policy allows");
        StatusReport.Node node = node(invocation);
        AppReport report = node.userspace() == null ? null : node.userspace().wireguardApp();
        if (report == null) {
            throw CommandException
                    .failed("the daemon has not applied the change: restart it, and run this command again");
        }
        List<String> addresses = usable(node.addresses()).stream().map(address -> address.replaceFirst("/.*", ""))
                .toList();
        AtomicFile.write(out,
                text(app, AppKeys.read(invocation.home()), addresses, config.tun().mtu(), usable(report.routes())),
                Access.SECRET);
        invocation.line("import " + out + " in the WireGuard app, activate the tunnel, and delete the file");
        if (before.isOn()) {
            invocation.line(
                    "if the app has a tunnel for meshd already, delete it before the import" + commands.onDemand());
        }
        if (node.domain() != null) {
            invocation.line("for the names of the mesh, run " + commands.shell() + ":");
            invocation.verbatim(commands.addDomain(node.domain(), report.nameServer(), device) + "\n");
            if (!report.forwardedDomains().isEmpty()) {
                invocation.line(
                        "if this host should use the forwarded domains, whose names then depend on meshd, also run:");
                commands.addFurtherDomains(node.domain(), report.forwardedDomains(), report.nameServer(), device)
                        .forEach(line -> invocation.verbatim(line + "\n"));
            }
        }
        String rule = commands.openFirewall(config.names().domain(), addresses);
        if (rule != null) {
            invocation.line("to let peers through the firewall, as for Remote Desktop, run " + commands.shell() + ":");
            invocation.verbatim(rule + "\n");
        }
        String ports = commands.openDaemonPorts(config.node().listenPort());
        if (ports != null) {
            invocation.line(
                    "to let LAN discovery, phones and invited hosts reach the daemon, run " + commands.shell() + ":");
            invocation.verbatim(ports + "\n");
        }
        tellOfLans(invocation, app, report);
    }

    private static StatusReport.Node node(Invocation invocation)
            throws CommandException, ControlException, IOException {
        return invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).node();
    }

    private static void requireOwnRanges(Invocation invocation, Config config)
            throws CommandException, ConfigException, IOException {
        for (Config other : CertifiedNames.otherNetworks(invocation)) {
            List<String> shared = ranges(other).filter(range -> ranges(config).anyMatch(range::overlaps))
                    .map(Prefix::toString).toList();
            if (other.userspace().app().isOn() && !shared.isEmpty()) {
                throw CommandException.failed("the network of " + other.file() + " uses the WireGuard app for the same "
                        + "addresses already (" + Texts.list(shared) + " of tun.derive_from): use `meshd proxy` here, "
                        + "or remove the app from the other network");
            }
        }
    }

    private static Stream<Prefix> ranges(Config config) {
        return Stream.of(config.tun().deriveFrom().v4(), config.tun().deriveFrom().v6()).filter(Objects::nonNull);
    }

    /** Where IPv6 is off, a tunnel with such an address does not start. */
    private static List<String> usable(List<String> prefixes) throws IOException {
        boolean hasV6 = NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses)
                .anyMatch(Inet6Address.class::isInstance);
        return prefixes.stream().filter(prefix -> hasV6 || !prefix.contains(":")).toList();
    }

    private static int freePorts() {
        IntPredicate isFree = port -> LoopbackPorts.problem(new PortForward.Port(true, port)) == null;
        return IntStream.range(0, PORTS_TRIED).map(pair -> FIRST_PORT + 2 * pair)
                .filter(port -> isFree.test(port) && isFree.test(port + 1)).findFirst().orElse(FIRST_PORT);
    }

    /** Without the MTU, Windows would derive one from the default route. The keepalive makes the app connect at once. */
    private static String text(AppConfig app, AppKeys keys, List<String> addresses, int mtu, List<String> routes) {
        return String.join("\n",
                "# Connects the WireGuard app to meshd on this machine. Add no DNS server and no default route.",
                "[Interface]",
                "PrivateKey = " + Base64.getEncoder().encodeToString(keys.app().copyOfSecret()),
                "ListenPort = " + app.listenPort(),
                "Address = " + addresses.stream().map(one -> Prefix.host(IpAddress.parse(one).orThrow()).toString())
                        .collect(Collectors.joining(", ")),
                "MTU = " + mtu, "",
                "[Peer]",
                "PublicKey = " + keys.daemon().publicKey().base64(),
                "AllowedIPs = " + String.join(", ", routes),
                "Endpoint = 127.0.0.1:" + app.port(),
                "PersistentKeepalive = " + DevicePlan.KEEPALIVE_SECONDS, "");
    }

    private static void tellOfLans(Invocation invocation, AppConfig app, AppReport report) throws IOException {
        if (app.routesLans()) {
            invocation.note(
                    "the app routes " + Texts.list(usable(report.routes()))
                            + ". A LAN's route is one bit wider than the LAN, "
                            + "so that the direct way wins inside it. It therefore also takes the neighbouring range, "
                            + "and a part of any larger network that this host visits");
        }
        if (!report.otherLans().isEmpty()) {
            invocation.note("the app does not route " + Texts.list(report.otherLans()) + (app.routesLans()
                    ? ", because that would take public addresses or a part of this host's own network"
                    : ". To reach the LANs of gateways, add --lans"));
        }
    }

    private void remove(Invocation invocation, Config config)
            throws CommandException, ConfigException, ControlException, IOException {
        if (config.userspace().app().isOn()) {
            ServiceCommand.configure(invocation, new ConfigEdit().remove(TABLE, "app_port").remove(TABLE, "app_lans"),
                    "programs reach the mesh by the proxy, and peers reach only exposed ports");
        } else {
            invocation.line("this host does not use the WireGuard app");
        }
        boolean _ = AtomicFile.delete(AppKeys.file(invocation.home()));
        if (config.userspace().app().isOn()) {
            invocation.verbatim(commands.removal(config.names().domain()));
        }
    }
}
