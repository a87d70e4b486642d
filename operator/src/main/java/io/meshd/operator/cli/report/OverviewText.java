package io.meshd.operator.cli.report;

import io.meshd.control.Overview;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.Paint;
import io.meshd.operator.cli.common.TextTable;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats the first lines of {@code status}: what matters now. */
final class OverviewText {
    /** More names would hide the lines below. */
    private static final int NAMES_MAX = 10;

    private OverviewText() {}

    /** The lines, and an empty one; nothing if there is nothing to say. */
    static String of(StatusReport report, Paint paint, Instant now) {
        Overview overview = report.overview();
        if (overview == null) {
            return "";
        }
        TextTable table = new TextTable().wrapping(1);
        if (!overview.reached().isEmpty()) {
            table.row("reached", names(overview.reached(), paint, Colour.GREEN));
        }
        if (!overview.notReached().isEmpty()) {
            table.row("not reached", names(overview.notReached().stream().map(peer -> peer.name() + " ("
                    + (peer.lastSeen() == null
                            ? "not seen since meshd started"
                            : "seen " + Texts.ago(peer.lastSeen(), now))
                    + ")")
                    .toList(), paint, Colour.RED));
        }
        if (!overview.devices().isEmpty()) {
            table.row("devices", names(overview.devices().stream().map(device -> device.name() + " via " + device.via())
                    .toList(), paint, Colour.FAINT));
        }
        if (!overview.relaying().isEmpty()) {
            table.row("relay for", first(paint.sorted(overview.relaying().stream()
                    .map(pair -> pair.first() + " and " + pair.second() + (pair.fallback() ? " (as fallback)" : ""))
                    .toList(), pair -> pair), paint, Colour.FAINT, "meshd status --json"));
        }
        Overview.Exit exit = overview.exitNode();
        if (exit != null) {
            table.row("exit node", exit.available()
                    ? paint.in(Colour.GREEN, exit.name())
                    : paint.in(Colour.RED, exit.name()) + ", which is not available");
        }
        StringBuilder commands = new StringBuilder();
        for (Overview.Offer offer : paint.sorted(overview.offers(), Overview.Offer::peer)) {
            if (!offer.withdrawn().isEmpty()) {
                table.row("withdrawn", Texts.list(offer.withdrawn()) + " behind " + offer.peer());
            }
            if (offer.undecided().isEmpty()) {
                continue;
            }
            String prefixes = Texts.list(offer.undecided());
            table.row("offered", prefixes + " by " + offer.peer());
            // Not in the table, which would break the command.
            commands.append("to use ").append(prefixes)
                    .append(offer.failoverMetric() == null
                            ? ", if it belongs to " + offer.peer()
                            : " through " + offer.peer() + " as a further gateway, if it is the same LAN")
                    .append(": `").append(offer.command()).append("`\n");
        }
        if (!overview.removed().isEmpty()) {
            table.row("removed", first(overview.removed().stream()
                    .map(peer -> (peer.name() == null ? peer.peerId().substring(0, 8) : peer.name()) + " ("
                            + (isReused(peer, overview) ? "an earlier host of this name, " : "")
                            + Texts.ago(peer.at(), now) + ")")
                    .toList(), paint, Colour.FAINT));
        }
        if (!overview.older().isEmpty()) {
            table.row("older version", names(overview.older().stream().map(peer -> peer.name() + " ("
                    + Objects.requireNonNullElse(peer.version(), "0.2.0 or earlier") + ")").toList(), paint,
                    Colour.FAINT));
        }
        String text = table.text(paint.columns()) + commands;
        return text.isEmpty() ? "" : text + "\n";
    }

    private static boolean isReused(Overview.Removed removed, Overview overview) {
        return Stream.concat(overview.reached().stream(), overview.notReached().stream().map(Overview.Missing::name))
                .anyMatch(name -> name.equals(removed.name()));
    }

    private static String names(List<String> names, Paint paint, Colour colour) {
        return first(paint.sorted(names, name -> name), paint, colour);
    }

    private static String first(List<String> names, Paint paint, Colour colour) {
        return first(names, paint, colour, "meshd peers");
    }

    private static String first(List<String> names, Paint paint, Colour colour, String allIn) {
        return names.stream().limit(NAMES_MAX).map(name -> paint.in(colour, name)).collect(Collectors.joining(", "))
                + (names.size() > NAMES_MAX
                        ? " and " + (names.size() - NAMES_MAX) + " more: see `" + allIn + "`"
                        : "");
    }
}
