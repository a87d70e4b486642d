package io.meshd.operator.cli.daemon;

import io.meshd.control.ReloadReport;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.TextTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats the changes that a reload made, or would make, as text. */
final class ChangeText {
    private ChangeText() {}

    /** Returns one line for each change; empty if nothing changed. */
    static String of(ReloadReport report) {
        TextTable keys = new TextTable();
        for (ReloadReport.Change change : report.changes()) {
            String restart = change.needsRestart() ? "needs restart: " + change.reason() : "";
            keys.row(change.key(), Texts.orDash(change.from()), "->", Texts.orDash(change.to()), restart);
        }
        StringBuilder text = new StringBuilder(keys.text());
        peers(report.peers(), text);
        for (ReloadReport.Move move : report.prefixes()) {
            line(text, "prefix " + move.prefix() + ": " + owner(move.from()) + " -> " + owner(move.to()));
        }
        report.routes().added().forEach(route -> line(text, "route added: " + route.prefix() + " via " + route.peer()));
        report.routes().removed()
                .forEach(route -> line(text, "route removed: " + route.prefix() + " via " + route.peer()));
        report.seeds().added().forEach(seed -> line(text, "seed added: " + seed));
        report.seeds().removed().forEach(seed -> line(text, "seed removed: " + seed));
        if (report.listenPort() != null) {
            line(text, "listens on " + (report.listenPort().to() == 0
                    ? "a free UDP port"
                    : "UDP port " + report.listenPort().to()) + " instead of " + report.listenPort().from());
        }
        return text.toString();
    }

    private static void peers(ReloadReport.Peers peers, StringBuilder text) {
        peers.added().forEach(peer -> line(text, "peer added: " + peer.name() + owned(peer.prefixes())));
        peers.removed().forEach(peer -> line(text, "peer removed: " + peer.name() + owned(peer.prefixes())));
        peers.rekeyed().forEach(peer -> line(text, "peer with another key: " + peer.name() + ", "
                + peer.to() + " instead of " + peer.from()));
        peers.renamed().forEach(peer -> line(text, "peer renamed: " + peer.from() + " -> " + peer.to()));
        peers.expiring().forEach(peer -> line(text, "trust ends soon: " + peer.name() + ", at "
                + peer.expires()));
    }

    private static String owner(@Nullable String name) {
        if (name == null) {
            return "nobody";
        }
        return name.equals(ReloadReport.Move.THIS_HOST) ? "this host" : name;
    }

    private static String owned(List<String> prefixes) {
        return prefixes.isEmpty() ? "" : " (" + String.join(", ", prefixes) + ")";
    }

    private static void line(StringBuilder text, String line) {
        text.append(line).append('\n');
    }
}
