package io.meshd.daemon.explore;

import io.meshd.testing.TestSeeds;

/**
 * A test method that may depend on chance.
 *
 * @param parameters the names of the method's parameter types, separated by commas
 * @param isFuzzer   whether Jazzer makes its input, and not a seed
 */
record RandomTest(String module, String className, String method, String parameters, boolean isFuzzer) {
    /** As Maven names it. */
    String name() {
        return className.substring(className.lastIndexOf('.') + 1) + "#" + method;
    }

    /** As JUnit names it. */
    String selector() {
        return className + "#" + method + "(" + parameters + ")";
    }

    /** Whether a word is the name of its module, of its class, or of itself. */
    boolean isNamed(String word) {
        return word.equals(module) || word.equals(name()) || name().startsWith(word + "#");
    }

    /** The command that repeats a run. A fuzzer has saved its input beside the test. */
    String command(long seed) {
        return "./test %s '%s'%s".formatted(module, name(), isFuzzer ? "" : " -D" + TestSeeds.SEED + "=" + seed);
    }
}
