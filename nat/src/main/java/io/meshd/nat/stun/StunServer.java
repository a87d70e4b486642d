package io.meshd.nat.stun;

import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One configured server and the addresses of its host name. Belongs to {@link StunClient}. */
final class StunServer {
    private static final long NAME_NANOS = 3_600_000_000_000L;
    private static final long NAME_RETRY_NANOS = 30_000_000_000L;

    private final HostPort place;
    private final boolean isName;
    private List<InetAddress> addresses;
    private boolean wantsLookup;
    private long nextLookupNanos;
    private final FamilyState state4 = new FamilyState();
    private final FamilyState state6 = new FamilyState();

    /** The server's state in one address family. */
    private static final class FamilyState {
        boolean answers;
        /** Time of the last result, or {@link Deadlines#NEVER}. */
        long atNanos = Deadlines.NEVER;
        long tookNanos;
    }

    StunServer(HostPort place, long nowNanos) {
        IpAddress literal = place.address();
        this.place = place;
        this.isName = literal == null;
        this.addresses = literal == null ? List.of() : List.of(literal.toInetAddress());
        this.nextLookupNanos = isName ? nowNanos : Deadlines.NEVER;
    }

    HostPort place() {
        return place;
    }

    boolean hasName(String host) {
        return isName && place.host().equals(host);
    }

    /** The server's address in a family; null if it has none or is not looked up yet. */
    @Nullable
    InetSocketAddress at(boolean v6) {
        for (InetAddress address : addresses) {
            if (address instanceof Inet6Address == v6) {
                return new InetSocketAddress(address, place.port());
            }
        }
        return null;
    }

    void resolved(long nowNanos, List<InetAddress> found) {
        wantsLookup = false;
        // If a lookup finds no addresses, the earlier ones are kept.
        addresses = found.isEmpty() ? addresses : List.copyOf(found);
        nextLookupNanos = nowNanos + (found.isEmpty() ? NAME_RETRY_NANOS : NAME_NANOS);
    }

    boolean wantsLookup() {
        return wantsLookup;
    }

    long nextLookupNanos() {
        return nextLookupNanos;
    }

    void lookUpIfDue(long nowNanos) {
        if (Deadlines.isDue(nextLookupNanos, nowNanos)) {
            wantsLookup = true;
            nextLookupNanos = Deadlines.NEVER;
        }
    }

    /** Records an answer in this family and its round-trip time. */
    void answered(long nowNanos, boolean v6, long tookNanos) {
        found(nowNanos, v6, true, tookNanos);
    }

    /**
     * Records that the server does not answer in this family. Looks up its name again soon, because its address may
     * have changed.
     */
    void silent(long nowNanos, boolean v6) {
        found(nowNanos, v6, false, 0);
        if (isName && !wantsLookup) {
            nextLookupNanos = Deadlines.earlier(nextLookupNanos, nowNanos + NAME_RETRY_NANOS);
        }
    }

    private void found(long nowNanos, boolean v6, boolean answers, long tookNanos) {
        FamilyState state = state(v6);
        state.answers = answers;
        state.atNanos = nowNanos;
        state.tookNanos = tookNanos;
    }

    boolean answers(boolean v6) {
        return state(v6).answers;
    }

    private FamilyState state(boolean v6) {
        return v6 ? state6 : state4;
    }

    /** The server's state in a family, for operators; null if it has no address there. */
    @Nullable
    StunServerView view(boolean v6) {
        InetSocketAddress at = at(v6);
        FamilyState state = state(v6);
        return at == null
                ? null
                : new StunServerView(place, at, state.answers, state.atNanos, state.tookNanos);
    }
}
