package io.meshd.daemon.report;

import io.meshd.control.Overview;
import io.meshd.control.WhyReport;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NaturalOrder;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.nat.Decision;
import io.meshd.nat.PathView;
import io.meshd.nat.relay.ClientChannelView;
import io.meshd.nat.signalling.SignallingView;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.node.diagnosis.Cause;
import io.meshd.node.diagnosis.Verdict;
import io.meshd.node.shaping.LineView;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the answer to {@code why} from what the node knows of a peer's paths. Also warns of peers that are not reached
 * directly.
 */
public final class WhyReportBuilder {
    /**
     * How long a peer may be reached by a relay without a warning: a direct path takes seconds to find, and hold times
     * end.
     */
    private static final long DETOUR_NANOS = 60_000_000_000L;
    /** The causes that NATs and relays explain, and that are no fault of the peer itself. */
    private static final Set<Cause> OF_NATS = Set.of(Cause.NO_ANSWER, Cause.HARD_NAT, Cause.HARD_NATS,
            Cause.RELAY_REFUSES, Cause.PATH_DIED, Cause.TRYING);
    /** More would hide all other warnings. */
    private static final int WARNINGS_MAX = 5;
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final Pattern RELAYED = Pattern.compile("\\bvia ([a-z2-7]{8})\\b");

    private final MeshNode node;
    private final ReportBuilder reportBuilder;

    public WhyReportBuilder(MeshNode node, ReportBuilder reportBuilder) {
        this.node = node;
        this.reportBuilder = reportBuilder;
    }

    public WhyReport why(NeighbourView view) {
        PublicKey key = view.grant().key();
        SignallingView call = key == null ? null : node.inspection().call(key);
        MappingBehaviour there = call == null ? MappingBehaviour.UNKNOWN : call.farMapping();
        return new WhyReport(view.grant().name(), key == null ? null : key.peerId(), verdict(view),
                view.pathClass(), ReportBuilder.address(view.endpoint()),
                reportBuilder.relay(view.endpoint()), view.pathClass() == PathClass.RELAY
                        ? reportBuilder.time(view.relayedSinceNanos())
                        : null,
                view.mtuBytes(),
                new WhyReport.Nats(node.inspection().ownEndpoints().mapping(),
                        there),
                view.candidates().stream().map(this::candidate).toList(),
                key == null ? List.of() : node.inspection().relayChannels(key).stream().map(this::relay).toList(),
                view.decisions().stream().map(this::decision).toList(),
                new WhyReport.Services(
                        Objects.requireNonNullElse(view.grant().traffic().accept(), ServiceRules.ALL).toString(),
                        node.inspection().refusedServices(view).entrySet().stream()
                                .map(entry -> new WhyReport.Refusal(entry.getKey(), entry.getValue())).toList(),
                        node.inspection().refusedAddresses(view).entrySet().stream()
                                .map(entry -> new WhyReport.RefusedAddress(entry.getKey(), entry.getValue()))
                                .toList(),
                        node.inspection().refusedByPolicy(view).entrySet().stream()
                                .map(entry -> new WhyReport.Refusal(entry.getKey(), entry.getValue())).toList()),
                queue(node.inspection().line(view)));
    }

    /** The pairs of peers for which this host is the relay. */
    List<Overview.Relayed> relayedPairs() {
        return node.inspection().servedChannels().stream().map(channel -> new Overview.Relayed(
                reportBuilder.name(channel.first()), reportBuilder.name(channel.second()), channel.isFallback()))
                .toList();
    }

    private WhyReport.@Nullable Queue queue(@Nullable LineView line) {
        return line == null
                ? null
                : new WhyReport.Queue(line.state().name().toLowerCase(Locale.ROOT),
                        Objects.requireNonNull(reportBuilder.time(line.measuredNanos())),
                        line.bytesPerSecond() == 0 ? null : line.bytesPerSecond() * Byte.SIZE,
                        Math.round(line.queueNanos() / 1e5) / 10.0, line.dropped(), line.marked());
    }

    private WhyReport.Verdict verdict(NeighbourView view) {
        Verdict verdict = Objects.requireNonNull(node.inspection().verdict(reportBuilder.nowNanos(), view));
        String carrier = reportBuilder.isByKernel(view) ? "The kernel's own WireGuard carries its packets." : null;
        return new WhyReport.Verdict(verdict.cause().label(), Stream.of(verdict.reached(), carrier, verdict.because())
                .filter(part -> part != null).collect(Collectors.joining(" ")), verdict.remedy());
    }

    private WhyReport.Candidate candidate(PathView path) {
        return new WhyReport.Candidate(Objects.requireNonNull(reportBuilder.place(path.endpoint())),
                path.kind().label(), path.evidence().stream().map(kind -> kind.label()).toList(),
                path.chosen() ? "chosen" : path.state().label(), path.rttMillis(), path.loss(),
                path.signaler() == null ? null : reportBuilder.name(path.signaler()), path.ageNanos() / SECOND_NANOS,
                (path.heldNanos() + SECOND_NANOS - 1) / SECOND_NANOS);
    }

    private WhyReport.Relay relay(ClientChannelView line) {
        String state = line.isOpen() ? "open" : line.reason() == null ? "asked" : "refused";
        return new WhyReport.Relay(reportBuilder.name(line.relay()), state,
                line.reason() == null ? null : line.reason().name().toLowerCase(Locale.ROOT));
    }

    private WhyReport.Decision decision(Decision decision) {
        Instant at = Objects.requireNonNull(reportBuilder.time(decision.atNanos()));
        return new WhyReport.Decision(at, reportBuilder.place(decision.from()), reportBuilder.place(decision.to()),
                decision.reason(), named(decision.figures()),
                decision.helper() == null ? null : reportBuilder.name(decision.helper()), decision.times());
    }

    /** Replaces the beginnings of relays' keys by their names. */
    private String named(String figures) {
        return RELAYED.matcher(figures).replaceAll(found -> "via " + node.neighbours(reportBuilder.nowNanos()).stream()
                .filter(view -> view.grant().key() != null && view.grant().key().peerId().startsWith(found.group(1)))
                .map(view -> view.grant().name()).findFirst().orElse(found.group(1)));
    }

    /** Whether no program has exchanged packets with a peer lately. */
    public boolean isIdle(NeighbourView view) {
        return node.inspection().isIdle(reportBuilder.nowNanos(), view);
    }

    /** Whether a peer lacks a path only because nothing is sent to it. */
    boolean needsNoPath(NeighbourView view) {
        Verdict verdict = node.inspection().verdict(reportBuilder.nowNanos(), view);
        return verdict != null && verdict.cause() == Cause.IDLE;
    }

    /**
     * Why a peer is not reached directly, and what would change that; null if it is, or if nothing is wrong. A relay
     * does no harm while it carries no traffic.
     */
    public @Nullable Verdict whyNot(NeighbourView view) {
        boolean isDirect = switch (view.pathClass()) {
            case DIRECT, SIGNALING_THEN_DIRECT -> true;
            case RELAY, NONE -> false;
        };
        boolean isRelayed = view.pathClass() == PathClass.RELAY && view.state() != MemberState.LEFT;
        if (isDirect || view.grant().isStock() || (isRelayed && isIdle(view))) {
            return null;
        }
        Verdict verdict = node.inspection().verdict(reportBuilder.nowNanos(), view);
        boolean isOpen = verdict == null || verdict.cause() == Cause.IDLE || isSpared(view, verdict)
                || ((!view.hasSession() || isRelayed) && verdict.cause() == Cause.TRYING);
        return isOpen ? null : verdict;
    }

    /**
     * Whether a member of a crowd lacks a path that no program needs. A join opens sessions with many members, and a
     * full relay may refuse them.
     */
    private boolean isSpared(NeighbourView view, Verdict verdict) {
        return view.state() == MemberState.ALIVE && OF_NATS.contains(verdict.cause()) && isIdle(view)
                && node.inspection().isCrowd();
    }

    /** Names the relays that are reached only over TCP, in one line; null if there are none. */
    static @Nullable String overTcp(Collection<NeighbourView> neighbours) {
        String relays = neighbours.stream().filter(NeighbourView::isCalledOverTcp).map(view -> view.grant().name())
                .collect(Collectors.joining(", "));
        if (relays.isEmpty()) {
            return null;
        }
        return hasUdp(neighbours)
                ? "UDP does not reach " + relays + ", so packets go there over TCP"
                : "UDP is blocked here, so packets go over TCP through " + relays;
    }

    private static boolean hasUdp(Collection<NeighbourView> neighbours) {
        return neighbours.stream().anyMatch(view -> view.hasSession()
                && view.candidates().stream().anyMatch(path -> path.chosen() && path.isDirect()));
    }

    /**
     * Warns of peers whose traffic has long used a relay, and of living peers that are not reached, each with
     * the reason.
     */
    public List<Warning> warnings(Collection<NeighbourView> neighbours) {
        String overTcp = overTcp(neighbours);
        if (overTcp != null && !hasUdp(neighbours)) {
            // This explains all relayed paths.
            return List.of(Warning.of(WarningCode.UDP_BLOCKED, overTcp));
        }
        List<String> astray = neighbours.stream().filter(this::isWorthAWarning)
                .sorted(Comparator.comparing(view -> view.grant().name(), NaturalOrder.INSTANCE))
                .flatMap(view -> warning(view).stream()).toList();
        List<Warning> warnings = Stream.concat(
                Stream.ofNullable(overTcp).map(text -> Warning.of(WarningCode.UDP_BLOCKED, text)), astray.stream()
                        .limit(WARNINGS_MAX).map(text -> Warning.of(Warning.Kind.PEER, text)))
                .toList();
        return astray.size() <= WARNINGS_MAX
                ? warnings
                : Stream.concat(warnings.stream(), Stream.of(Warning.of(WarningCode.PATH, (astray.size() - WARNINGS_MAX)
                        + " more peers are not reached directly: see `meshd peers`"))).toList();
    }

    /** Warns of peers that send to addresses which this host does not offer them. */
    public List<Warning> refusals(Collection<NeighbourView> neighbours) {
        return neighbours.stream()
                .filter(view -> node.inspection().hasRefusedAddresses(reportBuilder.nowNanos(), view))
                .limit(WARNINGS_MAX).map(view -> view.grant().name()
                        + " sends to addresses that this host does not claim: see `meshd why " + view.grant().name()
                        + "`")
                .map(text -> Warning.of(Warning.Kind.PEER, text).with(WarningCode.REFUSED_PACKETS)).toList();
    }

    /** Warns of peers that send from addresses which are not theirs. */
    public List<Warning> foreignSources(Collection<NeighbourView> neighbours) {
        List<Warning> warnings = new ArrayList<>();
        for (NeighbourView view : neighbours) {
            IpAddress source = node.foreignSource(reportBuilder.nowNanos(), view.grant().tunnelKey());
            if (source != null && !owns(view, source) && !source.toInetAddress().isLinkLocalAddress()
                    && !source.toInetAddress().isAnyLocalAddress()) {
                String name = view.grant().name();
                String remedy = neighbours.stream().filter(other -> owns(other, source)).findFirst()
                        .map(owner -> "it belongs to " + owner.grant().name() + ". If " + name
                                + " is in that network, use its address in the mesh, or claim the network on "
                                + owner.grant().name() + " without --no-masquerade")
                        .orElse("if its network is behind " + name + ", run `meshd claim` there, then `meshd approve "
                                + name + "`");
                warnings.add(Warning.of(Warning.Kind.FOREIGN_SOURCE,
                        name + " sends packets that are dropped here, because it does not own " + source, remedy));
            }
        }
        return warnings;
    }

    private static boolean owns(NeighbourView view, IpAddress address) {
        return view.grant().prefixes().stream()
                .anyMatch(prefix -> !prefix.isDefaultRoute() && prefix.contains(address));
    }

    private boolean isWorthAWarning(NeighbourView view) {
        return switch (view.pathClass()) {
            case DIRECT, SIGNALING_THEN_DIRECT -> false;
            case RELAY -> view.state() != MemberState.LEFT
                    && node.inspection().detourNanos(reportBuilder.nowNanos(), view) >= DETOUR_NANOS;
            case NONE -> view.state() == MemberState.ALIVE && !view.grant().isStock();
        };
    }

    private List<String> warning(NeighbourView view) {
        Verdict verdict = whyNot(view);
        if (verdict == null || verdict.because() == null || verdict.cause() == Cause.TRYING) {
            return List.of();
        }
        String how = view.pathClass() == PathClass.RELAY
                && view.endpoint() instanceof Endpoint.Relayed(PublicKey relay, PublicKey _)
                        ? " is reached only by the relay " + reportBuilder.name(relay)
                        : " is not reached";
        return List.of(view.grant().name() + how + ": " + verdict.because() + " More: `meshd why "
                + view.grant().name() + "`");
    }
}
