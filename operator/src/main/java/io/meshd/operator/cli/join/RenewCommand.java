package io.meshd.operator.cli.join;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigTemplate;
import io.meshd.config.IdentityStore;
import io.meshd.config.InterfaceAddress;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.OperatingSystem;
import io.meshd.config.files.OutdatedKeys;
import io.meshd.config.files.Owner;
import io.meshd.config.ports.AppKeys;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.Texts;
import io.meshd.control.plan.AppCommands;
import io.meshd.control.trust.KeyRenewalReport;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.OwnKey;
import io.meshd.operator.cli.daemon.Supervisor;
import io.meshd.operator.cli.trust.AdminCommand;
import io.meshd.operator.cli.trust.EphemeralPeers;
import io.meshd.operator.cli.trust.TrustFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Gives this host a new key.
 *
 * <p>The new key waits in its own file until the others know it. So a command that was interrupted continues with the
 * same key when it is repeated.
 */
public final class RenewCommand implements Command {
    private static final String FORCE = "force";
    /** Enough for peers to notice that the daemon has restarted, and to begin a session. */
    private static final Duration CONFIRMATION_MAX = Duration.ofSeconds(30);

    private final Supervisor supervisor;

    public RenewCommand() {
        this(new Supervisor());
    }

    RenewCommand(Supervisor supervisor) {
        this.supervisor = supervisor;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("identity renew", "Give this host a new key. Its name, addresses and grants stay.")
                .saying("Other hosts learn the new key at once; those that are away learn it from others when they",
                        "return. WireGuard devices of this host, and the WireGuard app on it, need a new configuration.",
                        "",
                        "If somebody has stolen the present key, run `meshd invite --replace NAME` on an",
                        "administrator instead: the thief could renew the key, too.")
                .reporting()
                .with(AdminCommand.recovery(),
                        CommandSpec.flag(FORCE, "continue even if no other host learns the new key now"))
                .example("sudo meshd identity renew", "create a key, tell the others, restart the daemon")
                .example("sudo meshd identity renew --recovery", "on one of several administrators");
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        boolean asJson = invocation.isJson();
        Config config = invocation.config();
        Path path = config.node().identityPath();
        PublicKey former = OwnKey.of(IdentityStore.load(path));
        if (EphemeralPeers.includeThisHost(invocation)) {
            throw CommandException.failed("this host is ephemeral, so it cannot renew its key: run `meshd leave "
                    + "--forget-key`, and join again");
        }
        String recovery = AdminCommand.recoveryLine(invocation);
        Path next = IdentityStore.next(path);
        if (!Files.exists(next)) {
            IdentityStore.create(next).destroy();
            Owner.inherit(next, path);
        }
        PublicKey key = OwnKey.of(IdentityStore.load(next));
        // Whatever can fail comes before the others learn the key. With the former key, the addresses change nothing.
        keepAddresses(invocation, config, former, key);
        OutdatedKeys.markAll(invocation.home());
        KeyRenewalReport report = announce(invocation, new ControlRequest.RenewKey(recovery, invocation.has(FORCE)));
        // With those from an earlier backup, a neighbour could pose as the daemon. The daemon makes new ones.
        boolean hasApp = AtomicFile.delete(AppKeys.file(invocation.home())) && config.userspace().app().isOn();
        Files.move(next, path.toRealPath(), StandardCopyOption.ATOMIC_MOVE);
        if (config.node().fingerprint() != null) {
            edit(invocation, new ConfigEdit().set("node", "fingerprint", "\"" + key.fingerprint() + "\""));
        }
        CommandException failure = null;
        try {
            String _ = new JoinedDaemon(invocation, supervisor, "this host has a new key", "").bringUp();
        } catch (CommandException e) {
            failure = e;
        }
        tell(invocation, config, former, key, report, asJson);
        if (hasApp) {
            invocation.warn("the WireGuard app needs new keys too, and accepts the former ones until then: "
                    + new AppCommands(OperatingSystem.ofThisHost()).replacement());
        }
        if (failure != null) {
            throw failure;
        }
        return ExitStatus.DONE;
    }

    /**
     * Tells the peers the new key, and waits for one to confirm it: they can learn it only while this host has the
     * former key. Silence is no failure, because those that an interrupted command has told refuse the former key.
     */
    private static KeyRenewalReport announce(Invocation invocation, ControlRequest.RenewKey request)
            throws CommandException, ControlException, IOException, InterruptedException {
        KeyRenewalReport report = invocation.daemon().ask(request, KeyRenewalReport.class);
        if (request.force() || !isUnconfirmed(report)) {
            return report;
        }
        invocation.note("waiting up to " + CONFIRMATION_MAX.toSeconds() + " s for a host to confirm the new key");
        long endNanos = System.nanoTime() + CONFIRMATION_MAX.toNanos();
        // The key is announced, so it is too late to refuse because no host is connected.
        ControlRequest.RenewKey again = new ControlRequest.RenewKey(request.recovery(), true);
        while (isUnconfirmed(report) && System.nanoTime() - endNanos < 0) {
            TimeUnit.SECONDS.sleep(1);
            report = invocation.daemon().ask(again, KeyRenewalReport.class);
        }
        return report;
    }

    private static boolean isUnconfirmed(KeyRenewalReport report) {
        return report.told().isEmpty() && !report.away().isEmpty();
    }

    /**
     * Writes the present addresses into the configuration if they are derived from the former key, and removes the
     * fingerprint of that key.
     */
    private static void keepAddresses(Invocation invocation, Config config, PublicKey former, PublicKey next)
            throws CommandException, ConfigException, IOException {
        List<InterfaceAddress> addresses = config.interfaceAddresses(former);
        List<Prefix> prefixes = TrustFiles.of(invocation).read().trust().ownPrefixes();
        ConfigEdit edit = new ConfigEdit();
        if (!config.interfaceAddresses(next).equals(addresses)) {
            edit.remove("tun", "address").remove("tun", "prefix_len").set("tun", "addresses", list(addresses));
            edit.set("node", "prefixes", list(prefixes));
        }
        if (config.node().fingerprint() != null) {
            edit.remove("node", "fingerprint");
        }
        edit(invocation, edit);
    }

    private static void edit(Invocation invocation, ConfigEdit edit)
            throws CommandException, ConfigException, IOException {
        if (edit.isEmpty()) {
            return;
        }
        Path file = invocation.usedLoader().file();
        boolean isNew = !Files.exists(file);
        Config config = invocation.config();
        String edited = edit.apply(isNew
                ? ConfigTemplate.text(config.node().name(), config.node().networkId(), null, 0,
                        invocation.home().identity())
                : edit.text(file, "run `meshd identity renew` again"));
        if (edited == null) {
            throw CommandException.failed(file + " has a form that this command cannot edit. Change it yourself, and "
                    + "run `meshd identity renew` again: " + String.join("; ", edit.lines()));
        }
        AtomicFile.write(file, edited, isNew ? Access.PUBLIC : Access.KEPT);
    }

    private static String list(Collection<?> values) {
        return values.stream().map(value -> "\"" + value + "\"").collect(Collectors.joining(", ", "[", "]"));
    }

    private static void tell(Invocation invocation, Config config, PublicKey former, PublicKey key,
            KeyRenewalReport report, boolean asJson) throws CommandException, ConfigException, IOException {
        List<String> devices = TrustFiles.of(invocation).entries().stream()
                .filter(entry -> entry.key() instanceof AuthorizedKey.Stock).map(entry -> entry.key().name()).toList();
        if (asJson) {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("peer_id", key.peerId());
            document.put("fingerprint", key.fingerprint());
            document.put("told", report.told());
            document.put("away", report.away());
            document.put("earlier_version", report.earlier());
            document.put("devices", devices);
            invocation.json(document);
            return;
        }
        invocation.line("this host has a new key: " + key.fingerprint()
                + (report.told().isEmpty() ? "" : "\nknown to " + Texts.list(report.told())));
        // Without prefixes, the host would get addresses that are derived from its new key.
        String trust = "sudo meshd trust " + key.peerId() + config.interfaceAddresses(former).stream()
                .map(own -> " --prefix " + Prefix.host(own.address())).collect(Collectors.joining())
                + " --name " + config.node().name();
        if (isUnconfirmed(report)) {
            invocation.warn("no host has confirmed the new key. On a host that does not connect again, run the command "
                    + "below, and add the --accept, --expires and further --prefix that the former key has there. If "
                    + "it refuses because the addresses belong to the former key, first run `meshd untrust "
                    + config.node().name() + "` there.\n" + trust + "-new");
        } else if (!report.away().isEmpty()) {
            invocation.note(Texts.list(report.away())
                    + " will learn it from another host when they are connected again. Until then, leave the key of one "
                    + "host as it is");
        }
        if (!report.earlier().isEmpty()) {
            invocation.warn(Texts.list(report.earlier()) + " cannot learn it, because of an earlier version. There, "
                    + "unless an administrator decides, run: sudo meshd untrust " + config.node().name()
                    + "; " + trust);
        }
        if (!devices.isEmpty()) {
            invocation.warn("the WireGuard " + (devices.size() == 1 ? "device " : "devices ") + Texts.list(devices)
                    + " must get this host's new key: see `meshd peer config " + devices.getFirst() + "`");
        }
    }
}
