package io.meshd.daemon.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateEncodingException;
import java.security.interfaces.ECPrivateKey;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServerCertificateTest {
    private final ServerCertificate made = ServerCertificate.selfSigned(Instant.parse("2026-03-01T09:08:07Z"),
            new SecureRandom());
    @TempDir
    Path folder;

    private static String pem(String kind, byte[] content) {
        return "-----BEGIN " + kind + "-----\n"
                + Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII)).encodeToString(content)
                + "\n-----END " + kind + "-----\n";
    }

    private Path write(String name, String content) throws IOException {
        return Files.writeString(folder.resolve(name), content);
    }

    private Path chain() throws IOException, CertificateEncodingException {
        return write("fullchain.pem", "some words\n" + pem("CERTIFICATE", made.chain().getFirst().getEncoded()));
    }

    @Test
    void signsItselfForTenYears() throws Exception {
        var certificate = made.chain().getFirst();

        certificate.verify(certificate.getPublicKey());
        assertThat(certificate.getNotBefore().toInstant()).isEqualTo("2026-03-01T09:08:07Z");
        assertThat(certificate.getNotAfter().toInstant()).isEqualTo("2036-02-27T09:08:07Z");
        assertThat(certificate.getSubjectAlternativeNames().toString()).isEqualTo("[[2, localhost]]");
        assertThat(made).hasToString("ServerCertificate");
    }

    @Test
    void readsTheFormsOfAllTools() throws Exception {
        byte[] key = made.key().getEncoded();
        PrivateKeyInfo info = PrivateKeyInfo.getInstance(key);
        Path modern = write("modern.pem", pem("PRIVATE KEY", key));
        Path older = write("older.pem", pem("EC PARAMETERS", new byte[]{6, 0})
                + pem("EC PRIVATE KEY", withCurve(info)));

        for (Path file : List.of(modern, older)) {
            ServerCertificate read = ServerCertificate.read(chain(), file);
            assertThat(((ECPrivateKey) read.key()).getS()).isEqualTo(((ECPrivateKey) made.key()).getS());
            assertThat(read.chain()).isEqualTo(made.chain());
        }
    }

    private static byte[] withCurve(PrivateKeyInfo info) throws IOException {
        var bare = org.bouncycastle.asn1.sec.ECPrivateKey.getInstance(info.parsePrivateKey());
        return new org.bouncycastle.asn1.sec.ECPrivateKey(256, bare.getKey(),
                info.getPrivateKeyAlgorithm().getParameters())
                .getEncoded();
    }

    @Test
    @Tag("slow")
    void readsRsaAndEdDsa() throws Exception {
        PrivateKey rsa = generated("RSA");
        assertThat(PemKey.read(pem("PRIVATE KEY", rsa.getEncoded()))).isEqualTo(rsa);
        byte[] bare = PrivateKeyInfo.getInstance(rsa.getEncoded()).parsePrivateKey().toASN1Primitive().getEncoded();
        assertThat(PemKey.read(pem("RSA PRIVATE KEY", bare))).isEqualTo(rsa);
        PrivateKey edwards = generated("Ed25519");
        assertThat(PemKey.read(pem("PRIVATE KEY", edwards.getEncoded()))).isEqualTo(edwards);
    }

    private static PrivateKey generated(String algorithm) throws NoSuchAlgorithmException {
        return KeyPairGenerator.getInstance(algorithm).generateKeyPair().getPrivate();
    }

    @Test
    void saysWhatIsWrongWithTheFiles() throws Exception {
        Path key = write("key.pem", pem("PRIVATE KEY", made.key().getEncoded()));
        Path other = write("other.pem", pem("PRIVATE KEY", generated("EC").getEncoded()));
        Path damaged = write("damaged.pem", pem("PRIVATE KEY", new byte[]{48, 3, 2, 1, 0}));
        Path locked = write("locked.pem", pem("ENCRYPTED PRIVATE KEY", new byte[]{1}));

        assertThat(message(chain(), other)).endsWith("is not the key of any certificate in " + chain());
        assertThat(message(chain(), damaged)).startsWith(damaged + " has a private key that is damaged");
        assertThat(message(chain(), locked)).startsWith(locked + " has a key with a passphrase");
        assertThat(message(chain(), chain())).isEqualTo(chain() + " has no private key in PEM form");
        assertThat(message(key, key)).isEqualTo(key + " has no certificate in PEM form");
        assertThat(message(folder.resolve("none"), key)).endsWith("none does not exist");
        assertThat(message(folder, key)).startsWith("cannot read " + folder);
    }

    private static String message(Path chain, Path key) {
        return String.valueOf(
                catchThrowableOfType(IOException.class, () -> ServerCertificate.read(chain, key)).getMessage());
    }

    @Test
    void aDamagedFileIsReadOrNamed() throws Exception {
        String whole = Files.readString(chain()) + pem("PRIVATE KEY", made.key().getEncoded());
        SplittableRandom random = TestSeeds.random(1);
        for (int round = 0; round < 100; round++) {
            int at = random.nextInt(whole.length());
            Path file = write("both.pem", new StringBuilder(whole)
                    .replace(at, at + random.nextInt(3), Character.toString(random.nextInt(128))).toString());
            try {
                assertThat(ServerCertificate.read(file, file).chain()).hasSize(1);
            } catch (IOException e) {
                assertThat(e).hasMessageStartingWith(file.toString());
            }
        }
    }
}
