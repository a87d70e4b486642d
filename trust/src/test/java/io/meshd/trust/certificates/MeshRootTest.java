package io.meshd.trust.certificates;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.identity.Identity;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.testing.TestSeeds;
import java.time.Instant;
import java.util.HexFormat;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class MeshRootTest {

    private static final Instant NOW = Instant.parse("2031-01-01T00:00:00Z");

    private final SplittableRandom random = TestSeeds.random(1);
    private final CertificateKey issuer = CertificateKey.generate(random);
    private final MeshRoot root = MeshRoot.create("mesh", NOW, issuer, random);
    private final LeafCertificate leaf = new LeafCertificate(root, "wiki", CertificateKey.generate(random).point(),
            NOW);

    /** Other bytes would void the signatures in all logs. */
    @Test
    void theCertificatesNeverChange() {
        assumeTrue(TestSeeds.areUsual(), "the keys come from the seed");
        assertThat(HexFormat.of()
                .formatHex(Digests.sha256((root.pem() + leaf.chain(leaf.signedBy(issuer))).getBytes(US_ASCII))))
                .isEqualTo("5b267d86a96fa64f705c968e24163e5c41245ba9e200541473096e28c0cd72d8");
    }

    @Test
    void aSignatureFitsOnlyItsNameAndIssuer() {
        assertThat(new LeafCertificate(root, "bank", leaf.key(), NOW).chain(leaf.signedBy(issuer))).isNull();
        assertThat(leaf.chain(leaf.signedBy(CertificateKey.generate(random)))).isNull();
        assertThat(leaf.chain(Bytes.EMPTY)).isNull();
    }

    @Test
    void onlyItsReceiverReadsAWrappedKey() {
        Identity sender = Identity.generate(random);
        Identity receiver = Identity.generate(random);
        Bytes wrapped = issuer.wrap(sender, receiver.publicKey());

        assertThat(CertificateKey.unwrap(wrapped, sender.publicKey(), receiver, issuer.point()).pem())
                .isEqualTo(issuer.pem());
        assertThat(CertificateKey.unwrap(wrapped, sender.publicKey(), Identity.generate(random), issuer.point()))
                .isNull();
    }

    @Test
    void aDamagedRootIsRefusedOrHarmless() {
        Bytes signature = leaf.signedBy(issuer);
        for (int round = 0; round < 500; round++) {
            byte[] bytes = root.write(new WireWriter(512)).toArray();
            bytes[random.nextInt(random.nextBoolean() ? 12 : bytes.length)] ^= (byte) random.nextInt(1, 256);
            WireReader reader = new WireReader(bytes, 0, bytes.length);
            MeshRoot damaged = MeshRoot.read(reader);
            if (!reader.isFaulty()) {
                assertThat(damaged.pem()).startsWith("-----BEGIN CERTIFICATE");
                assertThat(new LeafCertificate(damaged, "wiki", leaf.key(), NOW).chain(signature) != null)
                        .isEqualTo(damaged.id() == root.id());
            }
        }
    }
}
