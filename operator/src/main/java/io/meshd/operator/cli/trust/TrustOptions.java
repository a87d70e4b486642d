package io.meshd.operator.cli.trust;

import io.meshd.config.files.ShellText;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.OpenSshKey;
import io.meshd.identity.TrafficOptions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes trust entries as options of {@code trust} and {@code peer add}, so that an operator can restore them.
 * Preshared keys are left out.
 */
final class TrustOptions {
    private static final String PREFIX = "--prefix ";

    private TrustOptions() {}

    /** Returns the command that creates this entry. */
    static String command(AuthorizedKey entry) {
        List<String> words = new ArrayList<>(List.of(switch (entry) {
            case AuthorizedKey.Member member ->
                "meshd trust " + ShellText.quoted(new OpenSshKey(member.key(), member.name()).line());
            case AuthorizedKey.Stock stock ->
                "meshd peer add " + stock.name() + " --wireguard " + stock.tunnelKey().base64();
        }));
        words.addAll(of(entry));
        return String.join(" ", words);
    }

    /**
     * Returns the options that a peer loses when one entry replaces another. Prefixes are compared one by one. Other
     * options are not lost if they have a new value.
     *
     * @param isGiven whether the operator has given an option, by its name
     */
    static List<String> lost(AuthorizedKey.Member before, AuthorizedKey.Member after, Predicate<String> isGiven,
            Instant now) {
        List<String> kept = of(after);
        List<String> names = kept.stream().map(TrustOptions::name).toList();
        Expiry end = before.expires();
        boolean hasEnded = end != null && end.isPast(now);
        return of(before).stream().filter(option -> option.startsWith(PREFIX)
                ? !kept.contains(option)
                : !names.contains(name(option)) && !isGiven.test(name(option))
                        && !(hasEnded && name(option).equals("expires")))
                .toList();
    }

    private static String name(String option) {
        return option.substring("--".length()).split(" ", 2)[0];
    }

    private static List<String> of(AuthorizedKey entry) {
        List<String> options = new ArrayList<>();
        entry.prefixes().forEach(prefix -> options.add(PREFIX + prefix));
        TrafficOptions traffic = entry.traffic();
        add(options, "as", TrafficArguments.as(traffic));
        add(options, "metric", traffic.metric() == 0 || entry instanceof AuthorizedKey.Stock ? null : traffic.metric());
        add(options, "accept", traffic.accept());
        switch (entry) {
            case AuthorizedKey.Member member -> {
                if (member.relay()) {
                    options.add("--relay");
                }
                if (member.introducer()) {
                    options.add("--introducer");
                }
                add(options, "expires", member.expires());
                add(options, "seed", member.seed());
            }
            case AuthorizedKey.Stock stock -> {
                if (stock.forwarded()) {
                    options.add("--forward");
                }
                add(options, "endpoint", stock.endpoint());
                int keepalive = stock.persistentKeepaliveSeconds();
                add(options, "persistent-keepalive", keepalive == 0 ? null : keepalive);
            }
        }
        return options;
    }

    private static void add(List<String> options, String name, @Nullable Object value) {
        if (value != null) {
            options.add("--" + name + " " + ShellText.word(value.toString()));
        }
    }
}
