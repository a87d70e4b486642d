package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertFails;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MappingRouter;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NatKind;
import io.meshd.daemon.lab.Router;
import io.meshd.operator.Schemas;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Builds a network with a few commands: {@code up} and {@code invite} on one host, {@code join} on another. */
@NeedsLab
@Order(100)
@Needs("miniupnpd")
class JoinIT {
    /** An idle machine takes three seconds. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static final System.Logger LOG = System.getLogger(JoinIT.class.getName());

    @AutoClose
    private final Lab lab = Lab.open();

    private MeshdHost host(String name) {
        return MeshdHost.onBareHost(lab.host(name));
    }

    private static String invite(MeshdHost inviter, String... options) {
        SystemCommands.Result result = inviter.meshd(words("invite", options)).orThrow();
        assertThat(result.out().lines()).as("nothing but the token").hasSize(1);
        assertThat(result.out()).startsWith("meshd://");
        return result.out().strip();
    }

    private static String[] words(String first, String... more) {
        String[] words = new String[more.length + 1];
        words[0] = first;
        System.arraycopy(more, 0, words, 1, more.length);
        return words;
    }

    /** Joins, and waits until the inviter answers an overlay ping. */
    private static void joinAndPing(MeshdHost newcomer, MeshdHost inviter, String token) {
        String overlay = inviter.overlay(false);
        long begun = System.nanoTime();
        String joined = newcomer.meshd("join", token, "--json").orThrow().out();
        await(LIMIT, () -> log(newcomer), () -> assertSucceeds(newcomer.ping(overlay)));
        long tookMillis = Duration.ofNanos(System.nanoTime() - begun).toMillis();

        Schemas.requireValid("join", joined);
        LOG.log(System.Logger.Level.INFO, "from `join` to the first pong: {0} ms", tookMillis);
    }

    private static String log(MeshdHost host) {
        return host.host().log("state/meshd.log");
    }

    @Test
    @Tag("story")
    void twoHostsMeetByTwoCommandsAndATokenIsGoodOnce() {
        MeshdHost alpha = host("alpha");
        MeshdHost beta = host("beta");
        alpha.up();
        String token = invite(alpha, "--name", "beta");

        joinAndPing(beta, alpha, token);

        JsonNode listed = alpha.json("invite", "list").get("invitations").get(0);
        assertThat(listed.get("state").asString()).isEqualTo("used");
        assertThat(listed.get("peer").asString()).isEqualTo("beta");
        assertThat(listed.get("trust_line").asString()).startsWith("meshd trust 'ssh-ed25519 ").endsWith(" beta'");
        assertThat(alpha.pings(beta.overlay(false))).isTrue();
        assertThat(alpha.pings(beta.overlay(true))).isTrue();
        assertThat(text(alpha.host().home().resolve("state/invitations.json"))).doesNotContain(secretOf(token));

        // The same host again, because the first answer may have been lost.
        beta.meshd("join", token).orThrow();
        // Another host uses the same invitation.
        MeshdHost gamma = host("gamma");
        String brief = invite(alpha, "--expires", "10s");
        assertThat(refused(gamma, token)).contains("another host has used it");
        assertThat(alpha.json("peers").get("peers")).hasSize(1);
        // Invitations that are altered, cancelled, brought back to the inviter, or unknown to it.
        String altered = token.substring(0, 60) + (token.charAt(60) == 'A' ? 'B' : 'A') + token.substring(61);
        assertThat(refused(gamma, altered)).contains("damaged");
        String cancelled = invite(alpha);
        alpha.meshd("invite", "cancel", cancelled).orThrow();
        assertThat(refused(gamma, cancelled)).contains("cancelled");
        assertThat(refused(alpha, invite(alpha))).contains("this host created the invitation itself");
        // An expired invitation: the inviter's list shows it, and the newcomer refuses it before it contacts anybody.
        await(Duration.ofSeconds(15), () -> assertThat(states(alpha)).contains("expired"));
        assertThat(refused(gamma, brief)).contains("this invitation expired at");
    }

    private static List<String> states(MeshdHost inviter) {
        return inviter.json("invite", "list").get("invitations").findValuesAsString("state");
    }

    private static String refused(MeshdHost host, String token, String... options) {
        String[] words = words("join", options);
        List<String> line = new ArrayList<>(List.of(words));
        line.add(token);
        SystemCommands.Result result = host.meshd(line.toArray(String[]::new));
        assertThat(result.status()).as(result.toString()).isEqualTo(1);
        return result.err();
    }

    private static String secretOf(String token) {
        return token.substring("meshd://".length() + 4, "meshd://".length() + 40);
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @Tag("nightly")
    void hostWithoutIpv6JoinsByATokenThatHasSuchAnAddress() {
        MeshdHost alpha = host("alpha");
        MeshdHost beta = host("beta");
        beta.host().run("sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1").orThrow();
        alpha.up();

        joinAndPing(beta, alpha, invite(alpha, "--name", "beta", "--endpoint", "[2001:db8::1]:51821"));
    }

    @Test
    void hostOfAMeshJoinsAnotherOnlyBesideItOrByAMerge() {
        MeshdHost nas = new MeshdHost(lab.host("nas"), "");
        MeshdHost desk = new MeshdHost(lab.host("desk"), "");
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        nas.up();
        desk.up();
        alpha.meshd("join", invite(nas)).orThrow();
        String ofDesk = invite(desk);

        assertThat(refused(alpha, ofDesk)).contains("already in a mesh with nas", "--network NAME", "--merge");
        assertThat(alpha.json("peers").get("peers")).hasSize(1);
        assertThat(desk.json("peers").get("peers")).isEmpty();
        // A second invitation of the same mesh is no question.
        alpha.meshd("join", invite(nas)).orThrow();

        alpha.meshd("join", ofDesk, "--merge").orThrow();
        assertThat(alpha.json("peers").get("peers")).hasSize(2);
    }

    @Test
    @Tag("nightly")
    void eachNameMeansOneHostOnAllMembers() throws IOException {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        MeshdHost clone = new MeshdHost(lab.host("clone"), "");
        Files.writeString(clone.host().home().resolve("meshd.toml"), "[node]\nname = \"alpha\"\n");
        MeshdHost guest = new MeshdHost(lab.host("guest"), "");
        alpha.up();
        beta.meshd("join", invite(alpha)).orThrow();

        SystemCommands.Result joined = clone.meshd("join", invite(alpha)).orThrow();
        String token = invite(alpha);
        assertThat(refused(guest, token, "--name", "wiki.beta")).contains("belongs to beta", "choose another --name");
        assertThat(refused(guest, token, "--name", "alpha")).contains("already used");
        guest.meshd("join", token, "--name", "wiki").orThrow();

        assertThat(joined.out()).contains("joined default as alpha-2");
        assertThat(joined.err()).contains(", not alpha, so that is its name in the mesh");
        assertThat(clone.json("status").get("name").asString()).isEqualTo("alpha-2");
        await(LIMIT, () -> names(beta) + " " + names(guest), () -> assertThat(List.of(names(beta), names(guest)))
                .isEqualTo(List.of(List.of("alpha", "alpha-2", "wiki"), List.of("alpha", "alpha-2", "beta"))));
        assertThat(names(clone)).containsExactly("alpha", "beta", "wiki");
    }

    private static List<String> names(MeshdHost host) {
        return host.json("peers").get("peers").findValuesAsString("name").stream().sorted().toList();
    }

    @Test
    void newcomerBehindANatJoinsAndGetsThePrefixOfItsInvitation() {
        Router home = lab.router("home", NatKind.PORT_RESTRICTED);
        MeshdHost alpha = host("alpha");
        MeshdHost beta = MeshdHost.onBareHost(home.host("beta"));
        alpha.up();

        joinAndPing(beta, alpha, invite(alpha, "--prefix", "10.42.1.0/24"));

        assertThat(beta.overlay(false)).isEqualTo("10.42.1.1");
        assertThat(alpha.pings("10.42.1.1")).isTrue();
        assertThat(text(beta.host().home().resolve("meshd.toml"))).contains("address = \"10.42.1.1\"");
    }

    @Test
    void administratorBehindANatInvitesThroughAPublicMember() {
        MeshdHost relay = new MeshdHost(lab.host("relay"), "");
        MeshdHost laptop = new MeshdHost(lab.router("cafe", NatKind.PORT_RESTRICTED).host("laptop"), "");
        MeshdHost beta = new MeshdHost(lab.router("home", NatKind.PORT_RESTRICTED).host("beta"), "");
        relay.up();
        laptop.meshd("join", invite(relay)).orThrow();
        relay.meshd("admin", "add", "laptop").orThrow();

        SystemCommands.Result invited = laptop.meshd("invite", "--json").orThrow();
        Schemas.requireValid("invite", invited.out());
        assertThat(invited.err()).contains("keep this host online", "through relay").doesNotContain("local network");
        String token = invite(laptop);
        joinAndPing(beta, laptop, token);

        await(LIMIT, () -> log(beta), () -> assertSucceeds(beta.ping(relay.overlay(false))));
        assertThat(text(beta.host().home().resolve("authorized_keys/laptop.pub"))).doesNotContain("seed");
        assertThat(text(beta.host().home().resolve("authorized_keys/relay.pub"))).contains(relay.seed());
        MeshdHost gamma = new MeshdHost(lab.host("gamma"), "");
        assertThat(refused(gamma, token)).contains("another host has used it");
    }

    @Test
    @Tag("nightly")
    void newcomerGetsAFreeAddressIfItsOwnIsTaken() throws IOException {
        MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
        MeshdHost beta = new MeshdHost(lab.host("beta"), "");
        // Both keys derive one of two addresses.
        Files.writeString(alpha.host().home().resolve("meshd.toml"),
                "[tun]\nderive_from = [\"10.99.1.0/30\", \"fd99:6d67::/64\"]\n");
        alpha.up();

        joinAndPing(beta, alpha, invite(alpha));

        assertThat(List.of(alpha.overlay(false), beta.overlay(false))).containsExactlyInAnyOrder("10.99.1.1",
                "10.99.1.2");
        assertThat(alpha.pings(beta.overlay(false))).isTrue();
        assertThat(alpha.pings(beta.overlay(true))).isTrue();
    }

    @Test
    void newcomerAcceptsPacketsAsSoonAsJoinReturns() {
        MeshdHost alpha = host("alpha");
        MeshdHost beta = host("beta");
        alpha.up();
        String token = invite(alpha, "--prefix", "10.42.1.1/32");

        SystemCommands.Result joined = beta.meshd("join", token).orThrow();

        assertSucceeds(alpha.host().run("ping", "-n", "-c", "1", "-W", "5", "10.42.1.1"));
        assertThat(joined.err()).doesNotContain("accepts no connections");
    }

    @Test
    @Tag("nightly")
    void inviterBehindARouterThatMapsItsPortIsReached() {
        MappingRouter router = new MappingRouter(lab, "router", "enable_natpmp=yes\n");
        LabHost inside = lab.host("alpha");
        router.adopt(inside);
        MeshdHost alpha = MeshdHost.onBareHost(inside);
        MeshdHost beta = host("beta");
        MappingRouter.join(beta.host(), 9);
        router.start();
        alpha.up();

        // The daemon waits for the router's answer before it makes the invitation.
        JsonNode invitation = alpha.json("invite");
        Schemas.requireValid("invite", invitation.toString());
        assertThat(invitation.get("endpoints").toString()).contains(router.address() + ":51821");
        joinAndPing(beta, alpha, invitation.get("token").asString());
    }

    @Test
    void introducersAdmitNewcomersToTheWholeMeshAndTakeThemBack() {
        MeshdHost alpha = host("alpha");
        MeshdHost gamma = host("gamma");
        MeshdHost beta = host("beta");
        alpha.meshd("identity", "init").orThrow();
        gamma.meshd("identity", "init").orThrow();
        alpha.trust(gamma);
        gamma.trust(alpha, "--introducer", "--seed", alpha.seed());
        alpha.up();
        gamma.up();

        joinAndPing(beta, alpha, invite(alpha, "--name", "beta"));

        String overlay = beta.overlay(false);
        await(Duration.ofSeconds(10), () -> log(gamma) + log(beta), () -> assertSucceeds(gamma.ping(overlay)));
        assertThat(text(gamma.host().home().resolve("authorized_keys/beta.pub"))).contains("# introduced by alpha, ");
        assertThat(beta.pings(gamma.overlay(false))).isTrue();

        alpha.meshd("untrust", "beta").orThrow();

        await(Duration.ofSeconds(5), () -> log(gamma), () -> assertFails(gamma.ping(overlay)));
        assertThat(gamma.json("trust", "list").get("trust")).hasSize(1);
        assertThat(List.of(alpha.stateOf(gamma), gamma.stateOf(alpha))).containsOnly("alive");
    }
}
