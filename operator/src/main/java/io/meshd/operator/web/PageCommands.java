package io.meshd.operator.web;

import java.util.List;

/** Runs commands for the page. They are those of the command line, with the same rights and the same checks. */
public interface PageCommands {
    /** Runs {@code meshd} with these arguments, for the home and network of {@code meshd web}. */
    Outcome run(List<String> arguments);

    /** How a command begins that an operator types for this home and network, such as "sudo meshd". */
    String program();

    /** Returns the rows of the QR code for the configuration of a device, with 1 for a dark module and 0 for a light one. */
    List<String> code(String configuration);

    /**
     * What a command has done.
     *
     * @param status its exit status
     * @param out    its standard output
     * @param err    its notes, warnings and errors
     */
    record Outcome(int status, String out, String err) {
        /** Does not show the output, which may be secret. */
        @Override
        public String toString() {
            return "exit status " + status;
        }
    }
}
