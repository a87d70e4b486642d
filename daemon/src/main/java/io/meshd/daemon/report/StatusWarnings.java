package io.meshd.daemon.report;

import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Prefix;
import io.meshd.node.NeighbourView;
import io.meshd.node.core.MeshNode;
import io.meshd.protocol.Warning;
import io.meshd.trust.policy.AccessPlan;
import io.meshd.trust.policy.Party;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects the warnings of a status report. Node thread. */
public final class StatusWarnings {
    private StatusWarnings() {}

    /**
     * Returns all that the operator should know now.
     *
     * @param logged those of the daemon's parts
     * @param others those that depend on the node's present state
     */
    public static List<Warning> of(MeshNode node, ReportBuilder reports, Collection<NeighbourView> neighbours,
            List<Warning> logged, List<Warning> others) {
        WhyReportBuilder why = new WhyReportBuilder(node, reports);
        return Stream.of(logged.stream().filter(one -> !isInSameLan(one, neighbours)).toList(),
                others, why.warnings(neighbours), why.refusals(neighbours),
                why.foreignSources(neighbours), awaitedDecisions(node.plan().access(), neighbours))
                .flatMap(List::stream).toList();
    }

    /** Says if the time of this host has run out, because its peers only tell that they do not trust it. */
    public static List<String> ownExpiry(Snapshot snapshot, Instant now) {
        Party own = snapshot.parties().member(snapshot.identity().publicKey());
        return own == null || !own.isExpired(now)
                ? List.of()
                : List.of("the access of this host has expired at " + own.expires()
                        + ": an administrator can extend it with "
                        + "`meshd trust " + own.name() + " --add --expires 30d`");
    }

    /** The networks of a gateway that a warning says overlap those of this host. */
    public static List<Prefix> ownNetworks(Warning warning) {
        return warning.kind() == Warning.Kind.OWN_NETWORK
                ? Objects.requireNonNullElse(Prefix.parseList(String.valueOf(warning.subject())).orNull(), List.of())
                : List.of();
    }

    /** A host that reaches a gateway within that one's network is in the network itself, and needs no route to it. */
    private static boolean isInSameLan(Warning warning, Collection<NeighbourView> neighbours) {
        List<Prefix> networks = ownNetworks(warning);
        return !networks.isEmpty() && networks.stream().allMatch(network -> neighbours.stream().anyMatch(
                view -> view.record() != null && view.record().prefixes().contains(network)
                        && view.answersWithin(network)));
    }

    private static List<Warning> awaitedDecisions(@Nullable AccessPlan access, Collection<NeighbourView> neighbours) {
        boolean drops = access != null && access.isAwaited() && neighbours.stream()
                .anyMatch(view -> view.hasSession() && !access.exempt().contains(view.grant().tunnelKey()));
        return drops
                ? List.of(Warning.of(Warning.Kind.AWAITS_DECISIONS,
                        "this host accepts no connections until it has the decisions of its mesh",
                        "keep an administrator online"))
                : List.of();
    }
}
