package io.meshd.operator.cli.common;

import io.meshd.identity.Expiry;
import io.meshd.identity.Parsed;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the value of {@code --expires}: a date, a duration from now, or never. */
public final class ExpiryOption {
    private static final Pattern PART = Pattern.compile("([0-9]{1,9})\\s*([a-zA-Z]+)\\s*");
    private static final Pattern SPAN = Pattern.compile("(?:" + PART.pattern() + "){1,6}");

    /** RFC 3339 cannot express later years. */
    private static final int YEAR_MAX = 9999;

    private ExpiryOption() {}

    /** Whether the text means that the trust never expires. */
    public static boolean isNever(String text) {
        return text.isEmpty() || List.of("never", "none", "no").contains(text.toLowerCase(Locale.ROOT));
    }

    /** Whether the text is a duration from now, such as 30d. The user has then not seen the date of the end. */
    public static boolean isSpan(String text) {
        return SPAN.matcher(text).matches();
    }

    /** Parses what {@link Expiry} accepts, and durations such as 90s, 30m, 24h, 7d, 2 weeks, 3 months, 1 year. */
    public static Parsed<Expiry> parse(String text, Instant now) {
        if (!isSpan(text)) {
            return switch (Expiry.parse(text)) {
                case Parsed.Valid<Expiry> valid -> valid;
                case Parsed.Invalid<Expiry> invalid ->
                    Parsed.invalid(invalid.message() + "; a duration such as 12h, 30d or 6 weeks is possible too");
            };
        }
        try {
            ZonedDateTime end = now.truncatedTo(ChronoUnit.SECONDS).atZone(ZoneOffset.UTC);
            for (Matcher part = PART.matcher(text); part.find();) {
                ChronoUnit unit = unit(part.group(2));
                if (unit == null) {
                    return Parsed.invalid("\"" + part.group(2) + "\" in \"" + text
                            + "\" is not a unit of time: use s, m, h, d, w, months or years");
                }
                end = end.plus(Long.parseLong(part.group(1)), unit);
            }
            return end.getYear() <= YEAR_MAX ? Parsed.valid(Expiry.at(end.toInstant())) : Parsed.invalid(tooLate(text));
        } catch (DateTimeException _) {
            return Parsed.invalid(tooLate(text));
        }
    }

    private static String tooLate(String text) {
        return "\"" + text + "\" ends after the year " + YEAR_MAX;
    }

    /** Ignores case, except for a single M, which can mean month or minute and is refused. */
    private static @Nullable ChronoUnit unit(String text) {
        return text.equals("M") ? null : switch (text.toLowerCase(Locale.ROOT)) {
            case "s", "sec", "secs", "second", "seconds" -> ChronoUnit.SECONDS;
            case "m", "min", "mins", "minute", "minutes" -> ChronoUnit.MINUTES;
            case "h", "hr", "hrs", "hour", "hours" -> ChronoUnit.HOURS;
            case "d", "day", "days" -> ChronoUnit.DAYS;
            case "w", "week", "weeks" -> ChronoUnit.WEEKS;
            case "mo", "month", "months" -> ChronoUnit.MONTHS;
            case "y", "year", "years" -> ChronoUnit.YEARS;
            default -> null;
        };
    }
}
