package io.meshd.trust.earlier;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.Removal;
import io.meshd.testing.TestSeeds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** What a daemon knows of decisions comes back after a restart, and a damaged line costs only itself. */
class DecisionTextTest {
    private final SplittableRandom random = TestSeeds.random(3);
    private final Identity alpha = Identity.generate(random);
    private final Identity beta = Identity.generate(random);
    private final PublicKey phone = Identity.generate(random).publicKey();
    private final AdministratorList list = AdministratorList.of("home", 0, List.of(alpha.publicKey()),
            beta.publicKey()).votedBy(alpha, 1);
    private final Introduction admitted = Introduction.sign(alpha, phone, "home", "phone", List.of(), false, 5);

    @Test
    void comesBackWithoutDamagedLines() {
        Removal removed = Removal.sign(alpha, beta.publicKey(), "home", 6);
        DecisionText saved = new DecisionText(Set.of(alpha.publicKey()), new DecisionStore.View(List.of(),
                List.of(admitted, removed), Map.of(alpha.publicKey(), List.of(list)), Set.of()));
        assertThat(DecisionText.read(saved.text())).isEqualTo(saved);
        assertThat(DecisionText.read("follow me\ndecision !\ndecision AAAA\nadministrators\n\0\n" + saved.text()
                + "decision " + "A".repeat(99))).isEqualTo(saved);
    }
}
