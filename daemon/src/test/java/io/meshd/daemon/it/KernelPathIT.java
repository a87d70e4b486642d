package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.CommandsInProcess;
import io.meshd.identity.Identity;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.testing.Needs;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the kernel's WireGuard as data path. The test needs a kernel that has it, so build/vm/kernel-path.sh runs in a
 * virtual machine and prints its measurements.
 */
@Tag("kernel")
@Needs({"ip", "nft", "ping", "sysctl", "wg", "miniupnpd"})
class KernelPathIT {
    private static final Path CHECKOUT = Path.of(System.getProperty("meshd.launcher", "../meshd")).toAbsolutePath()
            .normalize().resolveSibling("");
    /** On a real machine the gap is below a second. The emulated one takes several times as long for everything. */
    private static final int GAP_MILLIS_MAX = 3_000;
    /** Five seconds, and the last ping, which waits for one. */
    private static final int END_MILLIS_MAX = 7_500;
    private static final int ONE_WAY_SAMPLES = 15;
    /** Of ten packets a second. */
    private static final int LOST_MAX = 10;

    @TempDir
    private Path homes;
    private String said = "";

    private String run(String name, String... arguments) {
        List<String> words = new ArrayList<>(List.of("--home", homes.resolve(name).toString()));
        words.addAll(List.of(arguments));
        return Objects.requireNonNull(CommandsInProcess.run(words)).orThrow().out().strip();
    }

    /** All hosts trust each other, and gamma is a relay. */
    private void prepare(Map<String, String> places, boolean mapping) throws IOException {
        for (String name : places.keySet()) {
            Files.createDirectories(homes.resolve(name));
            Files.writeString(homes.resolve(name).resolve("meshd.toml"), """
                    [node]
                    name = "%s"
                    [nat]
                    port_mapping = %s
                    """.formatted(name, mapping));
            run(name, "identity", "init");
            String key = run(name, "identity", "show").lines().filter(line -> line.startsWith("wireguard"))
                    .map(line -> line.replaceFirst(".* ", "")).findFirst().orElseThrow();
            Files.writeString(homes.resolve(name + ".pub"), key);
        }
        for (String here : places.keySet()) {
            for (Map.Entry<String, String> there : places.entrySet()) {
                if (!here.equals(there.getKey())) {
                    List<String> words = new ArrayList<>(List.of("trust", run(there.getKey(), "export"), "--seed",
                            there.getValue() + ":51821"));
                    if (there.getKey().equals("gamma")) {
                        words.add("--relay");
                    }
                    run(here, words.toArray(String[]::new));
                }
            }
        }
    }

    private void addStockDevice() throws IOException {
        TunnelPrivateKey device = Identity.generate(new SecureRandom()).tunnelPrivateKey();
        Files.writeString(homes.resolve("delta.key"), Base64.getEncoder().encodeToString(device.copyOfSecret()));
        Path trust = Files.createDirectories(homes.resolve("alpha/authorized_keys"));
        Files.writeString(trust.resolve("delta.pub"),
                "prefix=\"10.99.200.4/32\" wireguard-x25519 " + device.publicKey().base64() + " delta\n");
    }

    /** Runs a script in the virtual machine and returns the values that it prints, by their names. */
    private Map<String, List<String>> tell(String script) throws IOException {
        assumeTrue(Files.isDirectory(CHECKOUT.resolve(".build/vm/kernel")),
                "needs Debian's kernel, which ./test kernel fetches");
        Process machine = new ProcessBuilder(CHECKOUT.resolve("build/vm.sh").toString(), "build/vm/" + script,
                homes.toString()).redirectErrorStream(true).start();
        // A script takes minutes, so its steps are shown as they come.
        try (BufferedReader output = machine.inputReader(StandardCharsets.UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                System.out.println(script + ": " + line);
                said += line + "\n";
            }
        }
        assertThat(said).as("the machine ends within the time limit of build/vm.sh").contains("vm: ended");
        return said.lines().filter(line -> line.startsWith("saw: ")).map(line -> line.strip().split(" ", 3))
                .collect(Collectors.groupingBy(words -> words[1],
                        Collectors.mapping(words -> words[2], Collectors.toList())));
    }

    @Test
    void kernelEnforcesThePolicy() throws IOException {
        prepare(Map.of("alpha", "198.18.0.1", "beta", "198.18.0.2", "gamma", "198.18.0.3"), false);
        List.of("beta", "gamma").forEach(name -> run(name, "trust", "alpha", "--add", "--introducer"));
        Files.writeString(homes.resolve("policy.toml"), """
                allow = [
                    { from = "staff", to = "gamma", ports = ["tcp/443"] },
                    { from = "alpha", to = "all", ports = ["tcp/20-25", "icmp"] },
                ]
                groups.staff = ["beta"]
                """);

        Map<String, List<String>> saw = tell("kernel-policy.sh");

        assertThat(saw.get("by-kernel")).as(said).hasSize(6);
        assertThat(saw.get("open")).as(said).containsExactlyInAnyOrderElementsOf(Stream
                .of("beta gamma tcp/443", "alpha beta tcp/22", "alpha gamma tcp/22", "alpha beta icmp",
                        "alpha gamma icmp")
                .flatMap(open -> Stream.of(open + " IPv4", open + " IPv6")).toList());
        assertThat(saw.get("connection")).as(said).containsExactly("talks", "ended");
        assertThat(saw.get("stays-by")).as(said).containsExactly("kernel");
    }

    @Test
    void routersMapThePortOfTheKernel() throws IOException {
        prepare(Map.of("alpha", "11.22.33.1", "beta", "11.22.33.2"), true);

        Map<String, List<String>> saw = tell("kernel-nat.sh");

        assertThat(saw.get("mapped")).as(said).containsExactly("51822");
        assertThat(saw.get("by-kernel")).as(said).containsExactly("alpha", "beta");
        assertThat(saw.get("answers")).as(said).containsExactly("alpha");
    }

    @Test
    void kernelCarriesPacketsWhereBothHaveItAndTheDaemonElsewhere() throws IOException {
        prepare(Map.of("alpha", "198.18.0.1", "beta", "198.18.0.2", "gamma", "198.18.0.3"), false);
        addStockDevice();

        Map<String, List<String>> saw = tell("kernel-path.sh");

        assertThat(saw.get("by-kernel")).as(said).containsExactly("beta", "delta");
        assertThat(saw.get("by-daemon")).containsExactly("gamma");
        assertThat(saw.get("answers")).containsExactly("alpha", "alpha", "beta", "gamma", "alpha", "delta");
        assertThat(said).containsPattern("\"name\":\"beta\".*\"kernel\":true");
        assertThat(saw.get("stays-by")).containsExactly("kernel");
        assertThat(saw.get("kernel-has")).as(said).containsExactly("10.42.1.1/32 mtu 1400 port 51823");
        assertThat(figure(saw, "lost-reloaded")).as(said).isLessThanOrEqualTo(LOST_MAX);
        assertThat(saw.get("reloaded-by")).as(said).containsExactly("kernel");
        assertThat(saw.get("followed-to")).as(said).containsExactly("51822");
        assertThat(saw.get("created-again")).as(said).containsExactly("10.42.1.1/32 mtu 1400 port 51822");
        assertThat(figure(saw, "one-way-left")).isLessThan(ONE_WAY_SAMPLES);
        assertThat(saw.get("port-cut-to")).as(said).containsExactly("daemon");
        assertThat(saw.get("port-back-to")).as(said).containsExactly("kernel");
        assertThat(saw.get("cut-to")).as(said).containsExactly("daemon", "daemon");
        assertThat(saw.get("restored-to")).as(said).containsExactly("kernel", "kernel");
        for (String gap : List.of("port-cut", "cut-first", "cut-second", "restored-first", "restored-second")) {
            assertThat(figure(saw, "gap-" + gap)).as(gap + " in " + said).isLessThanOrEqualTo(GAP_MILLIS_MAX);
        }
        assertThat(saw.get("kernel-knows")).containsExactly("beta");
        assertThat(figure(saw, "untrusted-after")).isLessThanOrEqualTo(GAP_MILLIS_MAX);
        assertThat(saw.get("left-after-kill")).containsExactly("0");
        assertThat(saw.get("left-after-end")).as(said).containsExactly("nothing");
    }

    @Test
    void kernelCarriesNothingWithoutTheDaemonNorToOtherNetworks() throws IOException {
        prepare(Map.of("alpha", "198.18.0.1"), false);
        addStockDevice();

        Map<String, List<String>> saw = tell("kernel-end.sh");

        assertThat(saw.get("answers")).as(said).containsExactly("kernel", "kernel", "kernel");
        assertThat(saw.get("outside")).as(said).containsExactly("silent", "silent");
        assertThat(figure(saw, "rules-again-after")).as(said).isLessThanOrEqualTo(2 * GAP_MILLIS_MAX);
        assertThat(figure(saw, "ended-after")).as(said).isLessThanOrEqualTo(END_MILLIS_MAX);
        assertThat(saw.get("left")).containsExactly("mesh0k");
        assertThat(saw.get("removed-by")).as(said).containsExactly("untrust", "down", "start");
        assertThat(saw.get("rules")).as(said).containsExactly("none");
    }

    private static int figure(Map<String, List<String>> saw, String what) {
        return Integer.parseInt(saw.getOrDefault(what, List.of("999999")).getFirst());
    }
}
