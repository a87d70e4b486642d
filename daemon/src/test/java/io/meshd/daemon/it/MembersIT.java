package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.assertWithin;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.control.Json;
import io.meshd.control.members.MembersReport;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.operator.Schemas;
import io.meshd.operator.demo.NamespaceCall;
import io.meshd.protocol.status.WarningCode;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An administrator lists the members, and sees each fault on the right host for as long as it lasts. */
@NeedsLab
@InSteps
@Tag("long")
@Needs({"faketime", "wg", "wireguard-go"})
class MembersIT {

    private static final Duration PROMISE = Duration.ofSeconds(10);
    private static final Duration SOON = Duration.ofSeconds(30);

    @AutoClose
    private final Lab lab = Lab.open();
    private final MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
    private final MeshdHost nas = new MeshdHost(lab.host("nas"), "");
    private final MeshdHost pc = new MeshdHost(lab.host("pc"), "");
    private final MeshdHost box = new MeshdHost(lab.host("box"), "");
    private final Path clock = lab.folder().resolve("clock");

    /** The state of nas is on a small disk that only its daemon sees, and pc has a clock of its own. */
    @BeforeAll
    void start() throws IOException {
        Stream.of(alpha, nas, pc, box).forEach(host -> host.host().makeOrdinary());
        alpha.up();
        LabMesh.run(nas, List.of("unshare", "--mount", "sh", "-ec",
                "mkdir -p $0; mount -t tmpfs -o size=40m,mode=700 none $0; exec \"$@\"", state().toString()), "join",
                LabMesh.invite(alpha, "nas", "--group", "servers")).orThrow();
        pc.meshd("join", LabMesh.invite(alpha, "pc", "--for", "30d")).orThrow();
        pc.meshd("down").orThrow();
        pc.startWithClock(Files.writeString(clock, "+0"));
        box.meshd("join", "--userspace", LabMesh.invite(alpha, "box")).orThrow();
        await(SOON, () -> assertThat(list(alpha)).allMatch(one -> answer(one) == MembersReport.Answer.OK));
    }

    private Path state() {
        return nas.host().home().resolve("state");
    }

    private static List<MembersReport.Member> list(MeshdHost on) {
        try {
            return Json.read(on.json("members"), MembersReport.class).members();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private MembersReport.Member member(String name) {
        return list(alpha).stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow(AssertionError::new);
    }

    private static MembersReport.Answer answer(MembersReport.Member member) {
        return Objects.requireNonNull(member.health()).answer();
    }

    private List<String> warnings() {
        return list(alpha).stream().flatMap(one -> Stream.ofNullable(one.health())
                .flatMap(health -> health.warnings().stream()).map(warning -> one.name() + " " + warning.code()))
                .toList();
    }

    /** Both scripts run in the host's home, where {@code m} is its meshd. */
    private void plant(MeshdHost host, WarningCode code, String fault, String cure) {
        String prelude = "m() { " + host.line() + " \"$@\"; }; ";
        LabMesh.shell(host, prelude + fault);
        assertWithin(PROMISE, () -> assertThat(warnings()).containsExactly(host.name() + " " + code));
        LabMesh.shell(host, prelude + cure);
        assertWithin(PROMISE, () -> assertThat(warnings()).isEmpty());
    }

    private void configure(MeshdHost host, WarningCode code, String edit, String then) {
        plant(host, code, "cp meshd.toml good; " + edit + "; " + then, "mv good meshd.toml; " + then);
    }

    @Test
    @Order(1)
    void theListHasWhatEachHostIs() {
        Schemas.requireValid("members", alpha.meshd("members", "--json").orThrow().out());
        assertThat(list(alpha)).extracting(MembersReport.Member::name).containsExactly("alpha", "box", "nas", "pc");
        assertThat(list(alpha)).allSatisfy(one -> {
            assertThat(one.system()).startsWith("Linux ");
            assertThat(one.version()).isEqualTo(member("alpha").version()).isNotNull();
            assertThat(one.lastSeen()).isNotNull();
            assertThat(one.outdated()).isFalse();
        });
        assertThat(member("nas").groups()).containsExactly("servers");
        assertThat(member("nas").addresses()).contains(nas.overlay(false));
        assertThat(member("pc").expires()).isNotNull();
        assertThat(list(pc)).as("no administrator").hasSize(4).allMatch(one -> one.health() == null);
    }

    @Test
    @Order(2)
    void faultsOfFilesAndClocksComeAndGo() {
        String filler = "/proc/" + nas.json("status").get("pid").asString() + "/root" + state() + "/filler";
        plant(nas, WarningCode.DISK_FULL, "head -c 30M /dev/zero >" + filler, "rm " + filler);
        plant(pc, WarningCode.CLOCK, "echo +3600 >" + clock, "echo +0 >" + clock);
        configure(box, WarningCode.CONFIG_INVALID, "echo 'not toml' >>meshd.toml", ":");
        plant(pc, WarningCode.KEY_MISSING, "mv identity away", "mv away identity");
        plant(box, WarningCode.TRUST_FILE, "echo nonsense >authorized_keys/x.pub", "rm authorized_keys/x.pub");
        plant(pc, WarningCode.CONFIG, "touch meshd.toml.txt; m reload", "rm meshd.toml.txt; m reload");
    }

    @Test
    @Order(3)
    void faultsOfPortsAndNetworksComeAndGo() throws IOException {
        try (ServerSocket _ = listening(pc); ServerSocket _ = listening(box)) {
            configure(pc, WarningCode.METRICS, "printf '[metrics]\\nlisten = \"127.0.0.1:9000\"\\n' >>meshd.toml",
                    "m reload");
            configure(box, WarningCode.PORT,
                    "sed -i '/^.userspace/a forward = [\"tcp/9000=nas:80\"]' meshd.toml", "m reload");
        }
        String lan = "ip link add lan type veth peer far; ip addr add 192.168.50.%d/24 dev lan; ip link set far up; "
                + "ip link set lan up";
        LabMesh.shell(pc, lan.formatted(1));
        pc.meshd("claim", "192.168.50.0/24").orThrow();
        alpha.meshd("approve", "pc").orThrow();
        plant(pc, WarningCode.NETWORK_LOST, "ip link set lan down", "ip link set lan up");
        plant(nas, WarningCode.OVERLAP, lan.formatted(2), "ip link del lan");
    }

    private static ServerSocket listening(MeshdHost host) throws IOException {
        return NamespaceCall.in(host.host().namespace(),
                () -> new ServerSocket(9000, 1, InetAddress.getLoopbackAddress()));
    }

    @Test
    @Order(4)
    void whySaysThatAHostInUserSpaceNeedsItsPortsExposed() {
        assertThat(alpha.meshd("why", "box", "tcp/22").orThrow().err()).contains("box runs in user space", "expose");
        assertThat(alpha.meshd("why", "nas", "tcp/22").orThrow().err()).doesNotContain("user space");
    }

    @Test
    @Order(5)
    void theDeviceOfAnotherHostStandsBelowItAndIsSeenThere() {
        String said = pc.meshd("peer", "add", "phone", "--node-endpoint", pc.seed(), "--out", file("phone.conf"))
                .orThrow()
                .err();
        alpha.meshd(said.replaceFirst("(?s).*meshd (peer add \\S+ --via [^\\n]*).*", "$1").split(" ", -1)).orThrow();
        await(SOON, () -> assertThat(member("phone").state()).isEqualTo(MembersReport.State.OFFLINE));

        LabHost phone = lab.host("phone");
        StockWireGuard.importing(phone, alpha.host().run("cat", file("phone.conf")).out());
        phone.ping(pc.overlay(false));

        await(SOON, () -> assertThat(member("phone").state()).isEqualTo(MembersReport.State.ONLINE));
        assertThat(member("phone").lastSeen()).isNotNull();
        assertThat(member("pc").networks()).containsExactly("192.168.50.0/24");
        assertThat(alpha.meshd("members").out()).containsPattern("(?m)^pc .*\\n  phone .* via pc ");
    }

    private String file(String name) {
        return lab.folder().resolve(name).toString();
    }

    @Test
    @Order(6)
    void hostsThatDoNotTellAreNotShownAsHealthy() {
        LabMesh.shell(pc, "printf '[services]\\nhealth = false\\n' >>meshd.toml; " + pc.line("reload"));
        box.meshd("down").orThrow();
        nas.kill9();

        assertThat(answer(member("nas"))).isIn(MembersReport.Answer.NO_ANSWER, MembersReport.Answer.OFFLINE);
        assertThat(answer(member("pc"))).isEqualTo(MembersReport.Answer.TURNED_OFF);
        assertThat(answer(member("box"))).isEqualTo(MembersReport.Answer.OFFLINE);
        assertThat(member("phone").state()).isEqualTo(MembersReport.State.UNKNOWN);
    }

    @Test
    @Order(7)
    void anEarlierVersionIsMarked() {
        assumeTrue(ReleasedMeshd.Version.TAKEOVERS.isThere(), ReleasedMeshd.MISSING);
        new ReleasedMeshd(ReleasedMeshd.Version.TAKEOVERS, lab.host("old")).meshd("join", LabMesh.invite(alpha, "old"));

        await(SOON, () -> assertThat(answer(member("old"))).isEqualTo(MembersReport.Answer.EARLIER_VERSION));
        assertThat(alpha.meshd("members").out()).containsPattern("(?m)^old .* 0.3.0 outdated .* needs upgrade$");
    }

    /** Both hosts also see the other's side of the takeover. */
    @Test
    @Order(8)
    void aMemberAnswersOnlyItsOwnAdministratorsAndNamesATakeoverAsAClaim() {
        box.up();
        MeshdHost gamma = new MeshdHost(lab.host("gamma"), "");
        gamma.meshd("join", LabMesh.invite(alpha, "gamma")).orThrow();
        await(SOON, () -> assertThat(gamma.stateOf(box)).isEqualTo("alive"));
        alpha.meshd("down").orThrow();
        await(SOON, () -> assertThat(gamma.meshd("allow", "all", "box", "tcp/22").err())
                .contains("No administrator is online"));
        assertThat(gamma.meshd("doctor").out()).contains("no administrator is reached");

        String invitation = gamma.meshd("admin", "takeover", "--yes", "--force").orThrow().out();

        await(SOON, () -> assertThat(box.meshd("status").out()).contains("gamma claims", "confirm it")
                .doesNotContain("meshd://"));
        assertThat(box.meshd("admin", "list").err()).contains("gamma claims");
        assertThat(list(gamma)).filteredOn(one -> one.name().equals("box")).extracting(MembersIT::answer)
                .containsExactly(MembersReport.Answer.REFUSED);

        box.meshd("join", "--yes", invitation.replaceFirst("(?s).*(meshd://\\S+).*", "$1")).orThrow();
        await(SOON, () -> assertThat(box.meshd("status").out()).doesNotContain("claims"));
        assertThat(list(gamma)).filteredOn(one -> one.name().equals("box")).extracting(MembersIT::answer)
                .containsAnyOf(MembersReport.Answer.OK, MembersReport.Answer.WARNINGS);

        box.meshd("admin", "takeover", "--undo", "--yes").orThrow();
        await(SOON, () -> assertThat(box.meshd("status").out()).contains("gamma claims"));
        gamma.meshd("admin", "takeover", "--undo", "--yes").orThrow();
        assertWithin(PROMISE, () -> assertThat(box.meshd("status").out()).doesNotContain("claims"));
    }
}
