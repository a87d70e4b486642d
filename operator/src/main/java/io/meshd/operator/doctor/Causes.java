package io.meshd.operator.doctor;

import io.meshd.control.StatusReport;
import io.meshd.protocol.status.WarningCode;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Knows which faults follow from which. The operator corrects the cause, and needs no remedy for its effects. */
final class Causes {

    /** What fails while no packet gets to a peer. */
    private static final Set<Topic> OF_SILENCE = Set.of(Topic.SEEDS, Topic.TUNNELS, Topic.ONE_SIDED_TRUST, Topic.RELAYS,
            Topic.NAT, Topic.ADMINISTRATORS);
    /** What also fails without the internet. */
    private static final Set<Topic> OF_OFFLINE = Set.of(Topic.NAMES, Topic.SEED_ADDRESSES, Topic.STUN, Topic.DHT);
    /** What can only be seen in the packets of peers. */
    private static final Set<Topic> NEED_PEERS = Set.of(Topic.RELAYED, Topic.NETWORKS, Topic.PREFIXES, Topic.CLONED_KEY,
            Topic.SOURCES, Topic.LOSS, Topic.PATH_MTU);

    private Causes() {}

    /** {@code mesh} is null if the daemon does not answer. */
    static void fold(Findings findings, Doctor.@Nullable Mesh mesh) {
        if (findings.hasFailed(Topic.IDENTITY)) {
            findings.fold(Topic.IDENTITY, Set.of(Topic.FINGERPRINT));
        }
        if (findings.hasFailed(Topic.INTERFACE)) {
            findings.fold(Topic.INTERFACE, Set.of(Topic.ROUTES, Topic.MESH_NAMES, Topic.MTU));
        }
        if (findings.hasFailed(Topic.TRUST_FILES)) {
            findings.fold(Topic.TRUST_FILES, Set.of(Topic.TRUST));
        }
        if (mesh != null) {
            foldMesh(findings, mesh);
        }
    }

    private static void foldMesh(Findings findings, Doctor.Mesh mesh) {
        StatusReport status = mesh.snapshot().status();
        boolean isAlone = status.peers().alive() == 0;
        boolean needsForward = status.nat().router() != null && status.nat().router().needsForward();
        findings.fold(Findings.Role.EXPIRED, OF_SILENCE);
        // Only an administrator ends the trust of other peers too.
        if (isAlone && !mesh.administrators().isEmpty()) {
            findings.fold(Findings.Role.DISTRUSTED, OF_SILENCE);
        }
        findings.fold(Findings.Role.TAKEOVER_CLAIMED, Set.of(Topic.ADMINISTRATORS));
        Set<Topic> all = EnumSet.copyOf(OF_SILENCE);
        all.addAll(OF_OFFLINE);
        // Peers stay alive without a default route here, because their packets still arrive.
        if (findings.hasFault(Topic.SEED_ADDRESSES)) {
            findings.fold(Topic.DEFAULT_ROUTE, all);
        }
        if (isAlone && status.peers().configured() > 0) {
            findings.blind(NEED_PEERS, "no peer is connected");
            findings.fold(Findings.Role.PORT_CLOSED, all);
            if (needsForward) {
                findings.fold(Findings.Role.CALLS_DROPPED, OF_SILENCE);
            }
            if (findings.hasFailed(Topic.NAT)) {
                findings.fold(Topic.NAT, all);
            }
        }
        if (needsForward) {
            findings.fold(Topic.NAT, isAlone ? OF_SILENCE : Set.of(Topic.SEEDS, Topic.ADMINISTRATORS));
        }
        if (isAlone) {
            findings.fold(Topic.TUNNELS, Set.of(Topic.SEEDS, Topic.ADMINISTRATORS));
        }
        if (status.nat().mapping().isDependent() && !isAlone) {
            findings.fold(Topic.NAT, Set.of(Topic.RELAYED));
        }
    }

    /** The checks that look at the same thing as a warning of the daemon. */
    static List<Topic> of(WarningCode code) {
        return switch (code) {
            case DISK_FULL, STATE -> List.of(Topic.STATE);
            case CONFIG -> List.of(Topic.CONFIG);
            case OPEN -> List.of(Topic.OPEN_DOOR);
            case TRUST_FILE -> List.of(Topic.TRUST_FILES, Topic.TRUST);
            case INTERFACE -> List.of(Topic.INTERFACE);
            case NETWORK_LOST -> List.of(Topic.RETURN_ROUTE);
            case KERNEL -> List.of(Topic.KERNEL_PATH);
            case DHT -> List.of(Topic.DHT);
            default -> List.of();
        };
    }
}
