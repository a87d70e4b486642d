package io.meshd.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.KeySuccession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores the newcomers that an open node has admitted, with name and key, as {@code ssh} stores hosts.
 *
 * <p>The file has one line each, {@code NAME PEER_ID}; {@code #} begins a comment. The first newcomer with a name keeps
 * it until the line is removed. The list is used only while the node is open, and trust files take precedence over it.
 * For one thread at a time.
 */
public final class KnownPeers {
    /** The largest number of newcomers, so that somebody who creates many keys cannot fill the disk. */
    public static final int PEERS_MAX = 1_024;

    private static final int FILE_BYTES_MAX = 1 << 20;

    private final Home home;
    private final Path file;
    private final Path revoked;
    private final Revocations revocations;
    private final RenewedKeys renewedKeys;
    /**
     * The valid lines of the last reading. Strangers can cause readings, and each check of a key needs curve
     * operations.
     */
    private Map<String, Sound> sound = Map.of();

    /** A line that has passed the check. */
    private record Sound(String name, PublicKey key, TunnelKey tunnelKey) {}

    private KnownPeers(Home home) {
        this.home = home;
        this.file = home.knownPeers();
        this.revoked = home.revoked();
        this.revocations = Revocations.of(home);
        this.renewedKeys = RenewedKeys.of(home);
    }

    public static KnownPeers of(Home home) {
        return new KnownPeers(home);
    }

    /** The file with the newcomers. Their trust entries name it as their source. */
    public Path file() {
        return file;
    }

    /** Returns the present keys of the newcomers by name, in the order in which they came. */
    public Map<String, PublicKey> read() throws IOException {
        KeySuccession succession = renewedKeys.read();
        Map<String, PublicKey> known = written();
        known.replaceAll((_, key) -> succession.present(key));
        return known;
    }

    /** Returns the list as it is written. Skips invalid lines, as {@code ssh} does. */
    private Map<String, PublicKey> written() throws IOException {
        Map<String, PublicKey> known = new LinkedHashMap<>();
        Set<TunnelKey> inTunnels = new HashSet<>();
        Map<String, Sound> read = new HashMap<>();
        for (String line : lines()) {
            Sound peer = sound.containsKey(line) ? sound.get(line) : check(line);
            // Two keys with the same tunnel key would be a conflict, which would exclude all newcomers.
            if (peer != null && known.size() < PEERS_MAX && !known.containsKey(peer.name)
                    && inTunnels.add(peer.tunnelKey)) {
                known.put(peer.name, peer.key);
                read.put(line, peer);
            }
        }
        sound = read;
        return known;
    }

    private static @Nullable Sound check(String line) {
        String[] words = words(line);
        PublicKey key = words.length == 2 && NodeName.isValid(words[0]) ? PublicKey.ofPeerId(words[1]) : null;
        return key == null || KeyCheck.weakness(key) != null ? null : new Sound(words[0], key, key.tunnelKey());
    }

    private static String[] words(String line) {
        return line.strip().split("\\s+", -1);
    }

    private List<String> lines() throws IOException {
        return StateFileReader.lines(file, FILE_BYTES_MAX);
    }

    /** Adds a newcomer. The name must be free. */
    public void remember(String name, PublicKey key) throws IOException {
        List<String> lines = new ArrayList<>(lines());
        lines.add(name + " " + key.peerId());
        // Strangers cause this write, and the disk reserve is for the operator.
        AtomicFile.writeWithoutReserve(file, text(lines).getBytes(UTF_8), Access.SECRET);
    }

    /**
     * Removes a name, so that the next newcomer with this name is admitted under it. Returns false if the name is not
     * in the list.
     */
    public boolean forget(String name) throws IOException {
        List<String> lines = lines();
        List<String> kept = lines.stream().filter(line -> !words(line)[0].equals(name)).toList();
        if (kept.size() == lines.size()) {
            return false;
        }
        AtomicFile.write(file, text(kept), Access.SECRET);
        return true;
    }

    private static String text(List<String> lines) {
        return lines.stream().map(line -> line + "\n").collect(Collectors.joining());
    }

    /** Returns a value that changes when the newcomers or the revoked keys are written; null if neither file exists. */
    public @Nullable Object stamp() throws IOException {
        List<Object> stamp = new ArrayList<>();
        for (Path each : List.of(file, revoked, home.renewedKeys())) {
            try {
                BasicFileAttributes now = Files.readAttributes(each, BasicFileAttributes.class);
                stamp.add(List.of(each, now.lastModifiedTime(), now.size(), String.valueOf(now.fileKey())));
            } catch (NoSuchFileException _) {
                // A missing file adds nothing to the value.
            }
        }
        return stamp.isEmpty() ? null : stamp;
    }

    /**
     * Returns the keys that neither this list nor a seed may admit: those whose trust has ended, and those in trust
     * entries that are not valid now. A key is included as soon as its trust file is deleted or expires, even if
     * {@link UntrustDetector} has not recorded that yet or the disk is full.
     *
     * @param entries the entries of all trust files and of the configuration, including expired ones
     * @param trust   the trust that is valid now
     */
    public Set<PublicKey> ended(List<TrustEntry> entries, Trust trust) throws IOException {
        Set<PublicKey> ended = new HashSet<>(revocations.read().keySet());
        ended.addAll(StoredTrust.seen(home));
        ended.addAll(renewedKeys.read().renewals().keySet());
        for (TrustEntry entry : entries) {
            if (entry.key() instanceof AuthorizedKey.Member member) {
                ended.add(member.key());
            }
        }
        ended.removeIf(key -> trust.peer(key) != null);
        return ended;
    }

    /**
     * Returns the trust with the newcomers added. Each has its derived addresses, except those that somebody else
     * already has. For keys and names that {@code trust} contains, its entries take precedence.
     *
     * @param ended the keys to leave out, see {@link #ended}
     * @param notes receives messages for the operator
     */
    public Trust join(Trust trust, Set<PublicKey> ended, Instant now, List<String> notes) throws IOException {
        Trust.Self self = trust.self();
        List<TrustEntry> entries = new ArrayList<>();
        trust.peers().forEach(peer -> entries.add(new TrustEntry(peer.entry(), peer.source())));
        KeySuccession succession = renewedKeys.read();
        for (Map.Entry<String, PublicKey> known : written().entrySet()) {
            String name = known.getKey();
            AuthorizedKey entry = succession.present(
                    new AuthorizedKey.Member(name, known.getValue(), List.of(), false, false, null, null, null, ""),
                    self.ranges());
            PublicKey key = succession.present(known.getValue());
            if (trust.peer(key.tunnelKey()) != null || key.tunnelKey().equals(self.key().tunnelKey())
                    || ended.contains(key)) {
                continue;
            }
            if (trust.peer(name) != null) {
                notes.add(
                        file + ": " + name + " is ignored, because another trusted key has that name: run `meshd trust "
                                + key.peerId() + " --name OTHER`, or remove the line");
                continue;
            }
            entries.add(new TrustEntry(entry, file.toString()));
        }
        return switch (Trust.build(self, entries, now)) {
            case Trust.Consistent(Trust joined, List<Trust.Note> built) -> {
                built.forEach(note -> notes.add(note.toString()));
                yield joined;
            }
            case Trust.Contradictory(List<Trust.Conflict> conflicts) -> {
                conflicts.forEach(conflict -> notes.add(conflict.toString()));
                yield trust;
            }
        };
    }
}
