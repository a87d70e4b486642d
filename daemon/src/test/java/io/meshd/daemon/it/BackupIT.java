package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Waits;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Backups of real daemons return on the same machine, and on others with another hostname and layout. */
@NeedsLab
class BackupIT {
    /** Gives a command the system's directories of its lab host, as mount points, and the host's name. */
    private static final String MACHINE = """
            cd "$0"; echo "$1" >/proc/sys/kernel/hostname
            if [ ! -d etc ]; then
                mkdir -p etc/meshd var/lib/meshd system-run config; mkdir -m 700 lib
                for one in /etc/passwd /etc/group /etc/hosts /etc/alternatives /etc/java*; do
                    [ ! -e "$one" ] || cp -a "$one" etc
                done
            fi
            mount --bind etc /etc; mount --bind config /etc/meshd
            mount --bind var/lib /var/lib; mount --bind lib /var/lib/meshd
            mount --bind system-run /run
            export meshd="$2"; unset MESHD_HOME; exec bash -ec "$3"
            """;

    @AutoClose
    private final LabMesh mesh = new LabMesh();

    private String[] onMachine(String name, String script) {
        LabHost host = mesh.lab().host(name);
        return new String[]{"unshare", "--mount", "--uts", "sh", "-ec", MACHINE, host.home().toString(), name,
                MeshdHost.onBareHost(host).command().getFirst(), script};
    }

    private String type(String name, String script) {
        return mesh.lab().host(name).run(Duration.ofMinutes(2), onMachine(name, script)).orThrow().out().strip();
    }

    private String file(String name) {
        return mesh.lab().folder().resolve(name).toString();
    }

    @Test
    void theFirstHostKeepsItsNameFromAFileOfTarToAHomeAndOnToAContainer() throws InterruptedException {
        MeshdHost beta = new MeshdHost(mesh.lab().host("beta"), "");
        beta.meshd("join", type("alpha", "$meshd up --detach >&2; $meshd invite")).orThrow();
        type("alpha", "$meshd down; tar -czf " + file("tar.gz") + " --exclude=meshd.log /etc/meshd /var/lib/meshd/");

        MeshdHost nova = MeshdHost.onBareHost(mesh.lab().host("nova"));
        assertThat(nova.meshd("restore", file("tar.gz")).orThrow().out()).contains("restored alpha",
                "connected to the mesh");
        assertThat(nova.json("status").get("name").asString()).isEqualTo("alpha");
        assertThat(LabMesh.decisions(beta, "alpha")).noneMatch(decision -> decision.startsWith("rename"));
        assertThat(nova.host().run("sh", "-ec", nova.line("backup", "-") + " >$0; stat -c %a $0", file("piped"))
                .orThrow().out()).isEqualTo("600\n");
        nova.meshd("down").orThrow();

        Process container = mesh.lab().host("box").start("box.log",
                onMachine("box", "exec unshare --pid --fork --mount-proc $meshd up"));
        Waits.await(Duration.ofSeconds(30),
                () -> assertThat(mesh.lab().host("box").log("box.log")).contains("ready: box"));
        ProcessHandle daemon = container.descendants().filter(one -> one.info().command().orElse("").endsWith("java"))
                .findFirst().orElseThrow();
        assertThat(type("box", "nsenter -m -p -t " + daemon.pid() + " $meshd restore - <" + file("piped")))
                .contains("restart the container");
        daemon.destroy();
        assertThat(container.waitFor(Duration.ofSeconds(30))).as("the container has ended").isTrue();
        assertThat(type("box", "$meshd up --detach; ls /var/lib/meshd/authorized_keys")).contains("ready: alpha",
                "beta.pub");

        type("box", "$meshd rename alpha attic");
        Waits.await(LabMesh.LIMIT, () -> assertThat(mesh.trustFiles(beta)).containsOnlyKeys("attic"));
    }

    @Test
    void aBackupSoonAfterAJoinLeadsBackToTheMeshFromAnotherNetwork() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        Waits.await(Duration.ofSeconds(4), () -> assertThat(alpha.host().home().resolve("state/known_peers.json"))
                .content().contains(beta.host().address()));
        alpha.meshd("backup", file("backup")).orThrow();
        alpha.meshd("down").orThrow();

        MeshdHost nova = MeshdHost.onBareHost(mesh.lab().router("home", NatKind.MASQUERADE).host("nova"));

        assertThat(nova.meshd("restore", file("backup")).orThrow().out()).contains("connected to the mesh");
    }

    @Test
    @Tag("nightly")
    void anAdministratorKeepsWhatOnlyItHasDecidedSinceTheBackup() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        MeshdHost gamma = mesh.join(alpha, "gamma");
        String token = LabMesh.invite(alpha, "delta");
        alpha.meshd("backup", file("backup")).orThrow();
        beta.meshd("down").orThrow();
        alpha.meshd("untrust", "gamma").orThrow();
        alpha.meshd("invite", "cancel", "delta").orThrow();

        alpha.meshd("restore", "--no-start", file("backup")).orThrow();
        alpha.up();

        assertThat(mesh.trustFiles(alpha)).containsOnlyKeys("beta");
        assertThat(new MeshdHost(mesh.lab().host("delta"), "").meshd("join", token).err()).contains("cancelled");
        beta.up();
        mesh.awaitWithout("after the restore", gamma, alpha, beta);
        assertThat(LabMesh.decisions(beta, "gamma")).containsOnlyOnce("remove by alpha");

        // A terminal hangs up when the daemon that carries its connection stops.
        assertThat(LabMesh.run(alpha, List.of("sh", "-ec", """
                env --default-signal=HUP "$@" &
                until [ -e "$0/state/restoring" ]; do kill -0 $!; sleep 0.01; done
                kill -HUP $!; wait $!""", alpha.host().home().toString()), "restore", file("backup")).orThrow().out())
                .contains("connected to the mesh");

        alpha.meshd("identity", "renew", "--force").orThrow();
        assertThat(alpha.meshd("restore", "--yes", file("backup")).err()).contains("nothing has changed",
                "has renewed its key");
    }

    @Test
    void aLostPhoneStaysOutAndANewOneKeepsItsAddresses() {
        MeshdHost alpha = mesh.found("alpha");
        MeshdHost beta = mesh.join(alpha, "beta");
        alpha.meshd("peer", "add", "old").orThrow();
        alpha.meshd("allow", "all", "all", "icmp", "--yes").orThrow();
        String notes = beta.meshd("peer", "add", "lost").orThrow().err();
        assertThat(notes).contains("until an administrator admits lost, the mesh's rules do not apply");
        alpha.meshd(notes.replaceFirst("(?s).*of the mesh; run there: meshd ([^\n]*).*", "$1").split(" ", -1))
                .orThrow();
        assertThat(alpha.meshd("peer", "add", "beta-2", "--group", "beta-2").out()).as("a refused device").isEmpty();
        alpha.meshd("backup", file("alpha.gz")).orThrow();
        beta.meshd("backup", file("beta.gz")).orThrow();
        beta.meshd("untrust", "lost").orThrow();
        alpha.meshd("untrust", "old").orThrow();
        Waits.await(LabMesh.LIMIT, () -> assertThat(beta.meshd("routes").out()).doesNotContain("/28"));
        alpha.meshd("down").orThrow();

        assertThat(beta.meshd("restore", "--no-start", file("beta.gz")).orThrow().err())
                .contains("lost is in the backup, but stays untrusted");
        MeshdHost nova = MeshdHost.onBareHost(mesh.lab().host("nova"));
        nova.meshd("restore", "--no-start", file("alpha.gz")).orThrow();
        nova.meshd("up", "--detach").orThrow();
        nova.meshd("peer", "add", "phone").orThrow();
        beta.meshd("trust", "alpha", "--add", "--seed", nova.seed()).orThrow();
        beta.up();

        Waits.await(LabMesh.LIMIT, () -> assertThat(beta.meshd("routes").out()).contains("/28"));
        assertThat(beta.meshd("trust", "list").orThrow().out()).doesNotContain("lost");
        assertThat(nova.meshd("trust", "list").orThrow().out()).contains("phone").doesNotContain("old.pub");
    }

    @Test
    void aFullDiskChangesNothingAndNoDaemonStartsWithHalfOfTheFiles() {
        assertThat(type("alpha",
                """
                        $meshd identity init >&2; $meshd backup saved >&2
                        mount -t tmpfs -o size=64k,mode=700 none /var/lib/meshd
                        $meshd identity init >&2; cp /var/lib/meshd/identity before
                        cat /dev/zero >/var/lib/meshd/meshd.log || $meshd restore saved 2>&1 || true
                        cmp /var/lib/meshd/identity before
                        rm /var/lib/meshd/meshd.log; touch /var/lib/meshd/restoring
                        $meshd up --detach 2>&1 || true
                        """))
                .contains("nothing has changed: the disk with /var/lib/meshd is too full", "has not finished");
    }
}
