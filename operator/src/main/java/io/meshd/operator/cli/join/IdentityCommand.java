package io.meshd.operator.cli.join;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.IdentityStore;
import io.meshd.control.ControlException;
import io.meshd.control.Texts;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.OwnKey;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.operator.doctor.HostView;
import io.meshd.operator.doctor.StartCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Creates and shows the identity of this node. */
public final class IdentityCommand implements Command {
    private static final String FORCE = "force";

    private final Action action;

    private IdentityCommand(Action action) {
        this.action = action;
    }

    private enum Action {
        INIT, SHOW, FINGERPRINT, EXPORT
    }

    /** Returns all identity commands, in the order of the help. */
    public static List<Command> commands() {
        return List.of(new IdentityCommand(Action.INIT), new IdentityCommand(Action.SHOW),
                new IdentityCommand(Action.FINGERPRINT), new IdentityCommand(Action.EXPORT));
    }

    @Override
    public CommandSpec spec() {
        return switch (action) {
            case INIT -> CommandSpec.of("identity init", "Create a key (Ed25519) for this host.")
                    .aliased("keygen")
                    .reporting()
                    .with(CommandSpec.flag(FORCE, "replace the existing key; all peers must then trust the new one"))
                    .example("sudo meshd identity init", "create /var/lib/meshd/identity")
                    .example("meshd keygen --home /srv/mesh --json", "in another directory, with JSON output");
            case SHOW -> CommandSpec.of("identity show", "Show the public key, and what is derived from it.")
                    .reporting()
                    .example("meshd identity show", "key, fingerprint, addresses")
                    .example("meshd identity show --json", "the same as JSON");
            case FINGERPRINT ->
                CommandSpec.of("identity fingerprint", "Print the fingerprint of the key, as `ssh-keygen -l` does.")
                        .reporting()
                        .example("meshd identity fingerprint", "to compare by phone")
                        .example("meshd export | ssh-keygen -lf -", "the same with OpenSSH");
            case EXPORT -> CommandSpec.of("identity export", "Print the public key as one line, for other hosts.")
                    .aliased("identity export-public", "export", "export-public")
                    .reporting()
                    .example("meshd export > alpha.pub", "a file for `meshd trust alpha.pub`")
                    .example("meshd export | ssh beta sudo meshd trust - --name alpha", "make beta trust this host");
        };
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        boolean asJson = invocation.isJson();
        Config config = invocation.config();
        Path path = config.node().identityPath();
        PublicKey key = action == Action.INIT ? OwnKey.of(create(invocation, path)) : OwnKey.read(invocation, path);
        if (action == Action.INIT && invocation.configFile() == null) {
            warnOfRunningDaemon(invocation);
        }
        if (asJson) {
            invocation.json(document(config, key, path));
            return ExitStatus.DONE;
        }
        switch (action) {
            case INIT -> invocation.line("created the identity " + path + "\n" + describe(config, key, path));
            case SHOW -> invocation.line(describe(config, key, path));
            case FINGERPRINT -> invocation.line(key.fingerprint());
            case EXPORT -> invocation.verbatim(new OpenSshKey(key, config.node().name()).line() + "\n");
        }
        return ExitStatus.DONE;
    }

    private static Identity create(Invocation invocation, Path path) throws CommandException, IOException {
        if (Files.exists(path) && !invocation.has(FORCE)) {
            throw CommandException.failed(path
                    + " already exists: --force replaces it, and then all peers must trust the new key");
        }
        return IdentityStore.create(path);
    }

    /** Warns that a running daemon has another key than the new one, which peers may trust already. */
    private static void warnOfRunningDaemon(Invocation invocation) throws CommandException {
        try {
            long pid = invocation.daemon().report("status").path("pid").asLong();
            invocation.warn("the running daemon uses its former key until it restarts. To restart the daemon: "
                    + new StartCommands(new HostView(), invocation.home()).restart(pid));
        } catch (IOException | ControlException _) {
            // No daemon runs, or this user may not ask it.
        }
    }

    private static String describe(Config config, PublicKey key, Path path) {
        return new TextTable()
                .row("name", config.node().name())
                .row("peer id", key.peerId())
                .row("fingerprint", key.fingerprint())
                .row("public key", key.base64())
                .row("wireguard public key", key.tunnelKey().base64())
                .row("derived addresses", Texts.list(addresses(config, key)))
                .row("path", path.toString())
                .text().stripTrailing();
    }

    private static Map<String, Object> document(Config config, PublicKey key, Path path) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("peer_id", key.peerId());
        document.put("public_key", key.base64());
        document.put("fingerprint", key.fingerprint());
        document.put("wireguard_public_key", key.tunnelKey().base64());
        document.put("addresses", addresses(config, key));
        document.put("path", path.toString());
        return document;
    }

    private static List<String> addresses(Config config, PublicKey key) {
        return config.tun().deriveFrom().of(key).stream().map(IpAddress::toString).toList();
    }
}
