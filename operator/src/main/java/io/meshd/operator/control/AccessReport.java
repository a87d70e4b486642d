package io.meshd.operator.control;

import java.util.List;

/**
 * Says which rules decide between a source and a destination.
 *
 * @param closed whether the mesh has rules; else everything may pass
 * @param pairs  one for each sender and receiver that the two mean, up to 200
 */
public record AccessReport(String from, String to, String ports, boolean closed, List<Pair> pairs) {

    /**
     * One sender and one receiver.
     *
     * @param refused the ports that no rule allows; empty if all may pass
     * @param rules   those that allow the others
     */
    public record Pair(String from, String to, List<String> refused, List<PolicyReport.Rule> rules) {}
}
