package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabHome.SOON;
import static io.meshd.daemon.it.LabHome.attempt;
import static io.meshd.daemon.it.LabHome.type;
import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.testing.Needs;
import io.meshd.testing.RealTime;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** nas is off, but for a card that waits for its magic packet. */
@NeedsLab
@Needs({"curl", "dropbear", "python3", "ssh", "ssh-keygen"})
@Order(2)
@Tag("nightly")
class WakeIT {

    static final String CARD = """
            import socket
            card = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
            card.bind(("eth0", 3))
            print("armed")
            while True:
                if b"\\xff" * 6 + card.getsockname()[4] * 16 in card.recv(2000):
                    print("woken")
            """;
    /** Later than the last SYN that Linux sends. */
    private static final Duration BOOT = Duration.ofSeconds(70);

    private final LabHome home = new LabHome();
    private final MeshdHost nas = home.nas;
    private final MeshdHost laptop = home.laptop;

    @AfterEach
    void end() {
        home.close();
    }

    @Test
    void sshWakesAHostAtAnotherSiteAndWaitsForItsBoot() throws IOException {
        home.start();
        String address = nas.overlay(false);
        type(laptop, "ssh-keygen -q -t ed25519 -N '' -f key");
        nas.host().start("sshd.log", "unshare", "--mount", "sh", "-ec", """
                mount -t tmpfs -o mode=700 none ~root
                install -Dm 600 $0/user/key.pub ~root/.ssh/authorized_keys
                dropbearkey -t ed25519 -f ~root/key
                exec dropbear -FEs -r ~root/key -P ~root/pid
                """, laptop.host().home().toString());
        assertThat(type(nas, "meshd wake --by connection 2>&1")).contains("not set to wake");
        nas.host().start("service.log", "python3", "-c", LabHome.service(), "3000");
        type(nas, "meshd expose --https nas 3000; meshd cert --root >" + laptop.host().home() + "/user/mesh.crt");
        type(home.alpha, "meshd allow laptop nas tcp/22,tcp/443,icmp --yes");
        // Beside another VPN's route, nas needs one of its own.
        type(laptop, "ip route add " + address.replaceFirst("[0-9]+$", "0/24") + " dev eth0");
        await(SOON, () -> assertThat(type(laptop, "ip route show " + address)).contains("mesh0"));
        switchOff("first.log");

        assertFails(laptop.ping(address));
        assertThat(attempt(laptop, "ssh -p 23 nas.mesh").err()).contains("No route to host");
        assertThat(attempt(home.alpha, "ssh nas.mesh").err()).contains("No route to host");
        assertThat(attempt(home.alpha, "meshd wake nas").err()).contains("no rule");
        assertThat(nas.host().log("first.log")).doesNotContain("woken");

        laptop.host().start("ssh.log", LabHome.shell(laptop,
                "ssh -4 -n -i key -o StrictHostKeyChecking=no -o UserKnownHostsFile=known nas.mesh echo awake"));
        await(SOON, () -> laptop.host().log("ssh.log") + laptop.host().log("state/meshd.log"),
                () -> assertThat(nas.host().log("first.log")).contains("woken"));
        laptop.host().start("web.log", LabHome.shell(laptop, LabHome.CURL + "-6 -m 200 https://nas.mesh"));
        RealTime.pass(BOOT);
        nas.up();
        await(SOON, () -> laptop.host().log("state/meshd.log"),
                () -> assertThat(laptop.host().log("ssh.log")).contains("awake"));
        await(SOON, () -> assertThat(laptop.host().log("web.log")).contains("hello laptop"));

        type(nas, "meshd wake --by command");
        switchOff("second.log");
        assertThat(attempt(laptop, "ssh nas.mesh").err()).contains("No route to host");
        assertThat(nas.host().log("second.log")).doesNotContain("woken");
        assertThat(attempt(laptop, "meshd wake nas --wait 5").err()).contains("not set to wake", "sent by alpha",
                "has not answered");
        assertThat(nas.host().log("second.log")).contains("woken");
        type(home.alpha, "meshd down");
        await(SOON, () -> assertThat(attempt(laptop, "meshd wake nas --wait 1").err()).contains("no other member"));
    }

    private void switchOff(String log) {
        nas.host().start(log, "python3", "-uc", CARD);
        await(SOON, () -> assertThat(nas.host().log(log)).contains("armed"));
        // Its record with the last change is on the way.
        RealTime.pass(Duration.ofSeconds(2));
        nas.kill9();
        await(SOON, () -> assertThat(List.of(laptop.stateOf(nas), home.alpha.stateOf(nas))).containsOnly("dead"));
    }
}
