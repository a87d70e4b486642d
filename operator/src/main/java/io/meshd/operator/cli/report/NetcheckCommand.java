package io.meshd.operator.cli.report;

import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.DhtReport;
import io.meshd.control.NetcheckReport;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Paint;
import io.meshd.operator.cli.common.TextTable;
import java.io.IOException;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** Shows how the daemon sees the network now, and how other hosts can reach this one. */
public final class NetcheckCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSpec.of("netcheck", "Test the network now: addresses, NAT, port mapping, relays.")
                .saying("The daemon asks STUN servers, peers and routers, and waits up to three seconds for their answers.",
                        "If the DHT is on, it also writes a value there and reads it back, which can take half a minute.")
                .reporting()
                .example("meshd netcheck", "how other hosts can reach this one")
                .example("meshd netcheck --json", "the same as JSON");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        JsonNode report = invocation.daemon().report("netcheck");
        if (asJson) {
            invocation.json(report);
        } else {
            invocation.text(text(ControlClient.read(report, NetcheckReport.class), invocation.paint()));
        }
        return ExitStatus.DONE;
    }

    private static String text(NetcheckReport report, Paint paint) {
        StringBuilder text = new StringBuilder();
        for (NetcheckReport.Family family : report.families()) {
            text.append(family(family, paint));
        }
        text.append("\nNATs and firewalls on the way keep an idle path for at least ")
                .append(Texts.duration(report.bindingLifetimeSeconds())).append(".\n");
        text.append(title("SEEN FROM OUTSIDE", paint));
        TextTable seen = new TextTable();
        report.publicEndpoints().forEach(endpoint -> seen.row("  " + endpoint.endpoint(), endpoint.kind(), "by "
                + Texts.list(paint.sorted(endpoint.seenBy(), NetcheckReport.Observer::name).stream()
                        .map(NetcheckReport.Observer::name).distinct().toList()),
                Texts.duration(endpoint.ageSeconds()) + " ago"));
        text.append(orNobody(seen, report.publicEndpoints().isEmpty(), "nobody has seen this host yet"));
        text.append(title("PORT MAPPING", paint)).append(portMapping(report.portMapping()));
        text.append(title("STUN SERVERS", paint));
        TextTable servers = new TextTable();
        report.stunServers().forEach(server -> servers.row("  " + server.server(), Texts.orDash(server.address()),
                server.error() == null ? Texts.ms(server.rttMs()) : server.error()));
        text.append(orNobody(servers, report.stunServers().isEmpty(), "none configured: peers tell where they see this "
                + "host"));
        DhtReport dht = report.dht();
        if (dht != null) {
            text.append(title("DHT", paint)).append(dht(dht));
        }
        text.append(title("RELAYS", paint));
        TextTable relays = new TextTable();
        paint.sorted(report.relays(), NetcheckReport.Relay::relay)
                .forEach(relay -> relays.row("  " + relay.relay(), relay.usable() ? "usable" : "not usable",
                        relay.reason() == null ? Texts.ms(relay.rttMs()) : relay.reason()));
        text.append(
                orNobody(relays, report.relays().isEmpty(),
                        "none: `meshd trust NAME --add --relay` uses a peer as one"));
        text.append(title("PATHS", paint));
        TextTable paths = new TextTable();
        paint.sorted(report.paths(), path -> path.peer())
                .forEach(path -> paths.row("  " + path.peer(), path.path(), "packets of up to "
                        + Texts.count(path.mtuBytes(), "byte")));
        return text.append(orNobody(paths, report.paths().isEmpty(), "no session")).toString();
    }

    private static String dht(DhtReport dht) {
        DhtReport.Check check = dht.check();
        if (check == null) {
            return "  " + dht.meaning()
                    + (dht.state() == DhtReport.State.OFF
                            ? ": `meshd dht on` lets hosts find each other without a public one"
                            : "")
                    + "\n";
        }
        return "  " + dht.meaning() + "\n  " + (check.readBack()
                ? "a value was written to " + Texts.count(check.written(), "node") + " and read back in "
                        + Texts.ms((double) check.tookMs())
                : check.written() == 0
                        ? "no value could be written"
                        : "a value was written to " + Texts.count(check.written(), "node")
                                + ", but not read back: try again")
                + "\n  " + Texts.count(dht.nodes(), "node") + " remembered, " + Texts.bytes(dht.bytes())
                + " sent and received"
                + (dht.outside().isEmpty() ? "" : "; they see this host at " + Texts.list(dht.outside())) + "\n";
    }

    private static String title(String text, Paint paint) {
        return "\n" + paint.in(Colour.BOLD, text) + "\n";
    }

    private static String orNobody(TextTable table, boolean isEmpty, String nobody) {
        return isEmpty ? "  " + nobody + "\n" : table.text();
    }

    private static String family(NetcheckReport.Family family, Paint paint) {
        String name = family.family().equals("ipv4") ? "IPv4" : "IPv6";
        String route = !family.defaultRoute()
                ? "no default route"
                : family.router() == null
                        ? "default route without router"
                        : "default route via " + family.router() + " from " + family.source();
        String state = family.usable() ? paint.in(Colour.GREEN, "usable") : paint.in(Colour.YELLOW, "not usable");
        StringBuilder text = new StringBuilder(paint.in(Colour.BOLD, name)).append("  ").append(state)
                .append(family.problem() == null ? "" : ": " + family.problem()).append(", ").append(route)
                .append('\n').append("  addresses  ").append(Texts.list(family.addresses())).append('\n');
        if (family.usable()) {
            NetcheckReport.Nat nat = family.nat();
            text.append("  NAT        mapping ").append(Texts.constant(nat.mapping()).replace('_', ' '))
                    .append(", filtering ").append(nat.filtering().replace('_', ' '))
                    .append(nat.ports().isEmpty()
                            ? ""
                            : ", outside ports " + nat.ports().stream().map(String::valueOf)
                                    .collect(Collectors.joining(", ")))
                    .append('\n').append("             ").append(nat.meaning()).append('\n');
        }
        return text.toString();
    }

    private static String portMapping(NetcheckReport.PortMapping mapping) {
        if (!mapping.enabled()) {
            return "  off: nat.port_mapping is false\n";
        }
        TextTable table = new TextTable();
        mapping.mappings().forEach(one -> table.row("  " + one.external(), one.protocol() + " at " + one.router(),
                (one.confirmed() ? "confirmed by a peer" : "not confirmed by a peer yet")
                        + (one.isPublic() ? "" : ", behind another NAT")
                        + (one.lifetimeSeconds() == null
                                ? ""
                                : ", for another "
                                        + Texts.duration(one.lifetimeSeconds()))));
        mapping.attempts().forEach(attempt -> table.row("  " + attempt.protocol() + " at " + attempt.router(),
                attempt.answer()));
        return orNobody(table, mapping.mappings().isEmpty() && mapping.attempts().isEmpty(), "no router to ask");
    }
}
