package io.meshd.trust;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Roster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Compares and combines two texts of a {@link TrustMemory}: that of a backup, and that of the host now. */
public final class MemoryMerge {
    private static final String LOG = "log ";
    private static final String ENTRY = "entry ";
    private static final String ANCHOR = "anchor ";
    private static final String CHOSEN = "chosen ";

    private MemoryMerge() {}

    /** Returns the backup's text with the decisions that it lacks, as if a member had sent them. */
    public static String withLaterDecisions(String backup, String present) {
        Set<String> known = lastWords(backup, ENTRY);
        return backup + present.lines().filter(line -> line.startsWith(LOG) || line.startsWith("distrust ")
                || (line.startsWith(ENTRY) && !known.contains(lastWord(line))))
                .collect(Collectors.joining("\n", "\n", "\n"));
    }

    /** If the host has moved to a successor of the backup's mesh since, returns a text that follows the successor too. */
    public static String withLaterMove(Identity identity, String backup, String present) {
        TrustMemory then = new TrustMemory(identity, backup, "");
        TrustMemory now = new TrustMemory(identity, present, "");
        List<String> lines = new ArrayList<>(backup.lines().toList());
        for (Founders log : now.chosen) {
            List<LoggedMesh> replaced = new LogChoice(then).relatives(now.log(log)).toList();
            // The backup is the later one if it knows a log that the host does not.
            if (!replaced.isEmpty() && replaced.stream().allMatch(mesh -> now.known(mesh.log().founders()) != null)) {
                String name = TrustText.encode(log.encode());
                replaced.forEach(mesh -> lines.remove(CHOSEN + TrustText.encode(mesh.log().founders().encode())));
                now.anchors.stream().filter(one -> one.log().equals(log))
                        .forEach(one -> lines.add(ANCHOR + one.text()));
                lines.addAll(List.of(CHOSEN + name, LOG + name));
                now.abandoned.forEach(one -> lines.add("abandoned " + TrustText.encode(one.encode())));
            }
        }
        return String.join("\n", lines) + "\n";
    }

    /** Forgets the trust entries of these keys, so that their missing files do not count as an edit of the operator. */
    static String withoutSeen(String text, Set<PublicKey> keys) {
        return text.lines().filter(line -> Collections.disjoint(TrustMemory.seenKeys(line), keys))
                .collect(Collectors.joining("\n", "", "\n"));
    }

    /** Forgets that the host has had the files of these devices. */
    static String withoutDevices(String text, Set<PublicKey> keys) {
        Set<String> lines = keys.stream().map(key -> "device " + key.peerId()).collect(Collectors.toSet());
        return text.lines().filter(line -> !lines.contains(line)).collect(Collectors.joining("\n", "", "\n"));
    }

    /** Takes from the present text how the daemon saw these peers, so that their present entries count as no edit. */
    static String withPresentSeen(String backup, String present, Set<PublicKey> keys) {
        Set<PublicKey> seen = new HashSet<>(TrustMemory.seenKeys(present));
        seen.retainAll(keys);
        return withoutSeen(backup, seen) + present.lines()
                .filter(line -> !Collections.disjoint(TrustMemory.seenKeys(line), seen)).map(line -> line + "\n")
                .collect(Collectors.joining());
    }

    /** Leaves out the anchors of these peers that the host has forgotten. The daemon would mark their files again. */
    static String withoutForgottenAnchors(String backup, TrustMemory present, Set<PublicKey> keys) {
        return backup.lines().filter(line -> {
            Anchor anchor = line.startsWith(ANCHOR) ? Anchor.parse(line.substring(ANCHOR.length())) : null;
            return anchor == null || !keys.contains(anchor.key()) || present.isNew || present.anchors.contains(anchor);
        }).collect(Collectors.joining("\n", "", "\n"));
    }

    public static boolean shareDecisions(String backup, String present) {
        return !Collections.disjoint(lastWords(backup, ENTRY), lastWords(present, ENTRY));
    }

    /** Whether one log has both keys. */
    public static boolean areInOneMesh(Identity identity, String text, PublicKey one, PublicKey other) {
        return new TrustMemory(identity, text, "").logs().stream()
                .anyMatch(log -> log.roster().host(one) != null && log.roster().host(other) != null);
    }

    /** Whether the host now follows a log that the backup does not know, and that is no successor of one that it knows. */
    public static boolean followsAnotherLog(Identity identity, String backup, String present) {
        Set<String> followed = new HashSet<>(lastWords(present, ANCHOR));
        // The anchor of a log stays after a move or an undo has replaced that log.
        new LogChoice(new TrustMemory(identity, present, "")).rejected()
                .forEach(mesh -> followed.remove(TrustText.encode(mesh.log().founders().encode())));
        return !lastWords(withLaterMove(identity, backup, present), LOG).containsAll(followed);
    }

    /** Adds what the host remembers of files that are gone, apart from those of the peers in {@code settled}. */
    public static String withGoneFiles(String text, TrustMemory present, Set<PublicKey> settled) {
        // With the mark, a returning file would make this host follow a log that the backup does not.
        List<TrustFile> kept = present.kept.values().stream().filter(file -> !settled.contains(file.key()))
                .map(file -> file.member() == null || text.contains("\n" + ANCHOR + file.key().peerId())
                        ? file
                        : file.with(file.host().withoutIntroducer()))
                .toList();
        Set<PublicKey> deleted = new LinkedHashSet<>(present.deletedDevices);
        deleted.removeAll(settled);
        return text + "\n" + TrustMemory.goneFiles(kept, deleted);
    }

    /**
     * Returns the keys that a restore must not trust again.
     *
     * @param untrusted the host's list of untrusted keys. Those whose trust files were merely lost may return
     */
    static Set<PublicKey> removed(TrustMemory memory, Set<PublicKey> untrusted) {
        Set<PublicKey> removed = new HashSet<>(untrusted);
        removed.removeIf(memory.missing::contains);
        memory.logs().stream().flatMap(log -> log.roster().hosts().stream())
                .filter(host -> host.state() == Roster.State.REMOVED && !memory.seen.containsKey(host.key()))
                .forEach(host -> removed.addAll(host.keys()));
        return removed;
    }

    private static Set<String> lastWords(String text, String beginning) {
        return text.lines().filter(line -> line.startsWith(beginning)).map(MemoryMerge::lastWord)
                .collect(Collectors.toSet());
    }

    private static String lastWord(String line) {
        return line.substring(line.lastIndexOf(' ') + 1);
    }
}
