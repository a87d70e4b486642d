package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads and writes the frames by which a node joins a mesh and is introduced to other nodes. */
public final class JoinCodec {
    private static final int TYPICAL_BYTES = 256;
    private static final int CHOSEN = 1;
    private static final int RELAY = 1;
    /** Earlier versions refuse introductions with this flag. */
    private static final int FOR_INVITED = 1 << 1;
    /** The characters that a terminal shows as they are. */
    private static final char PRINTABLE_FIRST = ' ';
    private static final char PRINTABLE_LAST = '~';

    private JoinCodec() {}

    /** The text of an address in front of a port. */
    static String host(IpAddress address) {
        return address.isV6() ? "[" + address + "]" : address.toString();
    }

    // Join.

    /** Earlier versions do not know the flags, and ignore them at the end of a frame. */
    static void write(Frame.Join join, WireWriter writer) {
        writeSigned(join, writer);
        writer.u8(join.isChosen() ? CHOSEN : 0);
    }

    /** Writes the fields without flags. */
    public static void writeSigned(Frame.Join join, WireWriter writer) {
        writer.array(join.newcomer().bytes()).shortText(join.networkId()).shortText(join.name())
                .bytes(join.signature());
    }

    static boolean isWritable(Frame.Join join) {
        return NetworkId.isValid(join.networkId()) && NodeName.isValid(join.name())
                && join.signature().length() == Identity.SIGNATURE_BYTES;
    }

    static Frame.@Nullable Join readJoin(WireReader body) {
        Frame.Join join = readSigned(body);
        return join != null && body.remaining() > 0 && (body.u8() & CHOSEN) != 0 ? join.chosen() : join;
    }

    public static Frame.@Nullable Join readSigned(WireReader body) {
        byte[] key = body.array(PublicKey.BYTES);
        String networkId = body.shortText();
        String name = body.shortText();
        Bytes signature = body.bytes(Identity.SIGNATURE_BYTES);
        return body.isFaulty() || !NetworkId.isValid(networkId) || !NodeName.isValid(name)
                ? null
                : new Frame.Join(PublicKey.of(key), networkId, name, signature);
    }

    // Welcome.

    static void write(Frame.Welcome welcome, WireWriter writer) {
        writer.shortText(welcome.name()).u8(welcome.relay() ? 1 : 0);
        NodeRecordCodec.writePrefixes(welcome.prefixes(), writer);
        if (welcome.founders().length() > 0 || !welcome.firstPeers().isEmpty()) {
            writer.u16(welcome.founders().length()).bytes(welcome.founders());
        }
        if (!welcome.firstPeers().isEmpty()) {
            writer.u8(welcome.firstPeers().size());
            welcome.firstPeers().forEach(writer::key);
        }
    }

    static boolean isWritable(Frame.Welcome welcome) {
        return NodeName.isValid(welcome.name()) && welcome.prefixes().size() <= NodeRecord.PREFIXES_MAX;
    }

    static Frame.@Nullable Welcome readWelcome(WireReader body) {
        String name = body.shortText();
        int relay = body.u8();
        List<Prefix> prefixes = NodeRecordCodec.readPrefixes(body, NodeRecord.PREFIXES_MAX);
        int length = body.remaining() < 2 ? 0 : body.u16();
        Bytes founders = length > body.remaining() ? Bytes.EMPTY : body.bytes(length);
        int count = body.remaining() == 0 ? 0 : Math.min(body.u8(), body.remaining() / PublicKey.BYTES);
        List<PublicKey> firstPeers = Stream.generate(body::key).limit(count).toList();
        return body.isFaulty() || !NodeName.isValid(name) || relay > 1
                ? null
                : new Frame.Welcome(name, prefixes, relay == 1, founders, firstPeers);
    }

    // Refusal.

    static void write(Frame.JoinRefused refused, WireWriter writer) {
        writer.u8(refused.reason().code()).shortText(refused.detail());
    }

    static boolean isWritable(Frame.JoinRefused refused) {
        return isPrintable(refused.detail());
    }

    /** An operator sees this text, so it must not contain control characters for a terminal. */
    private static boolean isPrintable(String text) {
        return text.length() <= Frame.JoinRefused.DETAIL_LENGTH_MAX
                && text.chars().allMatch(c -> c >= PRINTABLE_FIRST && c <= PRINTABLE_LAST);
    }

    static Frame.@Nullable JoinRefused readRefused(WireReader body) {
        JoinRefusal reason = JoinRefusal.of(body.u8());
        String detail = body.shortText();
        return body.isFaulty() || reason == null || !isPrintable(detail)
                ? null
                : new Frame.JoinRefused(reason, detail);
    }

    // Introductions.

    static void writeSigned(Introduction introduction, WireWriter writer) {
        writer.array(introduction.introducer().bytes()).array(introduction.node().bytes())
                .shortText(introduction.networkId()).shortText(introduction.name())
                .u8((introduction.relay() ? RELAY : 0) | (introduction.forInvited() ? FOR_INVITED : 0))
                .i64(introduction.millis());
        NodeRecordCodec.writePrefixes(introduction.prefixes(), writer);
    }

    static void write(Introduction introduction, WireWriter writer) {
        writeSigned(introduction, writer);
        writer.bytes(introduction.signature());
    }

    static int length(Introduction introduction) {
        WireWriter writer = new WireWriter(TYPICAL_BYTES);
        write(introduction, writer);
        return writer.length();
    }

    static @Nullable Introduction readIntroduction(WireReader body) {
        byte[] introducer = body.array(PublicKey.BYTES);
        byte[] node = body.array(PublicKey.BYTES);
        String networkId = body.shortText();
        String name = body.shortText();
        int flags = body.u8();
        long millis = body.i64();
        List<Prefix> prefixes = NodeRecordCodec.readPrefixes(body, NodeRecord.PREFIXES_MAX);
        Bytes signature = body.bytes(Identity.SIGNATURE_BYTES);
        if (body.isFaulty() || !NetworkId.isValid(networkId) || !NodeName.isValid(name)
                || flags > (RELAY | FOR_INVITED) || millis < 0) {
            return null;
        }
        return new Introduction(PublicKey.of(introducer), PublicKey.of(node), networkId, name, prefixes,
                (flags & RELAY) != 0, (flags & FOR_INVITED) != 0, millis, signature);
    }

    static void write(Frame.Introductions page, WireWriter writer) {
        writer.bytes(page.digest()).u16(page.page()).u16(page.pages()).u8(page.introductions().size());
        page.introductions().forEach(introduction -> write(introduction, writer));
    }

    static boolean isWritable(Frame.Introductions page) {
        return page.digest().length() == IntroductionSet.DIGEST_BYTES && isPage(page.page(), page.pages())
                && page.introductions().size() <= Frame.Introductions.PAGE_INTRODUCTIONS_MAX
                && (page.pages() > 0 || page.introductions().isEmpty());
    }

    private static boolean isPage(int page, int pages) {
        return pages == 0 ? page == 0 : page >= 0 && page < pages && pages <= IntroductionSet.INTRODUCTIONS_MAX;
    }

    static Frame.@Nullable Introductions readIntroductions(WireReader body) {
        Bytes digest = body.bytes(IntroductionSet.DIGEST_BYTES);
        int page = body.u16();
        int pages = body.u16();
        int count = body.u8();
        if (body.isFaulty() || !isPage(page, pages) || count > Frame.Introductions.PAGE_INTRODUCTIONS_MAX
                || (pages == 0 && count > 0)) {
            return null;
        }
        List<Introduction> introductions = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Introduction introduction = readIntroduction(body);
            if (introduction == null) {
                return null;
            }
            introductions.add(introduction);
        }
        return new Frame.Introductions(digest, page, pages, introductions);
    }

    static void write(Frame.IntroductionsAsked asked, WireWriter writer) {
        writer.bytes(asked.known()).u16(asked.page());
    }

    static boolean isWritable(Frame.IntroductionsAsked asked) {
        return asked.known().length() == IntroductionSet.DIGEST_BYTES && asked.page() >= 0
                && asked.page() < IntroductionSet.INTRODUCTIONS_MAX;
    }

    static Frame.@Nullable IntroductionsAsked readAsked(WireReader body) {
        Bytes known = body.bytes(IntroductionSet.DIGEST_BYTES);
        int page = body.u16();
        return body.isFaulty() || page >= IntroductionSet.INTRODUCTIONS_MAX
                ? null
                : new Frame.IntroductionsAsked(known, page);
    }
}
