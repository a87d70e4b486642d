package io.meshd.daemon.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import io.meshd.operator.demo.SystemCommands;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * An earlier version of meshd on a lab host, as {@code build/earlier-versions.sh} builds it.
 *
 * <p>{@link #meshd} runs its commands. {@link #host} uses the present version with the same files, as on a host
 * directly after an upgrade.
 */
public final class ReleasedMeshd {
    public static final String MISSING = "needs the earlier versions, which build/earlier-versions.sh builds";
    private static final Duration FIRST_ANSWER_MAX = Duration.ofSeconds(15);

    /** The earlier versions. {@code build/earlier-versions.sh} has the same list. */
    public enum Version {
        /** Members follow one introducer, which admits and removes hosts. */
        FIRST("be90367"),
        /** The last one with introducers. */
        INTRODUCERS("00e76e0"),
        /** Several administrators, which also rename hosts. */
        ADMINISTRATORS("3a20039"),
        /** Version 0.2.0, with the signed log and the policy. */
        POLICY("3826871c"),
        /** The same format, with the DHT and certificates. */
        CERTIFICATES("3cdf5263"),
        /** Version 0.3.0: the same format, with backups and takeovers. */
        TAKEOVERS("bc04d494");

        private final String commit;

        Version(String commit) {
            this.commit = commit;
        }

        public String commit() {
            return commit;
        }

        /** Whether it was built. */
        public boolean isThere() {
            return Files.isExecutable(launcher());
        }

        private Path launcher() {
            return Path.of(System.getProperty("meshd.launcher", "../meshd")).toAbsolutePath().normalize()
                    .resolveSibling(".build/released/" + commit + "/meshd");
        }
    }

    private final Version version;
    private final MeshdHost host;

    /** Installs the first version on this host, with a new identity. */
    public ReleasedMeshd(LabHost host) {
        this(Version.FIRST, host);
        meshd("identity", "init");
    }

    /** Installs a version on this host. Its first {@code up} or {@code join} makes the identity. */
    public ReleasedMeshd(Version version, LabHost host) {
        this.version = version;
        this.host = MeshdHost.onBareHost(host);
        this.host.configure("");
    }

    public MeshdHost host() {
        return host;
    }

    /**
     * Runs {@code meshd ARGUMENTS} of that version to its end, and returns its output.
     *
     * <p>On a busy machine, the first answer of a new daemon can take longer than these versions wait. So this method
     * waits for that answer itself, and a {@code join} counts as done once it has started the daemon, which it does only
     * after the admission.
     */
    public String meshd(String... arguments) {
        Path socket = Home.at(host.host().home()).socket();
        boolean wasRunning = Files.exists(socket);
        SystemCommands.Result result = run(arguments);
        if (!wasRunning && Files.exists(socket)) {
            Waits.await(FIRST_ANSWER_MAX, () -> assertThat(host.look("peers", Object.class)).isNotNull());
        } else {
            result.orThrow();
        }
        return result.out().strip();
    }

    /** Like {@link #meshd}, for a command that may fail. */
    SystemCommands.Result run(String... arguments) {
        List<String> command = new ArrayList<>(host.command(arguments));
        command.set(0, version.launcher().toString());
        return host.host().run(command.toArray(String[]::new));
    }
}
