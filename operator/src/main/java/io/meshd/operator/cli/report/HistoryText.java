package io.meshd.operator.cli.report;

import io.meshd.control.HistoryReport;
import io.meshd.control.HistoryReport.Measures;
import io.meshd.control.HistoryReport.OfLine;
import io.meshd.control.HistoryReport.OfPeer;
import io.meshd.control.HistoryReport.Point;
import io.meshd.control.HistoryRequest;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.Paint;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Plots a history with one character for each step, and lists its outages and gaps. */
final class HistoryText {
    private static final int LABEL_COLUMNS = 13;
    /** For the greatest value, behind each plot. */
    private static final int SCALE_COLUMNS = 18;
    private static final int POINTS_LEAST = 12;
    private static final int LISTED_MAX = 20;
    private static final int TICK_COLUMNS = 12;
    private static final long DAY = 86_400;

    /** Each start has a shorter time without peers. */
    private static final long UNKNOWN_SECONDS_LEAST = 60;

    private final HistoryReport report;
    private final Paint paint;
    private final String bars;
    private final ZoneId zone;
    private final StringBuilder text = new StringBuilder();

    HistoryText(HistoryReport report, Paint paint, boolean isUnicode, ZoneId zone) {
        this.report = report;
        this.paint = paint;
        this.bars = isUnicode ? "▁▂▃▄▅▆▇█" : "_.,-=+*#";
        this.zone = zone;
    }

    /** How many steps fit into a terminal. A report may have one more than it was asked for. */
    static int points(int columns) {
        return Math.clamp(columns - LABEL_COLUMNS - SCALE_COLUMNS - 1, POINTS_LEAST, HistoryRequest.POINTS_MAX);
    }

    String text() {
        text.append(time(report.from())).append(" to ").append(time(report.to())).append(", ")
                .append(Texts.duration(report.stepSeconds()).replaceFirst(" 0 \\w+$", "")).append(" a column\n");
        if (report.peer() != null) {
            text.append(paint.in(Colour.BOLD, report.peer())).append('\n');
            row("path", point -> point.peer() == null ? " " : path(point.peer()),
                    Texts.count(
                            report.points().stream().mapToLong(one -> one.peer() == null ? 0 : one.peer().pathChanges())
                                    .sum(),
                            "change"));
            plots(point -> point.peer() == null ? null : point.peer().measures());
        }
        text.append(paint.in(Colour.BOLD, "this host's uplink")).append('\n');
        row("state", point -> point.line() == null ? " " : state(point.line()), "");
        plots(point -> point.line() == null ? null : point.line().measures());
        axis();
        text.append(paint.in(Colour.FAINT, report.peer() == null
                ? "= up, ? unknown, X down"
                : "= direct or up, r relay, t TCP, . idle, ? unknown, X down")).append("\n\n");
        events();
        return text.toString();
    }

    /** The worst state of a step counts, so that no outage hides in a long one. */
    private String path(OfPeer peer) {
        if (peer.unreachedSeconds() > 0) {
            return paint.in(Colour.RED, "X");
        }
        if (peer.tcpSeconds() > 0 || peer.relaySeconds() > 0) {
            return paint.in(Colour.YELLOW, peer.tcpSeconds() > 0 ? "t" : "r");
        }
        return peer.directSeconds() > 0 ? paint.in(Colour.GREEN, "=") : ".";
    }

    private String state(OfLine line) {
        if (line.silentSeconds() + line.noRouterSeconds() + line.noNetworkSeconds() > 0) {
            return paint.in(Colour.RED, "X");
        }
        return line.upSeconds() >= line.unknownSeconds() ? paint.in(Colour.GREEN, "=") : "?";
    }

    private void plots(Function<Point, @Nullable Measures> of) {
        plot("round trip", of, Measures::rttMs, Texts::ms);
        plot("loss", of, Measures::loss, Texts::percent);
        plot("traffic", of, one -> (double) (one.rxBytes() + one.txBytes()) / (double) report.stepSeconds(),
                rate -> Texts.bytes(Math.round(rate)) + "/s");
    }

    private void plot(String label, Function<Point, @Nullable Measures> of, Function<Measures, @Nullable Double> value,
            Function<Double, String> unit) {
        Function<Point, @Nullable Double> at = point -> {
            Measures measures = of.apply(point);
            return measures == null ? null : value.apply(measures);
        };
        double most = report.points().stream().map(at).filter(Objects::nonNull).max(Double::compare).orElse(-1.0);
        row(label, point -> {
            Double one = at.apply(point);
            return one == null
                    ? " "
                    : String.valueOf(bars.charAt(one <= 0 ? 0 : (int) Math.ceil(one / most * (bars.length() - 1))));
        }, most < 0 ? "" : "max " + unit.apply(most));
    }

    private void row(String label, Function<Point, String> column, String scale) {
        text.append((String.format(Locale.ROOT, "  %-11s", label) + report.points().stream().map(column)
                .collect(Collectors.joining()) + "  " + scale).stripTrailing()).append('\n');
    }

    private void axis() {
        DateTimeFormatter format = DateTimeFormatter
                .ofPattern(report.stepSeconds() * TICK_COLUMNS >= DAY ? "MM-dd" : "HH:mm", Locale.ROOT);
        StringBuilder axis = new StringBuilder(" ".repeat(LABEL_COLUMNS));
        for (int i = 0; i < report.points().size(); i += TICK_COLUMNS) {
            axis.append(String.format(Locale.ROOT, "|%-11s", format.format(report.points().get(i).at().atZone(zone))));
        }
        text.append(axis.toString().stripTrailing()).append('\n');
    }

    private record Event(Instant at, String text) {}

    private void events() {
        List<Event> events = new ArrayList<>();
        String subject = report.peer() == null ? "down for " : "not reached for ";
        report.outages().forEach(outage -> events.add(new Event(outage.from(),
                subject + Texts.duration(outage.seconds()) + ": " + cause(outage.cause()))));
        report.gaps().forEach(gap -> events.add(new Event(gap.from(), "no figures for "
                + Texts.duration(Duration.between(gap.from(), gap.to()).toSeconds()) + ": " + reason(gap.reason()))));
        report.clockChanges().forEach(change -> events.add(new Event(change.at(), "the clock was set "
                + (change.seconds() < 0 ? "back" : "forward") + " by " + Texts.duration(Math.abs(change.seconds())))));
        events.sort(Comparator.comparing(Event::at));
        if (events.size() > LISTED_MAX) {
            text.append(events.size() - LISTED_MAX)
                    .append(" earlier events are left out: see --json, or give --until\n");
        }
        events.subList(Math.max(0, events.size() - LISTED_MAX), events.size())
                .forEach(event -> text.append(time(event.at())).append("  ").append(event.text()).append('\n'));
        if (report.outages().isEmpty()) {
            text.append("no outage was recorded").append(report.peer() == null ? unknownTime() : "").append('\n');
        }
    }

    /** With a single other site, the history cannot tell an outage here from one there. */
    private String unknownTime() {
        long seconds = report.points().stream().mapToLong(one -> one.line() == null ? 0 : one.line().unknownSeconds())
                .sum();
        return seconds < UNKNOWN_SECONDS_LEAST
                ? ""
                : ", but for " + Texts.duration(seconds)
                        + " no peer showed that the uplink worked: see `meshd history NAME`";
    }

    private static String cause(HistoryReport.Cause cause) {
        return switch (cause) {
            case PEER -> "others answered, so it was the peer or the way to it";
            case LEFT -> "meshd was stopped there";
            case LINE -> "nobody outside answered, so it was probably this host's uplink";
            case NO_ROUTER -> "this host's router did not answer";
            case NO_NETWORK -> "this host had no network";
            case UNKNOWN -> "the peer or this host's uplink; no other peer could tell";
        };
    }

    private static String reason(HistoryReport.GapReason reason) {
        return switch (reason) {
            case NOT_RECORDED -> "not recorded";
            case STOPPED -> "meshd was stopped";
            case CRASHED -> "meshd or this host ended without saving";
            case ASLEEP -> "this host slept or stood still";
            case CLOCK_SET -> "the clock skipped this time";
            case NOT_SAVED -> "the disk was full, or the file is damaged";
            case PARTLY -> "meshd ran only for a part of it";
        };
    }

    private String time(Instant time) {
        return DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT).format(time.atZone(zone));
    }
}
