package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import io.meshd.trust.certificates.CertificateKey;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.model.Facts;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.StatementCodec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads and writes a {@link Change}: kind 1, flags 1, fields. Readers ignore further flags and bytes. */
final class ChangeCodec {
    private static final int BEGIN = 1;
    private static final int ADMIT = 2;
    private static final int REMOVE = 3;
    private static final int RENAME = 4;
    private static final int GRANT = 5;
    private static final int EXPIRE = 6;
    private static final int RENEW = 7;
    private static final int INVITE = 8;
    private static final int CANCEL = 9;
    private static final int VOTE = 10;
    private static final int WITHDRAW = 11;
    private static final int AMEND = 12;
    private static final int INVITE_MANY = 13;
    private static final int CANCEL_MANY = 14;
    private static final int SUCCEED = 15;
    private static final int USE_DHT = 16;
    private static final int NEW_ROOT = 17;
    private static final int ISSUER_KEY = 18;
    private static final int TAKE_OVER = 19;
    private static final int USE_FALLBACK_RELAYS = 20;

    /** The only flag that all kinds have. */
    private static final int CRITICAL = 1;
    private static final int RELAY = 1 << 1;
    private static final int FOR_INVITED = 1 << 2;
    private static final int IMPORTED = 1 << 3;
    private static final int THEFT = 1 << 1;
    private static final int ASKED = 1 << 2;
    private static final int NAMED = 1 << 1;
    private static final int CONTINUED = 1 << 1;
    private static final int BY_PORTS = 1 << 2;
    private static final int RESTATED = 1 << 3;
    private static final int OF_FILE = 1 << 4;
    private static final int EPHEMERAL = 1 << 2;
    private static final int BY_DHT = 1 << 3;
    private static final int REMOVES_HOSTS = 1 << 1;
    private static final int ON = 1 << 1;

    private static final long NEVER = -1;
    /** The end of the year 9999: RFC 3339 has no form for later times. */
    static final long MILLIS_MAX = 253_402_300_799_999L;

    private ChangeCodec() {}

    static WireWriter write(Change change, WireWriter writer) {
        return switch (change) {
            case Change.Begin _ -> writer.u8(BEGIN).u8(0);
            case Change.Admit(Facts facts, boolean forInvited, boolean isImported, var invitation) -> optional(
                    invitation,
                    writer.u8(ADMIT)
                            .u8(flag(facts.relay(), RELAY) | flag(forInvited, FOR_INVITED) | flag(isImported, IMPORTED))
                            .key(facts.key()).shortText(facts.name()).prefixes(facts.prefixes())
                            .i64(millis(facts.expires())));
            case Change.Remove(PublicKey host) -> writer.u8(REMOVE).u8(0).key(host);
            case Change.Rename(PublicKey host, String name) -> writer.u8(RENAME).u8(0).key(host).shortText(name);
            case Change.Grant(PublicKey host, List<Prefix> prefixes, boolean relay) ->
                writer.u8(GRANT).u8(flag(relay, RELAY)).key(host).prefixes(prefixes);
            case Change.Expire(PublicKey host, var at) -> writer.u8(EXPIRE).u8(0).key(host).i64(millis(at));
            case Change.Renew(KeyRenewal statement) -> writer.u8(RENEW).u8(0).array(statement.encode());
            case Change.Invite(PublicKey guest, String name, var expires) -> expires == null
                    ? writer.u8(INVITE).u8(0).key(guest)
                    : writer.u8(INVITE).u8(NAMED).key(guest).shortText(name).i64(millis(expires));
            case Change.Cancel(PublicKey guest) -> writer.u8(CANCEL).u8(0).key(guest);
            case Change.Vote(Change.Proposal proposal, var kept, Bytes proof) -> {
                writer.u8(VOTE).u8(flag(proposal.isTheft(), THEFT) | flag(kept != null, ASKED));
                optional(proposal.recovery(), optional(proposal.end(), optional(proposal.add(), writer)));
                yield hashes(kept == null ? List.of() : kept, writer).u8(proof.length()).bytes(proof);
            }
            case Change.InviteMany invite -> {
                writer.u8(INVITE_MANY)
                        .u8(flag(invite.relay(), RELAY) | flag(invite.isEphemeral(), EPHEMERAL | CRITICAL)
                                | flag(invite.isByDht(), BY_DHT))
                        .key(invite.guest()).i64(millis(invite.expires())).i32(invite.uses()).i32(invite.trustSeconds())
                        .u8(invite.groups().size());
                invite.groups().forEach(writer::shortText);
                writer.u8(invite.inviters().size());
                invite.inviters().forEach(writer::key);
                yield writer;
            }
            case Change.CancelMany(PublicKey guest, boolean removesHosts) ->
                writer.u8(CANCEL_MANY).u8(flag(removesHosts, REMOVES_HOSTS)).key(guest);
            case Change.UseDht(boolean isOn) -> writer.u8(USE_DHT).u8(flag(isOn, ON));
            case Change.UseFallbackRelays(boolean isOn) -> writer.u8(USE_FALLBACK_RELAYS).u8(flag(isOn, ON));
            case Change.NewRoot(MeshRoot root) -> root.write(writer.u8(NEW_ROOT).u8(0));
            case Change.IssuerKey(long root, PublicKey administrator, Bytes wrapped) ->
                writer.u8(ISSUER_KEY).u8(0).i64(root).key(administrator).bytes(wrapped);
            case Change.TakeOver(var sources) -> {
                writer.u8(TAKE_OVER).u8(0).u8(sources.size());
                sources.forEach(source -> hashes(source.heads(), writer.bytes(source.log().encode())));
                yield writer;
            }
            case Change.Withdraw _ -> writer.u8(WITHDRAW).u8(0);
            case Change.Amend amend -> write(amend, writer.u8(AMEND));
            case Change.Succeed(PublicKey former, PublicKey next) -> writer.u8(SUCCEED).u8(0).key(former).key(next);
            case Change.Unknown(int kind, boolean isCritical, Bytes body) ->
                writer.u8(kind).u8(flag(isCritical, CRITICAL)).bytes(body);
        };
    }

    private static WireWriter write(Change.Amend amend, WireWriter writer) {
        Change.AppliedFile file = amend.file();
        writer.u8(flag(amend.added().contains(new Statement.Closed()), CRITICAL) | flag(amend.isContinued(), CONTINUED)
                | flag(amend.form() == Change.Amend.Form.BY_PORTS, BY_PORTS)
                | flag(amend.form() == Change.Amend.Form.RESTATED, RESTATED) | flag(file != null, OF_FILE));
        StatementCodec.write(amend.added(), StatementCodec.write(amend.removed(), writer));
        if (file != null) {
            writer.i64(file.series()).u16(file.adopted().size());
            file.adopted().forEach(writer::i64);
        }
        return writer;
    }

    /** Reads the rest of the reader, which is faulty afterwards if the change is invalid. */
    static Change read(WireReader reader) {
        int kind = reader.u8();
        int flags = reader.u8();
        return switch (kind) {
            case BEGIN -> new Change.Begin();
            case ADMIT -> new Change.Admit(
                    new Facts(reader.key(), name(reader), prefixes(reader), (flags & RELAY) != 0, time(reader)),
                    (flags & FOR_INVITED) != 0, (flags & IMPORTED) != 0, optional(reader));
            case REMOVE -> new Change.Remove(reader.key());
            case RENAME -> new Change.Rename(reader.key(), name(reader));
            case GRANT -> new Change.Grant(reader.key(), prefixes(reader), (flags & RELAY) != 0);
            case EXPIRE -> new Change.Expire(reader.key(), time(reader));
            case RENEW -> renew(reader);
            case INVITE -> invite(reader.key(), (flags & NAMED) == 0 ? new byte[0] : reader.array(reader.remaining()));
            case CANCEL -> new Change.Cancel(reader.key());
            case VOTE -> {
                Change.Proposal proposal = new Change.Proposal(optional(reader), optional(reader),
                        (flags & THEFT) != 0, optional(reader));
                List<Bytes> kept = hashes(reader);
                yield new Change.Vote(proposal, (flags & ASKED) == 0 ? null : kept, reader.bytes(reader.u8()));
            }
            case INVITE_MANY, CANCEL_MANY, SUCCEED, NEW_ROOT, ISSUER_KEY, TAKE_OVER ->
                ofLaterKind(kind, flags, reader.array(reader.remaining()));
            case USE_DHT -> new Change.UseDht((flags & ON) != 0);
            case USE_FALLBACK_RELAYS -> new Change.UseFallbackRelays((flags & ON) != 0);
            case WITHDRAW -> new Change.Withdraw();
            case AMEND -> amend(flags, reader);
            default -> new Change.Unknown(kind, (flags & CRITICAL) != 0, reader.bytes(reader.remaining()));
        };
    }

    /** Earlier versions ignore the further fields, so invalid ones must not make the decision invalid. */
    private static Change invite(PublicKey guest, byte[] further) {
        WireReader reader = new WireReader(further, 0, further.length);
        String name = reader.shortText();
        Instant expires = time(reader);
        return reader.isFaulty() || expires == null || !(name.isEmpty() || NodeName.isValid(name))
                ? new Change.Invite(guest, "", null)
                : new Change.Invite(guest, name, expires);
    }

    /** Earlier versions store these kinds unread, so invalid fields must not make the decision invalid either. */
    private static Change ofLaterKind(int kind, int flags, byte[] body) {
        WireReader reader = new WireReader(body, 0, body.length);
        Change change = switch (kind) {
            case NEW_ROOT -> new Change.NewRoot(MeshRoot.read(reader));
            case ISSUER_KEY -> new Change.IssuerKey(reader.i64(), reader.key(), reader.bytes(CertificateKey.BYTES));
            case TAKE_OVER -> takeOver(reader);
            case SUCCEED -> new Change.Succeed(reader.key(), reader.key());
            case CANCEL_MANY -> new Change.CancelMany(reader.key(), (flags & REMOVES_HOSTS) != 0);
            default -> new Change.InviteMany(reader.key(), Objects.requireNonNullElse(time(reader), Instant.EPOCH),
                    reader.i32() & Integer.MAX_VALUE, (flags & EPHEMERAL) != 0, (flags & RELAY) != 0,
                    reader.i32() & Integer.MAX_VALUE, Stream.generate(() -> name(reader)).limit(reader.u8()).toList(),
                    Stream.generate(reader::key).limit(reader.u8()).toList(), (flags & BY_DHT) != 0);
        };
        return reader.isFaulty() ? new Change.Unknown(kind, false, Bytes.copyOf(body)) : change;
    }

    /** Never fails, because hosts of all versions must store the same decisions. */
    private static Change amend(int flags, WireReader reader) {
        List<Statement> removed = StatementCodec.read(reader);
        List<Statement> added = StatementCodec.read(reader);
        byte[] further = reader.array(reader.remaining());
        WireReader rest = new WireReader(further, 0, further.length);
        Change.AppliedFile file = new Change.AppliedFile(rest.i64(),
                Stream.generate(rest::i64).limit(Math.min(rest.u16(), Change.AppliedFile.ADOPTED_MAX)).toList());
        Change.Amend.Form form = (flags & RESTATED) != 0
                ? Change.Amend.Form.RESTATED
                : (flags & BY_PORTS) != 0 ? Change.Amend.Form.BY_PORTS : Change.Amend.Form.BY_RANGES;
        return new Change.Amend(removed, added, (flags & CONTINUED) != 0, form,
                (flags & OF_FILE) == 0 || rest.isFaulty() ? null : file);
    }

    private static Change takeOver(WireReader reader) {
        int count = reader.u8();
        if (count == 0 || count > Change.TakeOver.SOURCES_MAX) {
            reader.fail();
        }
        List<Change.TakeOver.Source> sources = new ArrayList<>();
        while (sources.size() < count && !reader.isFaulty()) {
            sources.add(new Change.TakeOver.Source(Founders.read(reader), hashes(reader)));
        }
        return new Change.TakeOver(sources);
    }

    private static Change renew(WireReader reader) {
        KeyRenewal statement = KeyRenewal.decode(reader.array(reader.remaining()));
        if (statement == null) {
            reader.fail();
            return new Change.Begin();
        }
        return new Change.Renew(statement);
    }

    private static int flag(boolean isSet, int bit) {
        return isSet ? bit : 0;
    }

    private static long millis(@Nullable Instant time) {
        return time == null ? NEVER : Math.clamp(time.toEpochMilli(), 0, MILLIS_MAX);
    }

    private static @Nullable Instant time(WireReader reader) {
        long millis = reader.i64();
        return millis == NEVER ? null : Instant.ofEpochMilli(Math.clamp(millis, 0, MILLIS_MAX));
    }

    private static String name(WireReader reader) {
        String name = reader.shortText();
        if (!NodeName.isValid(name)) {
            reader.fail();
        }
        return name;
    }

    private static List<Prefix> prefixes(WireReader reader) {
        return reader.prefixes().stream().distinct().toList();
    }

    static WireWriter optional(@Nullable PublicKey key, WireWriter writer) {
        return key == null ? writer.u8(0) : writer.u8(1).key(key);
    }

    static @Nullable PublicKey optional(WireReader reader) {
        return reader.u8() == 0 ? null : reader.key();
    }

    static WireWriter hashes(List<Bytes> hashes, WireWriter writer) {
        writer.u8(hashes.size());
        hashes.forEach(writer::bytes);
        return writer;
    }

    static List<Bytes> hashes(WireReader reader) {
        int count = reader.u8();
        if (count > SignedDecision.PARENTS_MAX) {
            reader.fail();
        }
        List<Bytes> hashes = new ArrayList<>();
        while (hashes.size() < count && !reader.isFaulty()) {
            hashes.add(reader.bytes(SignedDecision.HASH_BYTES));
        }
        return hashes;
    }
}
