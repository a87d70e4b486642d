package io.meshd.config;

import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.TrustMap;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The trust in the trust files and the configuration at one moment.
 *
 * @param trust    the trusted peers; for invalid or conflicting files, based on what was trusted before
 * @param problems invalid files and conflicts
 * @param notes    derived addresses that another peer has
 * @param entries  what it was made of
 */
public record TrustReading(Trust trust, List<Problem> problems, List<Trust.Note> notes, Entries entries) {
    public TrustReading {
        problems = List.copyOf(problems);
        notes = List.copyOf(notes);
    }

    /** The entries of a reading, with all that is needed to combine them with others. Immutable. */
    public static final class Entries {
        private final long number;
        private final List<TrustEntry> all;
        private final Set<TrustEntry> generated;
        private final UndisputedTrust rules;

        /** {@code generated} are the entries that the daemon wrote for administrators. */
        Entries(long number, List<TrustEntry> all, Set<TrustEntry> generated, UndisputedTrust rules) {
            this.number = number;
            this.all = List.copyOf(all);
            this.generated = Set.copyOf(generated);
            this.rules = rules;
        }
    }

    /** Whether the files were read before those of another reading. */
    public boolean isOlderThan(TrustReading other) {
        return entries.number < other.entries.number;
    }

    /** The same without the trust that has expired since. */
    public TrustReading at(Instant now) {
        if (trust.expiredAt(now).isEmpty()) {
            return this;
        }
        List<TrustEntry> peers = trust.peers().stream().map(peer -> new TrustEntry(peer.entry(), peer.source()))
                .toList();
        return Trust.build(entries.rules.self(), peers,
                now) instanceof Trust.Consistent(Trust rest, List<Trust.Note> left)
                        ? new TrustReading(rest, problems, left, entries)
                        : new TrustReading(Trust.empty(entries.rules.self()), problems, List.of(), entries);
    }

    /**
     * Returns the trust in the operator's own entries and in the hosts that administrators admit. The daemon's files add
     * nothing to that. What the operator has taken out of them since, is taken away.
     */
    public Trust with(List<TrustEntry> admitted, Instant now) {
        if (entries.generated.equals(Set.copyOf(admitted))) {
            return trust;
        }
        Map<TunnelKey, TrustEntry> decided = new LinkedHashMap<>();
        admitted.forEach(entry -> decided.put(entry.key().tunnelKey(), entry));
        List<TrustEntry> all = new ArrayList<>();
        for (TrustEntry file : entries.all) {
            TrustEntry entry = entries.generated.contains(file) ? decided.get(file.key().tunnelKey()) : file;
            if (entry != null) {
                all.add(entry.equals(file) ? file : GrantIntersection.of(entry, file, entries.rules.forAll()));
            }
        }
        entries.all.forEach(file -> decided.remove(file.key().tunnelKey()));
        decided.values().stream().filter(entry -> entry.source().equals(TrustMap.UNWRITTEN)).forEach(all::add);
        return entries.rules.after(trust).trust(all, now);
    }

    /** Problems and notes, one line each, as {@code status} shows them. */
    public List<String> warnings() {
        return Stream.concat(problems.stream().map(Problem::toString), notes.stream().map(Trust.Note::toString))
                .toList();
    }
}
