package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.Roster;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the peers to which a backup gives more than their present trust entries on the same host do. What the
 * administrators have taken away does not count, because the daemon applies their decisions again after a restore.
 */
public final class NarrowedAccess {
    /**
     * The trust of a backup, or of the host now.
     *
     * @param memory  the text of its {@link TrustMemory}
     * @param entries those of its trust files and its configuration
     * @param accept  the port rules for peers that have none of their own
     */
    public record Side(String memory, List<TrustFile> entries, ServiceRules accept) {
        public Side {
            entries = List.copyOf(entries);
        }
    }

    private final Side backup;
    private final Side present;
    private final KeySuccession renewals;
    private final Instant now;
    /** What the daemon would remember after the restore. */
    private final TrustMemory restored;
    private final Set<PublicKey> devices;

    /** {@code identity} is any key, to read the decisions. */
    public NarrowedAccess(Identity identity, Side backup, Side present, KeySuccession renewals, Instant now) {
        this.backup = backup;
        this.present = present;
        this.renewals = renewals;
        this.now = now;
        this.restored = new TrustMemory(identity, MemoryMerge.withLaterDecisions(
                MemoryMerge.withLaterMove(identity, backup.memory, present.memory), present.memory), "");
        this.devices = new TrustMemory(identity, present.memory, "").devices;
    }

    /**
     * Returns the last files of those hosts of a backup whose files the daemon has deleted since, as in a move. Such a host
     * can return, and must not have more then than it had last.
     *
     * @param present the text of the host's {@link TrustMemory}
     */
    public static List<TrustFile> lastFiles(Identity identity, Side backup, String present, KeySuccession renewals) {
        TrustMemory then = new TrustMemory(identity, backup.memory, "");
        TrustMemory memory = new TrustMemory(identity, present, "");
        List<TrustFile> last = new ArrayList<>();
        for (TrustFile file : backup.entries.stream().filter(one -> one.member() != null).toList()) {
            PublicKey key = renewals.present(file.key());
            TrustFile kept = memory.kept.get(key);
            if (kept != null) {
                last.add(kept);
            } else if (file.origin() != null && file.host().introducer() && !memory.remembersFile(key)
                    && memory.anchors.stream().noneMatch(one -> one.key().equals(key))
                    && then.anchors.stream()
                            .anyMatch(one -> one.key().equals(file.key()) && memory.known(one.log()) != null)) {
                // The daemon would have kept a file with the mark.
                last.add(file.with(file.host().withoutIntroducer()));
            }
        }
        return last;
    }

    /** Returns a present entry of each such peer, and in words what has changed. */
    public Map<AuthorizedKey, String> find() {
        Map<PublicKey, List<TrustFile>> saved = byKey(backup);
        Map<AuthorizedKey, String> found = new LinkedHashMap<>();
        byKey(present).forEach((key, files) -> {
            List<TrustFile> former = saved.containsKey(key) ? saved.get(key) : rewritten(key, files.getFirst());
            Set<String> changes = new LinkedHashSet<>();
            // A peer with several entries has only what all of them grant.
            for (TrustFile file : files) {
                former.stream().map(then -> changes(then, file))
                        .reduce((some, others) -> some.stream().filter(others::contains).toList())
                        .ifPresent(changes::addAll);
            }
            if (!changes.isEmpty()) {
                found.put(files.getFirst().entry().key(), String.join(", and ", changes));
            }
        });
        return found;
    }

    /** The operator's entries overrule those of the daemon. */
    private Map<PublicKey, List<TrustFile>> byKey(Side side) {
        Map<PublicKey, List<TrustFile>> files = side.entries.stream().collect(Collectors
                .groupingBy(file -> renewals.present(file.key()), LinkedHashMap::new, Collectors.toList()));
        files.replaceAll((_, all) -> all.stream().allMatch(file -> file.origin() != null)
                ? all
                : all.stream().filter(file -> file.origin() == null).toList());
        return files;
    }

    /** The file that the daemon would write from its memory for a peer that has none in the backup, if any. */
    private List<TrustFile> rewritten(PublicKey key, TrustFile file) {
        if (file.entry().key() instanceof AuthorizedKey.Stock device) {
            return devices.contains(key)
                    ? List.of(file.with(device.withTraffic(device.traffic().accepting(null))))
                    : List.of();
        }
        FileOrigin origin = file.origin() != null ? file.origin() : admission(key);
        Anchor anchor = origin == null ? null : origin.anchor();
        if (origin == null
                || (anchor != null && restored.anchors.stream().noneMatch(one -> one.log().equals(anchor.log())))) {
            return List.of();
        }
        AuthorizedKey.Member decided = origin.decided().entry();
        AuthorizedKey.Member entry = decided
                .withPrefixes(decided.prefixes().stream().filter(one -> !origin.leftOut().contains(one)).toList())
                .introducing(restored.anchors.stream().anyMatch(one -> one.key().equals(key)));
        return List.of(restored.kept.getOrDefault(key, new TrustFile(new TrustEntry(entry, ""), origin, null)));
    }

    private @Nullable FileOrigin admission(PublicKey key) {
        return restored.logs().stream().map(log -> log.roster().host(key)).filter(Objects::nonNull)
                .filter(Roster.Host::isIn).filter(host -> !host.forInvited()).findFirst()
                .map(host -> new FileOrigin(host.by(), "", host.admitted(), Set.of())).orElse(null);
    }

    private List<String> changes(TrustFile then, TrustFile file) {
        AuthorizedKey before = then.entry().key();
        AuthorizedKey entry = file.entry().key();
        List<String> changes = new ArrayList<>();
        if (before instanceof AuthorizedKey.Member saved && entry instanceof AuthorizedKey.Member host) {
            Instant end = expiry(then, file);
            if (end != null && !now.isBefore(end)) {
                return List.of();
            }
            if (saved.introducer() && !host.introducer() && !isUnmarkedByMove(then, file)) {
                changes.add("it is no longer an introducer");
            }
            Instant limit = Facts.of(host).expires();
            if (limit != null && (end == null || end.isAfter(limit))) {
                changes.add("its trust is limited until " + host.expires());
            }
            if (saved.relay() && !host.relay() && !(isDecided(then, Facts::relay) && isDecided(file, Facts::relay))) {
                changes.add("it is no longer a relay");
            }
        } else if (before instanceof AuthorizedKey.Stock saved && entry instanceof AuthorizedKey.Stock device
                && saved.forwarded() && !device.forwarded()) {
            changes.add("this host no longer forwards its packets");
        }
        // A default route is this host's choice of an exit node, which a restore sets like any other setting.
        List<Prefix> owned = entry.prefixes().stream().filter(prefix -> !prefix.isDefaultRoute()).toList();
        before.prefixes().stream()
                .filter(prefix -> !prefix.isDefaultRoute() && !prefix.without(owned).isEmpty()
                        && !(isGranted(then, prefix) && file.origin() != null && !isGranted(file, prefix)))
                .forEach(prefix -> changes.add("it no longer has " + prefix));
        if (acceptsMore(before.traffic().accept(), entry.traffic().accept())) {
            changes.add("its port rules are now "
                    + Objects.requireNonNullElse(entry.traffic().accept(), present.accept));
        }
        return List.copyOf(changes);
    }

    /** Whether a fact of a file is as the administrators have decided it. The daemon then keeps it up to date. */
    private static boolean isDecided(TrustFile file, Function<Facts, @Nullable Object> fact) {
        FileOrigin origin = file.origin();
        return origin != null && Objects.equals(fact.apply(origin.decided()), fact.apply(Facts.of(file.host())));
    }

    private static boolean isGranted(TrustFile file, Prefix prefix) {
        FileOrigin origin = file.origin();
        return origin != null && origin.decided().prefixes().contains(prefix) && !origin.leftOut().contains(prefix);
    }

    /** The expiry that a file of the backup has after the daemon has applied the later decisions to it. */
    private static @Nullable Instant expiry(TrustFile then, TrustFile file) {
        FileOrigin origin = file.origin();
        return (origin != null && isDecided(then, Facts::expires) ? origin.decided() : Facts.of(then.host())).expires();
    }

    /** After a move to another log, the daemon takes the mark from the former administrators by itself. */
    private boolean isUnmarkedByMove(TrustFile then, TrustFile file) {
        List<Anchor> anchors = Stream.of(then, file).map(TrustFile::origin).filter(Objects::nonNull)
                .map(FileOrigin::anchor).filter(Objects::nonNull).toList();
        LogChoice choice = new LogChoice(restored);
        return anchors.size() == 2 && !anchors.getFirst().log().equals(anchors.getLast().log())
                && restored.chosen.contains(anchors.getLast().log())
                && restored.anchors.stream().filter(one -> one.key().equals(then.key()))
                        .allMatch(one -> choice.relatives(restored.log(anchors.getLast().log()))
                                .anyMatch(former -> former.log().founders().equals(one.log())));
    }

    /** A peer without rules of its own has those for all peers, which a restore compares by themselves. */
    private boolean acceptsMore(@Nullable ServiceRules saved, @Nullable ServiceRules rules) {
        return rules != null
                ? !rules.includes(Objects.requireNonNullElse(saved, backup.accept))
                : saved != null && !present.accept.includes(saved);
    }
}
