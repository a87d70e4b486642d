package io.meshd.netio;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Tells whether this process can call Linux directly. If it cannot, a daemon without an interface uses the JDK alone.
 */
public final class NativeAccess {
    /** Why something that only Linux offers cannot be done. */
    public static final String NEEDED = "needs 64-bit Linux, and Java with native access";
    private static final boolean IS_AVAILABLE = isAllowed() && loads();

    private NativeAccess() {}

    public static boolean isAvailable() {
        return IS_AVAILABLE;
    }

    /** Fails without native access; {@code what} names the facility for the operator. */
    public static void require(String what) throws IOException {
        if (!IS_AVAILABLE) {
            throw new IOException(what + " " + NEEDED);
        }
    }

    /** Loads no library to find out, because the JVM would print a warning in a program that has not allowed that. */
    private static boolean isAllowed() {
        return "Linux".equals(System.getProperty("os.name"))
                && List.of("amd64", "aarch64").contains(System.getProperty("os.arch", ""))
                && NativeAccess.class.getModule().isNativeAccessEnabled() && Files.isDirectory(Path.of("/proc/self"));
    }

    private static boolean loads() {
        try {
            return Libc.gettid() > 0;
        } catch (LinkageError _) {
            return false;
        }
    }
}
