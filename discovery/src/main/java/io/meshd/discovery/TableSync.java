package io.meshd.discovery;

import io.meshd.protocol.time.TokenBucket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares this node's member table with that of a peer and exchanges the differences. It replaces the library's SYNC,
 * which sends whole tables.
 *
 * <p>One side sends a digest. The other answers with a summary of the buckets that differ. The first then sends what
 * the other lacks and asks for what it lacks itself. Each message is complete in itself and fits into a frame, so
 * nothing is fragmented. If messages are lost, further comparisons follow until one shows no difference.
 */
final class TableSync {
    /** Limit on the records that take part in a comparison. */
    static final int RECORDS_MAX = 4096;
    private static final int MEMBERS_PER_BUCKET = 8;
    /**
     * A digest is too coarse if this node has, on average, more members than this in each of its buckets: the summary
     * would not fit into a frame.
     */
    private static final int MEMBERS_PER_BUCKET_MAX = 24;
    /** Upper bounds that keep a summary within a frame. */
    private static final int ENTRIES_PER_SUMMARY = 44;
    private static final int KEYS_PER_WANT = 128;
    /**
     * Two digests can differ permanently, because the two nodes trust different keys. Such a pair is not compared again
     * for this time.
     */
    private static final long RECONCILED_NANOS = 60_000_000_000L;
    /**
     * Number of summaries that are sent for one pair of different digests, because the messages after the first ones
     * may have been lost.
     */
    private static final int SUMMARIES_MAX = 3;
    /**
     * If both sides begin a comparison within this time, only one continues: that with the finer digest, or else with
     * the lower key.
     */
    private static final long TIE_NANOS = 1_000_000_000L;
    private static final long AGAIN_NANOS = 1_000_000_000L;
    /**
     * Wait before the second comparison of a series, so that what was sent has arrived. Each further wait is twice as
     * long.
     */
    private static final long FOLLOW_NANOS = 500_000_000L;
    private static final long FOLLOW_NANOS_MAX = 16_000_000_000L;

    /** Time between two requests for a much larger table, which each new peer would else send as well. */
    private static final long FETCH_NANOS = 1_000_000_000L;

    private final LocalMember self;
    private final Timers timers;
    private final MemberTable memberTable;
    private final MembershipSender sender;
    private final Map<MemberEntry, Long> asked = new HashMap<>();
    private final Map<MemberEntry, Series> series = new HashMap<>();
    private long pushes;
    private final TokenBucket fetches = TokenBucket.oneEach(FETCH_NANOS, 2);

    /**
     * A series of comparisons with one peer, after one showed differences: the latest wait, and when the next or last
     * comparison is due.
     */
    private record Series(long gapNanos, long dueNanos) {}

    TableSync(LocalMember self, Timers timers, MemberTable memberTable, MembershipSender sender) {
        this.self = self;
        this.timers = timers;
        this.memberTable = memberTable;
        this.sender = sender;
    }

    /** Begins a comparison with a member. */
    void begin(MemberEntry with) {
        if (with.suspicion != null) {
            // The member answered a ping although it is suspected. It needs the accusations against it.
            with.suspicion.accusations().forEach(accusation -> sender.sendSoon(with, accusation));
            return;
        }
        asked.put(with, timers.nowNanos());
        sender.sendSoon(with, digest(bucketCount(memberTable.members())));
    }

    /** Introduces this node to a peer that does not know it, and begins a comparison. */
    void introduce(MemberEntry to) {
        asked.put(to, timers.nowNanos());
        sender.sendSoon(to, new SignedStatement.MemberRecord(self.record), self.alive,
                digest(bucketCount(memberTable.members())));
    }

    /**
     * Introduces this node to a peer that considers it a member although the peer is no member here, at most once a
     * second.
     */
    void introduceAgain(MemberEntry to) {
        Long last = asked.get(to);
        if (last == null || timers.nowNanos() - last >= AGAIN_NANOS) {
            introduce(to);
        }
    }

    void forget(MemberEntry peer) {
        asked.remove(peer);
        series.remove(peer);
    }

    static int bucketCount(int members) {
        int wanted = Math.max(1, members / MEMBERS_PER_BUCKET);
        return Math.min(SwimCodec.BUCKETS_MAX, Integer.highestOneBit(wanted));
    }

    private SwimMessage.Digest digest(int bucketCount) {
        int[] hashes = new int[bucketCount];
        for (SwimMessage.Entry entry : table()) {
            hashes[bucket(entry.shortKey(), bucketCount)] += hash(entry);
        }
        List<Integer> buckets = new ArrayList<>(bucketCount);
        for (int hash : hashes) {
            buckets.add(hash);
        }
        return new SwimMessage.Digest(buckets);
    }

    private List<SwimMessage.Entry> table() {
        List<SwimMessage.Entry> entries = new ArrayList<>();
        entries.add(entry(self.alive));
        for (MemberEntry peer : memberTable.all()) {
            if (peer.isPresent() && peer.alive != null && entries.size() < RECORDS_MAX) {
                entries.add(entry(peer.alive));
            }
        }
        return entries;
    }

    private static SwimMessage.Entry entry(SignedStatement.Alive alive) {
        return new SwimMessage.Entry(SwimMessage.shortKey(alive.node()), alive.epoch(), alive.incarnation(),
                alive.sequence());
    }

    private static int bucket(long shortKey, int bucketCount) {
        return (int) (shortKey & (bucketCount - 1));
    }

    private static int hash(SwimMessage.Entry entry) {
        long mixed = mix(mix(mix(mix(entry.shortKey()) + entry.epoch()) + entry.incarnation()) + entry.sequence());
        return (int) (mixed >>> Integer.SIZE);
    }

    /** The finaliser of SplitMix64: each input bit changes about half of the output bits. */
    private static long mix(long value) {
        long z = value;
        z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }

    void onDigest(MemberEntry from, SwimMessage.Digest theirs) {
        int bucketCount = theirs.buckets().size();
        boolean coarse = memberTable.members() > bucketCount * MEMBERS_PER_BUCKET_MAX;
        Long mine = asked.get(from);
        boolean bothBegan = mine != null && timers.nowNanos() - mine < TIE_NANOS;
        if (coarse) {
            beginAgainLater(from);
        }
        if (bothBegan && (coarse || (!from.isPresent() && winsTie(from, bucketCount)))) {
            return;
        }
        if (coarse) {
            begin(from);
            return;
        }
        if (bucketCount > bucketCount(memberTable.members()) && !fetches.take(timers.nowNanos())) {
            return;
        }
        SwimMessage.Digest ours = digest(bucketCount);
        List<Integer> different = new ArrayList<>();
        for (int i = 0; i < bucketCount; i++) {
            if (!ours.buckets().get(i).equals(theirs.buckets().get(i))) {
                different.add(i);
            }
        }
        if (!different.isEmpty() && maySendSummary(from, mix(ours.hashCode()) + theirs.hashCode())) {
            sendSummary(from, bucketCount, different);
        }
    }

    private boolean winsTie(MemberEntry against, int theirBucketCount) {
        int ours = bucketCount(memberTable.members());
        return ours > theirBucketCount || (ours == theirBucketCount && self.key.compareTo(against.key) < 0);
    }

    private boolean maySendSummary(MemberEntry from, long pair) {
        if (from.reconciled != pair || timers.nowNanos() - from.reconciledNanos >= RECONCILED_NANOS) {
            from.reconciled = pair;
            from.reconciledNanos = timers.nowNanos();
            from.summaries = 0;
        }
        return from.summaries++ < SUMMARIES_MAX;
    }

    private void sendSummary(MemberEntry to, int bucketCount, List<Integer> buckets) {
        Map<Integer, List<SwimMessage.Entry>> byBucket = new HashMap<>();
        for (SwimMessage.Entry entry : table()) {
            byBucket.computeIfAbsent(bucket(entry.shortKey(), bucketCount), _ -> new ArrayList<>()).add(entry);
        }
        List<Integer> about = new ArrayList<>();
        List<SwimMessage.Entry> entries = new ArrayList<>();
        for (int bucket : buckets) {
            List<SwimMessage.Entry> content = byBucket.getOrDefault(bucket, List.of());
            if (!about.isEmpty() && entries.size() + content.size() > ENTRIES_PER_SUMMARY) {
                sender.sendSoon(to, new SwimMessage.Summary(bucketCount, List.copyOf(about), List.copyOf(entries)));
                about.clear();
                entries.clear();
            }
            about.add(bucket);
            // If a bucket has more entries than fit into a body, only a part of them is sent. The peer then needlessly
            // sends what it knows of the others.
            entries.addAll(content.subList(0, Math.min(content.size(), SwimCodec.ENTRIES_MAX - entries.size())));
        }
        sender.sendSoon(to, new SwimMessage.Summary(bucketCount, about, entries));
    }

    void onSummary(MemberEntry from, SwimMessage.Summary theirs) {
        long pushesBefore = pushes;
        Set<Long> listed = new HashSet<>();
        List<Long> wanted = new ArrayList<>();
        for (SwimMessage.Entry entry : theirs.entries()) {
            listed.add(entry.shortKey());
            if (compare(from, entry)) {
                wanted.add(entry.shortKey());
            }
        }
        Set<Integer> buckets = new HashSet<>(theirs.buckets());
        for (SwimMessage.Entry entry : table()) {
            if (buckets.contains(bucket(entry.shortKey(), theirs.bucketCount()))
                    && !listed.contains(entry.shortKey())) {
                push(from, entry.shortKey());
            }
        }
        for (int i = 0; i < wanted.size(); i += KEYS_PER_WANT) {
            sender.sendSoon(from,
                    new SwimMessage.Want(List.copyOf(wanted.subList(i, Math.min(wanted.size(), i + KEYS_PER_WANT)))));
        }
        if (!wanted.isEmpty() || pushes > pushesBefore) {
            beginAgainLater(from);
        }
    }

    /** Begins another comparison later, to check that everything has arrived. The waits grow each time. */
    private void beginAgainLater(MemberEntry with) {
        long now = timers.nowNanos();
        Series last = series.get(with);
        if (last != null && last.dueNanos() - now > 0) {
            return;
        }
        long gapNanos = last != null && now - last.dueNanos() < RECONCILED_NANOS ? 2 * last.gapNanos() : FOLLOW_NANOS;
        if (gapNanos > FOLLOW_NANOS_MAX) {
            return;
        }
        Series next = new Series(gapNanos, now + gapNanos);
        series.put(with, next);
        Runnable compare = () -> {
            if (next.equals(series.get(with)) && with.session) {
                begin(with);
            }
        };
        timers.after(gapNanos, compare);
        // Silence means equal tables, or a lost frame. A large table is likely to have gaps then.
        timers.after(gapNanos + FOLLOW_NANOS, () -> {
            if (bucketCount(memberTable.members()) > 1) {
                compare.run();
            }
        });
    }

    /**
     * Sends what is known of a member if the other side has an older state; returns true if this side has the older
     * one.
     */
    private boolean compare(MemberEntry from, SwimMessage.Entry theirs) {
        SignedStatement.Alive ours = statement(theirs.shortKey());
        MemberEntry peer = memberTable.byShortKey(theirs.shortKey());
        if (peer == null) {
            if (ours == null) {
                return false;
            }
            if (theirs.epoch() < ours.epoch() || theirs.incarnation() < ours.incarnation()) {
                push(from, theirs.shortKey());
            }
            // This is a later run of this node's own key. Its statement is requested as evidence.
            return theirs.epoch() > ours.epoch();
        }
        boolean newer = !peer.isOver(theirs.epoch()) && (theirs.epoch() != peer.epoch
                || theirs.incarnation() > peer.incarnation() || theirs.sequence() > sequence(ours));
        if (newer) {
            return peer.left == null || theirs.epoch() != peer.epoch;
        }
        boolean older = theirs.epoch() != peer.epoch || theirs.incarnation() < peer.incarnation()
                || !peer.isPresent();
        if (older) {
            push(from, theirs.shortKey());
        }
        return false;
    }

    private static long sequence(SignedStatement.@Nullable Alive statement) {
        return statement == null ? -1 : statement.sequence();
    }

    private SignedStatement.@Nullable Alive statement(long shortKey) {
        if (shortKey == SwimMessage.shortKey(self.key)) {
            return self.alive;
        }
        MemberEntry peer = memberTable.byShortKey(shortKey);
        return peer == null ? null : peer.alive;
    }

    void onWant(MemberEntry from, SwimMessage.Want want) {
        want.shortKeys().forEach(shortKey -> push(from, shortKey));
    }

    /** Sends what is known of one member: its record and statement, or why it is gone. */
    private void push(MemberEntry to, long shortKey) {
        pushes++;
        if (shortKey == SwimMessage.shortKey(self.key)) {
            sender.sendSoon(to, new SignedStatement.MemberRecord(self.record), self.alive);
            return;
        }
        MemberEntry about = memberTable.byShortKey(shortKey);
        if (about == null || (to.budget != null && !to.budget.take(1, timers.nowNanos()))) {
            return;
        }
        if (about.left != null) {
            sender.sendSoon(to, about.left);
        } else if (!about.isPresent()) {
            about.removalAccusations.forEach(accusation -> sender.sendSoon(to, accusation));
        } else if (about.alive != null && about.record != null) {
            sender.sendSoon(to, new SignedStatement.MemberRecord(about.record), about.alive);
        }
    }
}
