package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.Warning;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.DecisionSummary;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.preview.DecisionList;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Finds where this host differs from its mesh, or hosts from each other. Each warning ends with its cause. */
final class TrustWarnings {
    /** How long the author of a decision that lost is told so. */
    static final Duration LATELY = Duration.ofDays(7);
    static final int EACH_MAX = 4;

    private final Meshes meshes;
    private final LocalTrust local;
    private final TrustMemory memory;
    private final PublicKey self;
    private final List<Warning> warnings = new ArrayList<>();

    TrustWarnings(Meshes meshes, LocalTrust local, TrustMemory memory) {
        this.meshes = meshes;
        this.local = local;
        this.memory = memory;
        this.self = local.host().key();
    }

    List<Warning> all() {
        if (meshes.hasLostRules()) {
            warn(Meshes.LOST_RULES);
        } else if (!meshes.lost().isEmpty()) {
            warn(
                    "this host has lost the decisions of its mesh. It keeps its peers, and gets the decisions from "
                            + "the first member that connects. Until then, `meshd untrust` applies only here");
        }
        stillTrusted();
        List<PublicKey> gone = memory.missing.keys().stream().filter(
                key -> memory.missing.isLost(key) && !meshes.deciding().isEmpty() && meshes.is(key, Roster.State.IN))
                .toList();
        add(gone, "the trust files of %s are gone, so this host does not trust them, but the others do. Put the files "
                + "back or run `meshd trust NAME`; to remove a host for all, run `meshd untrust NAME`");
        for (Mesh mesh : meshes.all()) {
            administrators(mesh);
            if (mesh instanceof LoggedMesh logged) {
                decisions(logged.replay());
            }
        }
        return warnings;
    }

    private String name(PublicKey key) {
        return TrustKeeper.name(key, local, meshes);
    }

    private void warn(String text) {
        warnings.add(Warning.of(text));
    }

    private void add(Collection<PublicKey> hosts, String text) {
        add(Warning.Kind.OTHER, hosts, text);
    }

    private void add(Warning.Kind kind, Collection<PublicKey> hosts, String text) {
        if (!hosts.isEmpty()) {
            warnings.add(Warning.of(kind, text.formatted(TrustText.names(hosts.stream().map(this::name).toList()))));
        }
    }

    private void stillTrusted() {
        Mesh home = meshes.home();
        local.members().values().stream().filter(file -> !file.entry().isExpired(local.now())).flatMap(file -> {
            PublicKey key = file.host().key();
            Roster.Host host = Stream.concat(Stream.of(key), local.renewals().renewals().keySet().stream()
                    .filter(former -> local.renewals().present(former).equals(key))).map(meshes::host)
                    .filter(Objects::nonNull).findFirst().orElse(null);
            boolean isExpired = host != null && host.admitted().isExpired(local.now());
            if (host == null || (host.isIn() && !isExpired)) {
                return Stream.empty();
            }
            String name = name(key);
            return Stream.of(name + (isExpired
                    ? " has expired in the mesh"
                    : host.state() == Roster.State.ON_HOLD ? " is on hold in the mesh" : " was removed from the mesh")
                    + ", but this host still trusts it by " + file.entry().source() + ": run `meshd untrust " + name
                    + "`"
                    + (meshes.deciding().contains(home) && !isExpired
                            ? ", or `meshd trust " + name + "` to admit it for all"
                            : ""));
        }).limit(EACH_MAX).forEach(this::warn);
    }

    private void administrators(Mesh mesh) {
        Roster roster = mesh.roster();
        boolean decides = roster.administrators().contains(self);
        add(Warning.Kind.ON_HOLD,
                roster.hosts().stream().filter(host -> host.state() == Roster.State.ON_HOLD).map(Roster.Host::key)
                        .toList(),
                "on hold, because a former administrator admitted them and a thief may have: %s. "
                        + (decides
                                ? "Run `meshd admin confirm NAME…` for your own hosts, "
                                        + "and `meshd untrust NAME…` for the others"
                                : "Run `meshd status` on an administrator"));
        add(roster.administrators().stream().filter(key -> local.isUntrusted(key) && !memory.missing.contains(key))
                .toList(), "this host does not trust %s, but the others follow it as administrator: see `meshd admin`");
        List<PublicKey> earlier = roster.hosts().stream().filter(Roster.Host::isIn).map(Roster.Host::key)
                .filter(local.host()::isEarlier).toList();
        if (mesh instanceof LoggedMesh logged) {
            add(roster.administrators().stream().filter(key -> logged.replay().authority().hasRenewedInVain(key)
                    || local.renewals().isFormer(key)).toList(),
                    "the new key of the administrator %s does not count, because of another decision at the same time. "
                            + "To accept it, run `meshd admin remove NAME --recovery`, and then `meshd admin add NAME`");
            add(decides ? earlier : List.of(), "an earlier version of meshd runs on %s. It follows removals and expiry "
                    + "only while an administrator runs, and may obey a stolen one: upgrade it");
        } else {
            add(roster.administrators().stream().filter(local.host()::isEarlier).toList(),
                    "an earlier version of meshd runs on the administrator %s. Until all administrators are upgraded, "
                            + "a restore or a wrong clock can undo a removal, and expiry stays local");
            add(decides ? earlier.stream().filter(key -> !roster.administrators().contains(key)).toList() : List.of(),
                    "an earlier version of meshd runs on %s: upgrade it");
        }
    }

    private void decisions(Replay replay) {
        boolean lacksKind = false;
        List<String> lost = new ArrayList<>();
        for (LogEntry entry : replay.entries()) {
            lacksKind |= entry.change() instanceof Change.Unknown unknown && unknown.isCritical()
                    && replay.effect(entry) == Replay.Effect.COUNTS;
            // PolicyWarnings tells which statements have lost.
            if (entry.author().equals(self) && !(entry.change() instanceof Change.Amend)
                    && replay.effect(entry) == Replay.Effect.OVERRULED && isLately(lostAt(replay, entry), local.now())
                    && !isSettled(replay, entry)) {
                DecisionSummary summary = DecisionSummary.of(entry.change(),
                        key -> DecisionList.namesBefore(replay, key, entry).findFirst().orElseGet(() -> name(key)));
                lost.add("another decision at the same time overruled that of this host, \""
                        + summary.text() + "\": see `meshd decisions`");
            }
        }
        lost.reversed().stream().limit(EACH_MAX).forEach(this::warn);
        if (lacksKind) {
            warn("an administrator has made a decision that this version of meshd cannot follow: upgrade it");
        }
    }

    static boolean isLately(Instant time, Instant now) {
        return Duration.between(time, now).abs().compareTo(LATELY) < 0;
    }

    /** When this host got the last decision that did not know this one. A partition may have lasted for weeks. */
    private static Instant lostAt(Replay replay, LogEntry lost) {
        return replay.entries().reversed().stream().filter(entry -> !entry.knows(lost)).findFirst().orElse(lost)
                .received();
    }

    /** Whether this host has decided about the same subject again. */
    private boolean isSettled(Replay replay, LogEntry lost) {
        return (lost.change() instanceof Change.OfHost change
                ? replay.about(change.host()).stream()
                : replay.entries().stream().filter(entry -> entry.change().getClass().equals(lost.change().getClass())))
                .anyMatch(entry -> entry.author().equals(self) && entry.knows(lost));
    }
}
