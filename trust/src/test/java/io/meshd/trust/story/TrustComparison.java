package io.meshd.trust.story;

import io.meshd.trust.story.ModelMesh.Fact;
import io.meshd.trust.story.ModelMesh.Standing;
import io.meshd.trust.story.StoryHosts.Trusted;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Compares whom the running hosts trust at one moment with the model, and with each other. */
final class TrustComparison {
    private final ModelScope scope;
    private final StoryModel model;
    private final StoryHosts hosts;
    private final Map<Integer, Map<Integer, Trusted>> seen = new TreeMap<>();

    TrustComparison(ModelScope scope, StoryHosts hosts) {
        this.scope = scope;
        this.model = scope.model;
        this.hosts = hosts;
        scope.hosts().filter(host -> !model.stopped.get(host) && !scope.isMisinformed(host))
                .forEach(host -> seen.put(host, hosts.trusted(host)));
    }

    Optional<String> difference() {
        return seen.keySet().stream().flatMap(host -> scope.hosts().filter(peer -> peer != host).boxed()
                .flatMap(peer -> fromModel(host, peer).or(() -> fromOthers(host, peer)).stream()
                        .map(what -> Step.NAMES.get(host) + " has " + describe(host, peer) + ", but " + what)))
                .findFirst().or(() -> seen.keySet().stream().flatMap(this::ofRules).findFirst());
    }

    private Stream<String> ofRules(int host) {
        return IntStream.range(0, Step.STATEMENTS.size()).boxed().flatMap(statement -> ofRules(host, statement));
    }

    private Stream<String> ofRules(int host, int statement) {
        if (scope.isGuest(host) || model.earlier.get(host) || isCutOff(host)) {
            return Stream.empty();
        }
        List<ModelMesh> views = model.views(host);
        return hosts.ruled(host, statement).stream().flatMap(ruled -> scope.hosts()
                .filter(peer -> ruled.contains(peer)
                        ? views.stream().noneMatch(mesh -> mesh.hasRule(peer, statement, false))
                        : views.stream().allMatch(mesh -> mesh.hasRule(peer, statement, true)
                                // A device ends with the time of its host.
                                && (statement != Step.DEVICE || mesh.values(peer, Fact.EXPIRY).stream()
                                        .allMatch(year -> year == 0 || year > model.clocks[host]))))
                .mapToObj(peer -> Step.NAMES.get(host) + (ruled.contains(peer) ? " has" : " lacks") + " the "
                        + Step.STATEMENTS.get(statement) + " of " + Step.NAMES.get(peer)));
    }

    private String describe(int host, int peer) {
        return describe(peer, seen.get(host).get(peer));
    }

    static String describe(int peer, Trusted entry) {
        return entry == null
                ? "no trust in " + Step.NAMES.get(peer)
                : "key " + entry.key() + " of " + Step.NAMES.get(peer) + " as " + entry.name()
                        + (entry.isApproved() ? " with its prefix" : "");
    }

    private static Optional<String> unless(boolean isRight, String what) {
        return isRight ? Optional.empty() : Optional.of(what);
    }

    private Optional<String> fromModel(int host, int peer) {
        ModelHost at = model.hosts[host];
        Trusted entry = seen.get(host).get(peer);
        if (scope.isGuest(host)) {
            return peer == at.inviter
                    ? unless(entry != null || scope.lastKey(peer) > 0, "that is its inviter")
                    : unless(entry == null || scope.everOwn.contains(peer), "it is only the guest of a member");
        }
        if (at.own.get(peer)) {
            return unless(entry != null, "its operator trusts that host");
        }
        // An earlier version follows its inviter, by whose clock a host expires.
        if (model.earlier.get(host) && host != 0 && (!scope.isInStep(host) || model.decided.stream()
                .anyMatch(one -> one.subject() == peer
                        && one.facts().getOrDefault(Fact.EXPIRY, Set.of()).stream().anyMatch(year -> year != 0)))) {
            return Optional.empty();
        }
        if (entry == null) {
            return unless(!model.accepts(host, peer, Standing.IN, true), "must trust it");
        }
        if (!model.accepts(host, peer, Standing.IN, false)) {
            return unless(peer == at.inviter && isCutOff(host), "must not trust it");
        }
        List<ModelMesh> views = model.views(host).stream().distinct().toList();
        if (views.size() > 1 && views.stream().map(mesh -> ModelScope.summary(mesh, peer)).distinct().count() > 1) {
            return Optional.empty();
        }
        ModelMesh mesh = views.getFirst();
        Set<Integer> names = at.names.containsKey(peer) ? Set.of(at.names.get(peer)) : mesh.values(peer, Fact.NAME);
        Set<Integer> grants = mesh.values(peer, Fact.GRANT);
        return unless(mesh.key(peer) == entry.key(), "must have key " + mesh.key(peer))
                .or(() -> unless(names.isEmpty() || names.stream().anyMatch(name -> isCalled(entry, peer, name)),
                        "must call it " + names.stream().map(name -> Step.name(peer, name)).toList()))
                .or(() -> unless(grants.isEmpty() || grants.contains(entry.isApproved() ? 1 : 0)
                        || (entry.isApproved() && scope.approvedLocally.contains(List.of(host, peer))),
                        "the mesh says otherwise about its prefix"));
    }

    /** Of two hosts with one name, one gets a suffix. */
    private boolean isCalled(Trusted entry, int peer, int number) {
        String name = Step.name(peer, number);
        return entry.name().equals(name)
                || (number == Step.SHARED_NAME && scope.sharingName.size() > 1 && entry.name().startsWith(name + "-"));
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
        return !model.earlier.get(host) && !scope.isGuest(host) && at.untrusted.isEmpty() && !at.own.get(other)
                && !at.own.get(peer) && !at.names.containsKey(peer) && !at.names.containsValue(Step.SHARED_NAME)
                && !scope.approvedLocally.contains(List.of(host, peer)) && entry != null
                && entry.key() == model.hosts[other].key;
    }
}
