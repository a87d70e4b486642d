package io.meshd.config.files;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the name that the operating system has for this host. */
public final class SystemName {
    private SystemName() {}

    /** Returns an empty text if the name is unknown. */
    public static String read() {
        try {
            Path file = Path.of("/proc/sys/kernel/hostname");
            // The JDK also looks the name up, which can take seconds or fail.
            return file.isAbsolute() && Files.exists(file)
                    ? Files.readString(file).strip()
                    : InetAddress.getLocalHost().getHostName();
        } catch (IOException _) {
            return "";
        }
    }
}
