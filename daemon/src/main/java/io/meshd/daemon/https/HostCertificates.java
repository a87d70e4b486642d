package io.meshd.daemon.https;

import io.meshd.config.files.FileException;
import io.meshd.control.ControlException;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.NodeLink;
import io.meshd.daemon.core.Snapshot;
import io.meshd.daemon.trust.TrustService;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.CertificateCommands;
import io.meshd.trust.certificates.CertificateRequests;
import io.meshd.trust.replay.RootChoice;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gets the certificates of this host from the administrators, and on one of these issues them. One thread at a time. */
final class HostCertificates {

    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");

    final CertificateFiles files;
    private final CertificateRequests requests;
    private final TrustService trust;
    private final NodeLink node;
    private final DaemonContext context;
    private @Nullable String unsaved;

    HostCertificates(DaemonContext context, TrustService trust, NodeLink node) {
        this.files = new CertificateFiles(context.home().certificates());
        this.requests = new CertificateRequests(files);
        this.trust = trust;
        this.node = node;
        this.context = context;
    }

    void beginMeshIfAlone() {
        try {
            trust.beginMeshIfAlone();
        } catch (ControlException e) {
            context.log().event(WarningCode.HTTPS, "cannot issue certificates: " + e.getMessage(),
                    Duration.ofMinutes(10));
        }
    }

    /** Asks for those of these names that are due. */
    void renew(Snapshot now, Set<String> names) {
        PublicKey self = now.identity().publicKey();
        RootChoice choice = now.map().certificates();
        Instant time = context.clock().instant();
        List<PublicKey> issuers = names.stream().anyMatch(name -> requests.isDue(name, choice.root(), time))
                ? Stream.concat(Stream.of(self), node.helpers().stream().map(NodeRecord::node))
                        .filter(choice.administrators()::contains).sorted().toList()
                : List.of();
        for (CertificateRequests.Request request : requests.poll(context.bootClock().bootNanos(), time,
                new CertificateRequests.Situation(choice.root(), names, issuers))) {
            if (request.issuer().equals(self)) {
                take(self, issue(now, self, request.frame()));
            } else {
                node.tell(request.issuer(), request.frame());
            }
        }
    }

    Frame.CertificateTold issue(Snapshot now, PublicKey host, Frame.CertificateAsked asked) {
        if (!now.map().isAdministrator()) {
            return CertificateCommands.refusal(asked, Frame.CertificateTold.Outcome.REFUSED);
        }
        try {
            TrustService.Work<Frame.CertificateTold> work = (keeper, local) -> new CertificateCommands(keeper, local)
                    .issue(host, asked, new SecureRandom());
            Frame.CertificateTold told = asked.root() == 0 ? trust.command(work) : trust.ask(work);
            if (told.outcome() == Frame.CertificateTold.Outcome.ISSUED) {
                LOG.log(System.Logger.Level.INFO, "issued a certificate for {0}", asked.name());
            }
            return told;
        } catch (ControlException e) {
            context.log().event(WarningCode.HTTPS, "cannot issue certificates: " + e.getMessage(),
                    Duration.ofMinutes(10));
            return CertificateCommands.refusal(asked, Frame.CertificateTold.Outcome.REFUSED);
        }
    }

    void take(PublicKey issuer, Frame.CertificateTold told) {
        try {
            requests.handle(issuer, told, context.clock().instant());
            unsaved = null;
        } catch (IOException e) {
            unsaved = FileException.line(e);
        }
    }

    @Nullable
    String problem(Snapshot now, String name) {
        String problem = requests.problem(name, context.clock().instant(),
                key -> key.equals(now.identity().publicKey()) ? now.config().node().name() : context.log().name(key));
        return problem == null || unsaved == null ? problem : "cannot save the certificate of " + name + ": " + unsaved;
    }
}
