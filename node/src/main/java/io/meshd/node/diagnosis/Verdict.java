package io.meshd.node.diagnosis;

import io.meshd.protocol.status.Distrust;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Explains to an operator how a peer is reached, why in this way, and what would change it.
 *
 * @param cause   the reason in one word
 * @param reached one sentence: how the peer is reached
 * @param because one or two sentences: why in this way, and why not directly; null when there is nothing to explain
 * @param remedy  what the operator can do; null when there is nothing to do
 * @param distrust null unless the remedy is that the peer trusts this host
 */
public record Verdict(Cause cause, String reached, @Nullable String because, @Nullable String remedy,
        @Nullable Distrust distrust) {
    Verdict(Cause cause, String reached, @Nullable String because, @Nullable String remedy) {
        this(cause, reached, because, remedy, null);
    }

    /** Returns the sentences about the reason and the remedy. */
    public String explanation() {
        return Stream.of(because, remedy).filter(part -> part != null).collect(Collectors.joining(" "));
    }

    /** Returns all sentences. */
    public String text() {
        return Stream.of(reached, because, remedy).filter(part -> part != null).collect(Collectors.joining(" "));
    }

    /** Returns the same with a further sentence of explanation. */
    Verdict adding(String sentence) {
        return new Verdict(cause, reached, because == null ? sentence : because + " " + sentence, remedy, distrust);
    }

    /** Returns the same with a sentence that explains more than all others. */
    Verdict beginningWith(String sentence) {
        return new Verdict(cause, reached, because == null ? sentence : sentence + " " + because, remedy, distrust);
    }

    /** Returns the same with a further remedy. */
    Verdict advising(String sentence) {
        return new Verdict(cause, reached, because, remedy == null ? sentence : remedy + " " + sentence, distrust);
    }
}
