package io.meshd.protocol;

import io.meshd.protocol.status.WarningCode;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Something that the operator of a daemon should know. Commands choose warnings by kind or subject, never by words.
 *
 * @param advice  what to do; null if the problem says that too
 * @param subject what its kind says; mostly null
 * @param code    what it is about
 */
public record Warning(Kind kind, String problem, @Nullable String advice, @Nullable String subject,
        WarningCode code) {

    /** The subject if this host refuses its IPv6 address in the mesh. */
    public static final String NO_IPV6 = "no_ipv6";
    /** The subject if the interface of this host is not set to wake it. */
    public static final String WAKE_UNARMED = "wake_unarmed";
    /** The subject if the access of this host has expired. */
    public static final String EXPIRED = "expired";
    /** The subject if a relay is reached neither by UDP nor by TCP. */
    public static final String TCP_FAILED = "tcp_failed";

    /** The kinds that some command treats apart. Older commands fail on a new kind, so prefer a {@link WarningCode}. */
    public enum Kind {
        OTHER,
        /** Two daemons use the key of the subject. */
        CLONED_KEY,
        /** The port for DNS queries cannot be bound. */
        NAME_PORT,
        /** Programs do not find the names of the mesh. */
        NAMES_UNKNOWN,
        /** The same, because the unit that writes the hosts file is off. */
        NAMES_UNIT_OFF,
        /** This host does not forward the packets of peers to a claimed network. */
        NOT_FORWARDED,
        /** It does, and a firewall drops them. */
        FORWARD_DROPPED,
        /** A peer sends from an address that it does not own. */
        FOREIGN_SOURCE,
        /** A peer has no direct path, or its packets are refused; {@code meshd why} says more. */
        PEER,
        /** An administrator has removed this host. */
        DISTRUSTED,
        /** This host has joined, and drops what peers send until it has the decisions. */
        AWAITS_DECISIONS,
        /** The subject, a network of a gateway, is left out because it overlaps a network of this host. */
        OWN_NETWORK,
        /** Hosts are on hold after a theft. */
        ON_HOLD,
        /** The policy lets nothing through the chosen exit node. */
        EXIT_WITHOUT_RULE
    }

    public Warning {
        // Earlier versions of the daemon report no code.
        code = Objects.requireNonNullElse(code, code(kind));
    }

    public Warning(Kind kind, String problem, @Nullable String advice, @Nullable String subject) {
        this(kind, problem, advice, subject, code(kind));
    }

    private static WarningCode code(Kind kind) {
        return switch (kind) {
            case OTHER -> WarningCode.OTHER;
            case CLONED_KEY -> WarningCode.CLONED_KEY;
            case NAME_PORT -> WarningCode.DNS_PORT;
            case NAMES_UNKNOWN, NAMES_UNIT_OFF -> WarningCode.DNS;
            case NOT_FORWARDED -> WarningCode.NOT_FORWARDED;
            case FORWARD_DROPPED -> WarningCode.FORWARD_DROPPED;
            case FOREIGN_SOURCE -> WarningCode.REFUSED_PACKETS;
            case PEER -> WarningCode.PATH;
            case DISTRUSTED, AWAITS_DECISIONS, ON_HOLD -> WarningCode.TRUST;
            case OWN_NETWORK -> WarningCode.OVERLAP;
            case EXIT_WITHOUT_RULE -> WarningCode.EXIT_NODE;
        };
    }

    public static Warning of(String text) {
        return of(Kind.OTHER, text);
    }

    public static Warning of(WarningCode code, String text) {
        return of(text).with(code);
    }

    public static Warning of(Kind kind, String text) {
        return new Warning(kind, text, null, null);
    }

    public static Warning of(Kind kind, String problem, String advice) {
        return new Warning(kind, problem, advice, null);
    }

    public static Warning about(WarningCode code, String subject, String text) {
        return new Warning(Kind.OTHER, text, null, subject, code);
    }

    public static List<Warning> all(WarningCode code, List<String> texts) {
        return texts.stream().map(text -> of(code, text)).toList();
    }

    public Warning with(WarningCode other) {
        return new Warning(kind, problem, advice, subject, other);
    }

    public String text() {
        return advice == null ? problem : problem + ": " + advice;
    }
}
