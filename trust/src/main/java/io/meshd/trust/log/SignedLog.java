package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.WireWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All decisions about one mesh that this host has, in the order in which it got them. A decision follows its parents,
 * and nothing is ever taken out. Thread-safe.
 */
public final class SignedLog {
    /** What one key may add: about 40,000 decisions. So no administrator can fill the disks of the others. */
    static final int AUTHOR_BYTES_MAX = 8 << 20;
    /** Each vote of a key costs time whenever the administrators are computed. */
    static final int AUTHOR_VOTES_MAX = 256;
    /** For all keys together. */
    private static final int BYTES_MAX = 64 << 20;

    private final Founders founders;
    private final PublicKey self;
    private final long id;
    private final List<LogEntry> entries = new ArrayList<>();
    private final Map<Bytes, LogEntry> byHash = new HashMap<>();
    private final Map<Long, LogEntry> byShortHash = new HashMap<>();
    /** The entries that are nobody's parent, oldest first. */
    private final SequencedSet<LogEntry> heads = new LinkedHashSet<>();
    private final List<LogEntry> votes = new ArrayList<>();
    private final Map<PublicKey, Integer> bytesOf = new HashMap<>();
    private final Map<PublicKey, Integer> votesOf = new HashMap<>();
    private int bytes;
    private volatile boolean isPartial;
    private @Nullable Authority authority;
    private Frame.LogState.@Nullable Summary summary;

    /** Creates the empty log of the host with the key {@code self}. */
    public SignedLog(Founders founders, PublicKey self) {
        this.founders = founders;
        this.self = self;
        this.id = idOf(founders);
    }

    /** The {@link #id} of the log with these founders. */
    public static long idOf(Founders founders) {
        return SignedDecision.shortHash(Digests.sha256(founders.encode().toArray()));
    }

    public Founders founders() {
        return founders;
    }

    /** Names the log in frames. */
    public long id() {
        return id;
    }

    public synchronized int size() {
        return entries.size();
    }

    /** Whether a peer has sent only some of its decisions so far. The next ones may remove a host that these admit. */
    public boolean isPartial() {
        return isPartial;
    }

    /** Returns whether that is a change. */
    public boolean partial(boolean now) {
        boolean before = isPartial;
        isPartial = now;
        return now != before;
    }

    public synchronized List<LogEntry> entries() {
        return List.copyOf(entries);
    }

    synchronized boolean has(Bytes hash) {
        return byHash.containsKey(hash);
    }

    synchronized @Nullable LogEntry entry(Bytes hash) {
        return byHash.get(hash);
    }

    public synchronized Authority authority() {
        if (authority == null) {
            authority = new Authority(this, List.copyOf(votes), self);
        }
        return authority;
    }

    /** Adds a decision whose signature is valid. Returns false if it is known, or if a parent is missing. */
    public synchronized boolean add(SignedDecision decision, Instant received) {
        List<LogEntry> parents = new ArrayList<>();
        decision.parents().forEach(hash -> parents.add(byHash.get(hash)));
        if (parents.contains(null) || byHash.containsKey(decision.hash())) {
            return false;
        }
        boolean isVote = isVote(decision.change());
        parents.forEach(heads::remove);
        LogEntry entry = new LogEntry(decision, received, parents, entries.size(), heads.isEmpty(),
                isVote ? votes.size() : -1);
        entries.add(entry);
        heads.add(entry);
        byHash.put(decision.hash(), entry);
        byShortHash.put(SignedDecision.shortHash(decision.hash().toArray()), entry);
        bytes += decision.bytes().length();
        bytesOf.merge(decision.author(), decision.bytes().length(), Integer::sum);
        summary = null;
        if (isVote) {
            votes.add(entry);
            votesOf.merge(decision.author(), 1, Integer::sum);
            authority = null;
        }
        return true;
    }

    private static boolean isVote(Change change) {
        return change instanceof Change.Vote || change instanceof Change.Withdraw;
    }

    /** Whether the author is or was an administrator, and within its limits. */
    public synchronized boolean hasRoom(PublicKey author, Change change) {
        // An administrator without room for other decisions can still give its place to another one.
        return authority().mayHaveDecided(author) && (isVote(change)
                ? votesOf.getOrDefault(author, 0) < AUTHOR_VOTES_MAX
                : bytes < BYTES_MAX && bytesOf.getOrDefault(author, 0) < AUTHOR_BYTES_MAX);
    }

    /**
     * Whether a decision without room is stored nevertheless, because one of {@code sponsor} builds on it. Hosts may have
     * got different parts of a flood, which must not keep the decisions of others from them.
     */
    synchronized boolean maySponsor(PublicKey sponsor, PublicKey author) {
        return !sponsor.equals(author) && (authority().mayHaveDecided(author)
                || votes.stream().anyMatch(entry -> entry.change() instanceof Change.Vote vote
                        && author.equals(vote.proposal().add()) && !entry.author().equals(sponsor)));
    }

    /** The parents for a new decision. */
    public synchronized List<Bytes> parents() {
        // Each author's newest comes first, so that the branches of one author displace those of no other.
        Set<PublicKey> authors = new HashSet<>();
        List<LogEntry> newest = heads.reversed().stream().filter(head -> authors.add(head.author())).toList();
        return Stream.concat(newest.stream(), heads.reversed().stream()).distinct().limit(SignedDecision.PARENTS_MAX)
                .map(head -> head.decision().hash()).toList();
    }

    public synchronized Frame.LogState.Summary summary() {
        if (summary == null) {
            WireWriter hashes = new WireWriter(SignedDecision.HASH_BYTES);
            heads.stream().sorted(LogEntry.ORDER).forEach(head -> hashes.bytes(head.decision().hash()));
            summary = new Frame.LogState.Summary(id, entries.size(),
                    SignedDecision.shortHash(Digests.sha256(hashes.toArray())));
        }
        return summary;
    }

    /** Tells a peer what this log has: the heads, and ever older entries in case the peer does not know these. */
    synchronized List<Long> samples() {
        Set<Bytes> hashes = new LinkedHashSet<>(parents());
        for (int back = 2; back <= entries.size(); back *= 8) {
            hashes.add(entries.get(entries.size() - back).decision().hash());
        }
        return hashes.stream().map(hash -> SignedDecision.shortHash(hash.toArray())).toList();
    }

    /** The next decisions that a peer may lack. */
    synchronized Frame.LogTold answer(Frame.LogAsked asked) {
        int from = Math.clamp(asked.from(), 0, entries.size());
        BitSet known = LogEntry.closure(asked.known().stream().map(byShortHash::get).filter(Objects::nonNull).toList(),
                from);
        List<Bytes> page = new ArrayList<>();
        int room = Math.min(asked.bytes(), SignedDecision.BYTES_MAX);
        int next = known.nextClearBit(from);
        for (; next < entries.size(); next = known.nextClearBit(next + 1)) {
            Bytes decision = entries.get(next).decision().bytes();
            room -= decision.length();
            if (!page.isEmpty() && (room < 0 || page.size() == Frame.LogTold.DECISIONS_MAX)) {
                break;
            }
            page.add(decision);
        }
        return new Frame.LogTold(id, asked.from(), next < entries.size() ? next : 0, page);
    }

    /** The last decisions, as far as they fit, as the whole answer to a first question. */
    synchronized Frame.LogTold newest(int count) {
        List<Bytes> page = new ArrayList<>();
        int room = SignedDecision.BYTES_MAX;
        for (LogEntry entry : entries.reversed()) {
            room -= entry.decision().bytes().length();
            if (room < 0 || page.size() == count) {
                break;
            }
            page.addFirst(entry.decision().bytes());
        }
        return new Frame.LogTold(id, 0, 0, page);
    }
}
