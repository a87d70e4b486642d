package io.meshd.operator.control;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the daemon has done for a {@link DecideRequest}.
 *
 * @param hosts      the names of the hosts that it concerned
 * @param everywhere whether it is a decision for the mesh
 * @param file       the trust file that the daemon has written; null if the command must write it
 * @param delivery   only for the action {@code await}
 */
public record DecideReport(List<String> hosts, boolean everywhere, @Nullable String file, @Nullable Delivery delivery) {
    public DecideReport {
        hosts = List.copyOf(hosts);
    }
}
