package io.meshd.control.plan;

import io.meshd.config.ConfigChange;
import io.meshd.config.KeySpec;
import io.meshd.config.KeySpecs;
import io.meshd.control.ReloadReport;
import io.meshd.identity.Expiry;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Finds what a change does to the configuration, the peers, their prefixes and the host's routes. */
public final class Difference {
    /** Trust that ends within this time is reported. */
    private static final Duration SOON = Duration.ofDays(7);

    private Difference() {}

    /** Reports what {@code newer} changes. {@code now} decides which trust expires soon. */
    public static ReloadReport between(ComparedSetup older, ComparedSetup newer, Instant now) {
        List<ReloadReport.Change> keys = keys(older, newer).stream().map(Difference::change).toList();
        List<String> restarting = keys.stream().filter(ReloadReport.Change::needsRestart).map(ReloadReport.Change::key)
                .toList();
        Map<Prefix, String> before = older.routes();
        Map<Prefix, String> after = newer.routes();
        return new ReloadReport(false, restarting.isEmpty(), keys, restarting, peers(older.trust(), newer.trust(), now),
                moves(older.owners(), newer.owners()),
                new ReloadReport.Routes(routes(after, before), routes(before, after)),
                new ReloadReport.Seeds(without(newer.seeds(), older.seeds()), without(older.seeds(), newer.seeds())),
                null, null, List.of());
    }

    private static ReloadReport.Peers peers(Trust older, Trust newer, Instant now) {
        List<ReloadReport.Peer> gained = new ArrayList<>();
        List<ReloadReport.Peer> lost = new ArrayList<>();
        List<ReloadReport.Rekeyed> rekeyed = new ArrayList<>();
        List<ReloadReport.Renamed> renamed = new ArrayList<>();
        for (TrustedPeer peer : newer.peers()) {
            TrustedPeer same = older.peer(peer.tunnelKey());
            TrustedPeer namesake = older.peer(peer.name());
            if (same == null && namesake != null && newer.peer(namesake.tunnelKey()) == null) {
                rekeyed.add(new ReloadReport.Rekeyed(peer.name(), keyText(namesake), keyText(peer)));
            } else if (same == null) {
                gained.add(peer(peer));
            } else if (!same.name().equals(peer.name())) {
                renamed.add(new ReloadReport.Renamed(same.name(), peer.name()));
            }
        }
        for (TrustedPeer peer : older.peers()) {
            if (newer.peer(peer.tunnelKey()) == null
                    && rekeyed.stream().noneMatch(other -> other.name().equals(peer.name()))) {
                lost.add(peer(peer));
            }
        }
        return new ReloadReport.Peers(gained, lost, rekeyed, renamed, expiring(newer, now));
    }

    private static ReloadReport.Peer peer(TrustedPeer peer) {
        PublicKey key = peer.key();
        return new ReloadReport.Peer(peer.name(), key == null ? null : key.peerId(),
                peer.prefixes().stream().map(Prefix::toString).toList());
    }

    private static String keyText(TrustedPeer peer) {
        PublicKey key = peer.key();
        return key == null ? peer.tunnelKey().base64() : key.peerId();
    }

    private static List<ReloadReport.Expiring> expiring(Trust trust, Instant now) {
        List<ReloadReport.Expiring> expiring = new ArrayList<>();
        for (TrustedPeer peer : trust.peers()) {
            Expiry expires = peer.expires();
            if (expires != null && expires.isPast(now.plus(SOON))) {
                expiring.add(new ReloadReport.Expiring(peer.name(), expires.toString()));
            }
        }
        return expiring;
    }

    /** The changed keys of the configuration, then the changed trust entries by name. */
    private static List<ConfigChange> keys(ComparedSetup older, ComparedSetup newer) {
        List<ConfigChange> keys = new ArrayList<>(ConfigChange.between(older.config(), newer.config()));
        if (!older.key().equals(newer.key())) {
            keys.addFirst(new ConfigChange("identity", older.key().fingerprint(), newer.key().fingerprint(), true));
        }
        Map<String, String> before = entries(older.trust());
        Map<String, String> after = entries(newer.trust());
        Set<String> names = new LinkedHashSet<>(before.keySet());
        names.addAll(after.keySet());
        for (String name : names) {
            if (!Objects.equals(before.get(name), after.get(name))) {
                keys.add(new ConfigChange("trust." + name, before.get(name), after.get(name), false));
            }
        }
        return keys;
    }

    private static ReloadReport.Change change(ConfigChange change) {
        KeySpec key = KeySpecs.of(change.key());
        String reason = key == null ? "the running daemon uses the old one" : key.whyRestart();
        return new ReloadReport.Change(change.key(), change.from(), change.to(), change.needsRestart(),
                change.needsRestart() ? reason : null);
    }

    private static Map<String, String> entries(Trust trust) {
        Map<String, String> entries = new LinkedHashMap<>();
        trust.peers().forEach(peer -> entries.put(peer.name(), peer.entry().text().strip()));
        return entries;
    }

    private static List<ReloadReport.Move> moves(Map<Prefix, ComparedSetup.Owner> before,
            Map<Prefix, ComparedSetup.Owner> after) {
        Set<Prefix> all = new LinkedHashSet<>(before.keySet());
        all.addAll(after.keySet());
        List<ReloadReport.Move> moves = new ArrayList<>();
        for (Prefix prefix : all) {
            ComparedSetup.Owner from = before.get(prefix);
            ComparedSetup.Owner to = after.get(prefix);
            if (from == null || to == null || !from.key().equals(to.key())) {
                moves.add(new ReloadReport.Move(prefix.toString(), from == null ? null : from.name(),
                        to == null ? null : to.name()));
            }
        }
        return moves;
    }

    private static List<ReloadReport.Route> routes(Map<Prefix, String> in, Map<Prefix, String> notIn) {
        return in.entrySet().stream().filter(route -> !notIn.containsKey(route.getKey()))
                .map(route -> new ReloadReport.Route(route.getKey().toString(), route.getValue())).toList();
    }

    private static List<String> without(List<String> all, List<String> excluded) {
        return all.stream().filter(one -> !excluded.contains(one)).toList();
    }
}
