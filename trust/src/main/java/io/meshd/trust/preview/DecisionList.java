package io.meshd.trust.preview;

import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.DecisionSummary;
import io.meshd.trust.log.LogEntry;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Decisions in words, for an operator who copies or discards them.
 *
 * @param listedBefore the index in the log of the first decision that had no room; else the size of the log
 */
public record DecisionList(List<String> lines, int listedBefore) {
    /** Far more than people decide. A thief must not make the answer too long for the command that asks. */
    private static final int CHARACTERS_MAX = 1 << 20;

    public DecisionList {
        lines = List.copyOf(lines);
    }

    /** {@code entries} are in the order of the log. */
    public static DecisionList of(LoggedMesh mesh, List<LogEntry> entries) {
        List<String> lines = new ArrayList<>();
        int characters = 0;
        for (LogEntry entry : entries) {
            if (characters > CHARACTERS_MAX) {
                lines.add("(this list has no room for " + (entries.size() - lines.size()) + " later decisions)");
                return new DecisionList(lines, entry.index());
            }
            lines.add(text(mesh, entry));
            characters += lines.getLast().length();
        }
        return new DecisionList(lines, mesh.replay().entries().size());
    }

    /** The names that a host had before a decision, last one first. */
    public static Stream<String> namesBefore(Replay replay, PublicKey host, LogEntry entry) {
        return replay.about(host).reversed().stream().filter(entry::knows).flatMap(one -> switch (one.change()) {
            case Change.Admit admit -> Stream.of(admit.facts().name());
            case Change.Rename rename -> Stream.of(rename.name());
            default -> Stream.empty();
        });
    }

    private static List<Prefix> prefixesBefore(LoggedMesh mesh, PublicKey host, LogEntry entry) {
        return mesh.replay().about(host).reversed().stream().filter(entry::knows).flatMap(one -> switch (one.change()) {
            case Change.Admit admit -> Stream.of(admit.facts().prefixes());
            case Change.Grant grant -> Stream.of(grant.prefixes());
            default -> Stream.empty();
        }).findFirst().orElse(List.of());
    }

    public static String text(LoggedMesh mesh, LogEntry entry) {
        Function<PublicKey, String> names = key -> Stream.concat(
                Stream.concat(namesBefore(mesh.replay(), key, entry),
                        Stream.ofNullable(mesh.roster().host(key)).map(Roster.Host::name)),
                mesh.replay().policy().everDevices().stream().filter(device -> device.key().equals(key))
                        .map(Statement.Device::name))
                .findFirst().orElse(TrustText.shortName(key));
        return entry.decision().time().truncatedTo(ChronoUnit.SECONDS) + " " + names.apply(entry.author()) + " "
                + DecisionSummary.inFull(entry.change(), names)
                        .withWithdrawal(entry.change(), host -> prefixesBefore(mesh, host, entry)).text();
    }
}
