package io.meshd.operator.cli.trust;

import io.meshd.config.ConfigException;
import io.meshd.config.RenewedKeys;
import io.meshd.config.Revocations;
import io.meshd.config.files.FileException;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.DecideReport;
import io.meshd.control.DecideRequest;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.HostPort;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.PublicKey;
import io.meshd.identity.PublicKeyText;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.ExpiryOption;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Trusts keys: writes a trust file for each. */
public final class TrustCommand implements Command {
    private static final String NAME = "name";
    private static final String PREFIX = "prefix";
    private static final String METRIC = "metric";
    private static final String RELAY = "relay";
    private static final String INTRODUCER = "introducer";
    private static final String NO_INTRODUCER = "no-introducer";
    private static final String ADD = "add";
    private static final String EXPIRES = "expires";
    private static final String SEED = "seed";
    private static final int NAME_DEFAULT_LENGTH = 8;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("trust", "Trust a peer: write its key to authorized_keys/NAME.pub.")
                .taking("KEY|FILE…", 1, Integer.MAX_VALUE)
                .saying("KEY is the line that `meshd export` prints on the peer, the key in base64, or a peer_id.",
                        "With --add it can also be the name of a peer. FILE contains such a line; - is standard",
                        "input. The name of a host that was untrusted or removed, alone, trusts that host again.",
                        "",
                        "On an administrator, name, prefixes, relay and expiry apply to the whole mesh.",
                        "",
                        "The peer's name is --name, else the comment of the key or the name of the file. Expiry, seed",
                        "and stricter port rules in FILE apply too. Options in FILE that grant something are shown,",
                        "but not applied. The daemon applies the change within a second.")
                .reporting()
                .with(CommandSpec.value(NAME, "N", "name of the peer on this host"),
                        CommandSpec.values(PREFIX, "CIDR,…",
                                "prefix of the peer, in place of its derived address of the same family"),
                        TrafficArguments.AS, CommandSpec.value(METRIC, "N",
                                "if several peers own the prefix, the one with the least metric is used; default: 0"),
                        TrafficArguments.ACCEPT,
                        CommandSpec.flag(RELAY, "use the peer as a relay"),
                        CommandSpec.flag(INTRODUCER,
                                "follow the peer as administrator: it admits, renames and removes hosts here"),
                        CommandSpec.flag(NO_INTRODUCER, "with --add: stop following the peer as administrator"),
                        CommandSpec.flag(ADD, "keep the peer's present options, and add these; --name renames it"),
                        CommandSpec.value(EXPIRES, "DATE",
                                "end of trust: YYYY-MM-DD (end of that day, UTC), RFC 3339, 30d from now, or never"),
                        CommandSpec.value(SEED, "HOST:PORT", "address of the peer, to contact it first"))
                .example("sudo meshd trust alpha.pub --introducer", "trust alpha, and follow it as administrator")
                .example("sudo meshd trust beta.pub --prefix 10.42.1.0/24", "trust the key in a file")
                .example("sudo meshd trust site.pub --prefix 192.168.1.0/24 --as 10.50.1.0/24",
                        "reach the peer's network at other addresses")
                .example("sudo meshd trust carl --add --expires 7d", "on an administrator: all drop carl in a week")
                .example("sudo meshd trust *.pub", "trust the keys in several files")
                .example("sudo meshd trust \"ssh-ed25519 AAAA… beta\" --seed beta.example:51821",
                        "trust the key that `meshd export` printed on beta");
    }

    @Override
    public boolean edits(Invocation invocation) {
        return true;
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, IOException {
        boolean asJson = invocation.isJson();
        if (invocation.has(NO_INTRODUCER) && (!invocation.has(ADD) || invocation.has(INTRODUCER))) {
            throw invocation.usage("option --no-introducer needs --add, and does not go with --introducer");
        }
        List<String> texts = GivenKeys.texts(invocation);
        if (texts.size() > 1) {
            return several(invocation, texts, asJson);
        }
        MeshDecisions decisions = new MeshDecisions(invocation);
        if (trustsAgain(invocation, decisions, texts.getFirst().toLowerCase(Locale.ROOT), asJson)) {
            return ExitStatus.DONE;
        }
        TrustFiles files = TrustFiles.of(invocation);
        GivenKeys.Given known = trusted(files, texts.getFirst().toLowerCase(Locale.ROOT));
        if (known != null && !invocation.has(ADD) && !isFile(invocation, texts.getFirst())) {
            throw CommandException.usage(texts.getFirst() + " has a trust entry already: to change it, add --" + ADD);
        }
        GivenKeys.Given given = known == null || !invocation.has(ADD)
                ? GivenKeys.read(invocation, texts.getFirst())
                : known;
        AuthorizedKey.Member entry = entry(invocation, given, files);
        List<TrustEntry> before = files.entries();
        RenewedKeys.of(invocation.home()).refuse(entry.key());
        TrustEntry present = invocation.has(ADD) ? files.present(entry.key()) : null;
        Path file;
        boolean isForAll;
        if (present != null) {
            file = files.target(entry, present);
            isForAll = decisions.change(files, entry, present, false);
        } else {
            files.check(entry).forEach(note -> invocation.warn(note.toString()));
            // A host of the mesh gets its file from the daemon again. All others get the operator's own.
            DecideReport report = decisions.ask(DecideRequest.of(DecideRequest.Action.ADMIT, entry));
            warnOfTheft(invocation, report);
            String written = report == null ? null : report.file();
            file = written == null ? files.file(entry.name()) : Path.of(written);
            if (written == null) {
                List<Trust.Note> _ = files.write(entry);
            }
            isForAll = isAdministrator(invocation);
        }
        Revocations.of(invocation.home()).remove(entry.key());
        warnOfIgnoredOptions(invocation, given, entry);
        warnOfLostOptions(invocation, TrustFiles.member(before, entry.key()), entry);
        if (entry.expires() != null && entry.expires().isPast(files.now())) {
            invocation.warn("this trust has already expired: " + entry.expires()
                    + (invocation.has(EXPIRES) ? "" : ". To extend it, add --expires DATE"));
        }
        if (asJson) {
            invocation.json(document(entry, given.recognised().form(), file));
        } else {
            show(invocation, entry, given.recognised().form(), file);
        }
        if (isForAll) {
            decisions.await();
        } else if (invocation.has(EXPIRES) && present != null && files.isDaemons(present)) {
            invocation.note("this applies only on this host");
        }
        return ExitStatus.DONE;
    }

    private static boolean isAdministrator(Invocation invocation) throws CommandException, IOException {
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        return administrators != null && administrators.includesThisHost();
    }

    /** Trusts a host of the mesh again by its name, if that is all that the command says. Returns whether it did. */
    private static boolean trustsAgain(Invocation invocation, MeshDecisions decisions, String name, boolean asJson)
            throws CommandException, ConfigException, IOException {
        if (!NodeName.isValid(name) || PublicKey.ofPeerId(name) != null || isFile(invocation, name)
                || invocation.has(ADD) || setsOptions(invocation)) {
            return false;
        }
        List<TrustEntry> before = TrustFiles.of(invocation).entries();
        DecideReport report = decisions.ask(DecideRequest.of(DecideRequest.Action.ADMIT, name));
        if (report == null) {
            return false;
        }
        warnOfTheft(invocation, report);
        String found = report.hosts().getFirst();
        TrustEntry entry = TrustFiles.of(invocation).entries().stream().filter(one -> one.key().name().equals(found))
                .findFirst().orElse(null);
        if (entry == null || !(entry.key() instanceof AuthorizedKey.Member member)) {
            throw CommandException.failed(report.everywhere()
                    ? found + " is admitted again, but has another name or no file here: see `meshd status`"
                    : found + " is not in the mesh: run this command on an administrator");
        }
        if (entry.isExpired(invocation.environment().clock().instant())) {
            throw CommandException.failed("the trust in " + found + " has expired: run `meshd trust " + found
                    + " --add --expires DATE`, on an administrator if it shall apply to the mesh");
        }
        warnOfReturn(invocation, TrustFiles.member(before, member.key()), member);
        if (asJson) {
            invocation.json(document(member, PublicKeyText.Form.PEER_ID, Path.of(entry.source())));
        } else {
            show(invocation, member, PublicKeyText.Form.PEER_ID, Path.of(entry.source()));
        }
        if (report.everywhere()) {
            decisions.await();
        }
        return true;
    }

    /** A directory holds no key, so it does not hide a host of the same name. */
    private static boolean isFile(Invocation invocation, String text) throws CommandException {
        Path path = invocation.path(text);
        return Files.exists(path) && !Files.isDirectory(path);
    }

    private static boolean setsOptions(Invocation invocation) {
        return Stream
                .of(NAME, PREFIX, METRIC, RELAY, INTRODUCER, NO_INTRODUCER, EXPIRES, SEED, TrafficArguments.AS_NAME,
                        TrafficArguments.ACCEPT.getLongOpt())
                .anyMatch(invocation::has);
    }

    /** Returns the key of an already trusted peer by its name; null if there is none. */
    private static GivenKeys.@Nullable Given trusted(TrustFiles files, String name) {
        return files.entries().stream().map(TrustEntry::key).filter(AuthorizedKey.Member.class::isInstance)
                .map(AuthorizedKey.Member.class::cast).filter(member -> member.name().equals(name)).findFirst()
                .map(member -> new GivenKeys.Given(
                        new PublicKeyText.Recognised(member.key(), PublicKeyText.Form.PEER_ID, member.comment()), null,
                        null))
                .orElse(null);
    }

    /** Trusts several keys, as for {@code trust *.pub}. An error in one key does not affect the others. */
    private static int several(Invocation invocation, List<String> texts, boolean asJson)
            throws CommandException, ConfigException, IOException {
        for (String option : List.of(NAME, PREFIX, TrafficArguments.AS_NAME, SEED)) {
            if (invocation.has(option)) {
                throw invocation.usage("option --" + option + " is for one key, but there are " + texts.size());
            }
        }
        TrustFiles files = TrustFiles.of(invocation);
        Map<String, AuthorizedKey.Member> entries = new LinkedHashMap<>();
        Map<String, GivenKeys.Given> from = new LinkedHashMap<>();
        List<String> faults = new ArrayList<>();
        for (String text : texts) {
            try {
                GivenKeys.Given given = GivenKeys.read(invocation, text);
                AuthorizedKey.Member entry = entry(invocation, given, files);
                AuthorizedKey.Member same = entries.get(entry.name());
                if (files.isOwn(entry.key())) {
                    invocation.note(text + " is this host's own key, and was left out");
                } else if (same != null && !same.key().equals(entry.key())) {
                    faults.add(text + ": another of these keys also has the name " + entry.name()
                            + ": trust it separately, with --name");
                } else {
                    entries.put(entry.name(), entry);
                    from.put(entry.name(), given);
                }
            } catch (CommandException e) {
                String message = String.valueOf(e.getMessage());
                faults.add(message.startsWith(text) ? message : text + ": " + message);
            } catch (IOException e) {
                faults.add(text + ": " + FileException.line(e));
            }
        }
        List<TrustEntry> before = files.entries();
        TrustFiles.Written written;
        for (AuthorizedKey.Member entry : entries.values()) {
            RenewedKeys.of(invocation.home()).refuse(entry.key());
        }
        try (EndDelay _ = EndDelay.begin()) {
            written = files.write(entries.values());
            entries.keySet().removeAll(written.refused().keySet());
            Revocations revoked = Revocations.of(invocation.home());
            for (AuthorizedKey.Member entry : entries.values()) {
                revoked.remove(entry.key());
            }
        }
        faults.addAll(written.refused().values());
        List<Map<String, Object>> documents = new ArrayList<>();
        for (AuthorizedKey.Member entry : entries.values()) {
            GivenKeys.Given given = Objects.requireNonNull(from.get(entry.name()));
            warnOfIgnoredOptions(invocation, given, entry);
            warnOfLostOptions(invocation, TrustFiles.member(before, entry.key()), entry);
            if (asJson) {
                documents.add(document(entry, given.recognised().form(), files.file(entry.name())));
            } else {
                show(invocation, entry, given.recognised().form(), files.file(entry.name()));
            }
        }
        if (asJson) {
            invocation.json(Map.of("trusted", documents));
        }
        written.notes().forEach(note -> invocation.warn(note.toString()));
        faults.forEach(invocation::complain);
        return faults.isEmpty() ? ExitStatus.DONE : ExitStatus.USAGE;
    }

    /**
     * Creates the entry for a key from the command line, then from the key's file, and keeps some values of its present
     * entry.
     */
    private static AuthorizedKey.Member entry(Invocation invocation, GivenKeys.Given given, TrustFiles files)
            throws CommandException, IOException {
        String expires = invocation.value(EXPIRES);
        String seed = invocation.value(SEED);
        AuthorizedKey.Member file = given.entry();
        List<Prefix> prefixes = invocation.prefixes(PREFIX);
        if (invocation.has(ADD)) {
            files.prefixes(given.recognised().key()).stream().filter(prefix -> !prefixes.contains(prefix))
                    .forEach(prefixes::add);
        }
        int metric = invocation.number(METRIC, 0, 0, TrafficOptions.METRIC_MAX);
        AuthorizedKey.Member wanted = new AuthorizedKey.Member(name(invocation, given), given.recognised().key(),
                prefixes, TrafficArguments.read(invocation, prefixes, metric, accept(given, files)),
                invocation.has(RELAY), invocation.has(INTRODUCER),
                end(invocation, expires, file, files.now()),
                seed != null ? invocation.parsed(SEED, seed, HostPort::parse) : file == null ? null : file.seed(),
                null, given.recognised().comment());
        if (!invocation.has(ADD)) {
            return files.keeping(wanted);
        }
        AuthorizedKey.Member added = files.adding(wanted);
        if (invocation.has(METRIC)) {
            TrafficOptions traffic = added.traffic();
            added = added.withTraffic(new TrafficOptions(traffic.mappings(), metric, traffic.accept()));
        }
        added = invocation.has(NO_INTRODUCER) ? added.withoutIntroducer() : added;
        String chosen = invocation.name(NAME);
        added = chosen == null ? added : added.named(chosen, added.comment());
        // Without any option, the command can only mean that trust which has ended shall go on.
        boolean isRenewal = !setsOptions(invocation) && added.expires() != null && added.expires().isPast(files.now());
        return isRenewal || (expires != null && ExpiryOption.isNever(expires)) ? added.until(null) : added;
    }

    /**
     * Returns the port rules for a peer if the command line has none: those of its present entries, else those of its
     * file. The file can restrict the rules for all peers, but not extend them.
     */
    private static @Nullable ServiceRules accept(GivenKeys.Given given, TrustFiles files) {
        ServiceRules present = files.accept(given.recognised().key().tunnelKey());
        ServiceRules inFile = given.entry() == null ? null : given.entry().traffic().accept();
        if (present != null || inFile == null) {
            return present;
        }
        ServiceRules forAll = files.forAll();
        ServiceRules both = inFile.and(forAll);
        return both.equals(forAll) ? null : both;
    }

    /** Returns the expiry on the command line, else that of the file. */
    private static @Nullable Expiry end(Invocation invocation, @Nullable String typed,
            AuthorizedKey.@Nullable Member file, Instant now) throws CommandException {
        if (typed == null) {
            return file == null ? null : file.expires();
        }
        return ExpiryOption.isNever(typed)
                ? null
                : invocation.parsed(EXPIRES, typed, text -> ExpiryOption.parse(text, now));
    }

    /**
     * Warns that rights in the key's file were not granted. The author of the file must not decide them, so the
     * operator has to repeat them as options.
     */
    private static void warnOfIgnoredOptions(Invocation invocation, GivenKeys.Given given, AuthorizedKey.Member entry) {
        AuthorizedKey.Member file = given.entry();
        if (file == null) {
            return;
        }
        List<String> left = new ArrayList<>();
        file.prefixes().stream().filter(prefix -> !entry.prefixes().contains(prefix))
                .forEach(prefix -> left.add("--" + PREFIX + " " + prefix));
        if (file.relay() && !entry.relay()) {
            left.add("--" + RELAY);
        }
        if (file.introducer() && !entry.introducer()) {
            left.add("--" + INTRODUCER);
        }
        if (!left.isEmpty()) {
            invocation.warn(
                    "the file of " + entry.name() + " has further options, which were not applied. To apply them, "
                            + "repeat the command with " + String.join(" ", left));
        }
        if (file.pskFile() != null && entry.pskFile() == null) {
            invocation.warn(
                    "the file of " + entry.name() + " names a preshared key, which was not applied. To use it, copy "
                            + file.pskFile() + " and the file itself into authorized_keys");
        }
    }

    private static void warnOfTheft(Invocation invocation, @Nullable DecideReport report) {
        for (String name : report == null ? List.<String>of() : report.stolen()) {
            invocation.warn(name + " was removed as a stolen administrator. If a thief has its key, run `meshd untrust "
                    + name + "`, and let that machine join with a new key");
        }
    }

    /** Warns that a peer had expired and has no end now, unless the operator has asked for that. */
    private static void warnOfReturn(Invocation invocation, AuthorizedKey.@Nullable Member before,
            AuthorizedKey.Member entry) throws CommandException {
        Expiry end = before == null ? null : before.expires();
        if (end != null && end.isPast(invocation.environment().clock().instant()) && entry.expires() == null
                && !invocation.has(EXPIRES)) {
            String statements = new PolicyNotes(invocation).statements(entry.name());
            invocation.warn(entry.name() + " had expired, and is trusted again without an end"
                    + (statements == null ? "" : ", with " + statements) + ". To set one, run: meshd trust "
                    + entry.name() + " --add --expires DATE");
        }
    }

    /** Warns that the peer had options that are neither repeated nor kept. */
    private static void warnOfLostOptions(Invocation invocation, AuthorizedKey.@Nullable Member before,
            AuthorizedKey.Member entry) throws CommandException {
        warnOfReturn(invocation, before, entry);
        List<String> lost = before == null
                ? List.of()
                : TrustOptions.lost(before, entry,
                        option -> invocation.has(option)
                                || (option.equals(INTRODUCER) && invocation.has(NO_INTRODUCER)),
                        invocation.environment().clock().instant());
        if (!lost.isEmpty()) {
            invocation.warn("this has removed options of " + entry.name() + ". To bring them back, run: meshd trust "
                    + entry.name() + " --add " + String.join(" ", lost));
        }
    }

    private static String name(Invocation invocation, GivenKeys.Given given) throws CommandException {
        String wanted = invocation.name(NAME);
        if (wanted != null) {
            return wanted;
        }
        String comment = given.recognised().comment();
        if (NodeName.isValid(comment)) {
            return comment;
        }
        String fileName = given.fileName();
        String base = fileName != null && GivenKeys.isPub(fileName)
                ? fileName.substring(0, fileName.length() - GivenKeys.PUB.length())
                : "";
        if (NodeName.isValid(base)) {
            return base;
        }
        String fitted = NodeName.fit(comment.isEmpty() ? base : comment);
        return fitted.equals(NodeName.FALLBACK)
                ? given.recognised().key().peerId().substring(0, NAME_DEFAULT_LENGTH)
                : fitted;
    }

    private static void show(Invocation invocation, AuthorizedKey.Member entry, PublicKeyText.Form form, Path file) {
        if (form == PublicKeyText.Form.BASE64) {
            invocation.line("read as an Ed25519 key (for a WireGuard device, use `meshd peer add NAME --wireguard "
                    + "KEY`)");
        }
        String typed = invocation.value(EXPIRES);
        // A date that the operator has just typed is not repeated.
        String until = entry.expires() != null && (typed == null || ExpiryOption.isSpan(typed))
                ? " until " + entry.expires()
                : "";
        invocation.line("trusts " + entry.name() + " " + entry.key().fingerprint() + until + "\nwritten to " + file);
    }

    private static Map<String, Object> document(AuthorizedKey.Member entry, PublicKeyText.Form form, Path file) {
        PublicKey key = entry.key();
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("name", entry.name());
        document.put("peer_id", key.peerId());
        document.put("fingerprint", key.fingerprint());
        document.put("prefixes", entry.prefixes().stream().map(Prefix::toString).toList());
        document.put("as", entry.traffic().mappings().stream().map(PrefixMapping::toString).toList());
        document.put("metric", entry.traffic().metric());
        document.put("accept", Objects.toString(entry.traffic().accept(), null));
        document.put("relay_capable", entry.relay());
        document.put("introducer", entry.introducer());
        document.put("expires", Objects.toString(entry.expires(), null));
        document.put("seed", Objects.toString(entry.seed(), null));
        document.put("source", file.toString());
        document.put("taken_as", form.name().toLowerCase(Locale.ROOT));
        return document;
    }
}
