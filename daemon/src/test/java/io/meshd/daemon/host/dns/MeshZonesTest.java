package io.meshd.daemon.host.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.daemon.core.ConfigurationSources;
import io.meshd.daemon.core.TrustOnDisk;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.netio.dns.HostsFile;
import io.meshd.netio.dns.MeshZone;
import io.meshd.trust.TrustMap;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.PolicyEditor;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MeshZonesTest {
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Party> members = new ArrayList<>();
    private final Set<TunnelKey> exempt = new HashSet<>();
    private final Home home;

    MeshZonesTest(@TempDir Path directory) throws IOException {
        home = Home.at(directory.resolve("home"));
        Files.createDirectories(home.operatorTrust());
        Files.writeString(home.config(), "[node]\nname = \"hq\"\n");
    }

    private PublicKey peer(String name, String prefixes, String options) throws IOException {
        PublicKey key = Identity.generate(random).publicKey();
        Files.writeString(home.operatorTrust().resolve(name + ".pub"),
                options + new Facts(key, name, Prefix.parseList(prefixes).orThrow(), false, null).entry().text());
        return key;
    }

    private PublicKey member(String name, String prefixes) throws IOException {
        PublicKey key = peer(name, prefixes, "");
        members.add(Party.of(Party.Kind.HOST, name, key, null));
        return key;
    }

    private Statement device(String name, PublicKey host, String prefix) {
        PublicKey key = Identity.generate(random).publicKey();
        members.add(Party.of(Party.Kind.DEVICE, name, key, null));
        return new Statement.Device(key, name, host, Prefix.parseList(prefix).orThrow(), null);
    }

    private static Statement name(String name, String prefix) {
        return new Statement.Name(name, new Subject.Network(Prefix.parse(prefix).orThrow()));
    }

    private MeshZone zone(Statement... statements) throws Exception {
        try (ConfigurationSources sources = new ConfigurationSources(home, new ConfigLoader(home, null, Overrides.NONE),
                () -> Instant.EPOCH)) {
            MeshPolicy policy = new MeshPolicy(new Policy(List.of(statements)), members, Set.of(), exempt, false);
            return MeshZones.of(TrustOnDisk.with(sources, sources.load(), TrustMap.unknown(policy)), List.of());
        }
    }

    /** The lines for IPv4 that the package's unit copies to the hosts file. */
    private static List<String> lines(MeshZone zone) {
        return HostsFile.entries(zone).stream()
                .filter(line -> !line.contains(":") && HostsFile.isEntry(line, List.of("mesh")))
                .toList();
    }

    @Test
    void namesAndDevicesHaveTheAddressesThatTrustGives() throws Exception {
        PublicKey nas = member("nas", "10.99.1.1/32 10.99.0.16/28");

        assertThat(lines(zone(new Statement.Name("blog", new Subject.Host(nas)), name("printer", "192.168.50.30/32"),
                name("lan", "192.168.50.0/24"), device("phone", nas, "10.99.0.17/32"),
                device("stray", nas, "10.99.0.33/32"))))
                .containsExactly("10.99.1.1 nas.mesh", "10.99.0.17 phone.mesh", "10.99.1.1 blog.mesh",
                        "192.168.50.30 printer.mesh");
    }

    @Test
    void noMemberTakesANameOfThePolicyAndThePolicyNoneOfTheOperator() throws Exception {
        member("wiki", "10.99.1.1/32");
        member("login.wiki", "10.99.1.2/32");
        exempt.add(peer("backup", "10.99.1.3/32", "").tunnelKey());

        assertThat(lines(
                zone(name("wiki", "192.0.2.1/32"), name("backup", "192.0.2.1/32"), name("www.backup", "192.0.2.1/32"))))
                .containsExactly("10.99.1.3 backup.mesh", "192.0.2.1 wiki.mesh");
    }

    @Test
    void addressesFollowTheMappingOfTheirNetwork() throws Exception {
        peer("office", "10.99.1.1/32 192.168.50.0/24", "as=\"192.168.50.0/24=10.50.1.0/24\",");
        IpAddress server = IpAddress.parse("192.168.50.1").orThrow();

        MeshZone zone = zone(name("printer", "192.168.50.30/32"), new Statement.Forward("corp.example", server),
                new Statement.Forward("family.mesh", server));

        assertThat(lines(zone)).contains("10.50.1.30 printer.mesh");
        assertThat(zone.forwarded().servers())
                .isEqualTo(Map.of("corp.example", List.of(new InetSocketAddress("10.50.1.1", 53))));
    }

    @Test
    void aNewNameMayNotHideAMember() throws IOException {
        member("db.eu", "10.99.1.1/32");
        PolicyWords words = new PolicyWords(Policy.NONE, new Parties(members, List.of()), "mesh");

        assertThat(words.newWord("eu", false).orNull()).isNull();
        assertThat(words.newWord("web.eu", false).orNull()).isEqualTo("web.eu");
    }

    @ParameterizedTest
    @CsvSource({"Corp.Local., corp.local", "50.168.192.in-addr.arpa, 50.168.192.in-addr.arpa", "local,", "a.localhost,",
            "a.mesh,"})
    void domainsOfOfficesCanBeForwarded(String typed, String domain) {
        assertThat(PolicyEditor.domain(typed, "mesh").orNull()).isEqualTo(domain);
    }
}
