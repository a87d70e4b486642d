package io.meshd.operator.cli.policy;

import io.meshd.operator.control.AccessReport;
import java.util.List;
import java.util.stream.Collectors;

/** Says in words which rules of the policy decide about some ports. */
public final class AccessText {

    private AccessText() {}

    public static String of(AccessReport report) {
        StringBuilder text = new StringBuilder();
        for (AccessReport.Pair pair : report.closed() ? report.pairs() : List.<AccessReport.Pair>of()) {
            String between = pair.from() + " to " + pair.to() + ": ";
            pair.rules()
                    .forEach(rule -> text.append(between).append("allowed by \"").append(rule.text()).append("\"\n"));
            if (!pair.refused().isEmpty()) {
                text.append(between).append(String.join(",", pair.refused()))
                        .append(" is refused, because no rule allows it\n");
            }
        }
        if (!report.closed()) {
            text.append(report.ports()).append(" is allowed, because the mesh has no rules\n");
        } else if (report.pairs().isEmpty()) {
            return "no rule concerns the packets that a host sends to itself\n";
        }
        return text + (report.pairs().stream().anyMatch(pair -> !pair.refused().isEmpty())
                ? "To allow it, run on an administrator: `meshd allow " + report.from() + " " + report.to() + " "
                        + report.pairs().stream().flatMap(pair -> pair.refused().stream()).distinct()
                                .collect(Collectors.joining(","))
                        + "`\n"
                : "The receiver's own port rules can still refuse it: see `meshd service list` there\n");
    }
}
