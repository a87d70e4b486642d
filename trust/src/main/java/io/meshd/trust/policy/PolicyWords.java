package io.meshd.trust.policy;

import io.meshd.identity.FileText;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Suggestion;
import io.meshd.trust.model.DomainName;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes subjects as people name them. A word means a group before a name, and a name before a host, so that
 * no host changes its meaning by its own choice of name. {@code group:}, {@code name:} and {@code host:} say which.
 */
public final class PolicyWords {

    private static final String ALL = "all";
    private static final String INTERNET = "internet";
    private static final String GROUP = "group:";
    private static final String NAME = "name:";
    private static final String HOST = "host:";

    private final Set<String> groups;
    private final Set<String> names;
    private final Parties parties;
    private final String domain;

    /** {@code domain} is that of the mesh, in which names may also be written. */
    public PolicyWords(Set<String> groups, Set<String> names, Parties parties, String domain) {
        this.groups = groups;
        this.names = names;
        this.parties = parties;
        this.domain = domain;
    }

    public PolicyWords(Policy policy, Parties parties, String domain) {
        this(policy.groups(), policy.names().keySet(), parties, domain);
    }

    /** A word as it is compared: without blanks around it, in lower case, and without the domain of the mesh. */
    public String plain(String typed) {
        return DomainName.without(domain, FileText.strip(typed).toLowerCase(Locale.ROOT));
    }

    public Parsed<Subject> subject(String typed) {
        String word = plain(typed);
        Subject found = find(word);
        if (found != null) {
            return Parsed.valid(found);
        }
        if (word.matches("[0-9a-f:.]+/.*") && Prefix.parse(word) instanceof Parsed.Invalid<Prefix> invalid) {
            return Parsed.invalid(invalid.message());
        }
        List<String> known = Stream.of(Stream.of(ALL, INTERNET), groups.stream(), names.stream(),
                parties.members().stream().map(Party::name)).flatMap(Function.identity()).toList();
        return Parsed
                .invalid("there is no group, name, host or device \"" + word + "\"" + Suggestion.hint(word, known));
    }

    /** A subject that can be the source of packets. */
    public Parsed<Subject> source(String typed) {
        Parsed<Subject> subject = subject(typed);
        return new Subject.Internet().equals(subject.orNull())
                ? Parsed.invalid("internet can only be a destination")
                : subject;
    }

    private @Nullable Subject find(String word) {
        if (word.equals(ALL) || word.equals("*") || word.equals(INTERNET)) {
            return word.equals(INTERNET) ? new Subject.Internet() : new Subject.All();
        }
        Prefix prefix = prefix(word);
        if (prefix != null) {
            return new Subject.Network(prefix);
        }
        if (groups.contains(without(GROUP, word))) {
            return new Subject.Group(without(GROUP, word));
        }
        return names.contains(without(NAME, word)) ? new Subject.Name(without(NAME, word)) : member(word).orNull();
    }

    private static @Nullable Prefix prefix(String word) {
        IpAddress address = IpAddress.parse(word).orNull();
        return address == null ? Prefix.parse(word).orNull() : Prefix.host(address);
    }

    private static String without(String kind, String word) {
        return word.startsWith(kind) ? word.substring(kind.length()) : word;
    }

    /** A host, a device or an invited host, by its name or peer_id. */
    public Parsed<Subject.Host> member(String typed) {
        String word = without(HOST, plain(typed));
        PublicKey key = PublicKey.ofPeerId(word);
        Party member = key == null ? parties.member(word) : parties.member(key);
        return member != null
                ? Parsed.valid(new Subject.Host(Objects.requireNonNull(member.key())))
                : Parsed.invalid("there is no host or device \"" + word + "\" in the mesh"
                        + Suggestion.hint(word, parties.members().stream().map(Party::name).toList()));
    }

    /** What a name can stand for: a host, a device, an address or a network. */
    public Parsed<Subject> target(String typed) {
        Prefix prefix = prefix(plain(typed));
        return prefix != null ? Parsed.valid(new Subject.Network(prefix)) : switch (member(typed)) {
            case Parsed.Valid(Subject.Host host) -> Parsed.valid(host);
            case Parsed.Invalid<Subject.Host> invalid -> Parsed.invalid(invalid.message());
        };
    }

    /** Checks the word for a new group or a new name. It must not mean something else already. */
    public Parsed<String> newWord(String typed, boolean isGroup) {
        String word = without(isGroup ? GROUP : NAME, plain(typed));
        if (!NodeName.isValid(word) || word.contains("..") || word.endsWith(".")) {
            return Parsed.invalid("\"" + typed + "\" must match " + NodeName.RULE + ", such as " + NodeName.fit(word));
        }
        String meaning = (isGroup ? groups : names).contains(word) ? null : switch (find(word)) {
            case null -> parties.members().stream().map(Party::name)
                    .filter(name -> !isGroup && DomainName.contains(word, name)).findFirst()
                    .map(name -> "the end of the name " + name).orElse(null);
            case Subject.Group _ -> "a group";
            case Subject.Name _ -> "a name";
            case Subject.Host _ -> "a host or device";
            default -> "a word of rules";
        };
        return meaning == null ? Parsed.valid(word) : Parsed.invalid("\"" + word + "\" is " + meaning + " already");
    }

    /** The shortest word that {@link #subject} reads as this subject. */
    public String word(Subject subject) {
        return switch (subject) {
            case Subject.All _ -> ALL;
            case Subject.Internet _ -> INTERNET;
            case Subject.Network(Prefix prefix) -> Party.text(prefix);
            case Subject.Group(String name) -> subject.equals(find(name)) ? name : GROUP + name;
            case Subject.Name(String name) -> subject.equals(find(name)) ? name : NAME + name;
            case Subject.Host(PublicKey key) -> {
                Party member = parties.member(key);
                String name = member == null || !member.equals(parties.member(member.name()))
                        ? key.peerId()
                        : member.name();
                yield member == null || subject.equals(find(name)) ? name : HOST + name;
            }
        };
    }

    /** A statement as the words of the command that makes it. */
    public String text(Statement statement) {
        return text(statement, this::word);
    }

    /** The same with other words for subjects. */
    public static String text(Statement statement, Function<Subject, String> word) {
        return switch (statement) {
            case Statement.Closed _ -> "default deny";
            case Statement.Group(String name) -> "group " + name;
            case Statement.InGroup in -> "group " + in.group() + " " + word.apply(new Subject.Host(in.member()));
            case Statement.Allow rule -> "allow " + word.apply(rule.from()) + " " + word.apply(rule.to()) + " "
                    + String.join(",", rule.ports().words());
            case Statement.Test test -> "test that " + word.apply(test.from())
                    + (test.isAllowed() ? " reaches " : " does not reach ") + word.apply(test.to()) + " on "
                    + test.ports();
            case Statement.Name name -> "name " + name.name() + " " + word.apply(name.target());
            case Statement.Forward forward -> "forward " + forward.domain() + " " + forward.server();
            case Statement.Device device -> "device " + device.name() + " at "
                    + word.apply(new Subject.Host(device.home()))
                    + (device.expires() == null ? "" : " until " + device.expires());
        };
    }
}
