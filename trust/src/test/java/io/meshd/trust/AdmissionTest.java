package io.meshd.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.testing.TestSeeds;
import io.meshd.trust.model.TakenNames;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class AdmissionTest {
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);
    /** Has 14 addresses, so that many keys derive the same one. */
    private static final OverlayAddresses SMALL = OverlayAddresses
            .of(List.of(Prefix.parse("10.99.1.0/28").orThrow(), Prefix.parse("fd99::/64").orThrow())).orThrow();

    @Test
    void newNodesGetAFreeAddressInPlaceOfOneThatAnotherHas() {
        SplittableRandom random = TestSeeds.random(1);
        PublicKey own = Identity.generate(random).publicKey();
        Set<IpAddress> used = new HashSet<>(Set.of(Objects.requireNonNull(SMALL.v4Of(own))));
        List<TrustEntry> entries = new ArrayList<>();
        int other = 0;
        for (int i = 0; i < 13; i++) {
            PublicKey key = Identity.generate(random).publicKey();
            Admission admission = admission(own, entries);
            List<Prefix> prefixes = admission.freeAddress(key);
            IpAddress address = prefixes.isEmpty()
                    ? Objects.requireNonNull(SMALL.v4Of(key))
                    : prefixes.getFirst().address();
            other += prefixes.size();
            assertThat(Objects.requireNonNull(SMALL.v4()).contains(address)).isTrue();
            assertThat(used.add(address)).as("%s is free", address).isTrue();
            Admission.Verdict verdict = admission.judge(new Admission.Wanted(key, "host-" + i, Admission.Naming.CHOSEN,
                    prefixes, false, false, null), NOW);
            assertThat(verdict).isInstanceOf(Admission.Fits.class);
            entries.add(new TrustEntry(((Admission.Fits) verdict).entry(), "file-" + i));
        }
        assertThat(other).isPositive();
        assertThat(Trust.build(new Trust.Self(own, List.of(), SMALL), entries, NOW))
                .isInstanceOfSatisfying(Trust.Consistent.class, trust -> {
                    assertThat(trust.notes()).isEmpty();
                    assertThat(trust.trust().peers()).allSatisfy(peer -> assertThat(peer.prefixes()).hasSize(2));
                });
        assertThat(admission(own, entries).freeAddress(Identity.generate(random).publicKey())).as("none is left")
                .isEmpty();
    }

    private static Admission admission(PublicKey own, List<TrustEntry> entries) {
        return new Admission(entries, new Trust.Self(own, List.of(), SMALL), new TakenNames("mesh"),
                Map.of(), _ -> true, NOW);
    }
}
