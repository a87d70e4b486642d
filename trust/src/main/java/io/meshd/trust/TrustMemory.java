package io.meshd.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a host remembers of trust. It is one file, {@code state/decisions}, so that a crash or a backup never has one
 * part without the others. Lines that cannot be read are left out. One thread at a time.
 */
public final class TrustMemory {
    /** Files with options of the operator, of hosts that are not trusted now. */
    private static final int KEPT_MAX = 1_024;
    private static final String FORMAT = "format 3";
    private static final String SEEN = "seen";
    private static final String OWN = "own";

    private final Identity identity;
    private final Map<Founders, LoggedMesh> logs = new LinkedHashMap<>();
    final Set<Anchor> anchors = new LinkedHashSet<>();
    /** The trust entries and this host's own configuration, as the daemon saw them last. A difference is an edit. */
    final Map<PublicKey, Facts> seen = new LinkedHashMap<>();
    /** Hosts whose files have vanished without a command, with the time; {@link Instant#MAX} if others need a yes. */
    final Map<PublicKey, Instant> gone = new LinkedHashMap<>();
    /** The operator's options apply again when such a host returns. */
    final Map<PublicKey, TrustFile> kept = new LinkedHashMap<>();
    /** The name that the administrators last gave this host; empty if they gave none. */
    String called = "";
    /** Whether no daemon of this version has run with these files. */
    boolean isNew = true;
    /** Tells this host's own log from one that it began before it left a mesh; null if there was none. */
    private @Nullable PublicKey salt;
    private String written = "";

    /** Reads the text of an earlier run. */
    TrustMemory(Identity identity, String text) {
        this.identity = identity;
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
                case "called" -> called = rest;
                case "kept" -> readKept(new String(TrustText.decode(rest).toArray(), UTF_8));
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
            gone.put(key, Instant.MAX);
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

    private void readKept(String text) {
        String name = text.lines().findFirst().orElse("");
        String content = text.substring(name.length());
        if (AuthorizedKey.parse(name, content).orNull() instanceof AuthorizedKey.Member member) {
            kept.put(member.key(), TrustFile.of(new TrustEntry(member, ""), content));
        }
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
    }

    /** The keys that had a trust entry when a daemon wrote this text. */
    public static Set<PublicKey> seenKeys(String text) {
        return text.lines().filter(line -> line.startsWith(SEEN + " "))
                .map(line -> PublicKey.ofPeerId(line.split(" ", -1)[1])).filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    /**
     * What remains of this text when the host leaves its mesh. Former members still have the log that it began, and must
     * not bring it into the next mesh. Empty if it has never begun one.
     *
     * @param salt a random value
     */
    public static String afterLeaving(String text, PublicKey self, PublicKey salt) {
        String own = TrustText.encode(Founders.of(self).encode());
        return text.lines()
                .anyMatch(line -> line.startsWith(OWN + " ") || (line.startsWith("anchor ") && line.endsWith(own)))
                        ? OWN + " " + salt.peerId() + "\n"
                        : "";
    }

    /** The log that this host begins alone. */
    LoggedMesh own() {
        return log(new Founders(List.of(identity.publicKey()), salt));
    }

    /** The log of these founders, which may be empty. */
    LoggedMesh log(Founders founders) {
        return logs.computeIfAbsent(founders, _ -> new LoggedMesh(founders, identity));
    }

    Collection<LoggedMesh> logs() {
        return logs.values();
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
        seen.values().forEach(facts -> line(text, SEEN, TrustText.line(facts)));
        gone.keySet().forEach(key -> line(text, "gone", key.peerId()));
        kept.values().forEach(file -> line(text, "kept",
                TrustText.encode(Bytes.copyOf((file.entry().key().name() + "\n" + file.text()).getBytes(UTF_8)))));
        // A log only grows, so its size tells whether it has changed.
        String state = text + logs.values().stream().map(one -> one.log().size() + " " + one.distrusted).toList()
                .toString();
        if (state.equals(written)) {
            return;
        }
        for (LoggedMesh mesh : logs.values()) {
            line(text, "log", TrustText.encode(mesh.log().founders().encode()));
            mesh.distrusted.forEach((key, size) -> line(text, "distrust", key.peerId() + " " + size));
            mesh.log().entries().forEach(entry -> line(text, "entry",
                    entry.received().toEpochMilli() + " " + TrustText.encode(entry.decision().bytes())));
        }
        disk.remember(text.toString());
        written = state;
    }

    private static void line(StringBuilder text, String word, String rest) {
        text.append(word).append(' ').append(rest).append('\n');
    }
}
