package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.BlockedPeers;
import io.meshd.trust.TrustMap;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.AccessExceptions;
import io.meshd.trust.policy.MeshPolicy;
import io.meshd.trust.replay.DhtChoice;
import io.meshd.trust.replay.RootChoice;
import io.meshd.trust.replay.WithdrawnNetworks;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MapGrantsTest {
    private final SplittableRandom random = new SplittableRandom(1);
    private final Identity alpha = Identity.generate(random);
    private final Identity beta = Identity.generate(random);
    private final PublicKey self = Identity.generate(random).publicKey();

    private static List<Prefix> prefixes(String... texts) {
        return Stream.of(texts).map(text -> Prefix.parse(text).orThrow()).toList();
    }

    private static TrustEntry entry(String name, Identity who, String... prefixes) {
        return new TrustEntry(new AuthorizedKey.Member(name, who.publicKey(), prefixes(prefixes), false, true, null,
                null, null, ""), name);
    }

    @Test
    void hostOnHoldGetsNoPrefixesUnlessTheOperatorTrustsIt() {
        Trust trust = ((Trust.Consistent) Trust.build(new Trust.Self(self, List.of(), OverlayAddresses.DEFAULT),
                List.of(entry("alpha", alpha)), Instant.EPOCH)).trust();
        TrustMap map = new TrustMap(null, List.of(),
                List.of(new Facts(alpha.publicKey(), "alpha", List.of(), false, null),
                        new Facts(beta.publicKey(), "beta", prefixes("10.42.1.0/24"), true, null)),
                Map.of(), MeshPolicy.NONE, false, DhtChoice.NONE, WithdrawnNetworks.NONE, Set.of(), Map.of(),
                RootChoice.NONE, Set.of(), false, BlockedPeers.NONE, AccessExceptions.NONE, Map.of());

        assertThat(MapGrants.held(map, trust)).singleElement().satisfies(grant -> {
            assertThat(grant.key()).isEqualTo(beta.publicKey());
            assertThat(grant.prefixes()).isEmpty();
        });
    }

    @Test
    void prefixesAreGrantedWithinTheMeshAndIfNobodyHasThem() {
        Trust.Self node = new Trust.Self(self, prefixes("10.99.0.64/28"), OverlayAddresses.DEFAULT);
        Trust trust = ((Trust.Consistent) Trust.build(node,
                List.of(entry("alpha", alpha), entry("beta", beta, "10.99.0.32/28")), Instant.EPOCH)).trust();

        assertThat(MapGrants.granted(
                prefixes("10.99.0.16/28", "10.99.0.32/28", "10.99.0.64/28", "10.99.0.0/16", "0.0.0.0/0", "::/0",
                        "192.168.1.0/24", "198.51.100.0/24", "fd99:6d67::10/124"),
                Objects.requireNonNull(trust.peer("alpha")), trust, OverlayAddresses.DEFAULT))
                .isEqualTo(prefixes("10.99.0.16/28", "fd99:6d67::10/124"));
    }
}
