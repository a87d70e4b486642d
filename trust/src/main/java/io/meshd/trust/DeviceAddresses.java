package io.meshd.trust;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.NodeRecord;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Parties;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.util.List;
import java.util.stream.Stream;

/**
 * Grants an administrator again the addresses of its devices that it has withdrawn itself.
 *
 * <p>Its daemon withdraws a block of addresses when the last device in it is gone. After a restore, that decision can
 * arrive when another device has the block. It wins against concurrent grants, in all versions, so only a later grant
 * helps.
 */
final class DeviceAddresses {
    private final LocalTrust local;
    private final Replay replay;

    private DeviceAddresses(LocalTrust local, Replay replay) {
        this.local = local;
        this.replay = replay;
    }

    static void grantAgain(Meshes meshes, LocalTrust local) throws DecisionRefused {
        for (Mesh mesh : meshes.deciding()) {
            Roster.Host host = mesh.roster().host(local.host().key());
            if (host != null && mesh instanceof LoggedMesh logged && mesh.roster().isComplete()) {
                Facts granted = host.facts(local.host().ranges());
                List<Prefix> prefixes = new DeviceAddresses(local, logged.replay()).wanted(granted.prefixes());
                if (!prefixes.equals(granted.prefixes()) && prefixes.size() <= NodeRecord.PREFIXES_MAX) {
                    mesh.decide(new Change.Grant(local.host().key(), prefixes, granted.relay()), local.now());
                }
            }
        }
    }

    private List<Prefix> wanted(List<Prefix> granted) {
        ThisHost host = local.host();
        List<Prefix> missing = host.facts().prefixes().stream().filter(prefix -> !granted.contains(prefix)
                && !host.self().configuredPrefixes().contains(prefix) && isWithdrawnByMistake(prefix)).toList();
        // A named prefix replaces the derived address of its family.
        Stream<Prefix> derived = host.ranges().of(host.key()).stream().map(Prefix::host)
                .filter(host.facts().prefixes()::contains);
        return missing.isEmpty()
                ? granted
                : Stream.of(derived, granted.stream(), missing.stream()).flatMap(part -> part).distinct().toList();
    }

    private boolean isWithdrawnByMistake(Prefix prefix) {
        PublicKey self = local.host().key();
        List<Statement.Device> devices = replay.policy().statements().all(Statement.Device.class).stream()
                .filter(device -> local.renewals().present(device.home()).equals(self) && !device.isExpired(local.now())
                        && device.prefixes().stream().anyMatch(own -> Parties.contains(prefix, own)))
                .toList();
        List<LogEntry> withdrawals = devices.isEmpty() ? List.of() : withdrawals(prefix);
        // The operator may have taken a network from a device on purpose. A block only follows the devices.
        return !withdrawals.isEmpty() && withdrawals.stream()
                .allMatch(withdrawal -> local.renewals().present(withdrawal.author()).equals(self)
                        && (replay.isInRanges(prefix) || devices.stream().anyMatch(one -> !knows(withdrawal, one))));
    }

    /** The grants that have taken a prefix from this host, and that no grant of it has followed. */
    private List<LogEntry> withdrawals(Prefix prefix) {
        List<LogEntry> all = replay.about(local.host().key());
        List<LogEntry> giving = all.stream().filter(entry -> switch (entry.change()) {
            case Change.Grant grant -> grant.prefixes().contains(prefix);
            case Change.Admit admit -> admit.facts().prefixes().contains(prefix);
            default -> false;
        }).toList();
        List<LogEntry> lacking = all.stream()
                .filter(entry -> entry.change() instanceof Change.Grant grant && !grant.prefixes().contains(prefix)
                        && giving.stream().noneMatch(later -> later.knows(entry))
                        && giving.stream().anyMatch(entry::knows))
                .toList();
        // Each grant repeats all prefixes, so only the first one without this prefix has withdrawn it.
        return lacking.stream()
                .filter(entry -> lacking.stream().noneMatch(first -> !first.equals(entry) && entry.knows(first)))
                .toList();
    }

    private boolean knows(LogEntry decision, Statement.Device device) {
        return replay.entries().stream()
                .anyMatch(entry -> entry.change() instanceof Change.Amend amend && amend.added().stream()
                        .anyMatch(one -> one instanceof Statement.Device added && added.key().equals(device.key()))
                        && decision.knows(entry));
    }
}
