package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Coturn;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.identity.HostPort;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.invitation.MeetingAnswer;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Two hosts behind NATs connect without a third host. Their operators run one command each and exchange one line in
 * each direction.
 */
@NeedsLab
@Needs("turnserver")
class MeetIT {
    private static final System.Logger LOG = System.getLogger(MeetIT.class.getName());
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    @AutoClose
    private final Lab lab = Lab.open();
    private final Coturn server = Coturn.on(lab.host("server"));

    private MeshdHost behind(String router, NatKind kind, String name) {
        return new MeshdHost(lab.router(router, kind).host(name), "");
    }

    private String[] invite() {
        return new String[]{"invite", "--meet", "--stun", server.place(), "--stun", server.otherPlace()};
    }

    /** Waits until a program has printed such a line to a file of its host. */
    private static String line(MeshdHost host, String file, String beginning) {
        await(PATIENCE, () -> assertThat(host.host().log(file).lines()).anyMatch(line -> line.startsWith(beginning),
                "begins with " + beginning));
        return host.host().log(file).lines().filter(line -> line.startsWith(beginning)).findFirst().orElseThrow();
    }

    private static void start(MeshdHost host, String log, String... arguments) {
        host.host().start(log, host.command(arguments).toArray(String[]::new));
    }

    /** What somebody can make of the line who sees it on its way. */
    private static String withOtherAddress(String answer) {
        MeetingAnswer seen = Objects.requireNonNull(MeetingAnswer.read(answer));
        Meeting elsewhere = new Meeting(List.of(HostPort.parse("203.0.113.99:51821").orThrow()), false, List.of());
        return new MeetingAnswer(seen.guest(), seen.join(), elsewhere, seen.proof()).text();
    }

    @ParameterizedTest
    @EnumSource(names = {"PORT_RESTRICTED", "UNFILTERED"})
    void twoHostsBehindNatsMeet(NatKind kind) {
        MeshdHost alpha = behind("ra", kind, "alpha");
        MeshdHost beta = behind("rb", kind, "beta");
        alpha.up();
        // The operator types the line that the other host prints.
        Path typed = alpha.host().home().resolve("typed");
        alpha.host().run("mkfifo", typed.toString()).orThrow();
        List<String> command = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" <" + typed, "sh"));
        command.addAll(alpha.command(invite()));
        alpha.host().start("invite.log", command.toArray(String[]::new));
        // The shell waits until somebody opens the pipe for writing.
        try (var keyboard = Files.newBufferedWriter(typed)) {
            String token = line(alpha, "invite.log", "meshd://");
            long begun = System.nanoTime();
            start(beta, "join.log", "join", token);
            String answer = line(beta, "join.log", MeetingAnswer.SCHEME);
            ShownOutput.assertPrinted("two-homes", "invite --meet", token);
            ShownOutput.assertPrinted("two-homes", "join meshd://A", answer);
            keyboard.write(withOtherAddress(answer) + "\n" + answer + "\n");
            keyboard.flush();
            await(PATIENCE, () -> alpha.host().log("invite.log")
                    + beta.host().log("join.log"), () -> assertSucceeds(alpha.ping(beta.overlay(false))));
            LOG.log(System.Logger.Level.INFO, "from `join` to the first pong: {0} ms",
                    Duration.ofNanos(System.nanoTime() - begun).toMillis());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(line(alpha, "invite.log", "error: ")).contains("was changed");
        assertThat(line(alpha, "invite.log", "connected ")).isEqualTo("connected to beta");
        assertThat(line(beta, "join.log", "joined ")).contains("alpha has answered");
        assertThat(beta.pings(alpha.overlay(true))).isTrue();
        assertThat(alpha.json("invite", "list").get("invitations").get(0).get("state").asString()).isEqualTo("used");
    }

    @Test
    void whoCannotMeetIsToldAtOnce() {
        MeshdHost alpha = behind("ra", NatKind.SYMMETRIC_RANDOM, "alpha");
        MeshdHost beta = behind("rb", NatKind.SYMMETRIC_RANDOM, "beta");
        alpha.up();
        assertThat(alpha.meshd("invite", "--meet").err()).contains("such as --stun ");
        SystemCommands.Result invited = alpha.meshd(invite()).orThrow();

        SystemCommands.Result joined = beta.meshd("join", invited.out().strip());

        assertThat(invited.err()).contains("when you have the line, run `meshd ", "join LINE` here");
        assertThat(joined.status()).isEqualTo(1);
        assertThat(joined.err()).contains("both NATs use another port for each destination");
    }
}
