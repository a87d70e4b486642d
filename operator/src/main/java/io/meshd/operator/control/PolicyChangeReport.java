package io.meshd.operator.control;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a change of the policy does.
 *
 * @param added          the new statements, in words
 * @param removed        those that end
 * @param closes         whether the mesh was open before, and now refuses what no rule allows
 * @param access         who gains and who loses which access
 * @param omitted        how many more such entries there are
 * @param failedTests    why each test would fail; then the change is refused
 * @param lockOut        source, destination and port of the operator's connection, if it would end; then it is refused
 * @param basis          identifies all this, for the request that makes the change
 * @param applied        whether the change was made
 * @param earlierVersion the hosts that cannot enforce the policy
 * @param delivery       who has the change; null unless it was made
 */
public record PolicyChangeReport(List<String> added, List<String> removed, boolean closes, List<Access> access,
        int omitted, List<String> failedTests, @Nullable String lockOut, String basis, boolean applied,
        List<String> earlierVersion, @Nullable Delivery delivery) {

    /** Each of the first gains or loses these ports on each of the second. */
    public record Access(boolean gains, List<String> from, List<String> to, String ports) {}

    public PolicyChangeReport with(Delivery known) {
        return new PolicyChangeReport(added, removed, closes, access, omitted, failedTests, lockOut, basis, applied,
                earlierVersion, known);
    }
}
