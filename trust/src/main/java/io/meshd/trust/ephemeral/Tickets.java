package io.meshd.trust.ephemeral;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The tickets that this host holds, each with its age: the time since its host was last alive. No two hosts have to
 * agree on the time of day. Thread-safe.
 *
 * <p>Only young tickets are passed on, and old ones are held much longer. So members that notice the end of a host at
 * different times do not give its ticket back to each other.
 */
public final class Tickets {
    /** At this age a host vanishes. A router that restarts needs less. */
    public static final int LIFETIME_SECONDS = 300;
    /** Leaves as much room for the tickets of hosts that have just left. */
    public static final int HOSTS_MAX = Frame.TicketsHeld.IDS_MAX / 2;
    /** A ticket of this age is not passed on. */
    static final int OLD_SECONDS = 60;

    private static final Comparator<Held> BY_SERIAL = Comparator.<Held>comparingLong(one -> one.ticket.serial())
            .thenComparing(one -> one.ticket.host());

    private final Map<PublicKey, Held> held = new LinkedHashMap<>();
    private Predicate<Ticket> isAllowed = _ -> false;

    private static final class Held {
        final Ticket ticket;
        long ageSeconds;
        boolean wasAlive;
        /** Whether the host has left, or its successor has taken its name. */
        boolean isOver;

        Held(Ticket ticket, int ageSeconds) {
            this.ticket = ticket;
            this.ageSeconds = ageSeconds;
            this.isOver = ticket.hasLeft();
        }

        /** A host that has just been admitted needs some time to start. */
        boolean isSilent() {
            return ageSeconds >= (wasAlive ? 1 : OLD_SECONDS);
        }
    }

    /** Sets which tickets the log allows, and drops the others. Any thread may call the predicate. */
    public synchronized void allow(Predicate<Ticket> allowed) {
        isAllowed = allowed;
        held.values().removeIf(one -> !allowed.test(one.ticket));
    }

    /** Adds a ticket. Returns false if it is known, outdated or invalid. */
    public synchronized boolean add(Ticket ticket, int ageSeconds) {
        Held known = held.get(ticket.host());
        if ((known != null && !ticket.replaces(known.ticket)) || !isAllowed.test(ticket) || !ticket.verify()) {
            return false;
        }
        held.put(ticket.host(), new Held(ticket, ageSeconds));
        if (held.size() > Frame.TicketsHeld.IDS_MAX) {
            // Old tickets that a member replays displace neither a host that is alive nor a new one.
            held.values().remove(Collections.min(held.values(),
                    Comparator.comparing((Held one) -> one.wasAlive && !one.isSilent()).thenComparing(BY_SERIAL)));
        }
        endPredecessors();
        return held.containsKey(ticket.host());
    }

    /** Adds a ticket from before a restart. It is not passed on unless its host proves to be alive. */
    public void restore(Ticket ticket) {
        add(ticket, OLD_SECONDS);
    }

    /** Lets time pass. Returns whether a host has vanished. */
    public synchronized boolean age(long seconds, Predicate<PublicKey> isAlive) {
        int before = current().size();
        for (Held one : held.values()) {
            // After a long sleep, this host does not know yet who is alive.
            boolean lives = !one.isOver && seconds < OLD_SECONDS && isAlive.test(one.ticket.host());
            one.wasAlive |= lives;
            one.ageSeconds = lives ? 0 : one.ageSeconds + seconds;
        }
        held.values().removeIf(one -> one.ageSeconds >= LIFETIME_SECONDS);
        endPredecessors();
        return current().size() != before;
    }

    private void endPredecessors() {
        Set<String> names = new HashSet<>();
        for (Held one : held.values().stream().sorted(BY_SERIAL.reversed()).toList()) {
            one.isOver |= !names.add(one.ticket.facts().name()) && one.isSilent();
        }
    }

    /** The tickets of the hosts that are in the mesh, the newest first. */
    public synchronized List<Ticket> current() {
        return held.values().stream().filter(one -> !one.isOver).sorted(BY_SERIAL.reversed()).map(one -> one.ticket)
                .toList();
    }

    /** The ticket of this host; null if it is no ephemeral host of the mesh. */
    public synchronized @Nullable Ticket of(PublicKey host) {
        Held one = held.get(host);
        return one == null || one.isOver ? null : one.ticket;
    }

    /** Whether a host has stopped or failed, so that a successor can take its name. */
    public synchronized boolean isSilent(PublicKey host) {
        Held one = held.get(host);
        return one == null || one.isSilent();
    }

    /** A serial above all known ones, also if another administrator's clock is ahead. */
    public synchronized long nextSerial(Instant now) {
        return held.values().stream().mapToLong(one -> one.ticket.serial() + 1).reduce(now.toEpochMilli(), Math::max);
    }

    synchronized boolean isEmpty() {
        return held.isEmpty();
    }

    synchronized List<Long> ids() {
        return held.values().stream().map(one -> one.ticket.id()).toList();
    }

    synchronized long digest() {
        return young().mapToLong(one -> one.ticket.id()).sum();
    }

    /** The tickets for a peer that has these. Each is a second older there, so that passing it on keeps none young. */
    synchronized List<Frame.TicketTold> besides(Set<Long> ids) {
        return young().filter(one -> !ids.contains(one.ticket.id()))
                .map(one -> new Frame.TicketTold((int) one.ageSeconds + 1, one.ticket.bytes())).toList();
    }

    private Stream<Held> young() {
        return held.values().stream().filter(one -> one.ageSeconds < OLD_SECONDS);
    }
}
