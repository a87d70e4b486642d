package io.meshd.netio.host;

import java.io.IOException;
import java.util.Map;
import java.util.Set;

/** The nftables of a host. Only {@link #load} runs a program. Thread-safe. Tests have a model of it. */
public interface Nftables {
    /** Gives rules to nft, which loads them in one step and may take seconds. Returns the problem; empty if none. */
    String load(String rules);

    /** The names of the tables of all families; none if the kernel does not tell them. */
    Set<String> tables();

    /** Whether a set exists and has an element that has not timed out. */
    boolean hasElements(String family, String table, String set) throws IOException;

    /** The number of rules in all chains of a table; 0 if there is no such table. */
    int rules(String family, String table) throws IOException;

    /** Returns the packets that each named counter of a table of the family inet has seen. */
    Map<String, Long> counters(String table) throws IOException;

    /** A number that changes with each change of any rule; 0 if the kernel does not tell it. */
    int generation() throws IOException;
}
