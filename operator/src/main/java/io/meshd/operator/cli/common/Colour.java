package io.meshd.operator.cli.common;

import io.meshd.protocol.MemberState;
import java.util.regex.Pattern;

/** Colours of a terminal (ECMA-48 SGR). */
public enum Colour {
    GREEN("32"), YELLOW("33"), RED("31"), BOLD("1"), FAINT("2");

    private static final Pattern SEQUENCE = Pattern.compile("\u001b\\[[0-9;]*m");

    private final String code;

    Colour(String code) {
        this.code = code;
    }

    /** The text in this colour. */
    public String paint(String text) {
        return "\u001b[" + code + "m" + text + "\u001b[0m";
    }

    /** The text without any colour. */
    public static String strip(String text) {
        return text.indexOf('\u001b') < 0 ? text : SEQUENCE.matcher(text).replaceAll("");
    }

    /** The colour of a member's state. */
    public static Colour of(MemberState state) {
        return switch (state) {
            case ALIVE -> GREEN;
            case SUSPECT -> YELLOW;
            case DEAD -> RED;
            case LEFT, UNKNOWN -> FAINT;
        };
    }
}
