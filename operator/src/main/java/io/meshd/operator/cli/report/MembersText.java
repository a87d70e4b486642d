package io.meshd.operator.cli.report;

import io.meshd.control.PeersReport;
import io.meshd.control.Texts;
import io.meshd.control.members.MembersReport;
import io.meshd.control.members.MembersReport.Member;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.LineBreaks;
import io.meshd.operator.cli.common.Paint;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.protocol.PathClass;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats {@code members}: a table, and below it each warning once, with all hosts that have it. */
final class MembersText {

    private static final int INDENT = 2;

    private MembersText() {}

    static String of(MembersReport report, Paint paint, Instant now) {
        boolean hasHealth = report.members().stream().anyMatch(member -> member.health() != null);
        TextTable table = new TextTable()
                .row(row(hasHealth, "HEALTH", "NAME", "ADDRESS", "GROUPS", "SYSTEM", "VERSION", "PATH", "LAST SEEN",
                        "EXPIRES"))
                .leavingOut("EXPIRES", "GROUPS", "SYSTEM", "LAST SEEN", "VERSION", "ADDRESS").wrapping("GROUPS");
        for (Member member : report.members()) {
            table.row(row(hasHealth, health(member.health(), paint), name(member),
                    Texts.orDash(member.addresses().stream().min(Comparator.comparing(one -> one.contains(":")))
                            .orElse(null)),
                    Texts.list(member.groups()),
                    member.kind() == MembersReport.Kind.DEVICE ? "WireGuard" : Texts.orDash(member.system()),
                    version(member, paint), path(member, paint),
                    member.lastSeen() == null ? "-" : Texts.ago(member.lastSeen(), now), expiry(member)));
        }
        return table.text(paint.columns()) + unapproved(report, paint) + warnings(report, paint) + "\n"
                + LineBreaks.text(summary(report), paint.columns()) + "\n";
    }

    private static String[] row(boolean hasHealth, String health, String... cells) {
        return Stream.concat(Stream.of(cells), Stream.of(health).filter(_ -> hasHealth)).toArray(String[]::new);
    }

    private static String name(Member member) {
        return (member.via() == null ? "" : " ".repeat(INDENT)) + member.name()
                + (member.administrator() ? " (admin)" : "");
    }

    /** The time of a commit would make the column three times as wide. */
    private static String version(Member member, Paint paint) {
        String version = Texts.orDash(member.version()).replaceFirst("\\+.*", "").replace(" or earlier", "");
        return member.outdated() ? paint.in(Colour.YELLOW, version + " outdated") : version;
    }

    private static String path(Member member, Paint paint) {
        PeersReport.Path path = member.path();
        if (member.isThisHost() || member.kind() == MembersReport.Kind.INVITED) {
            return member.isThisHost() ? "this host" : "invited";
        }
        return switch (member.state()) {
            case OFFLINE -> paint.in(member.via() == null ? Colour.RED : Colour.FAINT, "offline");
            case EXPIRED -> paint.in(Colour.FAINT, "expired");
            case UNKNOWN -> member.via() == null ? "not trusted" : "via " + member.via();
            case ONLINE -> paint.in(Colour.GREEN, path == null
                    ? member.via() == null ? idle(member) : "via " + member.via()
                    : path.pathClass() == PathClass.RELAY ? "relay " + path.relay() : "direct");
        };
    }

    /** A question would have opened a path. */
    private static String idle(Member host) {
        return host.health() != null && host.health().answer() == MembersReport.Answer.NO_ANSWER ? "none" : "idle";
    }

    private static String expiry(Member member) {
        return member.expires() != null
                ? LocalDate.ofInstant(member.expires(), ZoneOffset.UTC).toString()
                : member.ephemeral() ? "ephemeral" : "-";
    }

    private static String health(MembersReport.@Nullable MemberHealth health, Paint paint) {
        return health == null ? "-" : switch (health.answer()) {
            case OK -> paint.in(Colour.GREEN, "ok");
            case WARNINGS -> paint.in(Colour.YELLOW, Texts.count(health.warnings().size(), "warning"));
            case OFFLINE -> "unknown";
            case EARLIER_VERSION -> "needs upgrade";
            case TURNED_OFF -> "turned off";
            case REFUSED -> "refused";
            case NO_ANSWER -> paint.in(Colour.YELLOW, "no answer");
        };
    }

    private static String unapproved(MembersReport report, Paint paint) {
        List<String> devices = report.members().stream().filter(one -> one.via() != null && one.addresses().isEmpty()
                && one.networks().isEmpty() && one.state() != MembersReport.State.EXPIRED).map(Member::name).toList();
        return devices.isEmpty()
                ? ""
                : "\n" + LineBreaks.hanging(
                        paint.in(Colour.YELLOW, Texts.list(devices) + ":") + " this host has no route "
                                + "there until the addresses are approved. `meshd status` here prints the command",
                        paint.columns(), INDENT) + "\n";
    }

    private static String warnings(MembersReport report, Paint paint) {
        Map<List<String>, List<String>> hosts = new LinkedHashMap<>();
        for (Member member : report.members()) {
            Stream.ofNullable(member.health()).flatMap(health -> health.warnings().stream())
                    .forEach(one -> hosts.computeIfAbsent(List.of(one.problem(), one.advice(), one.command()),
                            _ -> new ArrayList<>()).add(member.name()));
        }
        StringBuilder text = new StringBuilder();
        hosts.forEach((texts, names) -> text.append('\n')
                .append(LineBreaks.hanging(paint.in(Colour.YELLOW, Texts.list(names) + ":") + " " + texts.get(0),
                        paint.columns(), INDENT))
                .append('\n')
                .append(LineBreaks.hanging(" ".repeat(INDENT) + "On " + (names.size() == 1 ? names.getFirst() : "each")
                        + ", " + texts.get(1) + ":", paint.columns(), INDENT))
                .append('\n').append(" ".repeat(2 * INDENT)).append(texts.get(2)).append('\n'));
        return text.toString();
    }

    private static String summary(MembersReport report) {
        List<Member> hosts = report.members().stream().filter(one -> one.kind() == MembersReport.Kind.HOST).toList();
        long devices = report.members().stream().filter(one -> one.kind() == MembersReport.Kind.DEVICE).count();
        long outdated = hosts.stream().filter(Member::outdated).count();
        List<MembersReport.Answer> answers = hosts.stream().flatMap(host -> Stream.ofNullable(host.health()))
                .map(MembersReport.MemberHealth::answer).toList();
        long warned = answers.stream().filter(MembersReport.Answer.WARNINGS::equals).count();
        long unknown = answers.size() - warned - answers.stream().filter(MembersReport.Answer.OK::equals).count();
        return Stream.of(
                hosts.stream().filter(host -> host.state() == MembersReport.State.ONLINE).count() + " of "
                        + Texts.count(hosts.size(), "host") + " online",
                devices == 0 ? "" : Texts.count(devices, "device"), outdated == 0 ? "" : outdated + " outdated",
                answers.isEmpty() ? "" : warned + " with warnings", unknown == 0 ? "" : unknown + " of unknown health")
                .filter(part -> !part.isEmpty()).collect(Collectors.joining(", "));
    }
}
