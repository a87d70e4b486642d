package io.meshd.operator.cli.report;

import io.meshd.config.files.Home;
import io.meshd.config.files.HomeCommands;
import io.meshd.config.files.ShellText;
import io.meshd.control.DhtReport;
import io.meshd.control.Overview;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.control.services.AppReport;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.Paint;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.operator.cli.trust.ExceptionText;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.trust.GrantLimits;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Formats {@code status}. A terminal gets the few rows that people need; scripts get all rows that have a value. */
final class StatusText {
    private static final Set<String> DETAILS = Set.of("peer id", "interface", "names", "listen port", "public", "nat",
            "dht", "routes", "home", "config");

    private StatusText() {}

    static String summary(StatusReport report, Paint paint, Instant now) {
        return text(report, paint, now, false);
    }

    static String all(StatusReport report, Paint paint, Instant now) {
        return text(report, paint, now, true);
    }

    private static String text(StatusReport report, Paint paint, Instant now, boolean isAll) {
        TextTable table = new TextTable().wrapping(1);
        rows(report, paint, now).forEach((label, value) -> {
            boolean isDetail = DETAILS.contains(label) && !(label.equals("names") && report.node().namesUnregistered());
            if (!value.equals("-") && (isAll || paint.columns() == 0 || !isDetail)) {
                table.row(label, value);
            }
        });
        StringBuilder text = new StringBuilder(OverviewText.of(report, paint, now)).append(table.text(paint.columns()));
        if (!report.seeds().isEmpty() && (isAll || isAlone(report))) {
            text.append('\n').append(seeds(report, now).text(paint.columns()));
        }
        if (report.peers().configured() == 0) {
            text.append("no peers yet: run `meshd invite` to add a host, or `meshd join TOKEN` to join a mesh\n");
        } else if (!missing(report).isEmpty()) {
            text.append("to see why a peer is not reached: `meshd why ")
                    .append(ShellText.word(missing(report).getFirst())).append("`\n");
        }
        text.append(ExceptionText.of(report.exceptions()));
        report.notes().forEach(note -> text.append("note: ").append(note).append('\n'));
        report.warnings().forEach(warning -> text.append(paint.in(Colour.YELLOW, "warning: " + warning)).append('\n'));
        for (StatusReport further : report.networks()) {
            String name = Objects.requireNonNull(further.network());
            text.append('\n').append(paint.in(Colour.BOLD, "NETWORK " + name)).append('\n')
                    .append(new HomeCommands(Home.system().network(name), null)
                            .inResult(text(further, paint, now, isAll)));
        }
        return text.toString();
    }

    private static Map<String, String> rows(StatusReport report, Paint paint, Instant now) {
        StatusReport.Node node = report.node();
        StatusReport.Userspace userspace = node.userspace();
        Map<String, String> rows = new LinkedHashMap<>();
        rows.put("host", paint.in(Colour.BOLD, node.name()) + " in network " + node.networkId()
                + (node.ephemeral() ? ", ephemeral" : ""));
        rows.put("phase", phase(report, paint));
        rows.put("peer id", node.peerId());
        rows.put("interface", userspace == null
                ? Texts.orDash(node.interfaceName())
                : userspace.wireguardApp() == null ? "none, in user space" : "the WireGuard app");
        rows.put("addresses", Texts.list(node.addresses()));
        rows.put("names", node.domain() == null
                ? "-"
                : "peers are in the DNS domain ." + node.domain()
                        + (node.namesUnregistered() ? ", unknown to programs: no own /etc/hosts" : ""));
        rows.put("listen port", Integer.toString(node.listenPort()));
        List<String> outside = report.publicEndpoints().stream().filter(StatusText::isPublic).toList();
        rows.put("public", Texts.list(outside));
        rows.put("nat", Texts.constant(report.nat().mapping()).replace('_', ' ')
                + (report.nat().mapping() == MappingBehaviour.NONE && outside.isEmpty()
                        ? " towards the present peers"
                        : "")
                + (report.nat().portMapped() ? ", port mapped" : ""));
        rows.put("dht", Optional.ofNullable(report.nat().dht()).map(DhtReport::meaning).orElse("-"));
        rows.put("peers", peers(report.peers()));
        rows.put("routes", report.routes().installed() + " installed of " + report.routes().total());
        rows.put("home", Texts.orDash(report.files().home()));
        rows.put("config", Texts.orDash(report.files().configPath()));
        if (userspace != null) {
            rows.put("WireGuard app", app(userspace.wireguardApp(), now));
            rows.put("proxy", userspace.proxyPort() == 0 ? "-" : "127.0.0.1:" + userspace.proxyPort());
            rows.put("forwarded", Texts.list(userspace.forwarded()));
            rows.put("exposed", Texts.list(userspace.exposed()));
        }
        return rows;
    }

    private static String app(@Nullable AppReport app, Instant now) {
        if (app == null || !app.connected()) {
            return app == null ? "-" : "not connected";
        }
        return "connected, its file is " + (app.current() ? "current" : "outdated") + ", last handshake "
                + Texts.ago(app.lastHandshake(), now)
                + (app.otherLans().isEmpty()
                        ? ""
                        : "; does not route " + Texts.list(app.otherLans())
                                + ": `meshd wireguard-app --out mesh.conf` says why");
    }

    private static String phase(StatusReport report, Paint paint) {
        Colour colour = switch (report.daemon().phase()) {
            case STARTING -> Colour.YELLOW;
            case RUNNING -> Colour.GREEN;
            case STOPPING -> Colour.RED;
        };
        return paint.in(colour, Texts.constant(report.daemon().phase())) + ", pid " + report.daemon().pid()
                + ", up " + Texts.duration(report.uptimeSeconds()) + ", version " + report.daemon().version();
    }

    private static String peers(StatusReport.PeerCounts peers) {
        return peers.alive() + " alive of " + peers.configured() + " trusted: " + peers.direct() + " direct, "
                + peers.signalingThenDirect() + " punched, " + peers.relay() + " by relay"
                + (peers.kernel() == 0 ? "" : "; " + peers.kernel() + " carried by the kernel");
    }

    /** Peers in the same LAN report the private address at which they see this host. */
    private static boolean isPublic(String endpoint) {
        InetSocketAddress address = HostPort.parseEndpoint(endpoint);
        return address != null && !GrantLimits.isNearPrivate(Prefix.host(IpAddress.of(address.getAddress())));
    }

    private static boolean isAlone(StatusReport report) {
        Overview overview = report.overview();
        return overview == null ? report.peers().alive() == 0 : overview.reached().isEmpty();
    }

    private static List<String> missing(StatusReport report) {
        Overview overview = report.overview();
        return overview == null ? List.of() : overview.notReached().stream().map(Overview.Missing::name).toList();
    }

    private static TextTable seeds(StatusReport report, Instant now) {
        TextTable seeds = new TextTable().row("SEED", "FROM", "PEER", "STATE", "LAST TRIED", "ERROR")
                .leavingOut("FROM", "LAST TRIED", "PEER").wrapping("ERROR").below("ERROR");
        report.seeds().forEach(seed -> seeds.row(seed.address(), seed.source(), Texts.orDash(seed.peer()),
                state(seed, report), Texts.ago(seed.lastAttempt(), now), Texts.orDash(seed.lastError())));
        return seeds;
    }

    /** A session outlasts its peer by minutes. */
    private static String state(StatusReport.Seed seed, StatusReport report) {
        return seed.state().equals("connected") && seed.peer() != null && missing(report).contains(seed.peer())
                ? "silent"
                : seed.state();
    }
}
