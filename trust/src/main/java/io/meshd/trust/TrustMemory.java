package io.meshd.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.log.SignedLog;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.OwnLimit;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.PolicyReplay;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a host remembers of trust. It is one file, {@code state/decisions}, so that a crash or a backup never has one
 * part without the others. Lines that cannot be read are left out. One thread at a time.
 */
public final class TrustMemory {
    /** Files with options of the operator, of hosts that are not trusted now. */
    private static final int KEPT_MAX = 1_024;
    /** Far more devices than an operator deletes between two backups. */
    private static final int DELETED_MAX = 1_024;
    private static final String FORMAT = "format 3";
    /** Version 0.2.0 writes the same format without this line, and ignores it. */
    private static final String UPGRADED = "upgraded";
    private static final String PARTIAL = "partial log";
    private static final String SEEN = "seen";
    private static final String OWN = "own";
    private static final String LIMITS = "limits";
    private static final String OWN_LIMIT = "own-limit";
    private static final String KEPT = "kept";
    private static final String FILE = "file";
    private static final String DELETED = "deleted";

    private final Identity identity;
    private final Map<Founders, LoggedMesh> logs = new LinkedHashMap<>();
    final Set<Anchor> anchors = new LinkedHashSet<>();
    /** The logs that this host follows in place of their relatives; see {@link LogChoice}. */
    final Set<Founders> chosen = new LinkedHashSet<>();
    /** The logs that were {@link #chosen} until the operator chose another. */
    final Set<Founders> abandoned = new LinkedHashSet<>();
    /** The trust entries and this host's own configuration, as the daemon saw them last. A difference is an edit. */
    final Map<PublicKey, Facts> seen = new LinkedHashMap<>();
    final MissingFiles missing = new MissingFiles();
    /** The devices of the mesh whose files this host has had. If such a file is missing, the operator has deleted it. */
    final Set<PublicKey> devices = new LinkedHashSet<>();
    /** All devices that had a file when the daemon looked last, and those whose file has vanished without `untrust`. */
    private final Set<PublicKey> deviceFiles = new LinkedHashSet<>();
    final Set<PublicKey> deletedDevices = new LinkedHashSet<>();

    /** The operator's options apply again when such a host or device returns. */
    final Map<PublicKey, TrustFile> kept = new LinkedHashMap<>();
    /** What the operator had taken from peers before this host left its mesh. It applies again when they return. */
    final Map<PublicKey, OwnLimit> ownLimits = new LinkedHashMap<>();
    /** The name that the administrators last gave this host; empty if they gave none. */
    String called = "";
    /** Whether no daemon of this version has run with these files. */
    boolean isNew = true;
    /** When this version first ran with these files; null if it has not. */
    @Nullable
    Instant upgraded;
    /** What it then read otherwise than version 0.2.0, in words; mostly empty. */
    String corrected = "";
    /** How many {@link PeerLimits} were stored with this text; null if its version recorded none. */
    @Nullable
    Long limits;

    /** Tells this host's own log from one that it began before it left a mesh; null if there was none. */
    private @Nullable PublicKey salt;
    private String written = "";
    /** How many decisions of each log the file has, and how many are on the disk at all. */
    private final Map<LoggedMesh, Integer> inFile = new HashMap<>();
    private final Map<LoggedMesh, Integer> stored = new HashMap<>();

    /** Reads the text of an earlier run, and the decisions for which it had no room. */
    public TrustMemory(Identity identity, String text, String unsaved) {
        this.identity = identity;
        read(text);
        logs.values().forEach(mesh -> inFile.put(mesh, mesh.log().size()));
        read(unsaved);
        logs.values().forEach(mesh -> stored.put(mesh, mesh.log().size()));
    }

    private void read(String text) {
        Map<Founders, List<String>> entries = new LinkedHashMap<>();
        Founders log = null;
        List<String> ofLog = new ArrayList<>();
        for (String line : text.lines().map(String::strip).toList()) {
            int blank = line.indexOf(' ');
            String rest = line.substring(blank + 1);
            isNew &= !line.equals(FORMAT);
            switch (line.substring(0, Math.max(blank, 0))) {
                case "log" -> {
                    log = Founders.decode(TrustText.decode(rest));
                    ofLog = log == null ? new ArrayList<>() : entries.computeIfAbsent(log, _ -> new ArrayList<>());
                }
                case "entry" -> ofLog.add(rest);
                case "anchor" -> Optional.ofNullable(Anchor.parse(rest)).ifPresent(anchors::add);
                case OWN -> salt = PublicKey.ofPeerId(rest);
                case "chosen" -> Optional.ofNullable(Founders.decode(TrustText.decode(rest))).ifPresent(chosen::add);
                case "abandoned" ->
                    Optional.ofNullable(Founders.decode(TrustText.decode(rest))).ifPresent(abandoned::add);
                case "called" -> called = rest;
                case UPGRADED -> upgraded = Instant.ofEpochMilli(number(rest));
                case "corrected" -> corrected = rest;
                case LIMITS -> limits = number(rest);
                case "partial" -> Optional.ofNullable(log).ifPresent(founders -> log(founders).log().partial(true));
                case KEPT -> Optional.ofNullable(keptFile(rest)).ifPresent(file -> kept.put(file.key(), file));
                case String word -> read(word, rest, log);
            }
        }
        entries.forEach(this::readLog);
    }

    private void read(String word, String rest, @Nullable Founders log) {
        String[] words = rest.split(" ", 2);
        PublicKey key = PublicKey.ofPeerId(words[0]);
        String value = words[words.length - 1];

        Facts facts = word.equals(SEEN) ? TrustText.facts(rest) : null;
        if (key == null) {
            return;
        }
        if (facts != null) {
            seen.put(key, facts);
        } else if (word.equals("gone")) {
            missing.lost(key);
        } else if (word.equals("device")) {
            devices.add(key);
        } else if (word.equals(OWN_LIMIT)) {
            Optional.ofNullable(OwnLimit.parse(value)).ifPresent(limit -> ownLimits.put(key, limit));
        } else if (word.equals(FILE)) {
            deviceFiles.add(key);
        } else if (word.equals(DELETED)) {
            deletedDevices.add(key);
        } else if (word.equals("distrust") && log != null) {
            log(log).distrusted.put(key, (int) number(value));
        }
    }

    private static long number(String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException _) {
            return 0;
        }
    }

    private static @Nullable TrustFile keptFile(String encoded) {
        String text = new String(TrustText.decode(encoded).toArray(), UTF_8);
        String name = text.lines().findFirst().orElse("");
        String content = text.substring(name.length());
        AuthorizedKey entry = AuthorizedKey.parse(name, content).orNull();
        return entry == null ? null : TrustFile.of(new TrustEntry(entry, ""), content);
    }

    /** Verifies only decisions on which no other builds. The hashes in these prove all earlier ones. */
    private void readLog(Founders founders, List<String> lines) {
        List<Map.Entry<SignedDecision, Instant>> sound = new ArrayList<>();
        Set<Bytes> proven = new HashSet<>();
        for (String line : lines.reversed()) {
            int blank = line.indexOf(' ');
            SignedDecision decision = SignedDecision.decode(TrustText.decode(line.substring(blank + 1)));
            if (decision != null && (proven.contains(decision.hash()) || decision.verify(founders))) {
                proven.addAll(decision.parents());
                sound.add(Map.entry(decision, Instant.ofEpochMilli(number(line.substring(0, Math.max(blank, 0))))));
            }
        }
        SignedLog log = log(founders).log();
        sound.reversed().forEach(entry -> log.add(entry.getKey(), entry.getValue()));
        log(founders).wasWhole |= log.size() > 0 && !log.isPartial();
    }

    /** The devices that were removed, or are members only for a time. */
    public Set<TunnelKey> endingDevices() {
        return policies().flatMap(policy -> Stream.concat(policy.removedDevices().stream(),
                policy.statements().all(Statement.Device.class).stream().filter(device -> device.expires() != null)
                        .map(Statement.Device::key)))
                .map(key -> TunnelKey.of(key.bytes())).collect(Collectors.toSet());
    }

    /** The names of the trust entries and of the host itself when a daemon wrote this text. */
    public static Map<PublicKey, String> seenNames(String text) {
        return text.lines().filter(line -> line.startsWith(SEEN + " "))
                .map(line -> TrustText.facts(line.substring(SEEN.length()))).filter(Objects::nonNull)
                .collect(Collectors.toMap(Facts::key, Facts::name, (first, _) -> first));
    }

    /** The keys that had a trust entry when a daemon wrote this text. */
    public static Set<PublicKey> seenKeys(String text) {
        return text.lines().filter(line -> line.startsWith(SEEN + " "))
                .map(line -> PublicKey.ofPeerId(line.split(" ", -1)[1])).filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    /**
     * What remains of this text when the host leaves its mesh. Former members still have the log that it began, and must
     * not bring it into the next mesh. The limits that the operator has set in trust files stay too.
     *
     * @param salt a random value
     */
    public static String afterLeaving(String text, PublicKey self, PublicKey salt, List<TrustFile> files) {
        String own = TrustText.encode(Founders.of(self).encode());
        StringBuilder left = new StringBuilder();
        if (text.lines()
                .anyMatch(line -> line.startsWith(OWN + " ") || (line.startsWith("anchor ") && line.endsWith(own)))) {
            line(left, OWN, salt.peerId());
        }
        text.lines().filter(line -> line.startsWith(OWN_LIMIT + " ")).limit(KEPT_MAX)
                .forEach(line -> left.append(line).append('\n'));
        Stream<TrustFile> gone = text.lines().filter(line -> line.startsWith(KEPT + " "))
                .map(line -> keptFile(line.strip().substring(KEPT.length() + 1))).filter(Objects::nonNull);
        Stream.concat(gone, files.stream()).filter(file -> !file.ownLimit().isEmpty())
                .forEach(file -> line(left, OWN_LIMIT, file.key().peerId() + " " + file.ownLimit().text()));
        return left.toString();
    }

    /** The log that this host begins alone. */
    LoggedMesh own() {
        return log(new Founders(List.of(identity.publicKey()), salt));
    }

    /** The log of these founders, which may be empty. */
    public LoggedMesh log(Founders founders) {
        return logs.computeIfAbsent(founders, _ -> new LoggedMesh(founders, identity));
    }

    /** The same, but null if this host does not remember that log. */
    @Nullable
    LoggedMesh known(Founders founders) {
        return logs.get(founders);
    }

    /** Remembers a log that was made or fetched apart from this memory. */
    void adopt(LoggedMesh mesh) {
        logs.putIfAbsent(mesh.log().founders(), mesh);
    }

    /** Puts another state of a log in its place; only for a {@link TrustTrial}. */
    void replace(LoggedMesh mesh) {
        logs.put(mesh.log().founders(), mesh);
    }

    /** Makes {@link #own} another log, because a successor has replaced that one. */
    void renewOwn() {
        salt = PublicKey.of(Digests.sha256(own().log().founders().encode().toArray()));
    }

    Collection<LoggedMesh> logs() {
        return logs.values();
    }

    /** Those of the logs that are not being fetched for the first time. */
    Stream<PolicyReplay> policies() {
        return logs.values().stream().filter(log -> log.wasWhole || log.roster().isComplete())
                .map(log -> log.replay().policy());
    }

    /** Notes which devices have a file, so that a restore can tell a deleted one from one that this host never had. */
    void seeDevices(TrustDisk.Listing listing, Set<PublicKey> untrusted) {
        List<PublicKey> present = listing.files().stream().filter(file -> file.member() == null).map(TrustFile::key)
                .toList();
        if (listing.isWhole()) {
            deletedDevices.addAll(deviceFiles);
            deviceFiles.clear();
        }
        deviceFiles.addAll(present);
        present.forEach(deletedDevices::remove);
        deletedDevices.removeIf(untrusted::contains);
        while (deletedDevices.size() > DELETED_MAX) {
            deletedDevices.remove(deletedDevices.iterator().next());
        }
    }

    /** Whether the daemon remembers a trust file of this peer, also one that is gone. */
    public boolean remembersFile(PublicKey key) {
        return seen.containsKey(key) || missing.contains(key) || kept.containsKey(key) || deviceFiles.contains(key)
                || deletedDevices.contains(key);
    }

    /** The lines about files that are gone. */
    static String goneFiles(Collection<TrustFile> kept, Set<PublicKey> deletedDevices) {
        StringBuilder text = new StringBuilder();
        kept.forEach(file -> line(text, KEPT,
                TrustText.encode(Bytes.copyOf((file.entry().key().name() + "\n" + file.text()).getBytes(UTF_8)))));
        deletedDevices.forEach(key -> line(text, DELETED, key.peerId()));
        return text.toString();
    }

    void keep(PublicKey key, TrustFile file) {
        kept.put(key, file);
        if (kept.size() > KEPT_MAX) {
            kept.remove(kept.keySet().iterator().next());
        }
    }

    /**
     * Writes the text if it has changed.
     *
     * @param earlier the lines of the adapter for earlier versions
     */
    void save(TrustDisk disk, String earlier) throws IOException {
        StringBuilder text = new StringBuilder(FORMAT).append('\n').append(earlier);
        if (salt != null) {
            line(text, OWN, salt.peerId());
        }
        if (!called.isEmpty()) {
            line(text, "called", called);
        }
        anchors.forEach(one -> line(text, "anchor", one.text()));
        chosen.forEach(one -> line(text, "chosen", TrustText.encode(one.encode())));
        abandoned.forEach(one -> line(text, "abandoned", TrustText.encode(one.encode())));
        seen.values().forEach(facts -> line(text, SEEN, TrustText.line(facts)));
        missing.keys().forEach(key -> line(text, "gone", key.peerId()));
        devices.forEach(key -> line(text, "device", key.peerId()));
        ownLimits.forEach((key, limit) -> line(text, OWN_LIMIT, key.peerId() + " " + limit.text()));
        if (upgraded != null) {
            line(text, UPGRADED, Long.toString(upgraded.toEpochMilli()));
        }
        if (limits != null) {
            line(text, LIMITS, limits.toString());
        }
        if (!corrected.isEmpty()) {
            line(text, "corrected", corrected);
        }
        deviceFiles.forEach(key -> line(text, FILE, key.peerId()));
        text.append(goneFiles(kept.values(), deletedDevices));
        // A log only grows, so its size tells whether it has changed.
        Map<LoggedMesh, List<LogEntry>> all = new LinkedHashMap<>();
        logs.values().forEach(mesh -> all.put(mesh, mesh.log().entries()));
        String state = text + all.entrySet().stream()
                .map(one -> one.getValue().size() + " " + one.getKey().distrusted + one.getKey().isFirstFetch())
                .toList().toString();
        if (state.equals(written)) {
            return;
        }
        all.forEach((mesh, entries) -> {
            log(text, mesh, entries);
            mesh.distrusted.forEach((key, size) -> line(text, "distrust", key.peerId() + " " + size));
            if (mesh.isFirstFetch()) {
                text.append(PARTIAL).append('\n');
            }
        });
        try {
            disk.remember(text.toString());
        } catch (IOException e) {
            saveNewest(disk, all);
            throw e;
        }
        written = state;
        all.forEach((mesh, entries) -> inFile.put(mesh, entries.size()));
        stored.putAll(inFile);
    }

    /** A full disk may have room for the decisions that the file lacks. Without them, a restart would undo removals. */
    private void saveNewest(TrustDisk disk, Map<LoggedMesh, List<LogEntry>> all) throws IOException {
        if (all.entrySet().stream().anyMatch(one -> one.getValue().size() > stored(one.getKey()))) {
            StringBuilder text = new StringBuilder();
            all.forEach(
                    (mesh, entries) -> log(text, mesh, entries.subList(inFile.getOrDefault(mesh, 0), entries.size())));
            disk.rememberUnsaved(text.toString());
            all.forEach((mesh, entries) -> stored.put(mesh, entries.size()));
        }
    }

    /** How many decisions of a log would survive a restart. */
    int stored(LoggedMesh mesh) {
        return stored.getOrDefault(mesh, 0);
    }

    private static void log(StringBuilder text, LoggedMesh mesh, List<LogEntry> entries) {
        line(text, "log", TrustText.encode(mesh.log().founders().encode()));
        entries.forEach(entry -> line(text, "entry",
                entry.received().toEpochMilli() + " " + TrustText.encode(entry.decision().bytes())));
    }

    private static void line(StringBuilder text, String word, String rest) {
        text.append(word).append(' ').append(rest).append('\n');
    }
}
