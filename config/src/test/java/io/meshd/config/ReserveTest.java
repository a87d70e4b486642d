package io.meshd.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.config.files.DiskReserve;
import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.Trust;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests who may use the reserve on a full disk. The test mounts a small disk that only its own process sees. */
final class ReserveTest {
    @TempDir
    private Path directory;

    @Test
    void theReserveIsForTheOperator() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name"))
                && new ProcessBuilder("unshare", "-m", "true").start().waitFor() == 0,
                "only root with all its rights can mount a small disk");
        Process process = new ProcessBuilder("unshare", "-m", "sh", "-c",
                "mount -t tmpfs -o size=2m none \"$1\" && shift && exec \"$@\"", "sh", directory.toString(),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
                ReserveTest.class.getName(), directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();

        assertThat(process.inputReader().lines()).containsExactly("newcomer: refused, whole",
                "decisions: refused, whole", "revoked: used");
    }

    /** Fills the disk, and prints for each change whether it used the reserve. */
    @SuppressWarnings("SystemOut")
    public static void main(String[] arguments) throws IOException {
        Home home = Home.at(Path.of(arguments[0]));
        Files.createDirectories(home.state());
        DiskReserve.fill(home.state());
        Path reserve = home.state().resolve("reserve");
        long whole = Files.size(reserve);
        PublicKey key = Identity.generate(new SplittableRandom(1)).publicKey();
        fill(home.state().resolve("filler"));

        String newcomer = "let in";
        try {
            KnownPeers.of(home).remember("beta", key);
        } catch (IOException _) {
            newcomer = "refused";
        }
        System.out.println("newcomer: " + newcomer + (Files.size(reserve) == whole ? ", whole" : ", used"));
        String decisions = "saved";
        try {
            TrustStore store = new TrustStore(home.trustDirectories(), List.of(), ServiceRules.ALL,
                    new Trust.Self(key, List.of(), OverlayAddresses.DEFAULT));
            new StoredTrust(home, store, InstantSource.system()).remember("format 3\n");
        } catch (IOException _) {
            decisions = "refused";
        }
        System.out.println("decisions: " + decisions + (Files.size(reserve) == whole ? ", whole" : ", used"));
        Revocations.of(home).add(key, Instant.EPOCH);
        System.out.println("revoked: " + (Files.size(reserve) == whole ? "whole" : "used"));
    }

    private static void fill(Path file) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            byte[] page = new byte[4_096];
            while (true) {
                out.write(page);
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left on device");
        }
    }
}
