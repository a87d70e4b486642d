package io.meshd.daemon.lab;

import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.RealTime;
import io.meshd.testing.TestPrograms;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A host of a {@link Lab}: a namespace with an address, a home folder, and the programs that run in it. */
public final class LabHost {
    /** The difference between the numbers of a host's first and second address. */
    private static final int SECOND_FROM = 100;
    /** The factor by which things may take longer than on a quiet machine. Tests set it. */
    static final int SLACK = Integer.getInteger("meshd.slack", 1);

    private final String name;
    private final String namespace;
    private final Path home;
    private final NetworkImpairment impairment;
    private int number;
    private String address = "";
    private String address6 = "";
    private @Nullable Switch network;
    /** The words before each command if the host has a system of its own, else none. */
    private List<String> ownSystem = List.of();
    /** One thread starts the programs, and another may end them. */
    private final List<Process> programs = new CopyOnWriteArrayList<>();

    LabHost(String name, String namespace, Path home) {
        this.name = name;
        this.namespace = namespace;
        this.home = home;
        this.impairment = new NetworkImpairment("eth0", false, this::nft);
        try {
            Files.createDirectories(home);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String name() {
        return name;
    }

    public String namespace() {
        return namespace;
    }

    /** The folder that this host's daemon uses as {@code --home}. */
    public Path home() {
        return home;
    }

    /** The host's IPv4 address; empty if it has none. */
    public String address() {
        return address;
    }

    /** The host's IPv6 address; empty if it has none. */
    public String address6() {
        return address6;
    }

    /** Disconnects the host and connects it behind a router, where it gets new addresses. */
    public void moveTo(Router router) {
        plugInto(router.inside());
    }

    void plugInto(Switch newNetwork) {
        if (network != null) {
            Lab.ip("-n", namespace, "link", "delete", "eth0");
        }
        number = newNetwork.nextNumber();
        newNetwork.plug(namespace, "eth0", number);
        network = newNetwork;
        address = newNetwork.v4(number);
        address6 = newNetwork.v6(number);
        routeOut(newNetwork);
    }

    /**
     * Adds the route to everything that is not on the host's own switch. For hosts outside it covers only the ranges of
     * the lab; for others it is a default route.
     */
    void routeOut(Switch from) {
        if (from.hasV4()) {
            Lab.ip("-n", namespace, "route", "add", from.isOutside() ? Lab.RANGE_V4 : "default", "via",
                    from.gateway4());
        }
        if (from.hasV6()) {
            Lab.ip("-n", namespace, "-6", "route", "add", from.isOutside() ? from.v6(0) + "/32" : "default", "via",
                    from.gateway6());
        }
    }

    /** Disturbs the traffic on this host's own interface. */
    public NetworkImpairment impairment() {
        return impairment;
    }

    /** Adds a second IPv4 address, which servers for NAT tests need, and returns it. */
    public String secondAddress() {
        String second = address.substring(0, address.lastIndexOf('.') + 1) + (SECOND_FROM + number);
        run("ip", "addr", "add", second + "/24", "dev", "eth0").orThrow();
        return second;
    }

    /** Replaces the IPv4 address by another one of the same network, as a new lease does. */
    public void renumber() {
        Switch here = Objects.requireNonNull(network, "plugged in nowhere");
        String before = address;
        number = here.nextNumber();
        address = here.v4(number);
        // Without an address, the interface loses its routes too.
        run("sh", "-c", "ip addr del %s/24 dev eth0 && ip addr add %s/24 dev eth0 && ip route replace %s via %s"
                .formatted(before, address, here.isOutside() ? Lab.RANGE_V4 : "default", here.gateway4())).orThrow();
    }

    /** Removes the global addresses of a family from the interface. */
    public void withdraw(boolean v6) {
        run("ip", v6 ? "-6" : "-4", "addr", "flush", "dev", "eth0", "scope", "global").orThrow();
    }

    /** Loads nftables rules in the namespace. */
    public void nft(String ruleset) {
        try {
            Path file = Files.writeString(home.resolve("rules.nft"), ruleset);
            run("nft", "-f", file.toString()).orThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void setting(String setting, int value) {
        Lab.setting(namespace, setting, value);
    }

    /** Runs a program in the host's namespace and waits for its end. */
    public SystemCommands.Result run(String... command) {
        return run(Duration.ofMinutes(1).multipliedBy(SLACK), command);
    }

    /** Runs a program in the host's namespace and waits for its end, at most this long. */
    public SystemCommands.Result run(Duration patience, String... command) {
        return SystemCommands.run(inNamespace(List.of(command)), patience);
    }

    /** Sends one echo request with the system's ping, and waits a second for the answer. */
    public SystemCommands.Result ping(String target) {
        return run("ping", "-n", "-c", "1", "-W", "1", target);
    }

    /** Starts a program and does not wait for it. Its output is appended to the file {@code log} in the host's home. */
    public Process start(String log, String... command) {
        return start(log, Map.of(), command);
    }

    /** Starts a program with additional environment variables. */
    public Process start(String log, Map<String, String> environment, String... command) {
        Process process = begin(log, environment, command);
        programs.add(process);
        return process;
    }

    /** Starts a program that {@link #stop} does not end. */
    Process startDetached(String log, String... command) {
        return begin(log, Map.of(), command);
    }

    private Process begin(String log, Map<String, String> environment, String... command) {
        // Nobody looks at the status of such a program, so the test would fail later and for another reason.
        TestPrograms.require(command[0]);
        try {
            ProcessBuilder builder = new ProcessBuilder(inNamespace(List.of(command)))
                    .redirectInput(Path.of("/dev/null").toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(home.resolve(log).toFile()));
            builder.environment().putAll(environment);
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + String.join(" ", command), e);
        }
    }

    /** Returns the output in a log so far. */
    public String log(String log) {
        try {
            Path file = home.resolve(log);
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Waits for a condition, which it checks every 50 ms. Returns false if the condition did not become true in time.
     *
     * @param patience the limit for a machine without other load; tests wait several times as long
     */
    public static boolean await(Duration patience, BooleanSupplier condition) {
        long end = System.nanoTime() + SLACK * patience.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                return false;
            }
            RealTime.pass(Duration.ofMillis(50));
        }
        return true;
    }

    private List<String> inNamespace(List<String> command) {
        List<String> whole = new ArrayList<>(hasOwnSystem() ? ownSystem : List.of("ip", "netns", "exec", namespace));
        whole.addAll(command);
        return whole;
    }

    /** Runs all later commands behind these words. */
    void useSystem(List<String> entry) {
        ownSystem = entry;
    }

    /** Whether the host has its own files and process ids. */
    boolean hasOwnSystem() {
        return !ownSystem.isEmpty();
    }

    void stop() {
        SystemCommands.run(List.of("rm", "-rf", etc().toString()));
        for (Process process : programs) {
            process.destroy();
        }
        for (Process process : programs) {
            try {
                if (!process.waitFor(5, TimeUnit.SECONDS)) {
                    process.destroyForcibly();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                process.destroyForcibly();
            }
        }
    }

    /** {@code ip netns exec} mounts the files in this folder over those in /etc. */
    private Path etc() {
        return Path.of("/etc/netns", namespace);
    }

    /** Gives the host a resolv.conf of its own. Programs that have started since the first call see later changes. */
    public void resolvConf(String text) throws IOException {
        Files.writeString(Files.createDirectories(etc()).resolve("resolv.conf"), text + "\n");
    }

    /** Gives the host a hosts file of its own, with these lines besides that for localhost. */
    void hosts(String lines) throws IOException {
        Files.writeString(Files.createDirectories(etc()).resolve("hosts"), "127.0.0.1 localhost\n" + lines + "\n");
    }

    /** Makes the lab route a range of addresses to this host. */
    void announce(String range) {
        Objects.requireNonNull(network).announce(range, address);
    }

    /** Gives the host a default route and a hosts file of its own, as most hosts have them. */
    public void makeOrdinary() {
        run("sh", "-ec", """
                ip route show default | grep -q . || ip route add default via %s || true
                mkdir -p %2$s
                [ -e %2$s/hosts ] || echo '127.0.0.1 localhost' > %2$s/hosts"""
                .formatted(Objects.requireNonNull(network).gateway4(), etc())).orThrow();
    }
}
