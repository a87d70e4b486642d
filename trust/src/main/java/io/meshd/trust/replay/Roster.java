package io.meshd.trust.replay;

import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.Facts;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Who is in one mesh, under which name and with which grants. Immutable. */
public final class Roster {
    /** Whether a host is in the mesh. */
    public enum State {
        IN,
        /** A former administrator admitted it, perhaps a thief. It exchanges decisions, but no packets. */
        ON_HOLD,
        REMOVED
    }

    /**
     * A host that is or was in the mesh.
     *
     * @param admitted   its facts, with the key under which it was admitted, from which its addresses are derived
     * @param key        its present key
     * @param keys       all keys that it has had
     * @param forInvited see {@link Change.Admit}
     * @param by         the administrator that admitted or removed it
     * @param disputed   its prefixes that overlap an earlier grant to another host
     */
    public record Host(Facts admitted, PublicKey key, Set<PublicKey> keys, State state, boolean forInvited,
            PublicKey by, List<Prefix> disputed) {
        public Host {
            keys = Set.copyOf(keys);
            disputed = List.copyOf(disputed);
        }

        public String name() {
            return admitted.name();
        }

        public boolean isIn() {
            return state == State.IN;
        }

        /** Its facts with the present key. */
        public Facts facts(OverlayAddresses ranges) {
            return admitted.renewed(key, ranges);
        }
    }

    private final Set<PublicKey> administrators;
    private final List<Host> hosts;
    private final Map<PublicKey, Host> byKey = new HashMap<>();
    private final boolean isComplete;

    /**
     * Creates a roster.
     *
     * @param isComplete whether a host that is missing is not in the mesh; else this host may not have heard of it yet
     */
    public Roster(Set<PublicKey> administrators, List<Host> hosts, boolean isComplete) {
        this.administrators = Collections.unmodifiableSet(new TreeSet<>(administrators));
        this.hosts = List.copyOf(hosts);
        this.isComplete = isComplete;
        hosts.forEach(host -> host.keys.forEach(key -> byKey.put(key, host)));
        hosts.forEach(host -> byKey.put(host.key, host));
    }

    public Set<PublicKey> administrators() {
        return administrators;
    }

    public List<Host> hosts() {
        return hosts;
    }

    /** The host with this present or former key, or null. */
    public @Nullable Host host(PublicKey key) {
        return byKey.get(key);
    }

    public boolean is(PublicKey key, State state) {
        Host host = byKey.get(key);
        return host != null && host.state == state;
    }

    public boolean isComplete() {
        return isComplete;
    }

    /** The hosts that the host with this key admits, with those on hold. */
    public List<Host> hostsFor(PublicKey self) {
        Host own = byKey.get(self);
        boolean isInvited = administrators.contains(self) || (own != null && !own.forInvited);
        return hosts.stream().filter(host -> host.state != State.REMOVED && !host.keys.contains(self)
                && (isInvited || !host.forInvited)).toList();
    }
}
