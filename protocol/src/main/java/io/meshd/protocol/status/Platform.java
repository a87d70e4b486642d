package io.meshd.protocol.status;

import java.util.Locale;

/**
 * What a daemon runs on. The numbers of both enums are sent, and neither may have more than eight constants.
 *
 * @param isInUserspace whether peers reach only the ports that it exposes
 */
public record Platform(Os os, Processor processor, boolean isInUserspace) {

    public static final Platform UNKNOWN = new Platform(Os.UNKNOWN, Processor.UNKNOWN, false);

    private static final int PART_BITS = 3;
    private static final int PART_MASK = (1 << PART_BITS) - 1;
    private static final int USERSPACE = 0x80;

    /** The operating system. */
    public enum Os {
        UNKNOWN, LINUX, MACOS, WINDOWS, FREEBSD
    }

    /** The instruction set. */
    public enum Processor {
        UNKNOWN, X86_64, ARM64, ARM, RISCV64
    }

    /** Reads Java's properties {@code os.name} and {@code os.arch}. */
    public static Platform of(String osName, String osArch, boolean isInUserspace) {
        Os os = switch (osName.toLowerCase(Locale.ROOT).split(" ", 2)[0]) {
            case "linux" -> Os.LINUX;
            case "mac" -> Os.MACOS;
            case "windows" -> Os.WINDOWS;
            case "freebsd" -> Os.FREEBSD;
            default -> Os.UNKNOWN;
        };
        return new Platform(os, switch (osArch) {
            case "amd64", "x86_64" -> Processor.X86_64;
            case "aarch64" -> Processor.ARM64;
            case "arm" -> Processor.ARM;
            case "riscv64" -> Processor.RISCV64;
            default -> Processor.UNKNOWN;
        }, isInUserspace);
    }

    /** Reads one byte. Numbers of later versions count as unknown. */
    public static Platform decode(int bits) {
        return new Platform(known(Os.values(), bits & PART_MASK),
                known(Processor.values(), (bits >> PART_BITS) & PART_MASK), (bits & USERSPACE) != 0);
    }

    private static <T> T known(T[] all, int number) {
        return all[number < all.length ? number : 0];
    }

    public int encode() {
        return os.ordinal() | (processor.ordinal() << PART_BITS) | (isInUserspace ? USERSPACE : 0);
    }

    /** Such as "Linux arm64"; empty if the system is unknown. */
    public String text() {
        String system = switch (os) {
            case UNKNOWN -> "";
            case LINUX -> "Linux";
            case MACOS -> "macOS";
            case WINDOWS -> "Windows";
            case FREEBSD -> "FreeBSD";
        };
        return os == Os.UNKNOWN || processor == Processor.UNKNOWN
                ? system
                : system + " " + processor.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
