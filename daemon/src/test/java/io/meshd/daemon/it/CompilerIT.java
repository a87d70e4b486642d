package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertRunning;
import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.MeshdHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher's options for the compiler name classes and rely on HotSpot. Neither tells when it changes. */
@NeedsLab
class CompilerIT {
    private static final Path ROOT = Path.of(System.getProperty("meshd.root", ".."));
    private static final String JCMD = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    /** In the output of {@code Compiler.codelist}: the level of C2, and code that is in use. */
    private static final String OPTIMISED = " 4 0 ";

    private static Stream<String> patterns(String variable) throws IOException {
        Matcher list = Pattern.compile(variable + "=\"([^\"]+)\"")
                .matcher(Files.readString(ROOT.resolve("packaging/launch.sh")));
        assertThat(list.find()).isTrue();
        return Pattern.compile("\\s+").splitAsStream(list.group(1).replace("\\$", "$"));
    }

    private static boolean matches(String pattern, String name) {
        return pattern.endsWith("*") ? name.startsWith(pattern.replace("*", "")) : name.equals(pattern);
    }

    private static Stream<JavaClass> classes(String pattern) {
        return new ClassFileImporter().importPackages(pattern.substring(0, pattern.lastIndexOf('.'))).stream()
                .filter(found -> matches(pattern, found.getName()));
    }

    @Test
    void everyPatternOfTheLauncherNamesAClass() throws IOException {
        assertThat(patterns("packet_classes")).isNotEmpty()
                .allSatisfy(pattern -> assertThat(classes(pattern)).as(pattern).isNotEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"rare_methods", "packet_helpers"})
    void everyMethodOfTheLauncherExists(String variable) throws IOException {
        assertThat(patterns(variable).filter(pattern -> !pattern.startsWith("*"))).isNotEmpty()
                .allSatisfy(pattern -> {
                    String[] parts = pattern.split("::", 2);
                    assertThat(classes(parts[0]).flatMap(found -> found.getMethods().stream())).as(pattern)
                            .anyMatch(method -> matches(parts[1], method.getName()));
                });
    }

    @Test
    void fewPingsHaveTheWayOfAPacketOptimised() {
        assumeTrue(Files.exists(ROOT.resolve("daemon/target/dist/meshd.profiled")), "the cache has no profiles");
        try (Lab lab = Lab.open()) {
            MeshdHost alpha = new MeshdHost(lab.host("alpha"), "");
            MeshdHost beta = new MeshdHost(lab.host("beta"), "");
            MeshdHost.trustEachOther(List.of(alpha, beta));
            // Other tests run without C2.
            alpha.host().start("daemon.log", Map.of("own_flags", ""), alpha.command("up").toArray(String[]::new));
            await(Duration.ofSeconds(30), () -> assertRunning(alpha));
            beta.up("--seed", alpha.seed());
            await(Duration.ofSeconds(20), () -> assertSucceeds(alpha.ping(beta.overlay(false))));
            String pid = alpha.json("status").get("pid").asText();

            // Java's own thresholds ask for 2,048 calls and more.
            boolean isOptimised = false;
            for (int round = 0; round < 10 && !isOptimised; round++) {
                alpha.host().run("ping", "-q", "-c", "150", "-i", "0.02", beta.overlay(false)).orThrow();
                String code = alpha.host().run(JCMD, pid, "Compiler.codelist").orThrow().out();
                isOptimised = code.contains(OPTIMISED + "io.meshd.node.forwarding.PacketForwarder.outbound(")
                        && code.contains(OPTIMISED + "io.meshd.daemon.packets.InboundBatch.take(")
                        && code.contains(OPTIMISED + "io.meshd.tunnel.Activity.received(");
            }

            assertThat(isOptimised).isTrue();
        }
    }
}
