package io.meshd.trust.policy;

import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.trust.model.DomainName;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and writes lists of statements: count 2, then for each its length 2, kind 1 and fields. */
public final class StatementCodec {

    private static final int CLOSED = 1;
    private static final int GROUP = 2;
    private static final int IN_GROUP = 3;
    private static final int ALLOW = 4;
    private static final int TEST = 5;
    private static final int NAME = 6;
    private static final int FORWARD = 7;
    private static final int DEVICE = 8;

    private static final int TO_ALL = 1;
    private static final int TO_INTERNET = 2;
    private static final int TO_GROUP = 3;
    private static final int TO_HOST = 4;
    private static final int TO_NAME = 5;
    private static final int TO_NETWORK = 6;

    private static final long NEVER = -1;
    /** The end of the year 9999. */
    private static final long MILLIS_MAX = 253_402_300_799_999L;
    private static final int TYPICAL_BYTES = 96;

    private StatementCodec() {}

    public static WireWriter write(List<Statement> statements, WireWriter writer) {
        writer.u16(statements.size());
        for (Statement statement : statements) {
            byte[] bytes = write(statement).toArray();
            writer.u16(bytes.length).array(bytes);
        }
        return writer;
    }

    /** The bytes that a statement adds to a list. */
    public static int length(Statement statement) {
        return Short.BYTES + write(statement).length();
    }

    private static WireWriter write(Statement statement) {
        WireWriter out = new WireWriter(TYPICAL_BYTES);
        return switch (statement) {
            case Statement.Closed _ -> out.u8(CLOSED);
            case Statement.Group(String name) -> out.u8(GROUP).shortText(name);
            case Statement.InGroup in -> out.u8(IN_GROUP).shortText(in.group()).key(in.member());
            case Statement.Allow rule -> write(rule.from(), rule.to(), rule.ports(), out.u8(ALLOW));
            case Statement.Test test ->
                write(test.from(), test.to(), test.ports(), out.u8(TEST)).u8(test.isAllowed() ? 1 : 0);
            case Statement.Name name -> write(name.target(), out.u8(NAME).shortText(name.name()));
            case Statement.Forward forward ->
                out.u8(FORWARD).shortText(forward.domain()).prefixes(List.of(Prefix.host(forward.server())));
            case Statement.Device(PublicKey key, String name, PublicKey home, List<Prefix> prefixes, var expires) ->
                out.u8(DEVICE).key(key).shortText(name).key(home).prefixes(prefixes)
                        .i64(expires == null ? NEVER : Math.clamp(expires.toEpochMilli(), 0, MILLIS_MAX));
        };
    }

    private static WireWriter write(Subject from, Subject to, Ports range, WireWriter out) {
        return write(to, write(from, out)).i32(range.first()).i32(range.end());
    }

    private static WireWriter write(Subject subject, WireWriter out) {
        return switch (subject) {
            case Subject.All _ -> out.u8(TO_ALL);
            case Subject.Internet _ -> out.u8(TO_INTERNET);
            case Subject.Group(String name) -> out.u8(TO_GROUP).shortText(name);
            case Subject.Host(PublicKey key) -> out.u8(TO_HOST).key(key);
            case Subject.Name(String name) -> out.u8(TO_NAME).shortText(name);
            case Subject.Network(Prefix prefix) -> out.u8(TO_NETWORK).prefixes(List.of(prefix));
        };
    }

    /**
     * Leaves out what is invalid or of a later version. Hosts that know no policy store such a decision, so this one
     * must store it too.
     */
    public static List<Statement> read(WireReader list) {
        List<Statement> statements = new ArrayList<>();
        for (int left = list.remaining() < Short.BYTES ? 0 : list.u16(); left > 0
                && list.remaining() >= Short.BYTES; left--) {
            int length = list.u16();
            byte[] bytes = list.array(Math.min(length, list.remaining()));
            WireReader in = new WireReader(bytes, 0, bytes.length);
            Statement statement = statement(in);
            if (statement != null && !in.isFaulty()) {
                statements.add(statement);
            }
        }
        return statements;
    }

    private static @Nullable Statement statement(WireReader in) {
        return switch (in.u8()) {
            case CLOSED -> new Statement.Closed();
            case GROUP -> new Statement.Group(name(in));
            case IN_GROUP -> new Statement.InGroup(name(in), in.key());
            case ALLOW -> new Statement.Allow(subject(in), subject(in), range(in));
            case TEST -> new Statement.Test(subject(in), subject(in), range(in), in.u8() != 0);
            case NAME -> new Statement.Name(name(in), target(in));
            case FORWARD -> new Statement.Forward(domain(in), address(in));
            case DEVICE -> new Statement.Device(in.key(), name(in), in.key(), in.prefixes(), time(in));
            default -> null;
        };
    }

    private static Subject target(WireReader in) {
        Subject target = subject(in);
        return target instanceof Subject.Host || target instanceof Subject.Network ? target : invalid(in, target);
    }

    private static String domain(WireReader in) {
        String domain = in.shortText();
        return domain.equals(DomainName.parseForwarded(domain).orNull()) ? domain : invalid(in, domain);
    }

    private static IpAddress address(WireReader in) {
        Prefix prefix = prefix(in);
        return prefix.length() == prefix.address().bits() ? prefix.address() : invalid(in, prefix.address());
    }

    private static Subject subject(WireReader in) {
        return switch (in.u8()) {
            case TO_ALL -> new Subject.All();
            case TO_INTERNET -> new Subject.Internet();
            case TO_GROUP -> new Subject.Group(name(in));
            case TO_HOST -> new Subject.Host(in.key());
            case TO_NAME -> new Subject.Name(name(in));
            case TO_NETWORK -> new Subject.Network(prefix(in));
            default -> invalid(in, new Subject.All());
        };
    }

    private static Prefix prefix(WireReader in) {
        List<Prefix> prefixes = in.prefixes();
        return prefixes.size() == 1 ? prefixes.getFirst() : invalid(in, Prefix.DEFAULT_ROUTES.getFirst());
    }

    private static Ports range(WireReader in) {
        Ports range = Ports.range(in.i32(), in.i32());
        return range != null && range.ranges().size() == 1 && !range.words().isEmpty() ? range : invalid(in, Ports.ALL);
    }

    private static String name(WireReader in) {
        String name = in.shortText();
        return NodeName.isValid(name) ? name : invalid(in, name);
    }

    private static @Nullable Instant time(WireReader in) {
        long millis = in.i64();
        return millis == NEVER ? null : Instant.ofEpochMilli(Math.clamp(millis, 0, MILLIS_MAX));
    }

    private static <T> T invalid(WireReader in, T meaningless) {
        in.fail();
        return meaningless;
    }
}
