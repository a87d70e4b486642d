package io.meshd.operator.doctor;

import org.jspecify.annotations.Nullable;

/**
 * The result of one check of {@code doctor}.
 *
 * @param topic   what was checked
 * @param result  whether it passed
 * @param message what was found
 * @param remedy  the command, or the line of a file, that corrects it; null if nothing is wrong
 * @param isChecked false if the check could not look; its result then says nothing about the host
 * @param cause   the fault from which this one follows; null if there is none
 */
public record Check(Topic topic, Result result, String message, @Nullable String remedy, boolean isChecked,
        @Nullable Check cause) {

    Check(Topic topic, Result result, String message, @Nullable String remedy) {
        this(topic, result, message, remedy, true, null);
    }

    /** Whether it has looked, and found something wrong. */
    public boolean isFault() {
        return isChecked && result != Result.PASS;
    }

    /** Whether both are the same finding, whatever is known about its cause. */
    public boolean isSameAs(Check other) {
        return topic == other.topic && message.equals(other.message);
    }

    Check unchecked() {
        return new Check(topic, result, message, remedy, false, cause);
    }

    Check following(Check fault) {
        return new Check(topic, result, message, remedy, isChecked, fault);
    }
    /** Whether a check passed. */
    public enum Result {
        PASS,
        /** It works, but the operator should look at it; or it could not be checked. */
        WARN,
        /** Something does not work because of it. */
        FAIL
    }
}
