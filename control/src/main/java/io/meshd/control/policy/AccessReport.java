package io.meshd.control.policy;

import java.util.List;
import java.util.Objects;

/**
 * Says which rules decide between a source and a destination.
 *
 * @param closed whether the mesh has rules; else everything may pass
 * @param pairs  one for each sender and receiver that the two mean, up to 200
 * @param obstacles why no rule helps, such as an expiry
 * @param notes what else may keep a connection from working
 */
public record AccessReport(String from, String to, String ports, boolean closed, List<Pair> pairs,
        List<String> obstacles, List<String> notes) {

    public AccessReport {
        // A daemon of version 0.2.0 reports none.
        obstacles = Objects.requireNonNullElse(obstacles, List.of());
        notes = Objects.requireNonNullElse(notes, List.of());
    }

    /**
     * One sender and one receiver.
     *
     * @param refused the ports that no rule allows; empty if all may pass
     * @param rules   those that allow the others
     */
    public record Pair(String from, String to, List<String> refused, List<PolicyReport.Rule> rules) {}
}
