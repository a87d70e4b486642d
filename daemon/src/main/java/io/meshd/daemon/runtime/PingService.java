package io.meshd.daemon.runtime;

import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DevicesReport;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.control.Texts;
import io.meshd.control.WhyReport;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.PeerLookup;
import io.meshd.daemon.packets.Pings;
import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.netio.BootClock;
import io.meshd.node.NeighbourView;
import io.meshd.node.diagnosis.Cause;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Answers {@code meshd ping} and {@code meshd why} with echoes inside the session. Thread-safe. */
final class PingService implements Part {
    /** The payload of {@code ping}: 56 bytes. */
    private static final int ECHO_BYTES = 56;

    private final BootClock clock;
    private final PeerLookup lookup;
    private final NodeReports reports;
    private final Pings pings = new Pings();

    PingService(BootClock clock, PeerLookup lookup, NodeReports reports) {
        this.clock = clock;
        this.lookup = lookup;
        this.reports = reports;
    }

    /** Node thread. */
    void replied(PublicKey peer, Frame.EchoReply reply, Endpoint via) {
        pings.replied(peer, reply, via, clock.bootNanos());
    }

    /** Tells how a peer is reached. An idle one is pinged first, because this host has not looked for its paths. */
    WhyReport why(String target) throws ControlException, InterruptedException {
        WhyReport report = reports.why(target);
        PublicKey key = report.peerId() == null ? null : PublicKey.ofPeerId(report.peerId());
        if (key == null || !report.verdict().cause().equals(Cause.IDLE.label())) {
            return report;
        }
        PingReport.Reply _ = echo(key, ThreadLocalRandom.current().nextInt(), 0,
                (int) ControlRequest.Why.ANSWER_MAX.toMillis());
        return reports.why(target);
    }

    PingReport ping(PingRequest request) throws ControlException, InterruptedException {
        String meant = lookup.resolved(request.target());
        NeighbourView target = reports
                .ask((node, reportBuilder) -> lookup.find(node.neighbours(reportBuilder.nowNanos()), meant));
        PublicKey key = target == null ? null : target.grant().key();
        DevicesReport.Device device = reports.devices().remote(meant);
        if (target == null) {
            throw device == null
                    ? lookup.noPeer(request.target())
                    : new ControlException(ControlException.Code.NOT_FOUND, device.name() + " is a WireGuard device of "
                            + device.via() + ", and only answers ping(8): it has " + Texts.list(device.prefixes()));
        }
        if (key == null) {
            throw new ControlException(ControlException.Code.NOT_FOUND,
                    target.grant().name() + " is a WireGuard device, which only answers ping(8)");
        }
        int id = ThreadLocalRandom.current().nextInt();
        List<PingReport.Reply> replies = new ArrayList<>();
        for (int i = 0; i < request.count(); i++) {
            long begun = clock.bootNanos();
            PingReport.Reply reply = echo(key, id, request.firstSeq() + i, request.waitMs());
            if (reply != null) {
                replies.add(reply);
            }
            long restMillis = request.intervalMs() - (clock.bootNanos() - begun) / 1_000_000;
            if (i + 1 < request.count() && restMillis > 0) {
                TimeUnit.MILLISECONDS.sleep(restMillis);
            }
        }
        return new PingReport(request.target(), target.grant().name(), replies, request.count(), replies.size());
    }

    private PingReport.@Nullable Reply echo(PublicKey key, int id, int sequence, int waitMillis)
            throws InterruptedException, ControlException {
        CompletableFuture<Pings.Reply> answer = pings.expect(key, id, sequence);
        try {
            long sent = clock.bootNanos();
            reports.ask((node, reportBuilder) -> node.echo(reportBuilder.nowNanos(), key, id, sequence,
                    Bytes.copyOf(new byte[ECHO_BYTES])));
            Pings.Reply reply = answer.get(waitMillis, TimeUnit.MILLISECONDS);
            double rttMillis = (reply.atNanos() - sent) / 1e6;
            return reports.ask((node, reportBuilder) -> reportBuilder.reply(sequence, rttMillis, reply.via(),
                    node.neighbours(reportBuilder.nowNanos()).stream().filter(view -> view.grant().isNode(key))
                            .findFirst()
                            .orElse(null)));
        } catch (TimeoutException _) {
            return null;
        } catch (ExecutionException e) {
            throw new IllegalStateException("an echo failed", e);
        } finally {
            pings.forget(key, id, sequence);
        }
    }
}
