package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.forwarding.AccessTable;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.services.Advertisement;
import io.meshd.trust.TrustMap;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Ports;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The group admins has alpha and its phone. carl is in no group, and gets a block for devices of its own. */
final class MeshPartiesTest {

    private static final Prefix PHONE = prefix("10.99.0.17/32");

    private final SplittableRandom random = new SplittableRandom(1);
    private final PublicKey alpha = Identity.generate(random).publicKey();
    private final Identity ofCarl = Identity.generate(random);
    private final PublicKey carl = ofCarl.publicKey();
    private final PublicKey phone = Identity.generate(random).publicKey();
    @TempDir
    private Path directory;

    private static Prefix prefix(String text) {
        return Prefix.parse(text).orThrow();
    }

    private AccessTable table(String blockOfAlpha, String blockOfCarl) throws Exception {
        return new AccessTable(snapshot(blockOfAlpha, blockOfCarl, Advertisement.NONE).node().access());
    }

    private Snapshot snapshot(String blockOfAlpha, String blockOfCarl, Advertisement told) throws Exception {
        Home home = Home.at(directory.resolve("home"));
        Files.createDirectories(home.operatorTrust());
        Files.writeString(home.config(), "[node]\nname = \"nas\"\n");
        for (Facts host : List.of(
                new Facts(alpha, "alpha", List.of(prefix("10.99.1.1/32"), prefix(blockOfAlpha)), false, null),
                new Facts(carl, "carl", List.of(prefix("10.99.1.2/32"), prefix(blockOfCarl)), false, null))) {
            Files.writeString(home.operatorTrust().resolve(host.name() + ".pub"), host.entry().text());
        }
        ConfigurationSources sources = new ConfigurationSources(home, new ConfigLoader(home, null, Overrides.NONE),
                () -> Instant.EPOCH);
        Policy policy = new Policy(
                List.of(new Statement.Closed(), new Statement.Device(phone, "phone", alpha, List.of(PHONE), null),
                        new Statement.InGroup("admins", alpha), new Statement.InGroup("admins", phone),
                        new Statement.Allow(new Subject.Group("admins"), new Subject.All(), Ports.ALL)));
        // carl has chosen the name of the group.
        TrustMap map = TrustMap.unknown(new MeshPolicy(policy, List.of(Party.of(Party.Kind.HOST, "alpha", alpha, null),
                Party.of(Party.Kind.HOST, "admins", carl, null), Party.of(Party.Kind.DEVICE, "phone", phone, null)),
                Set.of(), Set.of(), false));
        sources.peerAddresses().learned(NodeRecord.sign(ofCarl, 1, 1, "carl", "default", 0, 1_420, List.of(), List.of(),
                told.after(Bytes.EMPTY)), sources.load());
        return TrustOnDisk.with(sources, sources.load(), map);
    }

    private static List<String> allowed(AccessTable table) {
        return Stream
                .of("10.99.1.1", "10.99.1.2", "10.99.0.17", "10.99.0.18", "10.99.0.33").filter(source -> table.allows(
                        ByteBuffer.allocate(20).put((byte) 0x45).put(12, IpAddress.parse(source).orThrow().bytes())
                                .array(),
                        0, 22))
                .toList();
    }

    @Test
    void neitherANameNorAnAddressBesideADeviceGivesItsRights() throws Exception {
        assertThat(allowed(table("10.99.0.16/28", "10.99.0.32/28"))).containsOnly("10.99.1.1", "10.99.0.17");
    }

    @Test
    void theAddressOfADeviceHasNoRightsOnceAnotherHostOwnsIt() throws Exception {
        assertThat(allowed(table("10.99.0.32/28", "10.99.0.16/28"))).containsOnly("10.99.1.1");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            10.99.0.16/28,  10.42.1.0/24,    10.42.1.7,   10.42.1.7
            10.99.0.16/28,  198.51.100.9/32, 10.99.1.2,   10.99.1.2
            10.99.0.16/28,  10.42.1.0/24,    10.99.1.1,   10.99.1.2
            10.99.0.16/28,  10.42.1.0/24,    10.99.0.17,  10.99.1.2
            10.99.0.16/28,  10.42.1.0/24,    10.42.2.7,   10.99.1.2
            10.99.0.16/28,  128.0.0.0/1,     203.0.113.5, 10.99.1.2
            192.168.5.0/24, 192.168.5.0/24,  192.168.5.9, 10.99.1.2
            """)
    void anAddressThatAHostNamesCountsOnlyIfNobodyElseCanHaveIt(String blockOfAlpha, String blockOfCarl, String named,
            String counted) throws Exception {
        Snapshot now = snapshot(blockOfAlpha, blockOfCarl,
                Advertisement.NONE.withAddresses(List.of(IpAddress.parse(named).orThrow())));

        assertThat(now.parties().member(carl).addresses()).map(Party::text).containsExactly(counted);
    }
}
