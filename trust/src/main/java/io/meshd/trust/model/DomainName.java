package io.meshd.trust.model;

import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks the domains of meshes, which follow the rule for host names (RFC 1123 section 2.1). */
public final class DomainName {
    /** The domain of the first network. */
    public static final String DEFAULT = "mesh";
    /**
     * A whole name has at most 253 characters (RFC 1035 section 3.1), including the peer's name and a dot before the
     * domain.
     */
    public static final int LENGTH_MAX = 253 - NodeName.LENGTH_MAX - 1;
    private static final Pattern RULE = Pattern
            .compile("(%1$s\\.)*%1$s".formatted("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"));
    /**
     * Domains with a special meaning (RFC 6761, RFC 6762 and RFC 7686). Programs do not ask ordinary name servers for
     * names in them.
     */
    private static final Set<String> SPECIAL = Set.of("local", "localhost", "invalid", "onion", "arpa");
    private static final Pattern NUMBER = Pattern.compile("[0-9]+");

    private DomainName() {}

    /** The default domain of an additional network, a subdomain of {@link #DEFAULT}. */
    public static String ofNetwork(String network) {
        return network.replaceAll("[^a-z0-9-]", "-").replaceFirst("-+$", "") + "." + DEFAULT;
    }

    /** Returns the name of a host without this domain, if it has it, and without a dot at its end. */
    public static String without(String domain, String name) {
        String plain = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
        return plain.endsWith("." + domain) ? plain.substring(0, plain.length() - domain.length() - 1) : plain;
    }

    /** Whether a name is this domain or below it. */
    public static boolean contains(String domain, String name) {
        return name.equals(domain) || name.endsWith("." + domain);
    }

    /** As {@link #parse}, but an office's name server may also have corp.local, home.arpa or a reverse domain. */
    public static Parsed<String> parseForwarded(String text) {
        return parse(text, Set.of("local", "arpa"));
    }

    /** Returns the domain in lower case, without dots at its ends. */
    public static Parsed<String> parse(String text) {
        return parse(text, Set.of());
    }

    private static Parsed<String> parse(String text, Set<String> withSubdomains) {
        String domain = text.toLowerCase(Locale.ROOT).replaceFirst("^\\.", "").replaceFirst("\\.$", "");
        if (domain.length() > LENGTH_MAX || !RULE.matcher(domain).matches()) {
            return Parsed.invalid("");
        }
        String last = domain.substring(domain.lastIndexOf('.') + 1);
        if (SPECIAL.contains(last) && (domain.equals(last) || !withSubdomains.contains(last))) {
            return Parsed.invalid("." + last + " has a special meaning");
        }
        return NUMBER.matcher(last).matches()
                ? Parsed.invalid("it ends in a number, like an address")
                : Parsed.valid(domain);
    }
}
