package io.meshd.operator.cli.common;

/** Colours text for the terminal. */
@FunctionalInterface
public interface Paint {
    /** Returns the text in this colour, or unchanged. */
    String in(Colour colour, String text);

    /** The width of the terminal; 0 if the output is not a terminal, so that nothing is left out. */
    default int columns() {
        return 0;
    }
}
