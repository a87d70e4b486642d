package io.meshd.config.ports;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.FileMode;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;

/** Admits a program to the proxy where its user is unknown. It outlives the daemon, because browsers store it. */
public final class ProxyPassword {

    private static final int BYTES = 16;

    private final String text;

    private ProxyPassword(String text) {
        this.text = text;
    }

    public static ProxyPassword read(Home home) throws IOException {
        FileMode.requireSecret(home.proxyPassword(), "password");
        String text = new String(StateFileReader.read(home.proxyPassword(), 4 * BYTES), StandardCharsets.US_ASCII)
                .strip();
        if (!text.matches("[0-9a-f]{" + 2 * BYTES + "}")) {
            throw new FileException(home.proxyPassword() + " is damaged: remove it, and restart the daemon");
        }
        return new ProxyPassword(text);
    }

    public static ProxyPassword readOrCreate(Home home) throws IOException {
        if (!Files.exists(home.proxyPassword())) {
            byte[] random = new byte[BYTES];
            new SecureRandom().nextBytes(random);
            AtomicFile.write(home.proxyPassword(), HexFormat.of().formatHex(random) + "\n", Access.SECRET);
        }
        return read(home);
    }

    public boolean matches(byte[] shown) {
        return MessageDigest.isEqual(text.getBytes(StandardCharsets.US_ASCII), shown);
    }

    /** USER:PASSWORD. The proxy ignores the user. */
    public String credentials() {
        return "meshd:" + text;
    }
}
