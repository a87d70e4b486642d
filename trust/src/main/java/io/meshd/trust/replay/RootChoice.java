package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the administrators have decided about certificates.
 *
 * @param root   null until a host needs one, also after a theft
 * @param former all others that the log has
 * @param otherIssuers the names of the hosts that got the key of its issuer, and are no administrators
 */
public record RootChoice(@Nullable MeshRoot root, List<MeshRoot> former, Set<PublicKey> administrators,
        List<String> otherIssuers) {

    public static final RootChoice NONE = new RootChoice(null, List.of(), Set.of(), List.of());

    /**
     * A root replaces those that its author knew, and a theft ends all from before it. Of concurrent ones the oldest
     * stays, because machines most likely trust that one already.
     */
    public static RootChoice of(Replay replay) {
        List<LogEntry> all = replay.ordered().stream().filter(entry -> entry.change() instanceof Change.NewRoot)
                .toList();
        List<LogEntry> latest = new ArrayList<>();
        for (LogEntry entry : all) {
            if (replay.standing(entry) == Authority.Standing.COUNTS && replay.authority().knowsAllThefts(entry)) {
                latest.removeIf(entry::knows);
                latest.add(entry);
            }
        }
        MeshRoot root = latest.stream().map(RootChoice::rootOf).min(Comparator.comparing(MeshRoot::made)).orElse(null);
        return new RootChoice(root, all.stream().map(RootChoice::rootOf).filter(one -> !one.equals(root)).toList(),
                replay.roster().administrators(), root == null ? List.of() : otherIssuers(replay, root.id()));
    }

    private static List<String> otherIssuers(Replay replay, long root) {
        Roster roster = replay.roster();
        return replay.entries().stream()
                .flatMap(entry -> entry.change() instanceof Change.IssuerKey key && key.root() == root
                        && replay.standing(entry) == Authority.Standing.COUNTS
                                ? Stream.ofNullable(roster.host(key.administrator()))
                                : Stream.empty())
                .filter(host -> host.keys().stream().noneMatch(roster.administrators()::contains))
                .map(Roster.Host::name).distinct().sorted().toList();
    }

    /** The same with the roots of the logs that a takeover has replaced, which machines may still trust. */
    public RootChoice after(Stream<Replay> replaced) {
        Stream<MeshRoot> others = replaced.flatMap(replay -> replay.entries().stream())
                .filter(entry -> entry.change() instanceof Change.NewRoot).map(RootChoice::rootOf);
        return new RootChoice(root, Stream.concat(others.filter(one -> !one.equals(root)), former.stream()).toList(),
                administrators, otherIssuers);
    }

    private static MeshRoot rootOf(LogEntry entry) {
        return ((Change.NewRoot) entry.change()).root();
    }
}
