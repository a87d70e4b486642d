package io.meshd.operator.cli.common;

import io.meshd.identity.Expiry;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses a time in the past as people type it. */
public final class PastTime {
    private PastTime() {}

    /**
     * Parses a duration before now, a time of day, a date, or both; with or without an offset from UTC.
     *
     * @param latest a time of day is the last one before this
     * @return null if the text is none of these
     */
    public static @Nullable Instant parse(String typed, ZonedDateTime now, ZonedDateTime latest) {
        String text = typed.strip().replaceFirst("^-", "").replaceFirst("\\s+ago$", "");
        try {
            if (ExpiryOption.isSpan(text)) {
                Instant second = now.toInstant().truncatedTo(ChronoUnit.SECONDS);
                Expiry later = ExpiryOption.parse(text, second).orNull();
                return later == null ? null : second.minus(Duration.between(second, later.moment()));
            }
            if (text.matches("[0-9]{1,2}(:[0-9]{2}){1,2}")) {
                ZonedDateTime time = latest.with(LocalTime.parse(text.charAt(1) == ':' ? "0" + text : text));
                return (time.isBefore(latest) ? time : time.minusDays(1)).toInstant();
            }
            return switch (text.toLowerCase(Locale.ROOT)) {
                case "now" -> now.toInstant();
                case "today" -> now.truncatedTo(ChronoUnit.DAYS).toInstant();
                case "yesterday" -> now.minusDays(1).truncatedTo(ChronoUnit.DAYS).toInstant();
                default -> dated(text.replace(' ', 'T'), now.getZone());
            };
        } catch (DateTimeException _) {
            return null;
        }
    }

    private static Instant dated(String text, ZoneId zone) {
        if (!text.contains("T")) {
            return LocalDate.parse(text).atStartOfDay(zone).toInstant();
        }
        return text.matches(".*T.*[Z+-].*")
                ? OffsetDateTime.parse(text).toInstant()
                : LocalDateTime.parse(text).atZone(zone).toInstant();
    }
}
