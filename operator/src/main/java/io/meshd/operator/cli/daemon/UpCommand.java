package io.meshd.operator.cli.daemon;

import io.meshd.config.BootstrapPeer;
import io.meshd.config.ConfigException;
import io.meshd.config.Overrides;
import io.meshd.config.files.PidFile;
import io.meshd.control.ControlException;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandLines;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.KeyWarnings;
import io.meshd.operator.cli.common.NodeRunner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.commons.cli.Option;

/** Runs a node, in this process or in a new one. */
public final class UpCommand implements Command {
    static final String JOIN_VARIABLE = "MESHD_JOIN";

    private static final String JOIN = "join";
    private static final String SEED = "seed";
    private static final String DETACH = "detach";
    static final String NO_TUN = "no-tun";
    private static final String OPEN = "open";
    static final String KERNEL = "kernel";

    private final NodeRunner runner;
    private final Joiner joiner;
    private final Form form;

    public UpCommand(NodeRunner runner, Joiner joiner, Form form) {
        this.joiner = joiner;
        this.runner = runner;
        this.form = form;
    }

    /** Joins a mesh by a token or a file, unless the host is in one. */
    public interface Joiner {
        void join(Invocation invocation, String given)
                throws CommandException, ConfigException, IOException, InterruptedException;

        /** Waits until the started daemon reaches what it may. */
        void await(Invocation invocation) throws CommandException, ControlException, IOException, InterruptedException;
    }

    /** The commands that start a node. */
    public enum Form {
        /** In the foreground, unless {@code --detach} is given. */
        UP,
        /** In the foreground. */
        DAEMON_RUN,
        /** In the background. */
        DAEMON_START
    }

    @Override
    public CommandSpec spec() {
        return switch (form) {
            case UP -> CommandSpec.of("up", "Start meshd on this host; with --detach, in the background.")
                    .saying("The daemon runs until SIGTERM, SIGINT or `meshd down`.",
                            "When ready, it prints one line with the interface, addresses and port. The first start",
                            "creates a key. The daemon needs CAP_NET_ADMIN, except with --userspace or --no-tun.",
                            "All additional networks start too. With --network, the running daemon starts that one.",
                            "",
                            "Where meshd is installed as a service of systemd, root's --detach starts that service. With",
                            "--seed, --join, --no-tun, --kernel, --open, --config, --home, MESHD_HOME or MESHD_JOIN, the",
                            "daemon runs outside the service.",
                            "",
                            "With --join, or the same value in the variable MESHD_JOIN, a host that is in no mesh first",
                            "joins by that invitation. With --detach, the command returns when the host reaches each online",
                            "peer that it may reach, and fails if no member accepts it.",
                            "",
                            "With --open, any host that reaches the UDP port and knows this host's key can join. It gets",
                            "a free name and its derived addresses. The daemon stores names and keys in",
                            "/var/lib/meshd/known_peers. It refuses another key with a known name until `meshd untrust",
                            "NAME`. Newcomers use `meshd up --open --seed PEER_ID@HOST:PORT`, or trust this host.",
                            "`meshd down --open` is another option, which concerns exit nodes.")
                    .with(options(true))
                    .example("sudo meshd up", "run in the foreground")
                    .example("sudo meshd up --detach --seed beta@198.51.100.10:51821",
                            "run in the background, and contact beta first");
            case DAEMON_RUN -> CommandSpec.of("daemon run", "Run the daemon in the foreground, as `meshd up` does.")
                    .with(options(false))
                    .example("sudo meshd daemon run", "run in the foreground")
                    .example("meshd daemon run --no-tun --home /srv/mesh",
                            "without interface and root, only for discovery and as a relay");
            case DAEMON_START -> CommandSpec.of("daemon start",
                    "Run the daemon in the background, as `meshd up --detach` does.")
                    .with(options(false))
                    .example("sudo meshd daemon start", "return when the daemon is ready")
                    .example("sudo meshd daemon start -c /srv/mesh.toml", "with another configuration");
        };
    }

    private static Option[] options(boolean withDetach) {
        List<Option> options = new ArrayList<>();
        options.add(CommandSpec.values(SEED, "[PEER@]HOST:PORT",
                "address of another host to contact first, or txt:DOMAIN"));
        options.add(CommandSpec.value(JOIN, "FILE|TOKEN", "join by this invitation, unless in a mesh already"));
        if (withDetach) {
            options.add(CommandSpec.flag(DETACH, "run in the background, return when ready"));
        }
        options.add(UserspaceOption.option());
        options.add(CommandSpec.flag(NO_TUN, "create no interface, and only help others: discovery and relay"));
        options.add(CommandSpec.flag(KERNEL, "let the kernel's WireGuard carry packets where possible"));
        options.add(CommandSpec.flag(OPEN, "open this host: admit any other, even if its key is not trusted"));
        return options.toArray(Option[]::new);
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        Overrides overrides = overrides(invocation);
        if (invocation.has(GlobalOptions.USERSPACE) && (overrides.noTun() || overrides.kernel())) {
            throw invocation.usage("--userspace cannot be used with --no-tun or --kernel");
        }
        UserspaceOption.save(invocation);
        if (invocation.home().network() != null) {
            if (invocation.has(JOIN)) {
                throw invocation.usage("with --network, use `meshd join`");
            }
            if (!overrides.equals(Overrides.NONE) || invocation.configFile() != null) {
                throw invocation.usage("with --network, set options in the configuration of that network");
            }
            invocation.line(DetachedDaemon.startNetwork(invocation));
            return ExitStatus.DONE;
        }
        removeRemains(invocation);
        String invitation = invitation(invocation);
        // Beside a running daemon the start fails, and must not use the invitation up.
        if (!invitation.isEmpty() && PidFile.runningPid(invocation.home()).isEmpty()) {
            joiner.join(invocation, invitation);
        } else if (!invitation.isEmpty()) {
            invocation.note("the invitation is not used: a running daemon joins by `meshd join`");
        }
        if (form == Form.DAEMON_START || invocation.has(DETACH)) {
            int status = DetachedDaemon.start(invocation, overrides, arguments(invocation));
            if (!invitation.isEmpty()) {
                joiner.await(invocation);
            }
            KeyWarnings.warn(invocation);
            return status;
        }
        // The node keeps running even if nobody reads its ready line.
        runner.run(invocation.home(), invocation.loader(overrides), invocation.out()::println);
        return ExitStatus.DONE;
    }

    /** The invitation or its file; empty if there is none. */
    static String invitation(Invocation invocation) {
        return Objects.requireNonNullElse(invocation.value(JOIN),
                invocation.environment().variables().getOrDefault(JOIN_VARIABLE, "")).strip();
    }

    /** Does this before anything else, because the start may fail. */
    private void removeRemains(Invocation invocation) throws CommandException {
        try {
            List<String> _ = runner.removeRemains(invocation.home());
        } catch (IOException _) {
            // The daemon replaces what is left. Until then, the kernel carries no packets without a daemon.
        }
    }

    /**
     * Starts a daemon in the background, with the configuration file that this command uses.
     *
     * @param options the options of the daemon that it replaces; those that name files have no effect
     * @return the line that the daemon prints when it is ready
     */
    public static String launch(Invocation invocation, List<String> options)
            throws CommandException, ConfigException, IOException, InterruptedException {
        CommandSpec spec = CommandSpec.of("up", "").with(options(true));
        Invocation up = new Invocation(spec, CommandLines.parse(spec, options), invocation.environment());
        return DetachedDaemon.launch(invocation, invocation.usedConfigFile(), overrides(up), arguments(up));
    }

    private static Overrides overrides(Invocation invocation) throws CommandException {
        List<BootstrapPeer> seeds = new ArrayList<>();
        for (String text : invocation.values(SEED)) {
            BootstrapPeer seed = BootstrapPeer.ofOption(text).orNull();
            if (seed == null) {
                throw invocation.malformed(SEED, text, "[PEER@]HOST:PORT or txt:DOMAIN");
            }
            seeds.add(seed);
        }
        return new Overrides(seeds, invocation.has(NO_TUN), invocation.has(OPEN), invocation.has(KERNEL));
    }

    /** Returns the options again, for the process to start. */
    private static List<String> arguments(Invocation invocation) {
        List<String> arguments = new ArrayList<>(List.of("up"));
        invocation.values(SEED).forEach(seed -> arguments.addAll(List.of("--" + SEED, seed)));
        for (String flag : List.of(NO_TUN, OPEN, KERNEL)) {
            if (invocation.has(flag)) {
                arguments.add("--" + flag);
            }
        }
        return arguments;
    }
}
