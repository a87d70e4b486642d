package io.meshd.daemon.lab;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The network of {@code docs/examples/multi-host}. The host relay has a public address, and alpha is behind a router
 * that maps its port. The hosts beta and gamma are each behind a NAT that admits only answers. No UDP passes between
 * the routers of gamma and alpha.
 *
 * <p>This gives every class of path: alpha and beta reach each other directly, gamma and beta after signalling, gamma
 * and alpha through relay.
 */
public final class MultiHost {
    /**
     * The beginning of the outside addresses. No router maps a port at an address that is reserved for documentation.
     */
    public static final String OUTSIDE = "11.22.33.";

    /** The address of relay in the examples, which is replaced. */
    static final String RELAY_ADDRESS = "198.51.100.10";
    private static final int PORT = 51_821;

    private final Router routerOfAlpha;
    private final Router routerOfBeta;
    private final MeshdHost alpha;
    private final MeshdHost beta;
    private final MeshdHost gamma;
    private final MeshdHost relay;

    /**
     * Builds the network, without setting anything up on the hosts.
     *
     * @param lab          opened with {@link #OUTSIDE}
     */
    public MultiHost(Lab lab) {
        relay = new MeshdHost(lab.host("relay"));
        routerOfAlpha = lab.router("ra", NatKind.MASQUERADE);
        routerOfBeta = lab.router("rb", NatKind.PORT_RESTRICTED);
        Router routerOfGamma = lab.router("rg", NatKind.PORT_RESTRICTED);
        alpha = new MeshdHost(routerOfAlpha.host("alpha"));
        beta = new MeshdHost(routerOfBeta.host("beta"));
        gamma = new MeshdHost(routerOfGamma.host("gamma"));
        routerOfGamma.impairment().blockUdp(routerOfAlpha.address());
        routerOfAlpha.miniupnpd("enable_natpmp=yes\nenable_upnp=yes").start();
    }

    public MeshdHost alpha() {
        return alpha;
    }

    public MeshdHost beta() {
        return beta;
    }

    public MeshdHost gamma() {
        return gamma;
    }

    public MeshdHost relay() {
        return relay;
    }

    /** All four hosts, relay last. */
    public List<MeshdHost> hosts() {
        return List.of(alpha, beta, gamma, relay);
    }

    /** The address and port at which alpha's router forwards to alpha. */
    public String mappedEndpoint() {
        return routerOfAlpha.address() + ":" + PORT;
    }

    /** The prefix that a host of the examples owns. */
    public static String prefix(MeshdHost host) {
        return "10.42." + switch (host.name()) {
            case "alpha" -> 0;
            case "beta" -> 1;
            case "gamma" -> 2;
            case "relay" -> 254;
            default -> throw new IllegalArgumentException("no host of the examples: " + host.name());
        } + ".0/24";
    }

    /** The overlay address of a host of the examples. */
    public static String address(MeshdHost host) {
        return prefix(host).replace(".0/24", ".1");
    }

    /** Drops UDP between the routers of alpha and beta, without ICMP errors. */
    public void cutDirectPath() {
        routerOfAlpha.impairment().blockUdp(routerOfBeta.address());
    }

    /** Ends {@link #cutDirectPath}. */
    public void restoreDirectPath() {
        routerOfAlpha.impairment().end();
    }

    /**
     * Installs the example's configuration and creates an identity on each host. Then makes all hosts trust each other.
     */
    public void enrol() {
        Map<MeshdHost, String> keys = new ConcurrentHashMap<>();
        together(hosts(), host -> {
            host.install(example(host.name()).replace(RELAY_ADDRESS, relay.host().address()));
            host.meshd("identity", "init").orThrow();
            keys.put(host, host.publicKeyLine());
        });
        together(hosts(), host -> hosts().stream().filter(other -> other != host)
                .forEach(other -> host.meshd(trust(Objects.requireNonNull(keys.get(other)), other)).orThrow()));
    }

    private String[] trust(String key, MeshdHost other) {
        List<String> words = new ArrayList<>(List.of("trust", key, "--prefix", prefix(other)));
        if (other == relay) {
            words.add("--relay");
        }
        return words.toArray(String[]::new);
    }

    /** Returns the configuration of a host from the examples. */
    static String example(String host) {
        try (InputStream file = MultiHost.class.getResourceAsStream("/examples/multi-host/" + host + "/meshd.toml")) {
            if (file == null) {
                throw new IllegalStateException("the build has no example for " + host);
            }
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts the daemons: first that of relay, then the others in parallel. */
    public void up(Consumer<MeshdHost> isUp) {
        Stream.of(List.of(relay), List.of(alpha, beta, gamma)).forEach(some -> together(some, host -> {
            host.up();
            isUp.accept(host);
        }));
    }

    /** Runs a task on several hosts in parallel, and returns when all have finished. */
    public static void together(List<MeshdHost> some, Consumer<MeshdHost> task) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<?>> tasks = new ArrayList<>();
            some.forEach(host -> tasks.add(threads.submit(() -> task.accept(host))));
            for (Future<?> each : tasks) {
                each.get();
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IllegalStateException known ? known : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
