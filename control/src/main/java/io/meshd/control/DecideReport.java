package io.meshd.control;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the daemon has done for a {@link DecideRequest}.
 *
 * @param hosts      the names of the hosts that it concerned
 * @param everywhere whether it is a decision for the mesh
 * @param file       the trust file that the daemon has written; null if the command must write it
 * @param delivery   only for the action {@code await}
 * @param networks   those that {@code withdraw} has taken out of the mesh
 * @param stolen     the hosts among them that had been removed as stolen administrators
 */
public record DecideReport(List<String> hosts, boolean everywhere, @Nullable String file, @Nullable Delivery delivery,
        List<String> networks, List<String> stolen) {
    public DecideReport {
        hosts = List.copyOf(hosts);
        // A daemon of version 0.2.0 reports none.
        networks = List.copyOf(Objects.requireNonNullElse(networks, List.of()));
        // Nor does one of version 0.3.0 report these.
        stolen = List.copyOf(Objects.requireNonNullElse(stolen, List.of()));
    }

    public DecideReport(List<String> hosts, boolean everywhere, @Nullable String file, @Nullable Delivery delivery) {
        this(hosts, everywhere, file, delivery, List.of(), List.of());
    }
}
