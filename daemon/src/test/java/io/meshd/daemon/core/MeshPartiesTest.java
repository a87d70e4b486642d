package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.node.forwarding.AccessTable;
import io.meshd.trust.Facts;
import io.meshd.trust.TrustMap;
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

/** The group admins has alpha and its phone. carl is in no group, and gets a block for devices of its own. */
final class MeshPartiesTest {

    private static final Prefix PHONE = prefix("10.99.0.17/32");

    private final SplittableRandom random = new SplittableRandom(1);
    private final PublicKey alpha = Identity.generate(random).publicKey();
    private final PublicKey carl = Identity.generate(random).publicKey();
    private final PublicKey phone = Identity.generate(random).publicKey();
    @TempDir
    private Path directory;

    private static Prefix prefix(String text) {
        return Prefix.parse(text).orThrow();
    }

    private AccessTable table(String blockOfAlpha, String blockOfCarl) throws Exception {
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
        return new AccessTable(TrustOnDisk.with(sources, sources.load(), map).node().access());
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
}
