package io.meshd.daemon.host.kernel;

import io.meshd.daemon.packets.InterfaceWriter;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.host.RuleCounts;
import io.meshd.netio.tun.PacketBatch;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link KernelRules} loaded and open. Other programs may remove them, for example a firewall that replaces
 * all rules when it starts. A part of {@link KernelPath}.
 */
public final class KernelFilter {
    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final long SECOND = 1_000_000_000L;
    /** Several times within {@link KernelRules#OPEN_SECONDS}, so that a busy host may be late. */
    static final long RENEW_NANOS = SECOND;
    /** Pause before the next attempt after the rules could not be loaded. */
    static final long RETRY_NANOS = 30 * SECOND;

    /** Any other character could break the quoting in the input for nft. */
    private static final Pattern PLAIN_NAME = Pattern.compile("[A-Za-z0-9_.-]+");

    private final Host host;
    private final RandomGenerator random;
    private @Nullable KernelRules loaded;
    private long token;
    private long renewedNanos;
    private @Nullable String problem;
    private long retryNanos;

    /** The functions of the host that this class needs. */
    interface Host {
        /** Gives this input to nft and returns its error message; empty if it succeeded. */
        String load(String rules);

        /** Tells that this table was just loaded. */
        default void loaded(String table) {}

        /** Whether this table has all its rules, and this set exists and has an element. */
        boolean isInForce(String table, String set) throws IOException;

        /** Sends a packet to the kernel from the interface of the mesh. */
        void send(byte[] packet) throws IOException;
    }

    KernelFilter(Host host, RandomGenerator random) {
        this.host = host;
        this.random = random;
    }

    /**
     * Loads the rules if they have changed or are gone, and keeps them open.
     *
     * @return whether they are in force; without them the kernel must not carry packets
     */
    boolean keep(long nowNanos, KernelRules rules) throws IOException {
        if (problem != null && nowNanos - retryNanos < 0) {
            return false;
        }
        if (!rules.equals(loaded)) {
            return load(nowNanos, rules);
        }
        if (nowNanos - renewedNanos >= RENEW_NANOS) {
            renewedNanos = nowNanos;
            host.send(KernelRules.renewal(token));
        }
        if (host.isInForce(KernelRules.table(rules.device()), KernelRules.set(token))) {
            return true;
        }
        LOG.log(System.Logger.Level.INFO,
                "another program removed the nftables rules for {0}, and meshd loads them again", rules.device());
        return load(nowNanos, rules);
    }

    private boolean load(long nowNanos, KernelRules rules) {
        token = random.nextLong();
        String error = PLAIN_NAME.matcher(rules.device()).matches()
                ? host.load(rules.text(token))
                : "tun.name can have only letters, digits and . _ - for that";
        problem = error.isEmpty()
                ? null
                : "tunnel.kernel is set, but the daemon carries the packets, because it cannot load the nftables rules "
                        + "that protect this host: " + error;
        retryNanos = nowNanos + RETRY_NANOS;
        // New rules are open.
        renewedNanos = nowNanos;
        loaded = problem == null ? rules : null;
        if (problem == null) {
            host.loaded(KernelRules.table(rules.device()));
        }
        return problem == null;
    }

    /** Why the rules are not loaded; empty if they are. */
    List<String> warnings() {
        return problem == null ? List.of() : List.of(problem);
    }

    void remove(String device) {
        remove(device, host::load);
    }

    /** Removes the rules of an interface with this nft. A host without nft has none. */
    public static void remove(String device, UnaryOperator<String> nft) {
        if (PLAIN_NAME.matcher(device).matches()) {
            String _ = nft.apply(KernelRules.removal(device));
        }
    }

    /** The host itself. */
    record Nft(Nftables nftables, InterfaceWriter writer, RuleCounts counts) implements Host {
        Nft(Nftables nftables, InterfaceWriter writer) {
            this(nftables, writer, new RuleCounts(nftables));
        }

        @Override
        public void loaded(String table) {
            counts.loaded("inet", table);
        }

        @Override
        public String load(String rules) {
            return nftables.load(rules);
        }

        @Override
        public boolean isInForce(String table, String set) throws IOException {
            return nftables.hasElements("inet", table, set) && counts.isComplete("inet", table);
        }

        @Override
        public void send(byte[] packet) throws IOException {
            PacketBatch one = PacketBatch.view(1);
            one.borrow(packet);
            boolean _ = one.add(0, packet.length);
            writer.write(one);
        }
    }
}
