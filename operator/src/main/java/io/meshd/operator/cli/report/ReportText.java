package io.meshd.operator.cli.report;

import io.meshd.control.DevicesReport;
import io.meshd.control.PeersReport;
import io.meshd.control.RoutesReport;
import io.meshd.control.SessionsReport;
import io.meshd.control.Texts;
import io.meshd.identity.Prefix;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.LineBreaks;
import io.meshd.operator.cli.common.Paint;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.protocol.PathClass;
import io.meshd.trust.policy.Party;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Formats the reports of the daemon as text. */
final class ReportText {
    private ReportText() {}

    static String peers(PeersReport report, Paint paint, Instant now) {
        if (report.peers().isEmpty()) {
            return "no trusted peers: add one with `meshd trust` or `meshd invite`\n";
        }
        // Scripts count the columns, so only a terminal gets the one with the address.
        boolean hasAddress = paint.columns() > 0;
        TextTable table = new TextTable().row(peerRow(hasAddress, "PEER", "ADDRESS", "STATE", "PATH", "RTT", "LOSS",
                "OWNS", "RECEIVED", "SENT", "LAST SEEN"))
                .leavingOut("SENT", "RECEIVED", "OWNS", "LOSS", "LAST SEEN", "RTT").cutting("PATH", 27)
                .below("PATH", "ADDRESS", "STATE");
        List<PeersReport.Peer> peers = paint.sorted(report.peers(), PeersReport.Peer::name);
        for (PeersReport.Peer peer : peers) {
            PeersReport.Path path = peer.path();
            String name = peer.source() == PeersReport.Source.OPEN || peer.source() == PeersReport.Source.EPHEMERAL
                    ? peer.name() + " (" + Texts.constant(peer.source()) + ")"
                    : peer.name();
            table.row(peerRow(hasAddress, name, address(peer),
                    paint.in(Colour.of(peer.state()), Texts.constant(peer.state())),
                    Texts.path(path.pathClass(), path.endpoint(), path.relay())
                            + (path.kernel() ? ", by the kernel" : ""),
                    Texts.ms(path.rttMs()),
                    Texts.percent(path.loss()), Texts.list(peer.prefixes()), Texts.bytes(peer.rxBytes()),
                    Texts.bytes(peer.txBytes()), Texts.ago(peer.lastSeen(), now)));
        }
        StringBuilder text = new StringBuilder(table.text(paint.columns()));
        peers.stream().filter(peer -> peer.why() != null).forEach(
                peer -> text.append(paint.in(Colour.YELLOW, peer.name() + ": " + peer.why())).append('\n'));
        return text + (report.devices().isEmpty() ? "" : "\n" + devices(report, paint));
    }

    private static String devices(PeersReport report, Paint paint) {
        TextTable table = new TextTable().row("DEVICE", "ADDRESS", "VIA", "GROUPS", "EXPIRES").wrapping("GROUPS")
                .below("EXPIRES", "GROUPS", "VIA");
        paint.sorted(report.devices(), DevicesReport.Device::name).forEach(device -> table.row(device.name(),
                device.prefixes().stream().map(text -> Party.text(Prefix.parse(text).orThrow())).findFirst()
                        .orElse("-"),
                device.homeText(), Texts.list(device.groups()), Objects.toString(device.expires(), "never")));
        return table.text(paint.columns());
    }

    private static String[] peerRow(boolean hasAddress, String name, String address, String... rest) {
        return Stream.concat(hasAddress ? Stream.of(name, address) : Stream.of(name), Stream.of(rest))
                .toArray(String[]::new);
    }

    /** The address of a peer, IPv4 if it has both. For a peer without a single address, its first prefix. */
    private static String address(PeersReport.Peer peer) {
        List<String> own = peer.addresses().isEmpty() ? peer.prefixes() : peer.addresses();
        return Texts.orDash(own.stream().min(Comparator.comparing(address -> address.contains(":"))).orElse(null));
    }

    static String routes(RoutesReport report, Paint paint, Instant now) {
        if (report.routes().isEmpty()) {
            return "no routes: no trusted peer has a prefix\n";
        }
        TextTable table = new TextTable().row("PREFIX", "PEER", "PATH", "INSTALLED", "REASON")
                .leavingOut("PATH", "INSTALLED").wrapping("REASON").below("REASON", "PEER");
        paint.sorted(report.routes(), RoutesReport.Route::peer)
                .forEach(route -> table.row(route.prefix(), route.peer(),
                        route.pathClass() == PathClass.SIGNALING_THEN_DIRECT && paint.columns() > 0
                                ? "punched"
                                : Texts.constant(route.pathClass()),
                        route.installed() ? paint.in(Colour.GREEN, "yes") : paint.in(Colour.YELLOW, "no"),
                        Texts.orDash(route.reason())));
        return table.text(paint.columns());
    }

    static String sessions(SessionsReport report, Paint paint, Instant now) {
        SessionsReport.ByClass by = report.byClass();
        StringBuilder text = new StringBuilder(Texts.count(report.configuredPeers(), "trusted peer") + ", "
                + Texts.count(report.sessions().size(), "session") + ": " + by.direct() + " direct, "
                + by.signalingThenDirect() + " punched, " + by.relay() + " by relay\n");
        for (SessionsReport.Session session : paint.sorted(report.sessions(), SessionsReport.Session::peer)) {
            String first = paint.in(Colour.BOLD, session.peer()) + "  "
                    + Texts.path(session.pathClass(), session.endpoint(), session.relay())
                    + ", established " + Texts.ago(session.establishedAt(), now)
                    + (session.relayCapable() ? ", may relay" : "")
                    + (session.cipher() == null ? "" : ", " + session.cipher())
                    + (session.postQuantum() ? " with post-quantum keys" : "");
            text.append('\n').append(LineBreaks.hanging(first, paint.columns(), 4))
                    .append('\n');
            TextTable table = new TextTable();
            session.candidates().forEach(candidate -> table.row("  " + candidate.endpoint(), candidate.kind(),
                    candidate.state(), Texts.ms(candidate.rttMs()), Texts.percent(candidate.loss())));
            text.append(LineBreaks.text(table.text(), paint.columns()));
        }
        return text.toString();
    }
}
