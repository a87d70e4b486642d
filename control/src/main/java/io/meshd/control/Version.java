package io.meshd.control;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** The version of the program, which the build writes to a resource. */
public final class Version {
    private static final String RESOURCE = "/io/meshd/control/version.properties";
    /** Read once, because every status report names it. */
    private static final String TEXT = read();

    private Version() {}

    /** Such as "0.1.0". */
    public static String text() {
        return TEXT;
    }

    private static String read() {
        try (InputStream in = Version.class.getResourceAsStream(RESOURCE)) {
            Properties properties = new Properties();
            if (in != null) {
                properties.load(in);
            }
            return properties.getProperty("version", "unknown");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
