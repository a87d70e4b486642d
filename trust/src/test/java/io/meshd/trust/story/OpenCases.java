package io.meshd.trust.story;

import io.meshd.trust.story.Step.Kind;
import java.util.List;
import java.util.Set;

/** Keeps steps out of a story that cannot be typed, or for which {@code docs/reference/trust.md} states a limit. */
final class OpenCases {
    private final StoryRecord story;

    OpenCases(StoryRecord story) {
        this.story = story;
    }

    boolean allows(Step step) {
        return isPossible(step) && !isOfEarlierVersion(step);
    }

    private boolean isPossible(Step step) {
        int host = step.host();
        boolean runs = !story.stopped.get(host);
        boolean hasToken = story.invitations.containsKey(List.of(host, step.subject()));
        return switch (step.kind()) {
            case PARTITION, CLOCK -> true;
            case START -> !runs;
            case BACKUP -> !story.backups.containsKey(List.of(host, step.number()));
            case RESTORE -> story.backups.containsKey(List.of(host, step.number()));
            case THEFT -> story.thief < 0;
            case UPGRADE -> runs && story.earlier.get(host);
            // A host gets an earlier version before it first joins, and the model ends once.
            case INSTALL_EARLIER, OPEN_END -> false;
            case INVITE, TRUST, CONFIRM -> runs && host != step.subject();
            case CANCEL -> runs && hasToken;
            case JOIN -> hasToken && story.isConnected(host, step.subject());
            case JOIN_MANY -> story.isConnected(host, step.subject()) && !story.earlier.get(step.subject());
            // Without a daemon these commands edit the files. All others need one.
            case UNTRUST ->
                host != step.subject() && (runs || step.number() == 0) && (!step.has(Step.SINCE) || story.thief >= 0)
                        && (step.kept().isEmpty() || step.has(Step.SINCE));
            case RENAME, RENAME_TO_TAKEN, APPROVE, SEED, EXPIRE, DELETE_FILE, LEAVE -> true;
            default -> runs;
        };
    }

    /** "A host has version 0.1.0": what is typed there runs the code of that version. */
    private boolean isOfEarlierVersion(Step step) {
        return story.earlier.get(step.host())
                && !Set.of(Kind.PARTITION, Kind.STOP, Kind.START, Kind.BACKUP, Kind.CLOCK, Kind.THEFT, Kind.UPGRADE)
                        .contains(step.kind());
    }
}
