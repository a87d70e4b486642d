package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.policy.Policy;
import io.meshd.trust.policy.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the hosts and devices that have got another name since a file of the policy was written. */
final class FileNames {
    private final Map<PublicKey, String> known = new HashMap<>();
    private final Map<PublicKey, String> renamed = new HashMap<>();
    private final Map<LogEntry, PublicKey> renames = new HashMap<>();
    private final Set<String> words;

    FileNames(Replay replay, FileKnowledge file, Set<String> words) {
        this.words = words;
        for (LogEntry entry : file.hasRevision() ? replay.ordered() : List.<LogEntry>of()) {
            given(entry).forEach((former, name) -> {
                PublicKey key = replay.policy().successors().holder(former, entry);
                if (file.isAdopted(entry)) {
                    known.put(key, name);
                    renamed.remove(key);
                } else if (known.containsKey(key) && !name.equals(renamed.getOrDefault(key, known.get(key)))) {
                    renamed.put(key, name);
                    renames.put(entry, key);
                }
            });
        }
    }

    private static Map<PublicKey, String> given(LogEntry entry) {
        return switch (entry.change()) {
            case Change.Admit admit -> Map.of(admit.host(), admit.facts().name());
            case Change.Rename rename -> Map.of(rename.host(), rename.name());
            case Change.Amend amend -> new Policy(amend.added()).all(Statement.Device.class).stream()
                    .collect(Collectors.toMap(Statement.Device::key, Statement.Device::name));
            default -> Map.of();
        };
    }

    /** The author knows of a new name if the file has it, and cannot mean another host by it. */
    private boolean isKnown(PublicKey key) {
        Set<PublicKey> passed = new HashSet<>();
        String name = renamed.get(key);
        if (name == null || !words.contains(name)) {
            return false;
        }
        for (PublicKey next = key; passed.add(next) && renamed.containsKey(next);) {
            String taken = renamed.get(next);
            next = known.entrySet().stream().filter(one -> one.getValue().equals(taken)).map(Map.Entry::getKey)
                    .findAny().orElse(null);
            if (next == null) {
                return words.contains(taken);
            }
        }
        return false;
    }

    /** The names by which the file calls these hosts and devices. */
    Map<PublicKey, String> former() {
        return known.entrySet().stream().filter(one -> renamed.containsKey(one.getKey()) && !isKnown(one.getKey())
                && words.contains(one.getValue()) && !one.getValue().equals(renamed.get(one.getKey())))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** The decisions whose new names the file has. */
    Stream<LogEntry> followed() {
        return renames.entrySet().stream().filter(one -> isKnown(one.getValue())).map(Map.Entry::getKey);
    }
}
