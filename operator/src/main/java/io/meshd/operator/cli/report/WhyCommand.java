package io.meshd.operator.cli.report;

import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.PolicyRequest;
import io.meshd.control.Texts;
import io.meshd.control.WhyReport;
import io.meshd.control.policy.AccessReport;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Paint;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.operator.cli.trust.AccessText;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Explains how a peer is reached: the reason, the possible paths and the last decisions. */
public final class WhyCommand implements Command {
    private static final String NOTHING = "none";
    private static final String FROM = "from";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("why", "Explain how a peer is reached, and what would improve it.")
                .taking("PEER [PORTS]", 1, 2)
                .saying("PEER is a peer's name, its peer_id or a unique beginning of it. The explanation comes first,",
                        "then all known paths, then the last choices of a path, newest last. An idle peer",
                        "without a direct path is pinged first.", "",
                        "With PORTS, such as tcp/22, it names the rule of the mesh's policy that decides. PEER can then be",
                        "any destination of a rule.")
                .with(CommandSpec.value(FROM, "PEER", "with PORTS: another source than this host"))
                .reporting()
                .example("meshd why beta", "for example, why beta is reached by a relay")
                .example("meshd why nas tcp/22 --from anna", "may anna use ssh on nas, and by which rule?")
                .example("meshd why beta --json", "the same as JSON");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        String ports = invocation.argument(1);
        if (ports != null) {
            AccessReport access = invocation.daemon().ask(new PolicyRequest(PolicyRequest.Action.WHY,
                    List.of(Objects.requireNonNullElse(invocation.value(FROM), ""), invocation.peer(), ports), null,
                    null),
                    AccessReport.class);
            if (asJson) {
                invocation.json(access);
            } else {
                invocation.text(AccessText.of(access));
                access.notes().forEach(invocation::note);
            }
            return ExitStatus.DONE;
        }
        if (invocation.has(FROM)) {
            throw invocation.usage("option --from needs PORTS, such as tcp/22");
        }
        JsonNode report = invocation.daemon().report(new ControlRequest.Why(invocation.peer()));
        if (asJson) {
            invocation.json(report);
        } else {
            invocation.text(text(ControlClient.read(report, WhyReport.class), invocation.paint(),
                    invocation.environment().clock().instant()));
        }
        return ExitStatus.DONE;
    }

    static String text(WhyReport report, Paint paint, Instant now) {
        StringBuilder text = new StringBuilder(paint.in(Colour.BOLD, report.verdict().text())).append('\n');
        if (report.verdict().remedy() != null) {
            text.append(report.verdict().remedy()).append('\n');
        }
        text.append('\n').append(candidates(report, paint.columns()));
        for (WhyReport.Relay relay : report.relays()) {
            text.append("relay ").append(relay.relay()).append(": ").append(relay.state())
                    .append(relay.reason() == null ? "" : ", " + relay.reason().replace('_', ' ')).append('\n');
        }
        text.append("NAT here: ").append(mapping(report.nat().here())).append("; there: ")
                .append(mapping(report.nat().there())).append('\n');
        text.append(queue(report.queue(), now)).append(services(report));
        return text.append('\n').append(decisions(report, now)).toString();
    }

    private static String queue(WhyReport.@Nullable Queue queue, Instant now) {
        if (queue == null) {
            return "";
        }
        String state = switch (queue.state()) {
            case "shaped" ->
                String.format(Locale.ROOT, "full at %.1f Mbit/s, so transfers wait here and small flows go first",
                        Objects.requireNonNullElse(queue.bitsPerSecond(), 0L) / 1e6);
            case "contested" -> "kept full by other traffic, which only the router can slow down";
            default -> "not limited";
        };
        return "link, " + ago(queue.measuredAt(), now) + ": " + state + "; queue on the link "
                + Texts.ms(queue.delayMs())
                + (queue.dropped() == 0
                        ? ""
                        : "; " + Texts.count(queue.dropped(), "packet") + " of transfers dropped here")
                + "\n";
    }

    private static String services(WhyReport report) {
        WhyReport.Services services = report.services();
        if (services == null) {
            return "";
        }
        String refused = services.refused().stream()
                .map(refusal -> refusal.service() + " (" + Texts.count(refusal.packets(), "packet") + ")")
                .collect(Collectors.joining(", "));
        String addresses = services.refusedAddresses().stream()
                .map(one -> one.address() + " (" + Texts.count(one.packets(), "packet") + ")")
                .collect(Collectors.joining(", "));
        String byPolicy = services.refusedByPolicy().stream()
                .map(refusal -> refusal.service() + " (" + Texts.count(refusal.packets(), "packet") + ")")
                .collect(Collectors.joining(", "));
        return rules(report.peer(), services.accept(), refused)
                + (byPolicy.isEmpty()
                        ? ""
                        : "the policy of the mesh has refused " + report.peer() + ": " + byPolicy
                                + ". See `meshd policy show`\n")
                + (addresses.isEmpty()
                        ? ""
                        : report.peer() + " sent to addresses that this host does not claim: " + addresses
                                + ". To give all peers access, run `meshd claim PREFIX`. The prefix 0.0.0.0/0 opens "
                                + "the internet, but no LAN. `meshd status` says if an administrator has withdrawn it\n");
    }

    private static String rules(String peer, String accept, String refused) {
        return accept.equals("all") && refused.isEmpty()
                ? ""
                : peer + " may connect to: " + accept + (refused.isEmpty()
                        ? ""
                        : "; refused: " + refused + ". To allow it, run `meshd service allow --peer " + peer
                                + " RULES`")
                        + "\n";
    }

    private static String mapping(Enum<?> mapping) {
        return Texts.constant(mapping).replace('_', ' ');
    }

    private static String candidates(WhyReport report, int columns) {
        if (report.candidates().isEmpty()) {
            // A WireGuard device has only the endpoint from which it calls.
            return report.endpoint() == null ? "no known path\n" : "";
        }
        TextTable table = new TextTable().row("PATH", "FROM", "STATE", "RTT", "LOSS", "NAMED", "SIGNALLED BY")
                .leavingOut("SIGNALLED BY", "NAMED", "FROM", "LOSS", "RTT").wrapping("FROM", "STATE").below("STATE");
        for (WhyReport.Candidate candidate : report.candidates()) {
            String state = candidate.heldSeconds() == 0
                    ? candidate.state()
                    : candidate.state() + ", held for " + Texts.duration(candidate.heldSeconds());
            table.row(candidate.endpoint(), String.join(", ", candidate.evidence()), state, Texts.ms(candidate.rttMs()),
                    Texts.percent(candidate.loss()), Texts.duration(candidate.ageSeconds()) + " ago",
                    Texts.orDash(candidate.signaledBy()));
        }
        return table.text(columns);
    }

    private static String decisions(WhyReport report, Instant now) {
        if (report.decisions().isEmpty()) {
            return report.endpoint() == null ? "no path was chosen yet\n" : "";
        }
        StringBuilder text = new StringBuilder();
        for (WhyReport.Decision decision : report.decisions()) {
            text.append(String.format(Locale.ROOT, "%12s  ", ago(decision.at(), now)));
            if (!Objects.equals(decision.from(), decision.to())) {
                text.append(orNothing(decision.from())).append(" -> ").append(orNothing(decision.to())).append(": ");
            }
            text.append(decision.reason());
            if (decision.helper() != null) {
                text.append(" [").append(decision.helper()).append(']');
            }
            if (decision.times() > 1) {
                text.append(", ").append(decision.times()).append(" times");
            }
            if (!decision.figures().isEmpty()) {
                text.append(" (").append(decision.figures()).append(')');
            }
            text.append('\n');
        }
        return text.toString();
    }

    private static String orNothing(@Nullable String place) {
        return place == null ? NOTHING : place;
    }

    /** Shows tenths of a second below one minute, because decisions can follow each other quickly. */
    private static String ago(Instant at, Instant now) {
        Duration past = Duration.between(at, now);
        return past.toSeconds() < 60
                ? String.format(Locale.ROOT, "%.1f s ago", Math.max(0, past.toMillis()) / 1e3)
                : Texts.duration(past.toSeconds()) + " ago";
    }
}
