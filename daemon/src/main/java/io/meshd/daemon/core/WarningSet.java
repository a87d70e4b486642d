package io.meshd.daemon.core;

import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The present warnings of a {@link HostMachine}, at most one about each subject. One thread at a time. */
public final class WarningSet {
    private final Map<Object, Warning> bySubject = new LinkedHashMap<>();

    /** Sets the warning about a subject; null withdraws it. */
    public void set(Object subject, @Nullable Warning warning) {
        if (warning == null) {
            bySubject.remove(subject);
        } else {
            bySubject.put(subject, warning);
        }
    }

    /** The same for a warning of no special kind. */
    public void set(Object subject, WarningCode code, @Nullable String text) {
        set(subject, text == null ? null : Warning.of(code, text));
    }

    public @Nullable Warning get(Object subject) {
        return bySubject.get(subject);
    }

    public void removeIf(Predicate<Object> isObsoleteSubject) {
        bySubject.keySet().removeIf(isObsoleteSubject);
    }

    public List<Warning> all() {
        return List.copyOf(bySubject.values());
    }
}
