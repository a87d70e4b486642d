package io.meshd.nat.dht;

import io.meshd.identity.Bytes;
import io.meshd.protocol.time.Deadlines;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one slot on the nearest nodes of one DHT.
 *
 * <p>Each node's copy stands alone. A writer reads it, adds its entries and stores it again, and repeats that when a later
 * poll shows that they are gone. So several writers need no agreement, and one honest node that two hosts use is enough.
 */
final class SlotCopies {

    private static final long SECOND = 1_000_000_000L;

    static final int COPIES = 8;

    /** With fewer, other hosts may find none of them. */
    private static final int COPIES_MIN = 6;

    /** A node is given up after so many silences or lost writes in a row. */
    private static final int FAULTS_MAX = 2;

    /** A write follows a read within this time, or another writer has probably come between. */
    private static final long READ_NANOS = 2 * SECOND;

    /** Pause after a lookup that found too little. It doubles with each further one. */
    private static final long RETRY_NANOS = 5 * SECOND;
    private static final int RETRY_DOUBLINGS_MAX = 10;

    /** The longest such pause while no node is known, so that no poll would notice that the DHT is back. */
    private static final long RETRY_EMPTY_NANOS_MAX = 60 * SECOND;

    /** While the DHT is silent, a lookup tries only so many of the remembered nodes. */
    private static final int STARTS_WHEN_SILENT = 12;

    /** Two writers of one copy then hardly ever choose the same number. */
    private static final int SEQUENCE_STEP_MAX = 1 << 12;

    private static final int REFUSED_MAX = 32;

    /** A node with what it stores. */
    private static final class Copy {

        final DhtNode node;
        final long rank;
        final boolean isLibtorrent;
        Bytes token = Bytes.EMPTY;
        long sequence = Krpc.NO_SEQUENCE;
        List<Bytes> entries = List.of();
        long askedNanos;

        /** When it was read, if that may still be followed by a write; else {@link Deadlines#NEVER}. */
        long readNanos = Deadlines.NEVER;
        boolean isBusy;

        /** Whether it is read and written at once, and not when its turn comes. */
        boolean isUrgent;
        boolean isWritten;
        int silences;
        int lostWrites;
        int failedWrites;
        /** Writes in a row that it has answered with an error, although its item has stayed the same. */
        int refusedWrites;

        Copy(DhtNode node, long rank, boolean isLibtorrent) {
            this.isLibtorrent = isLibtorrent;
            this.node = node;
            this.rank = rank;
        }
    }

    final DhtFamily family;
    private final DhtSlot slot;
    private final BootstrapNodes bootstrap;
    private final RandomGenerator random;

    /** The nearest first. */
    private final List<Copy> copies = new ArrayList<>();

    /** Nodes that do not keep what is written, or tell what was not. */
    private final Set<InetAddress> refused = new HashSet<>();
    private @Nullable NodeLookup lookup;
    private long lookedNanos = Deadlines.NEVER;
    private int failures;
    private boolean isLookupWanted = true;
    private long polledNanos = Deadlines.NEVER;

    SlotCopies(DhtSlot slot, DhtFamily family, BootstrapNodes bootstrap, RandomGenerator random) {
        this.slot = slot;
        this.family = family;
        this.bootstrap = bootstrap;
        this.random = random;
    }

    boolean isLooking() {
        return family.isUsable() && (lookup != null || isLookupWanted);
    }

    /** Looks for nearer nodes, unless that was done since this time. */
    void lookAgain(long sinceNanos) {
        isLookupWanted |= lookup == null && (lookedNanos == Deadlines.NEVER || lookedNanos - sinceNanos <= 0);
    }

    /** The way to the DHT may have opened. */
    void retry() {
        if (lookup != null) {
            lookup.startAlsoAt(bootstrap.addresses(family.isV6));
        } else if (failures > 0 || family.isSilent()) {
            isLookupWanted = true;
        }
    }

    /** Reads all copies now, and writes those that lack something. */
    void visitAll() {
        copies.forEach(copy -> copy.isUrgent = true);
    }

    List<DhtNode> nodes() {
        return copies.stream().map(copy -> copy.node).toList();
    }

    /** How many nodes have taken all entries of this host. */
    int written() {
        return (int) copies.stream().filter(copy -> !lacks(copy)).count();
    }

    private boolean lacks(Copy copy) {
        return !copy.entries.containsAll(SlotKey.fitting(slot.entries(), family.isV6));
    }

    /** Sends the reads and writes that are due. */
    void poll(long nowNanos, long pollNanos) {
        for (Copy copy : copies) {
            if (copy.isBusy) {
                continue;
            }
            if (copy.readNanos != Deadlines.NEVER && nowNanos - copy.readNanos <= READ_NANOS && lacks(copy)) {
                write(nowNanos, copy);
            } else if (copy.isUrgent) {
                boolean _ = read(nowNanos, copy.node.at(), (_, _) -> {});
            }
        }
        if (Deadlines.isDue(nextPollNanos(nowNanos, pollNanos), nowNanos)) {
            polledNanos = nowNanos;
            for (Copy copy : copies.stream().sorted(Comparator.comparingLong(one -> one.askedNanos - nowNanos))
                    .toList()) {
                if (!copy.isBusy && read(nowNanos, copy.node.at(), (_, _) -> {})) {
                    break;
                }
            }
        }
    }

    /** {@code pollNanos} is the time from one poll to the next, or {@link Deadlines#NEVER}. */
    long nextPollNanos(long nowNanos, long pollNanos) {
        if (copies.isEmpty() || pollNanos == Deadlines.NEVER) {
            return Deadlines.NEVER;
        }
        return polledNanos == Deadlines.NEVER ? nowNanos : polledNanos + pollNanos;
    }

    private @Nullable Copy copy(InetSocketAddress node) {
        return copies.stream().filter(copy -> copy.node.at().equals(node)).findFirst().orElse(null);
    }

    private boolean read(long askedNanos, InetSocketAddress node, KrpcQueries.Handler then) {
        Copy known = copy(node);
        if ((known != null && known.isBusy) || !family.take(askedNanos, node)) {
            return false;
        }
        if (known != null) {
            known.isBusy = true;
            known.isUrgent = false;
            known.askedNanos = askedNanos;
        }
        family.ask(askedNanos, node,
                Krpc.Query.get(slot.key.target(), known == null ? Krpc.NO_SEQUENCE : known.sequence),
                slot.pace().budget(), (nowNanos, reply) -> {
                    Bytes token = reply == null || refused.contains(node.getAddress()) ? null : reply.token();
                    NodeId id = reply == null ? null : reply.id();
                    if (known != null) {
                        known.isBusy = false;
                    }
                    if (reply != null && token != null && id != null) {
                        Copy copy = known == null
                                ? admit(new DhtNode(id, node), reply.isLibtorrent(), askedNanos)
                                : known;
                        copy.token = token;
                        copy.silences = 0;
                        copy.readNanos = known != null || slot.pace().isEager() ? nowNanos : Deadlines.NEVER;
                        take(nowNanos, copy, reply);
                    } else if (known != null && family.isReached() && ++known.silences == FAULTS_MAX) {
                        copies.remove(known);
                    }
                    then.replied(nowNanos, refused.contains(node.getAddress()) ? null : reply);
                });
        return true;
    }

    /** Adds a node if it is among the nearest, of which each subnet has one. */
    private Copy admit(DhtNode node, boolean isLibtorrent, long askedNanos) {
        Copy copy = new Copy(node, node.rank(slot.key.target()), isLibtorrent);
        copy.askedNanos = askedNanos;
        copies.add(copy);
        copies.sort(Comparator.comparingLong(one -> one.rank));
        Set<Bytes> subnets = new HashSet<>();
        copies.removeIf(one -> !subnets.add(DhtNode.subnet(one.node.at())));
        if (copies.size() > COPIES) {
            boolean keepsOthers = !family.isV6
                    && copies.stream().filter(one -> !one.isLibtorrent).count() <= IgnoredNetworks.OTHER_COPIES;
            copies.reversed().stream().filter(one -> one.isLibtorrent || !keepsOthers).findFirst()
                    .ifPresent(copies::remove);
        }
        return copy;
    }

    private void take(long nowNanos, Copy copy, Krpc.Reply reply) {
        boolean wasWritten = copy.isWritten;
        copy.isWritten = false;
        if (reply.sequence() < copy.sequence && wasWritten && ++copy.lostWrites == FAULTS_MAX) {
            refuse(copy);
        } else if (reply.sequence() >= copy.sequence && wasWritten) {
            copy.lostWrites = 0;
        }
        if (reply.sequence() == copy.sequence) {
            if (copy.refusedWrites >= FAULTS_MAX) {
                // anacrolix/dht compares `cas` with that of the previous write, and so refuses all from the third on.
                refuse(copy);
            }
            return;
        }
        copy.refusedWrites = 0;
        List<Bytes> entries = reply.value().length() == 0 ? List.of() : slot.key.entries(reply);
        if (entries == null) {
            refuse(copy);
            return;
        }
        copy.entries = entries;
        copy.sequence = reply.value().length() == 0 ? Krpc.NO_SEQUENCE : reply.sequence();
        if (copy.sequence != reply.sequence()) {
            // It has an older item than it had, and has not sent it.
            copy.readNanos = Deadlines.NEVER;
        }
        slot.heard(nowNanos, entries);
    }

    private void refuse(Copy copy) {
        copies.remove(copy);
        if (refused.size() < REFUSED_MAX) {
            refused.add(copy.node.at().getAddress());
        }
    }

    private void write(long nowNanos, Copy copy) {
        if (copy.sequence > Long.MAX_VALUE - SEQUENCE_STEP_MAX || !family.take(nowNanos, copy.node.at())) {
            return;
        }
        List<Bytes> entries = SlotKey.fitting(slot.added(copy.entries), family.isV6);
        MutableItem item = slot.key.item(copy.sequence + 1 + random.nextInt(1, SEQUENCE_STEP_MAX), entries, family.isV6,
                random);
        copy.isBusy = true;
        copy.isUrgent = false;
        copy.readNanos = Deadlines.NEVER;
        family.ask(nowNanos, copy.node.at(), Krpc.Query.put(item, copy.token, copy.sequence), slot.pace().budget(),
                (_, reply) -> {
                    copy.isBusy = false;
                    if (reply != null && reply.id() != null) {
                        copy.entries = entries;
                        copy.sequence = item.sequence();
                        copy.isWritten = true;
                        copy.failedWrites = 0;
                        copy.refusedWrites = 0;
                    } else {
                        // Another writer has come between, or the token was for a former address. No poll may follow.
                        copy.isUrgent |= ++copy.failedWrites <= FAULTS_MAX;
                        copy.refusedWrites += reply == null ? 0 : 1;
                    }
                });
    }

    /** Begins or continues a lookup. */
    void look(long nowNanos) {
        if (lookup == null && !slot.pace().budget().isSpent(nowNanos)
                && Deadlines.isDue(nextLookupNanos(nowNanos), nowNanos)) {
            isLookupWanted = false;
            lookup = new NodeLookup(family, slot.key.target(), starts(nowNanos), nodes(), slot.pace().budget(),
                    this::read);
        }
        if (lookup != null && (family.remembered.size() < COPIES || failures > 0 || family.isSilent())) {
            bootstrap.want(nowNanos);
        }
        NodeLookup running = lookup;
        if (running != null && !running.advance(nowNanos)) {
            lookup = null;
            lookedNanos = nowNanos;
            failures = isLacking() ? Math.min(RETRY_DOUBLINGS_MAX, failures + 1) : 0;
            if (family.isReached() && !copies.isEmpty()) {
                family.remembered.found(nowNanos, running.answeredWithin(copies.getLast().rank));
            }
        }
    }

    private List<InetSocketAddress> starts(long nowNanos) {
        if (!family.isSilent() || failures <= 1) {
            return family.remembered.starts(nowNanos, bootstrap.addresses(family.isV6), random);
        }
        List<InetSocketAddress> all = new ArrayList<>(family.nodes());
        Collections.shuffle(all, random);
        return Stream.concat(all.stream().limit(STARTS_WHEN_SILENT), bootstrap.addresses(family.isV6).stream())
                .toList();
    }

    private boolean isLacking() {
        return copies.size() < COPIES_MIN || family.isSilent();
    }

    /** When a lookup begins, or {@link Deadlines#NEVER} while one runs. */
    long nextLookupNanos(long nowNanos) {
        if (lookup != null || isLookupWanted) {
            return lookup != null ? Deadlines.NEVER : nowNanos;
        }
        long retryNanos = RETRY_NANOS << failures;
        return lookedNanos + (!isLacking()
                ? slot.pace().refreshNanos()
                : Math.min(retryNanos,
                        copies.isEmpty() && !slot.client.isReached()
                                ? RETRY_EMPTY_NANOS_MAX
                                : slot.pace().refreshNanos()));
    }

    boolean hasLookup() {
        return lookup != null;
    }
}
