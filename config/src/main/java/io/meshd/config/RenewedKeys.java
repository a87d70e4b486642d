package io.meshd.config;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.KeySuccession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stores which hosts have a new key, in {@code state/renewed_keys}. Trust files and the configuration may contain the
 * former key for ever: the operator wrote them, and may write them again.
 *
 * <p>A line is a {@link KeyRenewal} in base64, perhaps followed by {@code introducer}; or {@code refused PEER_ID TIME}
 * for statements of this key that no longer count. For one thread at a time; a command may write while the daemon runs.
 */
public final class RenewedKeys {
    private static final int FILE_BYTES_MAX = 4 << 20;
    private static final String INTRODUCER = "introducer";
    private static final String REFUSED = "refused";

    private final Path file;

    private RenewedKeys(Path file) {
        this.file = file;
    }

    /** The new keys that a home knows. */
    public static RenewedKeys of(Home home) {
        return new RenewedKeys(home.renewedKeys());
    }

    /** Everything that is known. Lines that cannot be understood are left out. */
    public KeySuccession read() throws IOException {
        return parse(lines());
    }

    /** Does the same for the lines of such a file. */
    public static KeySuccession parse(List<String> lines) {
        Map<PublicKey, KeyRenewal> renewals = new LinkedHashMap<>();
        Set<PublicKey> introducers = new LinkedHashSet<>();
        Map<PublicKey, Long> refused = new LinkedHashMap<>();
        for (String line : lines) {
            String[] words = line.strip().split(" ", -1);
            PublicKey key = words.length == 3 && words[0].equals(REFUSED) ? PublicKey.ofPeerId(words[1]) : null;
            KeyRenewal renewal = key == null ? renewal(words[0]) : null;
            if (key != null) {
                refused.put(key, millis(words[2]));
            } else if (renewal != null) {
                renewals.put(renewal.former(), renewal);
                if (words.length > 1 && words[1].equals(INTRODUCER)) {
                    introducers.add(renewal.former());
                }
            }
        }
        return new KeySuccession(renewals, introducers, refused);
    }

    private List<String> lines() throws IOException {
        try {
            return StateFileReader.lines(file, FILE_BYTES_MAX);
        } catch (IOException e) {
            Path folder = file.getParent();
            if (folder == null || Files.isExecutable(folder)) {
                throw e;
            }
            // This user may only look, and sees the keys as they are written.
            return List.of();
        }
    }

    private static @Nullable KeyRenewal renewal(String word) {
        try {
            return KeyRenewal.decode(Base64.getDecoder().decode(word));
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    /** Without a valid time, no statement counts. */
    private static long millis(String word) {
        try {
            return Long.parseLong(word);
        } catch (NumberFormatException _) {
            return Long.MAX_VALUE;
        }
    }

    /**
     * Adds a verified statement that {@link KeySuccession#accepts}.
     *
     * @param introduces whether the new key has the former one's place as introducer, too
     */
    public void add(KeyRenewal renewal, boolean introduces) throws IOException {
        write(read().with(renewal, introduces));
    }

    /** Makes a former key count again, because it is trusted anew. Its statement stays refused when it comes again. */
    public void refuse(PublicKey former) throws IOException {
        KeySuccession known = read();
        if (known.isFormer(former)) {
            write(known.refusing(List.of(former)));
        }
    }

    /** Ends the succession of hosts that are no longer trusted. Their former keys must not lead to them again. */
    public void end(Collection<PublicKey> untrusted) throws IOException {
        KeySuccession known = read();
        List<PublicKey> former = known.renewals().keySet().stream()
                .filter(key -> untrusted.contains(known.present(key))).toList();
        if (!former.isEmpty()) {
            write(known.refusing(former));
        }
    }

    void write(KeySuccession known) throws IOException {
        StringBuilder text = new StringBuilder();
        known.renewals().forEach((former, renewal) -> text
                .append(Base64.getEncoder().encodeToString(renewal.encode()))
                .append(known.introducers().contains(former) ? " " + INTRODUCER : "").append('\n'));
        known.refused().forEach((key, millis) -> text.append(REFUSED).append(' ').append(key.peerId()).append(' ')
                .append(millis).append('\n'));
        AtomicFile.write(file, text.toString().getBytes(US_ASCII), Access.SECRET);
    }
}
