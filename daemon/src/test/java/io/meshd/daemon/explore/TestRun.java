package io.meshd.daemon.explore;

import java.util.List;

/**
 * The result of a test method with one seed.
 *
 * @param isSeeded whether it has asked for a seed
 * @param cases    one for each invocation that was not skipped
 */
record TestRun(boolean isSeeded, List<Case> cases) {
    /**
     * @param id              the same for this invocation with all seeds
     * @param failure         empty if it has passed
     * @param promisedPercent of all seeds that must pass; 100 unless it has missed a success rate
     */
    record Case(String id, String name, String failure, int promisedPercent) {}

    /** The test could not tell its result. */
    static TestRun broken(String why) {
        return new TestRun(true, List.of(new Case("", "", why, 100)));
    }
}
