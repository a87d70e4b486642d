package io.meshd.trust;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Frame.CertificateTold.Outcome;
import io.meshd.trust.certificates.CertificateKey;
import io.meshd.trust.certificates.LeafCertificate;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.log.Authority;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.RootChoice;
import io.meshd.trust.replay.Roster;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What an administrator does for certificates. An instance serves one command, after {@link TrustKeeper#look}. */
public final class CertificateCommands {

    /** Less than a certificate is backdated, and more than between two clocks that are a day wrong each. */
    private static final Duration CLOCKS_APART_MAX = Duration.ofHours(60);

    private final Identity identity;
    private final LocalTrust local;
    private final PolicyCommands policy;
    private final LogChoice logs;

    public CertificateCommands(TrustKeeper keeper, LocalTrust local) {
        this.identity = keeper.identity;
        this.local = local;
        this.logs = keeper.meshes.choice;
        this.policy = new PolicyCommands(keeper, local);
    }

    /** That of the mesh whose names this host uses. */
    RootChoice choice() {
        LoggedMesh mesh = policy.ruling();
        return mesh == null
                ? RootChoice.NONE
                : RootChoice.of(mesh.replay()).after(logs.relatives(mesh).map(LoggedMesh::replay));
    }

    /** A host whose only peers are its devices begins a mesh for their sake, as with its first invitation. */
    public static boolean beginMesh(TrustKeeper keeper, LocalTrust local) throws DecisionRefused {
        boolean begins = keeper.meshes.home() == null && local.members().isEmpty();
        if (begins) {
            Founding.beginOwn(keeper, local);
        }
        return begins;
    }

    /** Makes a root for this host's domain. */
    public MeshRoot newRoot(RandomGenerator random) throws DecisionRefused {
        policy.requireAdministrator();
        LoggedMesh mesh = Objects.requireNonNull(policy.ruling());
        CertificateKey issuer = CertificateKey.generate(random);
        MeshRoot root = MeshRoot.create(local.host().domain(), local.now(), issuer, random);
        mesh.decide(new Change.NewRoot(root), local.now());
        give(mesh, root, issuer, mesh.roster().administrators());
        return root;
    }

    /** Answers a host, and makes the root if neither knows one. */
    public Frame.CertificateTold issue(PublicKey host, Frame.CertificateAsked asked, RandomGenerator random)
            throws DecisionRefused {
        LoggedMesh mesh = policy.ruling();
        if (mesh == null || !policy.isAdministrator() || !mesh.roster().isComplete()
                || !CertificateKey.isPoint(asked.key())) {
            return refusal(asked, Outcome.REFUSED);
        }
        Roster.Host member = mesh.roster().host(host);
        if (member == null || !member.isIn() || member.admitted().isExpired(local.now())
                || !policy.present().namesOf(host).contains(asked.name())) {
            return refusal(asked, Outcome.OTHER_OWNER);
        }
        if (Math.abs(asked.seconds() - local.now().getEpochSecond()) > CLOCKS_APART_MAX.toSeconds()) {
            return refusal(asked, Outcome.OTHER_TIME);
        }
        MeshRoot root = choice().root();
        if (asked.root() != 0 && (root == null || root.id() != asked.root())) {
            return refusal(asked, Outcome.OTHER_ROOT);
        }
        root = root == null ? newRoot(random) : root;
        CertificateKey issuer = issuerKey(mesh, root);
        Instant made = local.now().truncatedTo(ChronoUnit.SECONDS);
        return issuer == null
                ? refusal(asked, Outcome.NO_KEY)
                : new Frame.CertificateTold(asked.name(), Outcome.ISSUED, made.getEpochSecond(),
                        new LeafCertificate(root, asked.name(), asked.key(), made).signedBy(issuer));
    }

    public static Frame.CertificateTold refusal(Frame.CertificateAsked asked, Outcome outcome) {
        return new Frame.CertificateTold(asked.name(), outcome, 0, Bytes.EMPTY);
    }

    /** Gives the issuer's key to those of these hosts that lack it, if this host has it. */
    void share(LoggedMesh mesh, Collection<PublicKey> administrators) throws DecisionRefused {
        MeshRoot root = RootChoice.of(mesh.replay()).root();
        if (root == null) {
            return;
        }
        List<PublicKey> lacking = administrators.stream()
                .filter(one -> !local.isUntrusted(one) && given(mesh, root, one)
                        .noneMatch(entry -> entry.author().equals(identity.publicKey())
                                || mesh.replay().standing(entry) == Authority.Standing.COUNTS))
                .toList();
        CertificateKey issuer = lacking.isEmpty() ? null : issuerKey(mesh, root);
        if (issuer != null) {
            give(mesh, root, issuer, lacking);
        }
    }

    private void give(LoggedMesh mesh, MeshRoot root, CertificateKey issuer, Collection<PublicKey> administrators)
            throws DecisionRefused {
        for (PublicKey one : administrators) {
            Bytes wrapped = local.isUntrusted(one) ? null : issuer.wrap(identity, one);
            if (wrapped != null) {
                mesh.decide(new Change.IssuerKey(root.id(), one, wrapped), local.now());
            }
        }
    }

    private @Nullable CertificateKey issuerKey(LoggedMesh mesh, MeshRoot root) {
        return given(mesh, root, identity.publicKey())
                .map(entry -> CertificateKey.unwrap(((Change.IssuerKey) entry.change()).wrapped(), entry.author(),
                        identity, root.issuerKey()))
                .filter(Objects::nonNull).findFirst().orElse(null);
    }

    private static Stream<LogEntry> given(LoggedMesh mesh, MeshRoot root, PublicKey administrator) {
        long id = root.id();
        return mesh.replay().entries().stream().filter(entry -> entry.change() instanceof Change.IssuerKey key
                && key.root() == id && key.administrator().equals(administrator));
    }
}
