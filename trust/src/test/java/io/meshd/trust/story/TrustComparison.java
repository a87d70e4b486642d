package io.meshd.trust.story;

import io.meshd.trust.story.ModelMesh.Member;
import io.meshd.trust.story.ModelMesh.Standing;
import io.meshd.trust.story.StoryHosts.Trusted;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Compares whom the running hosts trust at one moment with the model, and with each other. */
final class TrustComparison {
    private final OpenCases cases;
    private final StoryModel model;
    private final Map<Integer, Map<Integer, Trusted>> seen = new TreeMap<>();

    TrustComparison(OpenCases cases, StoryHosts hosts) {
        this.cases = cases;
        this.model = cases.model;
        all().filter(host -> !model.stopped.get(host)).forEach(host -> seen.put(host, hosts.trusted(host)));
    }

    private IntStream all() {
        return IntStream.range(0, model.hosts.length);
    }

    Optional<String> difference() {
        return seen.keySet().stream().flatMap(host -> all().filter(peer -> peer != host).boxed()
                .flatMap(peer -> fromModel(host, peer).or(() -> fromOthers(host, peer)).stream()
                        .map(what -> Step.NAMES.get(host) + " has " + describe(host, peer) + ", but " + what)))
                .findFirst();
    }

    private String describe(int host, int peer) {
        Trusted entry = seen.get(host).get(peer);
        return entry == null
                ? "no trust in " + Step.NAMES.get(peer)
                : "key " + entry.key() + " of " + Step.NAMES.get(peer) + " as " + entry.name();
    }

    private static Optional<String> unless(boolean isRight, String what) {
        return isRight ? Optional.empty() : Optional.of(what);
    }

    private Optional<String> fromModel(int host, int peer) {
        ModelHost at = model.hosts[host];
        Trusted entry = seen.get(host).get(peer);
        if (at.isGuest) {
            return peer == at.inviter
                    ? unless(entry != null || cases.lastKey(peer) > 0, "that is its inviter")
                    : unless(entry == null || cases.everOwn.contains(peer), "it is only the guest of a member");
        }
        if (at.own.contains(peer)) {
            return unless(entry != null, "its operator trusts that host");
        }
        // An earlier version follows its inviter, by whose clock a host expires.
        if (at.version != 0 && host != 0 && (!cases.isInStep(host) || model.decided.stream()
                .anyMatch(one -> one.subject() == peer && one.expiries().stream().anyMatch(year -> year != 0)))) {
            return Optional.empty();
        }
        if (entry == null) {
            return unless(!model.accepts(host, peer, Standing.IN, true), "must trust it");
        }
        if (!model.accepts(host, peer, Standing.IN, false)) {
            return unless(peer == at.inviter && isCutOff(host), "must not trust it");
        }
        List<Member> members = model.views(host).stream().map(mesh -> mesh.members.get(peer)).filter(Objects::nonNull)
                .toList();
        Set<String> names = at.names.containsKey(peer)
                ? Set.of(at.names.get(peer))
                : members.stream().flatMap(member -> member.names().stream()).collect(Collectors.toSet());
        boolean isOpen = members.stream().distinct().count() > 1;
        return unless(isOpen || members.getFirst().key() == entry.key(), "must have key " + members.getFirst().key())
                .or(() -> unless(isOpen || names.isEmpty() || names.contains(entry.name()), "must call it " + names));
    }

    private boolean isCutOff(int host) {
        return model.views(host).stream().anyMatch(mesh -> model.hosts[host].untrusted.keySet()
                .containsAll(mesh.administrators));
    }

    /** Where the model allows several outcomes, hosts that reach each other must have the same. */
    private Optional<String> fromOthers(int host, int peer) {
        return seen.keySet().stream().filter(other -> other != peer && model.isConnected(host, other)
                && model.clocks[host] == model.clocks[other] && follows(host, other, peer) && follows(other, host, peer)
                && !Objects.equals(seen.get(host).get(peer), seen.get(other).get(peer))).findFirst()
                .map(other -> Step.NAMES.get(other) + " has " + describe(other, peer));
    }

    private boolean follows(int host, int other, int peer) {
        ModelHost at = model.hosts[host];
        Trusted entry = seen.get(host).get(other);
        return at.version == 0 && !at.isGuest && at.untrusted.isEmpty() && !at.own.contains(other)
                && !at.own.contains(peer) && !at.names.containsKey(peer) && entry != null
                && entry.key() == model.hosts[other].key;
    }
}
