package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.DecisionSummary;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.PolicyMerge;
import io.meshd.trust.replay.PolicyReplay;
import io.meshd.trust.replay.Replay;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds what the operator must know about the policy. An instance serves one look at the files. */
final class PolicyWarnings {

    private final TrustKeeper keeper;
    private final LocalTrust local;
    private final PolicyCommands commands;

    PolicyWarnings(TrustKeeper keeper, LocalTrust local) {
        this.keeper = keeper;
        this.local = local;
        this.commands = new PolicyCommands(keeper, local);
    }

    List<String> all() {
        LoggedMesh mesh = commands.ruling();
        List<String> warnings = new ArrayList<>(new LimitWarnings(keeper, local).all());
        if (mesh == null) {
            return warnings;
        }
        warnings.addAll(losses(mesh.replay()));
        if (keeper.meshes.isOwn(mesh) && !mesh.equals(keeper.meshes.home())) {
            warnings.add("this host still uses its own rules, names and root certificate, because the mesh that it "
                    + "has joined has no rules. The first rule there replaces them all, and blocks this host's own "
                    + "peers until they are admitted again: take over what you need from "
                    + "`meshd policy show`, and run `meshd allow` on an administrator. "
                    + "`meshd allow all all all` keeps that mesh open");
        }
        Instant upgraded = keeper.memory.upgraded;
        if (!keeper.memory.corrected.isEmpty() && upgraded != null && TrustWarnings.isLately(upgraded, local.now())) {
            warnings.add("the upgrade has closed what an administrator had closed, and a decision at the same time had "
                    + "opened again: " + keeper.memory.corrected
                    + ". See `meshd policy show`; this warning ends after a week");
        }
        if (commands.isAdministrator()) {
            ofAdministrator(mesh.replay(), warnings);
        } else {
            commands.withdrawn().among(local.host().key(), local.host().self().configuredPrefixes()).stream()
                    .limit(TrustWarnings.EACH_MAX)
                    .forEach(prefix -> warnings.add("this host forwards nothing that an administrator has withdrawn of "
                            + prefix + ": run `meshd claim --remove " + prefix
                            + "`, or on an administrator `meshd approve "
                            + name(local.host().key()) + " --prefix " + prefix + "`"));
        }
        return warnings;
    }

    private String name(PublicKey key) {
        Party member = commands.whole().members().stream().filter(one -> key.equals(one.key())).findFirst()
                .orElse(null);
        return member != null ? member.name() : TrustKeeper.name(key, local, keeper.meshes);
    }

    /** The statements of this host that have lost. */
    private List<String> losses(Replay replay) {
        Map<LogEntry, List<PolicyMerge.Loss>> byDecision = replay.policy().losses()
                .filter(loss -> loss.entry().author().equals(local.host().key())
                        && loss.causes().stream()
                                .anyMatch(cause -> TrustWarnings.isLately(cause.received(), local.now())))
                .collect(Collectors.groupingBy(PolicyMerge.Loss::entry, LinkedHashMap::new, Collectors.toList()));
        return List.copyOf(byDecision.values()).reversed().stream().limit(TrustWarnings.EACH_MAX).map(losses -> {
            Policy lost = new Policy(losses.stream().map(PolicyMerge.Loss::statement).toList());
            LogEntry winner = losses.stream().flatMap(loss -> loss.causes().stream())
                    .filter(cause -> !cause.equals(losses.getFirst().entry())).findFirst().orElseThrow();
            return "a decision of " + name(winner.author()) + " at the same time overruled that of this host, so "
                    + (lost.isClosed()
                            ? "\"default allow\""
                            : DecisionSummary.text(List.copyOf(lost.statements()), this::name))
                    + " is not in force: see " + winner.decision().id()
                    + " in `meshd decisions`, and repeat yours if you "
                    + "still want it";
        }).toList();
    }

    private void ofAdministrator(Replay replay, List<String> warnings) {
        Policy policy = replay.policy().statements();
        keeper.meshes.deciding().stream().flatMap(mesh -> Edits.withdrawn(mesh, local.host().facts()).stream())
                .limit(TrustWarnings.EACH_MAX)
                .forEach(prefix -> warnings.add(!local.host().self().configuredPrefixes().contains(prefix)
                        ? "another administrator has withdrawn " + prefix
                                + " behind a device of this host: to open it, run `meshd approve "
                                + name(local.host().key()) + " --prefix " + prefix + "` there"
                        : "the configuration claims " + prefix
                                + ", which a later decision has withdrawn, so nobody reaches it: run `meshd claim "
                                + prefix
                                + "`, or the same with --remove"));
        replay.policy().displacedDevices().stream().limit(TrustWarnings.EACH_MAX)
                .forEach(device -> warnings.add("a device at " + name(device.home()) + " is called " + device.name()
                        + ", because another got its name at the same time: run `meshd rename " + device.name()
                        + " NAME`"));
        List<PublicKey> earlier = commands.earlierHosts();
        if (policy.isClosed() && !earlier.isEmpty()) {
            warnings.add("the policy does not protect "
                    + TrustText.names(earlier.stream().map(key -> TrustKeeper.name(key, local, keeper.meshes)).toList())
                    + ", where an earlier version of meshd runs: upgrade it");
        }
        replay.entries().reversed().stream()
                .filter(entry -> entry.change() instanceof Change.Amend amend
                        && amend.form() != Change.Amend.Form.RESTATED)
                .limit(1).filter(entry -> replay.effect(entry) == Replay.Effect.ON_HOLD)
                .forEach(entry -> warnings.add("what " + name(entry.author())
                        + " added to the policy is void, because a "
                        + "thief may have added it: see `meshd decisions`, and run `meshd policy apply FILE` "
                        + "or `meshd allow`"));
        policy.groups().stream().filter(policy.names()::containsKey).limit(TrustWarnings.EACH_MAX)
                .forEach(word -> warnings.add("administrators have made both a group and a name " + word
                        + " at the same "
                        + "time. Commands mean the group, unless you write name:" + word + ": remove one of the two"));
    }

    /** In words, what version 0.2.0 allows by the same decisions, and this one does not; mostly empty. */
    String corrections() {
        LoggedMesh mesh = commands.ruling();
        if (mesh == null) {
            return "";
        }
        PolicyReplay replay = mesh.replay().policy();
        Policy earlier = replay.asEarlier();
        List<Statement> closed = earlier.minus(replay.statements()).stream().filter(Statement::givesAccess).toList();
        return Stream.concat(
                Stream.of(replay.statements().isClosed() && !earlier.isClosed() ? "\"default allow\"" : "",
                        DecisionSummary.text(closed, this::name)),
                mesh.replay().restricted().stream().limit(TrustWarnings.EACH_MAX)
                        .map(key -> "a later expiry or a network of " + name(key)))
                .filter(text -> !text.isEmpty()).collect(Collectors.joining(", "));
    }
}
