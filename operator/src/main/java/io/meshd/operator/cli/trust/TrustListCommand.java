package io.meshd.operator.cli.trust;

import io.meshd.config.ConfigException;
import io.meshd.config.Problem;
import io.meshd.config.TrustReading;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.Texts;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.TextTable;
import io.meshd.trust.policy.AccessExceptions;
import io.meshd.trust.policy.AccessExceptions.KeptLimit;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Lists the trusted peers with their options. */
public final class TrustListCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSpec.of("trust list", "Show the trusted peers, and their options.")
                .reporting()
                .example("meshd trust list", "name, fingerprint, prefixes, expiry, source")
                .example("meshd trust list --json", "the same as JSON");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, IOException {
        boolean asJson = invocation.isJson();
        TrustFiles files = TrustFiles.toLook(invocation);
        TrustReading reading = files.read();
        List<TrustEntry> entries = files.entries().stream()
                .sorted(Comparator.comparing((TrustEntry entry) -> entry.key().name())
                        .thenComparing(TrustEntry::source))
                .toList();
        if (entries.isEmpty() && !reading.problems().isEmpty()) {
            throw CommandException.failed(reading.problems().getFirst().toString());
        }
        Map<TunnelKey, Instant> ends = entries.stream().anyMatch(entry -> entry.key() instanceof AuthorizedKey.Stock)
                ? new DeviceMembership(invocation).ends()
                : Map.of();
        AccessExceptions exceptions = exceptions(invocation);
        Map<String, KeptLimit> kept = new TreeMap<>();
        Objects.requireNonNullElse(exceptions, AccessExceptions.NONE).keptLimits()
                .forEach(limit -> kept.put(limit.name(), limit));
        if (asJson) {
            Map<String, @Nullable Object> document = new LinkedHashMap<>();
            document.put("trust", entries.stream()
                    .map(entry -> document(entry, reading, ends, kept.get(entry.key().name()), files.now())).toList());
            document.put("exceptions", exceptions);
            invocation.json(document);
        } else if (entries.isEmpty()) {
            invocation.line("no trusted peers: add one with `meshd trust` or `meshd invite`");
        } else {
            invocation.text(text(invocation.paint().sorted(entries, entry -> entry.key().name()), reading, ends, kept,
                    files.now(), invocation.columns()));
            invocation.text(ExceptionText.of(exceptions));
            // A warning would hide the public key in the command.
            kept.values().forEach(limit -> invocation.note("warning: " + limit.text()));
        }
        reading.problems().stream().map(Problem::toString).forEach(invocation::warn);
        reading.notes().forEach(note -> invocation.warn(note.toString()));
        return ExitStatus.DONE;
    }

    /** Null unless the daemon tells them. Whoever can read the files gets the list without it. */
    private static @Nullable AccessExceptions exceptions(Invocation invocation) {
        try {
            AdministratorsReport report = AdminCommand.administrators(invocation);
            return report == null ? null : report.exceptions();
        } catch (CommandException | IOException _) {
            return null;
        }
    }

    private static String text(List<TrustEntry> entries, TrustReading reading, Map<TunnelKey, Instant> ends,
            Map<String, KeptLimit> kept, Instant now, int columns) {
        TextTable table = new TextTable().row("NAME", "PEER ID", "FINGERPRINT", "PREFIXES", "RELAY", "EXPIRES", "SEED",
                "SOURCE", "OPTIONS").leavingOut("PEER ID", "FINGERPRINT", "SOURCE", "SEED", "RELAY", "OPTIONS")
                .wrapping("PREFIXES", "EXPIRES", "OPTIONS").below("PREFIXES");
        for (TrustEntry entry : entries) {
            List<String> prefixes = prefixes(entry, reading);
            String expires = expiry(entry, ends, kept.get(entry.key().name()), now);
            switch (entry.key()) {
                case AuthorizedKey.Member member -> table.row(member.name(), member.key().peerId(),
                        member.key().fingerprint(), Texts.list(prefixes), member.relay() ? "yes" : "no",
                        expires,
                        Texts.orDash(member.seed()), entry.source(), options(member));
                case AuthorizedKey.Stock stock -> table.row(stock.name(), "wireguard " + stock.tunnelKey().base64(),
                        "-", Texts.list(prefixes), "no", expires,
                        Texts.orDash(stock.endpoint()), entry.source(),
                        options(stock));
            }
        }
        return table.text(columns);
    }

    private static String expiry(TrustEntry entry, Map<TunnelKey, Instant> ends, @Nullable KeptLimit kept,
            Instant now) {
        Expiry expiry = expiry(entry, ends, kept);
        if (kept != null && kept.blocked()) {
            return expiry == null ? "blocked" : expiry + " (blocked)";
        }
        return expiry == null ? "never" : expiry + (expiry.isPast(now) ? " (past)" : "");
    }

    /** The peer's own expiry, or the one that it keeps from an earlier mesh if that comes first. */
    private static @Nullable Expiry expiry(TrustEntry entry, Map<TunnelKey, Instant> ends, @Nullable KeptLimit kept) {
        Expiry own = entry.key() instanceof AuthorizedKey.Member member
                ? member.expires()
                : at(ends.get(entry.key().tunnelKey()));
        Expiry earlier = at(kept == null ? null : kept.expires());
        return own == null || (earlier != null && earlier.moment().isBefore(own.moment())) ? earlier : own;
    }

    private static @Nullable Expiry at(@Nullable Instant moment) {
        return moment == null ? null : Expiry.at(moment);
    }

    /** The options without a column of their own, as in the trust file; a dash if none is set. */
    private static String options(AuthorizedKey entry) {
        List<String> options = new ArrayList<>();
        TrafficOptions traffic = entry.traffic();
        if (entry instanceof AuthorizedKey.Member member && member.introducer()) {
            options.add("introducer");
        }
        if (entry instanceof AuthorizedKey.Stock device && device.forwarded()) {
            options.add("forward");
        }
        if (!traffic.mappings().isEmpty()) {
            options.add("as=" + TrafficArguments.as(traffic));
        }
        if (traffic.metric() != 0) {
            options.add("metric=" + traffic.metric());
        }
        if (traffic.accept() != null) {
            options.add("accept=" + traffic.accept());
        }
        if (entry.pskFile() != null) {
            options.add("psk-file=" + entry.pskFile());
        }
        return options.isEmpty() ? "-" : String.join(" ", options);
    }

    private static Map<String, @Nullable Object> document(TrustEntry entry, TrustReading reading,
            Map<TunnelKey, Instant> ends, @Nullable KeptLimit kept, Instant now) {
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        AuthorizedKey key = entry.key();
        AuthorizedKey.Member member = key instanceof AuthorizedKey.Member m ? m : null;
        Expiry expiry = expiry(entry, ends, kept);
        document.put("name", key.name());
        document.put("peer_id", member == null ? null : member.key().peerId());
        document.put("fingerprint", member == null ? null : member.key().fingerprint());
        document.put("prefixes", prefixes(entry, reading));
        document.put("relay_capable", member != null && member.relay());
        document.put("expires", Objects.toString(expiry, null));
        document.put("seed", member == null ? null : Objects.toString(member.seed(), null));
        document.put("source", entry.source());
        document.put("expired", expiry != null && expiry.isPast(now));
        document.put("blocked", kept != null && kept.blocked());
        document.put("introducer", member != null && member.introducer());
        document.put("wireguard_public_key", key.tunnelKey().base64());
        document.put("as", key.traffic().mappings().stream().map(PrefixMapping::toString).toList());
        document.put("metric", key.traffic().metric());
        document.put("accept", Objects.toString(key.traffic().accept(), null));
        document.put("psk_file", key.pskFile());
        document.put("forward", key instanceof AuthorizedKey.Stock device && device.forwarded());
        return document;
    }

    /**
     * Returns the prefixes that the peer owns, including derived addresses. If it is not trusted now, returns those in
     * its entry.
     */
    private static List<String> prefixes(TrustEntry entry, TrustReading reading) {
        TrustedPeer peer = reading.trust().peer(entry.key().tunnelKey());
        List<Prefix> prefixes = peer == null ? entry.key().prefixes() : peer.prefixes();
        return prefixes.stream().map(Prefix::toString).toList();
    }
}
