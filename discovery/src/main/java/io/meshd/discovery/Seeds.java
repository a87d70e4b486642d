package io.meshd.discovery;

import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MeshSize;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Contacts seeds, the addresses at which a node looks for its first peers. It continues for as long as the node runs.
 *
 * <p>Seeds are tried in the order of {@link SeedSource}: at least every 5 s while there is no session, and rarely while
 * there is one. If a seed does not name its peer, the trusted keys are tried there one after the other, at most 20 a
 * second: first the key that has this address as {@code seed=}, then the key that was last seen there, then all others.
 * The caller looks up names. Owner: the node thread.
 */
public final class Seeds {
    /** Limit on the seeds of one source; the rest is ignored. */
    public static final int SEEDS_MAX = 64;

    private static final long SECOND = 1_000_000_000L;
    /** Longest interval between attempts while there is no session. */
    private static final long ALONE_NANOS_MAX = 5 * SECOND;
    /**
     * Interval between attempts while there is a session. It grows up to {@link #IN_COMPANY_NANOS_MAX} for addresses
     * that do not answer.
     */
    private static final long IN_COMPANY_NANOS = 60 * SECOND;
    private static final long IN_COMPANY_NANOS_MAX = 900 * SECOND;
    /** A peer behind a port forward cannot call when it returns, and its owner waits after correcting the router. */
    private static final long FORWARDED_NANOS_MAX = 120 * SECOND;
    /** Time between two keys that are tried at a seed that does not name its peer. */
    private static final long GUESS_NANOS = SECOND / 20;
    /** Each source starts this much later than the one before it. */
    private static final long SOURCE_NANOS = SECOND / 5;
    /**
     * Maximum age of a name's addresses when its seed is tried: less than the interval between attempts. A peer that
     * does not answer may have moved.
     */
    private static final long NAME_NANOS = 4 * SECOND;
    /**
     * For this time after its session has ended, a peer with a name is looked for as if there were no other session. It
     * probably has a new address, and its dynamic DNS record follows within minutes.
     */
    private static final long MOVED_NANOS = 1_800 * SECOND;
    /** Maximum age of a domain's TXT records, while there is no session and otherwise. */
    private static final long DOMAIN_ALONE_NANOS = 30 * SECOND;
    private static final long DOMAIN_NANOS = 900 * SECOND;
    private static final int DOUBLINGS_MAX = 5;
    /** Attempts at a remembered address, five minutes of them, before it is tried rarely also without a session. */
    private static final int DISK_TRIES = 60;

    /** In a crowd, the time between the first attempts at two remembered addresses. */
    private static final long DISK_NANOS = SECOND / 10;

    /** With this many sessions, a node in a crowd leaves remembered peers to membership. */
    private static final int DISK_SESSIONS = 3;

    private final Map<SeedSource, List<SeedEntry>> entries = new EnumMap<>(SeedSource.class);
    private final Map<String, Domain> domains = new LinkedHashMap<>();
    private final SortedMap<PublicKey, Endpoint> sessions = new TreeMap<>();
    private final Map<PublicKey, Set<InetSocketAddress>> lastSeen = new TreeMap<>();
    private SortedSet<PublicKey> trusted;
    private long nextGuessNanos;
    private boolean guessed;
    /** The next deadline; null if it has to be computed again. */
    private @Nullable Long nextNanos;
    /** The same for {@link #unresolved}, which an idle daemon asks for each second. */
    private @Nullable SortedSet<String> unresolved;

    private static final class Domain {
        private List<Seed> seeds = List.of();
        private boolean wanted = true;
        private @Nullable Long askedNanos;
        private @Nullable String lastError;
        private long nextNanos;

        Domain(long nextNanos) {
            this.nextNanos = nextNanos;
        }
    }

    /**
     * @param nowNanos the current time
     * @param trusted  the keys to try at a seed that does not name its peer
     * @param known    peers from earlier runs, which become the seeds of {@link SeedSource#DISK}
     */
    public Seeds(long nowNanos, SortedSet<PublicKey> trusted, List<KnownPeer> known) {
        this.trusted = new TreeSet<>(trusted);
        List<Seed> disk = new ArrayList<>();
        for (KnownPeer peer : known) {
            Set<InetSocketAddress> addresses = new LinkedHashSet<>(peer.lastGood());
            lastSeen.put(peer.node(), Set.copyOf(addresses));
            if (peer.record() != null) {
                addresses.addAll(peer.record().endpoints());
            }
            addresses.stream().limit(2)
                    .forEach(address -> disk.add(new Seed(SeedSource.DISK, hostPort(address), peer.node())));
        }
        replace(nowNanos, SeedSource.DISK, disk);
        if (MeshSize.isCrowd(known.size())) {
            List<SeedEntry> remembered = all();
            for (int i = 0; i < remembered.size(); i++) {
                remembered.get(i).nextNanos += i * DISK_NANOS;
            }
        }
    }

    private static HostPort hostPort(InetSocketAddress address) {
        return new HostPort(IpAddress.of(address.getAddress()).toString(), address.getPort());
    }

    /** Replaces all seeds of one source. Seeds that were there before keep their history. */
    public void replace(long nowNanos, SeedSource source, List<Seed> seeds) {
        changed();
        List<SeedEntry> before = entries.getOrDefault(source, List.of());
        List<SeedEntry> after = new ArrayList<>();
        for (Seed seed : new LinkedHashSet<>(seeds)) {
            if (after.size() < SEEDS_MAX) {
                after.add(before.stream().filter(entry -> entry.seed.equals(seed)).findFirst()
                        .orElseGet(() -> new SeedEntry(seed, nowNanos + source.ordinal() * SOURCE_NANOS)));
            }
        }
        entries.put(source, after);
    }

    /** Replaces the domains whose TXT records contain seeds. */
    public void domains(long nowNanos, SortedSet<String> names) {
        changed();
        domains.keySet().retainAll(names);
        names.stream().limit(SEEDS_MAX).forEach(name -> domains.computeIfAbsent(name, _ -> new Domain(nowNanos)));
        replaceTxt(nowNanos);
    }

    /** Replaces the trusted keys. */
    public void trust(long nowNanos, SortedSet<PublicKey> keys) {
        changed();
        trusted = new TreeSet<>(keys);
        sessions.keySet().retainAll(trusted);
        lastSeen.keySet().retainAll(trusted);
        for (SeedEntry entry : all()) {
            entry.guesses.removeIf(key -> !trusted.contains(key));
            if (entry.answeringPeer != null && !trusted.contains(entry.answeringPeer)) {
                entry.answeringPeer = null;
            }
        }
        retryNowIfAlone(nowNanos);
    }

    private List<SeedEntry> all() {
        return entries.values().stream().flatMap(List::stream).toList();
    }

    /** A session with {@code peer} has begun at {@code via}. */
    public void sessionUp(long nowNanos, PublicKey peer, Endpoint via) {
        changed();
        sessions.put(peer, via);
        for (SeedEntry entry : all()) {
            boolean there = via instanceof Endpoint.Direct direct && entry.addresses().contains(direct.address());
            if (there && entry.seed.peer() == null) {
                entry.answeringPeer = peer;
            }
            if (there || Objects.equals(peer, entry.peer())) {
                entry.guesses.clear();
                entry.failures = 0;
                entry.lastError = null;
                entry.nextNanos = nowNanos + IN_COMPANY_NANOS;
            }
        }
        if (via instanceof Endpoint.Direct direct && !direct.isByStream()) {
            lastSeen.put(peer, Set.of(direct.address()));
        }
    }

    /** The last session with this peer has ended. Its seeds are tried now instead of at their next deadline. */
    public void sessionDown(long nowNanos, PublicKey peer) {
        changed();
        if (sessions.remove(peer) != null) {
            for (SeedEntry entry : all()) {
                if (Objects.equals(peer, entry.peer())) {
                    entry.lostNanos = nowNanos;
                    entry.nextNanos = Deadlines.earlier(entry.nextNanos, nowNanos);
                }
            }
            retryNowIfAlone(nowNanos);
        }
    }

    private void retryNowIfAlone(long nowNanos) {
        if (sessions.isEmpty()) {
            retryNow(nowNanos);
        }
    }

    /** Tries all seeds again now, because peers that did not answer may do so. */
    public void retryNow(long nowNanos) {
        changed();
        for (SeedEntry entry : all()) {
            entry.failures = 0;
            entry.nextNanos = Deadlines.earlier(entry.nextNanos,
                    nowNanos + entry.seed.source().ordinal() * SOURCE_NANOS);
        }
        for (Domain domain : domains.values()) {
            if (domain.askedNanos != null) {
                domain.nextNanos = Deadlines.earlier(domain.nextNanos, domain.askedNanos + DOMAIN_ALONE_NANOS);
            }
        }
    }

    /** Host names that wait for {@link #resolved} or {@link #resolutionFailed}. */
    public SortedSet<String> unresolved() {
        if (unresolved == null) {
            SortedSet<String> names = new TreeSet<>();
            all().stream().filter(entry -> entry.unresolved).forEach(entry -> names.add(entry.seed.at().host()));
            unresolved = Collections.unmodifiableSortedSet(names);
        }
        return unresolved;
    }

    /** Must be called by each method that changes an entry. */
    private void changed() {
        nextNanos = null;
        unresolved = null;
    }

    /** A host name has these addresses. */
    public void resolved(long nowNanos, String host, List<InetAddress> addresses) {
        changed();
        if (addresses.isEmpty()) {
            resolutionFailed(nowNanos, host, "no address");
            return;
        }
        for (SeedEntry entry : withHost(host)) {
            List<InetSocketAddress> before = entry.addresses();
            entry.resolved(addresses, nowNanos);
            if (!before.containsAll(entry.addresses())) {
                entry.lastError = null;
                entry.nextNanos = Deadlines.earlier(entry.nextNanos, nowNanos);
            }
        }
    }

    /** A host name could not be looked up; earlier addresses remain in use. */
    public void resolutionFailed(long nowNanos, String host, String error) {
        changed();
        for (SeedEntry entry : withHost(host)) {
            entry.unresolved = false;
            failed(entry, nowNanos, error);
        }
    }

    private List<SeedEntry> withHost(String host) {
        return all().stream().filter(entry -> entry.isName && entry.seed.at().host().equals(host)).toList();
    }

    /** Domains that wait for {@link #domainResolved} or {@link #domainFailed}. */
    public SortedSet<String> unresolvedDomains() {
        SortedSet<String> names = new TreeSet<>();
        domains.forEach((name, domain) -> {
            if (domain.wanted) {
                names.add(name);
            }
        });
        return names;
    }

    /** A domain has these TXT records; those without a seed are ignored. */
    public void domainResolved(long nowNanos, String name, List<String> records) {
        changed();
        Domain domain = domains.get(name);
        if (domain == null) {
            return;
        }
        List<Seed> seeds = new ArrayList<>();
        for (String record : records) {
            Seed seed = SeedText.parseTxt(record);
            if (seed != null) {
                seeds.add(seed);
            }
        }
        domain.seeds = seeds;
        answered(domain, nowNanos, seeds.isEmpty() ? "no TXT record begins with v=meshd1" : null);
        replaceTxt(nowNanos);
    }

    /** The TXT records of a domain could not be looked up; earlier ones remain in use. */
    public void domainFailed(long nowNanos, String name, String error) {
        changed();
        Domain domain = domains.get(name);
        if (domain != null) {
            answered(domain, nowNanos, error);
        }
    }

    private void answered(Domain domain, long nowNanos, @Nullable String error) {
        domain.wanted = false;
        domain.askedNanos = nowNanos;
        domain.lastError = error;
        if (error == null) {
            domain.nextNanos = nowNanos + (sessions.isEmpty() ? DOMAIN_ALONE_NANOS : DOMAIN_NANOS);
        } else {
            domain.nextNanos = nowNanos + (sessions.isEmpty() ? ALONE_NANOS_MAX : IN_COMPANY_NANOS);
        }
    }

    private void replaceTxt(long nowNanos) {
        replace(nowNanos, SeedSource.TXT, domains.values().stream().flatMap(domain -> domain.seeds.stream()).toList());
    }

    /** Tries the seeds that are due. */
    public void handleTimeout(long nowNanos, Outbox outbox) {
        if (!Deadlines.isDue(nextDeadlineNanos(), nowNanos)) {
            return;
        }
        changed();
        for (Domain domain : domains.values()) {
            if (Deadlines.isDue(domain.nextNanos, nowNanos)) {
                domain.wanted = true;
                domain.nextNanos = Deadlines.NEVER;
            }
        }
        for (SeedEntry entry : all()) {
            if (Deadlines.isDue(entry.nextNanos, nowNanos)) {
                attempt(entry, nowNanos, outbox);
            }
        }
    }

    private void attempt(SeedEntry entry, long nowNanos, Outbox outbox) {
        if (entry.isStale(nowNanos, NAME_NANOS) || (entry.isName && entry.addresses().isEmpty())) {
            entry.unresolved = true;
        }
        PublicKey peer = entry.peer();
        boolean isNeedless = entry.seed.source() == SeedSource.DISK && MeshSize.isCrowd(lastSeen.size())
                && sessions.size() >= DISK_SESSIONS;
        if (peer != null && sessions.containsKey(peer)) {
            // The session may use a relay. Its paths go on trying an address once they know it.
            if (entry.seed.source() != SeedSource.DISK && !entry.tried.containsAll(entry.addresses())) {
                connect(entry, peer, nowNanos, outbox);
            }
            entry.nextNanos = nowNanos + IN_COMPANY_NANOS;
        } else if (isNeedless) {
            entry.nextNanos = nowNanos + IN_COMPANY_NANOS;
        } else if (entry.addresses().isEmpty()) {
            entry.nextNanos = Deadlines.NEVER;
        } else if (peer != null && !trusted.contains(peer)) {
            failed(entry, nowNanos, "its key is not trusted here");
        } else if (entry.seed.peer() != null) {
            connect(entry, entry.seed.peer(), nowNanos, outbox);
            failed(entry, nowNanos, entry.failures == 0 ? entry.lastError : "no answer");
        } else {
            guess(entry, nowNanos, outbox);
        }
    }

    private void guess(SeedEntry entry, long nowNanos, Outbox outbox) {
        if (guessed && nextGuessNanos - nowNanos > 0) {
            entry.nextNanos = nextGuessNanos;
            return;
        }
        if (entry.guesses.isEmpty()) {
            entry.guesses.addAll(candidates(entry));
        }
        PublicKey candidate = entry.guesses.poll();
        if (candidate != null) {
            connect(entry, candidate, nowNanos, outbox);
            guessed = true;
            nextGuessNanos = nowNanos + GUESS_NANOS;
        }
        if (entry.guesses.isEmpty()) {
            String error = "no trusted peer answers";
            failed(entry, nowNanos, entry.failures == 0 ? entry.lastError : error);
        } else {
            entry.nextNanos = nextGuessNanos;
        }
    }

    /**
     * All trusted keys without a session, in this order: the one that answered there, those with this {@code seed=},
     * those last seen there, the others.
     */
    private Set<PublicKey> candidates(SeedEntry entry) {
        Set<PublicKey> ordered = new LinkedHashSet<>();
        if (entry.answeringPeer != null) {
            ordered.add(entry.answeringPeer);
        }
        for (SeedEntry other : entries.getOrDefault(SeedSource.TRUST, List.of())) {
            if (other.seed.peer() != null && other.seed.at().equals(entry.seed.at())) {
                ordered.add(other.seed.peer());
            }
        }
        lastSeen.forEach((key, addresses) -> {
            if (entry.addresses().stream().anyMatch(addresses::contains)) {
                ordered.add(key);
            }
        });
        ordered.addAll(trusted);
        ordered.removeIf(key -> !trusted.contains(key) || sessions.containsKey(key));
        return ordered;
    }

    private static void connect(SeedEntry entry, PublicKey peer, long nowNanos, Outbox outbox) {
        entry.lastAttemptNanos = nowNanos;
        entry.tried = entry.addresses();
        entry.addresses().forEach(address -> outbox.connect(peer, new Endpoint.Direct(address)));
    }

    private void failed(SeedEntry entry, long nowNanos, @Nullable String error) {
        entry.lastError = error;
        entry.failures++;
        entry.nextNanos = nowNanos + backoffNanos(entry, nowNanos);
    }

    private long backoffNanos(SeedEntry entry, long nowNanos) {
        int doublings = Math.min(DOUBLINGS_MAX, entry.failures - 1);
        boolean hasMoved = entry.isName && entry.lostNanos != null && nowNanos - entry.lostNanos < MOVED_NANOS;
        if (entry.seed.source() == SeedSource.DISK && entry.failures > DISK_TRIES) {
            // Membership goes on trying these peers.
            return IN_COMPANY_NANOS_MAX;
        }
        if (sessions.isEmpty() || hasMoved) {
            return Math.min(ALONE_NANOS_MAX, SECOND << doublings);
        }
        // A name is looked up again when it is tried and may have another address by then, so its interval does not
        // grow.
        boolean mayBeForwarded = entry.seed.source() != SeedSource.DISK
                && entry.addresses().stream().anyMatch(at -> at.getAddress() instanceof Inet4Address address
                        && !address.isSiteLocalAddress());
        return entry.isName
                ? IN_COMPANY_NANOS
                : Math.min(mayBeForwarded ? FORWARDED_NANOS_MAX : IN_COMPANY_NANOS_MAX, IN_COMPANY_NANOS << doublings);
    }

    /** When to call {@link #handleTimeout}, or {@code Deadlines.NEVER}. */
    public long nextDeadlineNanos() {
        if (nextNanos == null) {
            nextNanos = firstDeadlineNanos();
        }
        return nextNanos;
    }

    private long firstDeadlineNanos() {
        long next = Deadlines.NEVER;
        for (SeedEntry entry : all()) {
            next = Deadlines.earlier(next, entry.nextNanos);
        }
        for (Domain domain : domains.values()) {
            next = Deadlines.earlier(next, domain.nextNanos);
        }
        return next;
    }

    /** The seeds for {@code status}, in the order in which they are tried. */
    public List<SeedStatus> status() {
        List<SeedStatus> lines = new ArrayList<>();
        for (SeedSource source : SeedSource.values()) {
            if (source == SeedSource.TXT) {
                domains.forEach((name, domain) -> lines.add(status(name, domain)));
            }
            entries.getOrDefault(source, List.of()).stream().filter(entry -> !isOutdated(entry))
                    .forEach(entry -> lines.add(status(entry)));
        }
        return lines;
    }

    /** Whether this is a remembered address of a peer that has answered elsewhere. */
    private boolean isOutdated(SeedEntry entry) {
        PublicKey peer = entry.peer();
        Endpoint via = peer == null ? null : sessions.get(peer);
        return entry.seed.source() == SeedSource.DISK && via != null
                && !(via instanceof Endpoint.Direct direct && entry.addresses().contains(direct.address()));
    }

    private SeedStatus status(SeedEntry entry) {
        PublicKey peer = entry.peer();
        SeedStatus.State state;
        if (peer != null && sessions.containsKey(peer)) {
            state = SeedStatus.State.CONNECTED;
        } else if (!entry.addresses().isEmpty()) {
            state = SeedStatus.State.TRYING;
        } else {
            state = entry.unresolved ? SeedStatus.State.RESOLVING : SeedStatus.State.UNRESOLVED;
        }
        return new SeedStatus(entry.seed.source(), entry.seed.at().toString(), peer, state, entry.lastAttemptNanos,
                entry.lastError);
    }

    private static SeedStatus status(String name, Domain domain) {
        SeedStatus.State state = domain.wanted ? SeedStatus.State.RESOLVING : SeedStatus.State.UNRESOLVED;
        return new SeedStatus(SeedSource.TXT, "txt://" + name, null,
                domain.seeds.isEmpty() ? state : SeedStatus.State.RESOLVED, domain.askedNanos, domain.lastError);
    }

    /** Whether there is no session with any peer. */
    public boolean isAlone() {
        return sessions.isEmpty();
    }
}
