package io.meshd.node.state;

import io.meshd.identity.PublicKey;
import io.meshd.node.decisions.KeyRenewals;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.EarlierVersions;
import io.meshd.trust.ephemeral.TicketExchange;
import io.meshd.trust.log.LogExchange;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the node exchanges with its peers about trust.
 *
 * @param logs     null until the host has read its files
 * @param earlier  what the node tells and asks hosts of versions without a log; null likewise
 * @param settled  how many decisions of each log the host enforces and has saved
 * @param renewals the new keys of nodes, this one included, the latest last
 */
public record SharedDecisions(@Nullable Logs logs, EarlierVersions.@Nullable Offer earlier, Map<Long, Integer> settled,
        List<KeyRenewal> renewals) {
    static final SharedDecisions NONE = new SharedDecisions(null, null, Map.of(), List.of());

    /** Host and node both add to the logs and tickets themselves, so only {@code revision} shows that the host has. */
    public record Logs(long revision, List<LogExchange.Shared> signed, TicketExchange.Shared tickets) {
        public Logs {
            signed = List.copyOf(signed);
        }
    }

    public SharedDecisions {
        settled = Map.copyOf(settled);
        renewals = List.copyOf(renewals);
    }

    /** Must also be called when the host has added to a log. */
    public SharedDecisions withLogs(List<LogExchange.Shared> signed, TicketExchange.Shared tickets) {
        return new SharedDecisions(new Logs(logs == null ? 0 : logs.revision + 1, signed, tickets), earlier, settled,
                renewals);
    }

    public SharedDecisions withEarlier(EarlierVersions.Offer now) {
        return new SharedDecisions(logs, now, settled, renewals);
    }

    public SharedDecisions withSettled(Map<Long, Integer> now) {
        return new SharedDecisions(logs, earlier, now, renewals);
    }

    /** Drops the oldest renewals beyond the number that a node keeps. */
    public SharedDecisions plusRenewals(List<KeyRenewal> added) {
        Map<PublicKey, KeyRenewal> all = new LinkedHashMap<>();
        Stream.concat(renewals.stream(), added.stream()).forEach(one -> all.put(one.former(), one));
        return new SharedDecisions(logs, earlier, settled,
                all.values().stream().skip(Math.max(0, all.size() - KeyRenewals.RENEWALS_MAX)).toList());
    }
}
