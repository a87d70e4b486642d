package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.DebianServer;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.Page;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A gateway beside the programs and habits of ordinary hosts works, or says what stops it. */
@NeedsLab
@Needs({"dig", "dnsmasq"})
@Tag("nightly")
class OrdinaryGatewaysIT extends GatewayLab {
    /** Starts the daemon of office again, with the programs in its folder and under this command. */
    private void restartUnder(String command) {
        office.meshd("down").orThrow();
        shell(command + " " + String.join(" ", office.publicCommand("up")) + " </dev/null >\"$MESHD/up.log\" 2>&1 &");
        await(SOON.multipliedBy(2), () -> host.log("up.log"), () -> assertSucceeds(office.ping(alpha.overlay(false))));
    }

    private void claimInSpiteOfWarnings() {
        office.meshd("claim", LAN).orThrow();
        alpha.meshd("approve", "office").orThrow();
    }

    /** The container of meshd has the nft of Debian 13, and shares the network of a host that may be older. */
    @Test
    void nftOfTheHostReadsWhatANewerOneHasLoaded() {
        DebianServer.boot(host);
        connect();
        claim(LAN);
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER)));

        assertThat(SystemCommands.run(List.of("ip", "netns", "exec", host.namespace(), "nft", "list", "ruleset"))
                .orThrow().out()).contains(LAN);
    }

    @Test
    void serviceThatCannotReadIptablesLegacySaysThatPacketsAreDropped() {
        shell("""
                mkdir "$MESHD/bin"
                for name in iptables iptables-save; do ln -s "$(command -v xtables-legacy-multi)" "$MESHD/bin/$name"; done
                """)
                .orThrow();
        assumeTrue(shell("hash -r; iptables -P FORWARD DROP").status() == 0, "needs a kernel with iptables-legacy");
        connect();
        // The rights of the unit, and a TUN device with the usual mode.
        restartUnder("""
                chmod 755 "$MESHD/.."; chown -R 65534:65534 "$MESHD"
                unshare -m sh -c 'mount -t tmpfs t /dev/net; mknod -m 666 /dev/net/tun c 10 200; exec "$@"' - \
                setpriv --reuid 65534 --regid 65534 --clear-groups --inh-caps +net_admin --ambient-caps +net_admin""");

        claimInSpiteOfWarnings();

        assertThat(alpha.pings(PRINTER)).isFalse();
        await(SOON, () -> assertThat(warnings()).contains(LAN, "iptables-legacy"));
    }

    @Test
    void exceptionsInSavedRulesEndWithTheClaim() {
        shell("iptables -P FORWARD DROP").orThrow();
        connect();
        claim(LAN);
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER)));
        shell("iptables-save > \"$MESHD/rules.v4\" && grep meshd-mesh0 \"$MESHD/rules.v4\"").orThrow();
        office.meshd("claim", "--remove", LAN).orThrow();
        office.meshd("down").orThrow();

        shell("iptables-restore < \"$MESHD/rules.v4\"").orThrow();
        office.meshd("up", "--detach").orThrow();

        await(SOON, () -> assertThat(shell("iptables-save").out()).contains("FORWARD DROP").doesNotContain("meshd"));
    }

    @Test
    void endOfAnIpv6ClaimKeepsADefaultRouteThatWasAdvertisedMeanwhile() {
        connect();
        shell("sysctl -qw net.ipv6.conf.eth0.forwarding=1").orThrow();
        claim(LAN6);
        await(SOON, () -> assertSucceeds(alpha.ping(PRINTER6)));
        printer.run("sysctl", "-qw", "net.ipv6.conf.all.forwarding=1").orThrow();
        await(SOON, () -> {
            advertise();
            assertThat(shell("ip -6 route show default").out()).contains("proto ra");
        });

        office.meshd("claim", "--remove", LAN6).orThrow();

        assertThat(shell("ip -6 route show default").out()).contains("proto ra");
    }

    /** Java has no raw sockets. The message is a router advertisement with a lifetime of 1800 s (RFC 4861). */
    private void advertise() {
        printer.run("perl", "-MSocket=:all", "-e", """
                socket(S, AF_INET6, SOCK_RAW, 58); setsockopt(S, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255);
                $link = `cat /sys/class/net/lan0/ifindex`;
                send(S, pack("CCnCCnNN", 134, 0, 0, 64, 0, 1800, 0, 0), 0,
                    pack_sockaddr_in6(0, inet_pton(AF_INET6, "ff02::1"), 0 + $link))""");
    }

    @Test
    void doctorNamesAMemberInALanWithoutMasquerade() {
        connect();
        printer.run("ip", "route", "add", "default", "via", "192.168.50.2").orThrow();
        office.meshd("claim", "--no-masquerade", LAN).orThrow();
        alpha.meshd("approve", "office").orThrow();
        MeshdHost nas = new MeshdHost(printer, "");
        office.trust(nas);
        nas.trust(office, "--seed", "192.168.50.2:51821");

        nas.up();

        await(SOON, () -> assertThat(office.meshd("doctor").out())
                .containsPattern("WARN +return-route +printer .*" + PRINTER + ".*--no-masquerade"));
    }

    @Test
    void daemonWithALimitForRealTimeThreadsHasNone() {
        connect();

        restartUnder("prlimit --rttime=200000:200000");

        assertSucceeds(alpha.host().run("ping", "-q", "-f", "-c", "2000", office.overlay(false)));
        assertThat(host.run("ps", "-L", "-o", "cls=", "-p", office.json("status").get("pid").asString()).out())
                .contains("TS").doesNotContain("RR");
    }

    @Test
    void dnsmasqFindsNamesWithTheLineOfTheManual() throws IOException {
        connect();
        Matcher line = Pattern.compile("server=/mesh/[0-9]+\\.[0-9]+")
                .matcher(Files.readString(Page.ROOT.resolve("docs/reference/dns.md")));
        assertThat(line.find()).isTrue();

        host.start("dnsmasq.log", "dnsmasq", "-k", "-C", "/dev/null", "--no-resolv", "--no-hosts", "--pid-file=",
                "--" + line.group() + "." + office.overlay(false).split("\\.", 3)[2]);

        await(SOON, () -> assertThat(host.run("dig", "+short", "+time=1", "@127.0.0.1", "wiki.alpha.mesh").out())
                .contains(alpha.overlay(false)));
    }
}
