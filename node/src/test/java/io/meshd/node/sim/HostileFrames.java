package io.meshd.node.sim;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.ContactCodec;
import io.meshd.protocol.DatagramKind;
import io.meshd.protocol.Frame;
import io.meshd.protocol.FrameCodec;
import io.meshd.protocol.Health;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.IntroductionSet;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.JoinStatement;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.LeaveStatement;
import io.meshd.protocol.MappingBehaviour;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.PortSearchMessage;
import io.meshd.protocol.RelayHeader;
import io.meshd.protocol.RelayReason;
import io.meshd.protocol.Removal;
import io.meshd.protocol.SignalCandidate;
import io.meshd.protocol.SignalStatement;
import io.meshd.protocol.SlotSecret;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.ephemeral.Ticket;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.Founders;
import io.meshd.trust.log.SignedDecision;
import io.meshd.trust.model.Facts;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Generates frames of every kind, as a peer with valid keys can send them. The values are at their bounds and concern
 * any host. Some frames use tokens, numbers and digests from received ones, so that hosts take them for answers.
 */
final class HostileFrames {
    /** Limit of remembered frames for each kind. */
    private static final int HEARD_MAX = 8;
    private static final int MESSAGE_BYTES_MAX = 1_300;
    private static final int STRANGERS = 3;
    private static final int TYPE_UNKNOWN_FIRST = 55;

    private final SplittableRandom random;
    private final BoundaryValues any;
    private final Identity self;
    private final List<SimulatedHost> hosts;
    private final List<Identity> strangers;
    private final HostileGossip gossip;
    private final HostilePackets packets;
    private final Map<Class<? extends Frame>, Supplier<Frame>> makers = new LinkedHashMap<>();
    private final Map<Class<? extends Frame>, List<Frame>> heard = new LinkedHashMap<>();
    /** The remaining fragments of a divided packet. */
    private final List<Frame> pieces = new ArrayList<>();

    HostileFrames(SplittableRandom random, Identity self, List<SimulatedHost> hosts) {
        this.random = random;
        this.any = new BoundaryValues(random);
        this.self = self;
        this.hosts = hosts;
        this.strangers = IntStream.range(0, STRANGERS).mapToObj(_ -> Identity.generate(random)).toList();
        this.gossip = new HostileGossip(any, self, hosts, this::key, this::record);
        this.packets = new HostilePackets(random, self.publicKey(), hosts);
        makers.put(Frame.Hello.class, () -> new Frame.Hello(record(), 0, any.flag() ? 0 : any.number()));
        makers.put(Frame.Membership.class, this::membership);
        makers.put(Frame.EchoRequest.class, () -> new Frame.EchoRequest(any.word(), any.word(), payload()));
        makers.put(Frame.EchoReply.class, () -> new Frame.EchoReply(any.word(), any.word(), payload()));
        makers.put(Frame.Leave.class, this::leave);
        makers.put(Frame.PathProbe.class, () -> new Frame.PathProbe(any.number()));
        makers.put(Frame.PathProbeReply.class, this::probeReply);
        makers.put(Frame.Fragment.class, this::fragment);
        makers.put(Frame.Signal.class, this::signal);
        makers.put(Frame.MtuProbe.class, this::mtuProbe);
        makers.put(Frame.RelayOpen.class, () -> new Frame.RelayOpen(key()));
        makers.put(Frame.RelayChannel.class, () -> new Frame.RelayChannel(channel(), key()));
        makers.put(Frame.RelayedMessage.class, () -> new Frame.RelayedMessage(any.flag(), channel(), message()));
        makers.put(Frame.RelayClose.class, this::relayClose);
        makers.put(Frame.Knock.class, () -> new Frame.Knock(any.bytes(12), any.place()));
        makers.put(Frame.CallBack.class, () -> new Frame.CallBack(
                any.between(Frame.CallBack.SECONDS_MIN, Frame.CallBack.SECONDS_MAX)));
        makers.put(Frame.Join.class, this::join);
        makers.put(Frame.Welcome.class, () -> new Frame.Welcome(any.name(), any.prefixes(NodeRecord.PREFIXES_MAX),
                any.flag(), founders()));
        makers.put(Frame.JoinRefused.class, () -> new Frame.JoinRefused(any.one(List.of(JoinRefusal.values())),
                "~".repeat(any.between(0, Frame.JoinRefused.DETAIL_LENGTH_MAX))));
        makers.put(Frame.IntroductionsAsked.class, () -> new Frame.IntroductionsAsked(digest(),
                any.between(0, IntroductionSet.INTRODUCTIONS_MAX - 1)));
        makers.put(Frame.Introductions.class, this::introductions);
        makers.put(Frame.HybridOffer.class, this::hybridOffer);
        makers.put(Frame.HybridAnswer.class, this::hybridAnswer);
        makers.put(Frame.TrustEnded.class, Frame.TrustEnded::new);
        makers.put(Frame.DecisionState.class, this::decisionState);
        makers.put(Frame.DecisionsAsked.class,
                () -> new Frame.DecisionsAsked(administrator(), any.number(), any.between(-1, 3)));
        makers.put(Frame.DecisionsTold.class, this::decisionsTold);
        makers.put(Frame.KeyRenewed.class, this::keyRenewed);
        makers.put(Frame.KeyRenewalKnown.class, () -> new Frame.KeyRenewalKnown(key()));
        makers.put(Frame.DhtInbox.class, () -> new Frame.DhtInbox(any.between(0, 1) == 0, any.between(0, 1) == 0,
                SlotSecret.of(new byte[any.between(0, 1) * SlotSecret.BYTES]),
                List.of(SimulatedNetwork.address("10.0.0.1"))));
        makers.put(Frame.FlowCount.class, () -> new Frame.FlowCount(any.between(0, 65_535)));
        makers.put(Frame.DelayProbe.class, () -> new Frame.DelayProbe(any.word()));
        makers.put(Frame.DelayReport.class,
                () -> new Frame.DelayReport(any.word(), any.number(), any.word(), any.number()));
        makers.put(Frame.LossReport.class, () -> new Frame.LossReport(any.word(),
                IntStream.range(0, any.between(0, Frame.LossReport.COUNTERS_MAX)).mapToObj(_ -> any.number())
                        .toList()));
        makers.put(Frame.GuestsExpected.class, () -> new Frame.GuestsExpected(any.word(),
                IntStream.range(0, any.between(0, Frame.GuestsExpected.GUESTS_MAX))
                        .mapToObj(_ -> any.flag() ? any.one(hosts).key.tunnelKey() : TunnelKey.of(key().bytes()))
                        .toList()));
        makers.put(Frame.GuestsKnown.class, () -> new Frame.GuestsKnown(any.between(0, 3)));
        makers.put(Frame.ForwardedJoin.class, () -> ContactCodec.request(signer(), key(), (Frame.Join) join()));
        makers.put(Frame.ForwardedAnswer.class, () -> new Frame.ForwardedAnswer(key(),
                any.bytes(any.between(0, ContactCodec.CONTENT_BYTES_MAX)), any.bytes(Identity.SIGNATURE_BYTES)));
        makers.put(Frame.LogState.class, this::logState);
        makers.put(Frame.LogAsked.class, () -> new Frame.LogAsked(log(), any.flag() ? 0 : any.word(),
                any.between(0, 0xffff),
                IntStream.range(0, any.between(0, Frame.LogAsked.KNOWN_MAX)).mapToObj(_ -> any.number()).toList()));
        makers.put(Frame.LogTold.class, this::logTold);
        makers.put(Frame.TicketState.class, () -> new Frame.TicketState(any.number()));
        makers.put(Frame.TicketsHeld.class, () -> new Frame.TicketsHeld(
                IntStream.range(0, any.between(0, Frame.TicketsHeld.IDS_MAX)).mapToObj(_ -> any.number()).toList(),
                any.flag()));
        makers.put(Frame.TicketTold.class, () -> new Frame.TicketTold(any.between(0, 255), any.flag()
                ? any.bytes(any.between(0, Ticket.BYTES_MAX))
                : Ticket.sign(signer(), key(), any.number(), Facts.unknown(key())).bytes()));
        makers.put(Frame.CertificateAsked.class,
                () -> new Frame.CertificateAsked("wiki", any.bytes(any.between(0, 255)), any.number(), 0));
        makers.put(Frame.CertificateTold.class, () -> new Frame.CertificateTold("wiki",
                Frame.CertificateTold.Outcome.ISSUED, 0, any.bytes(any.between(0, 255))));
        makers.put(Frame.WakeAsked.class, () -> new Frame.WakeAsked(key(), new IpAddress(false, 0, 1),
                new IpAddress(true, any.number() | 1, any.number()), any.between(0, 65_535)));
        makers.put(Frame.WakeTold.class, () -> new Frame.WakeTold(key(), Frame.WakeTold.Outcome.SENT));
        makers.put(Frame.HealthAsked.class, () -> new Frame.HealthAsked((int) any.number()));
        makers.put(Frame.HealthTold.class, () -> new Frame.HealthTold((int) any.number(),
                new Health(Health.Outcome.TOLD, 0,
                        List.of(new Health.Finding(WarningCode.DISK_FULL, (int) any.number(), (int) any.number())),
                        List.of(new Health.Device(any.number(), (int) any.number())))));
        makers.put(Frame.Unknown.class, () -> new Frame.Unknown(any.between(TYPE_UNKNOWN_FIRST, 255)));
    }

    /** Returns the kinds of frames that this class generates. */
    Set<Class<? extends Frame>> kinds() {
        return makers.keySet();
    }

    /** Returns a frame of any kind. */
    Frame any() {
        return of(any.one(List.copyOf(makers.keySet())));
    }

    Frame of(Class<? extends Frame> kind) {
        Supplier<Frame> maker = makers.get(kind);
        if (maker == null) {
            throw new IllegalArgumentException("nobody makes " + kind);
        }
        return maker.get();
    }

    /** Encodes frames as they are sent, including those of unknown types. */
    byte[] encode(List<Frame> frames) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (Frame frame : frames) {
            if (frame instanceof Frame.Unknown(int type)) {
                Bytes body = any.bytes(any.between(0, 40));
                all.writeBytes(new byte[]{FrameCodec.MARKER, (byte) type, (byte) body.length(), 0});
                all.writeBytes(body.toArray());
            } else {
                all.writeBytes(FrameCodec.encode(frame));
            }
        }
        return all.toByteArray();
    }

    /**
     * Returns what an honest member sends in answer to this frame, or unasked from time to time if it is null. The list
     * is empty if the frame needs no answer.
     */
    List<Frame> honestFrames(@Nullable Frame asked) {
        if (asked == null) {
            return List.of(new Frame.Hello(record(), 0), new Frame.Membership(gossip.life()));
        }
        Bytes answer = asked instanceof Frame.Membership(Bytes body) ? gossip.answer(body) : null;
        return answer == null ? List.of() : List.of(new Frame.Membership(answer));
    }

    /** Remembers a received frame, to answer or repeat it. */
    void heard(Frame frame) {
        List<Frame> known = heard.computeIfAbsent(frame.getClass(), _ -> new ArrayList<>());
        if (known.size() == HEARD_MAX) {
            known.removeFirst();
        }
        known.add(frame);
    }

    private <F extends Frame> @Nullable F heard(Class<F> kind) {
        List<Frame> known = heard.getOrDefault(kind, List.of());
        return known.isEmpty() || any.rarely(4) ? null : kind.cast(any.one(known));
    }

    /** Returns the key of a host, an unused key, or bytes that are no point of the curve. */
    PublicKey key() {
        return switch (random.nextInt(6)) {
            case 0 -> self.publicKey();
            case 1 -> any.one(strangers).publicKey();
            case 2 -> PublicKey.of(any.bytes(PublicKey.BYTES).toArray());
            case 3 -> PublicKey.of(new byte[PublicKey.BYTES]);
            default -> any.one(hosts).key;
        };
    }

    private Identity signer() {
        return any.rarely(6) ? any.one(strangers) : self;
    }

    private String network() {
        return any.rarely(5) ? any.name() : "home-net";
    }

    private NodeRecord record() {
        return NodeRecord.sign(signer(), gossip.ownEpoch(), gossip.ownSequence(), any.name(), network(),
                any.number(), any.between(0, 0xffff), any.prefixes(NodeRecord.PREFIXES_MAX),
                IntStream.range(0, any.between(0, NodeRecord.ENDPOINTS_MAX)).mapToObj(_ -> any.place()).toList());
    }

    private Frame membership() {
        Frame.Membership before = heard(Frame.Membership.class);
        return before != null && any.rarely(4) ? before : new Frame.Membership(gossip.body());
    }

    private Bytes payload() {
        return any.bytes(any.between(0, MESSAGE_BYTES_MAX));
    }

    private Frame leave() {
        Frame.Leave own = LeaveStatement.sign(signer(), any.rarely(4) ? any.number() : gossip.lastEpoch());
        return any.rarely(3) ? new Frame.Leave(key(), own.epoch(), own.signature()) : own;
    }

    private Frame probeReply() {
        Frame.PathProbe asked = heard(Frame.PathProbe.class);
        return new Frame.PathProbeReply(asked == null ? any.number() : asked.token(),
                any.rarely(5) ? null : any.place());
    }

    private Frame mtuProbe() {
        Frame.MtuProbe asked = heard(Frame.MtuProbe.class);
        return asked == null
                ? new Frame.MtuProbe(any.flag(), any.number(), any.between(0, 0xffff))
                : new Frame.MtuProbe(true, asked.token(), any.flag() ? asked.bytes() : any.between(0, 0xffff));
    }

    private Frame fragment() {
        if (any.rarely(3)) {
            int count = any.between(1, FrameCodec.FRAGMENTS_MAX);
            return new Frame.Fragment(any.word(), any.between(0, count - 1), count,
                    any.bytes(any.between(1, MESSAGE_BYTES_MAX)));
        }
        if (pieces.isEmpty()) {
            divide();
        }
        return pieces.removeLast();
    }

    /** Divides a valid packet or frames into fragments. Shuffles them, repeats some and leaves some out. */
    private void divide() {
        byte[] whole = any.flag() ? packets.any() : encode(List.of(any(), any()));
        int count = any.between(1, 10);
        int length = Math.max(1, (whole.length + count - 1) / count);
        int id = any.word();
        for (int i = 0; i < count; i++) {
            int from = Math.min(i * length, whole.length);
            byte[] piece = Arrays.copyOfRange(whole, from, Math.min(from + length, whole.length));
            for (int times = any.rarely(10) ? random.nextInt(3) : 1; times > 0; times--) {
                pieces.add(new Frame.Fragment(id, i, count, Bytes.copyOf(piece.length == 0 ? new byte[1] : piece)));
            }
        }
        Collections.shuffle(pieces, new Random(random.nextLong()));
        if (pieces.isEmpty()) {
            pieces.add(new Frame.Fragment(id, 0, 1, any.bytes(1)));
        }
    }

    private Frame signal() {
        PortSearchMessage.Step step = any.one(List.of(PortSearchMessage.Step.values()));
        Frame.Signal own = SignalStatement.sign(signer(), any.one(hosts).key, any.natural(), any.natural(), any.flag(),
                any.one(List.of(MappingBehaviour.values())), any.word(),
                new PortSearchMessage(step, step == PortSearchMessage.Step.AIM ? any.between(1, 0xffff) : 0),
                IntStream.range(0, any.between(0, Frame.Signal.CANDIDATES_MAX)).mapToObj(_ -> new SignalCandidate(
                        any.one(List.of(SignalCandidate.Kind.values())), any.place())).toList());
        return any.rarely(5)
                ? new Frame.Signal(key(), key(), own.epoch(), own.sequence(), own.isAnswer(), own.mapping(),
                        own.portStep(), own.search(), own.candidates(), own.signature())
                : own;
    }

    private int channel() {
        Frame.RelayChannel told = heard(Frame.RelayChannel.class);
        Frame.RelayedMessage data = heard(Frame.RelayedMessage.class);
        return any.flag() && told != null
                ? told.channel()
                : data != null ? data.channel() : any.between(1, RelayHeader.CHANNEL_MAX);
    }

    private Bytes message() {
        Frame.RelayedMessage before = heard(Frame.RelayedMessage.class);
        if (before != null) {
            return before.message();
        }
        int type = random.nextInt(1, 5);
        byte[] message = any.bytes(switch (type) {
            case 1 -> DatagramKind.INITIATION_BYTES;
            case 2 -> DatagramKind.RESPONSE_BYTES;
            case 3 -> DatagramKind.COOKIE_REPLY_BYTES;
            default -> any.between(DatagramKind.DATA_BYTES_MIN, MESSAGE_BYTES_MAX);
        }).toArray();
        Arrays.fill(message, 0, Integer.BYTES, (byte) 0);
        message[0] = (byte) type;
        return Bytes.copyOf(message);
    }

    private Frame relayClose() {
        RelayReason reason = any.one(List.of(RelayReason.values()));
        return any.flag()
                ? new Frame.RelayClose(any.flag(), 0, reason, key())
                : new Frame.RelayClose(any.flag(), channel(), reason, null);
    }

    private Frame join() {
        Frame.Join own = JoinStatement.sign(signer(), self.publicKey(), any.one(hosts).key, network(), any.name());
        return any.rarely(3) ? new Frame.Join(key(), own.networkId(), own.name(), own.signature()) : own;
    }

    private Bytes digest() {
        Frame.IntroductionsAsked asked = heard(Frame.IntroductionsAsked.class);
        return asked == null ? any.bytes(IntroductionSet.DIGEST_BYTES) : asked.known();
    }

    private Frame hybridOffer() {
        Frame.HybridOffer offer = heard(Frame.HybridOffer.class);
        Frame.HybridAnswer answer = heard(Frame.HybridAnswer.class);
        return new Frame.HybridOffer(answer == null ? any.word() : answer.receiver(),
                offer == null ? any.word() : offer.receiver(), any.between(1, Frame.HybridOffer.SUITES_MAX), any.flag(),
                offer == null || any.flag()
                        ? any.bytes(any.flag() ? Frame.HybridOffer.KEY_BYTES : Frame.HybridAnswer.CONFIRMATION_BYTES)
                        : offer.key());
    }

    private Frame hybridAnswer() {
        Frame.HybridOffer offer = heard(Frame.HybridOffer.class);
        return new Frame.HybridAnswer(offer == null ? any.word() : offer.session(), any.word(),
                any.between(1, Frame.HybridOffer.SUITES_MAX),
                any.bytes(any.flag() ? Frame.HybridAnswer.CIPHERTEXT_BYTES : 0),
                any.bytes(Frame.HybridAnswer.CONFIRMATION_BYTES));
    }

    private Frame introductions() {
        int pages = any.between(0, IntroductionSet.INTRODUCTIONS_MAX);
        int count = pages == 0 ? 0 : any.between(0, Frame.Introductions.PAGE_INTRODUCTIONS_MAX);
        return new Frame.Introductions(digest(), pages == 0 ? 0 : any.between(0, pages - 1), pages,
                IntStream.range(0, count).mapToObj(_ -> introduction()).toList());
    }

    private PublicKey administrator() {
        Frame.DecisionsAsked asked = heard(Frame.DecisionsAsked.class);
        return asked == null || any.rarely(3) ? key() : asked.administrator();
    }

    private Frame decisionState() {
        Frame.DecisionState state = heard(Frame.DecisionState.class);
        List<Frame.DecisionState.Known> known = new ArrayList<>(state == null ? List.of() : state.administrators());
        known.replaceAll(one -> new Frame.DecisionState.Known(one.administrator(),
                any.flag() ? one.newestMillis() : any.number(), any.number(),
                any.flag() ? one.listNumber() : any.between(-1, 5), any.number()));
        known.add(new Frame.DecisionState.Known(ByteBuffer.wrap(key().bytes()).getLong(), any.number(), any.number(),
                any.word(), any.number()));
        return new Frame.DecisionState(known.stream().limit(Frame.DecisionState.ADMINISTRATORS_MAX).toList());
    }

    private Frame keyRenewed() {
        PublicKey former = key();
        PublicKey next = any.one(strangers).publicKey();
        return new Frame.KeyRenewed(any.rarely(3) && !former.equals(next)
                ? new KeyRenewal(former, next, any.between(0, 9),
                        any.bytes(Identity.SIGNATURE_BYTES), any.bytes(Identity.SIGNATURE_BYTES))
                : KeyRenewal.sign(self, any.one(strangers), any.between(0, 9)));
    }

    private Frame decisionsTold() {
        PublicKey administrator = administrator();
        return new Frame.DecisionsTold(administrator, any.flag(),
                IntStream.range(0, any.between(0, 2)).mapToObj(_ -> administrators()).toList(),
                IntStream.range(0, any.between(0, Frame.DecisionsTold.DECISIONS_MAX)).mapToObj(_ -> decision())
                        .toList());
    }

    private Bytes founders() {
        return any.rarely(3)
                ? any.bytes(any.between(0, 99))
                : Founders.of(any.flag() ? self.publicKey() : key()).encode();
    }

    /** Returns the number of a log that a host has named, if there is one. */
    private long log() {
        Frame.LogState state = heard(Frame.LogState.class);
        return state == null || state.logs().isEmpty() ? any.number() : any.one(state.logs()).log();
    }

    private Frame logState() {
        return new Frame.LogState(IntStream.range(0, any.between(0, Frame.LogState.LOGS_MAX))
                .mapToObj(_ -> new Frame.LogState.Summary(log(), any.word(), any.number())).toList(), any.flag(),
                any.flag(), founders());
    }

    private Frame logTold() {
        Frame.LogAsked asked = heard(Frame.LogAsked.class);
        List<Bytes> decisions = new ArrayList<>();
        List<Bytes> parents = List.of();
        for (int left = any.between(0, 4); left > 0; left--) {
            SignedDecision decision = SignedDecision.sign(Founders.of(self.publicKey()), signer(),
                    any.rarely(6) ? List.of(any.bytes(32)) : parents, Instant.ofEpochSecond(any.word()), change());
            parents = List.of(decision.hash());
            decisions.add(any.rarely(6) ? any.bytes(any.between(0, 200)) : decision.bytes());
        }
        return new Frame.LogTold(asked == null ? log() : asked.log(), asked == null ? any.word() : asked.from(),
                any.flag() ? 0 : any.word(), decisions);
    }

    /** Returns a decision about any host. */
    Change change() {
        return switch (random.nextInt(6)) {
            case 0 -> new Change.Begin();
            case 1 -> new Change.Remove(key());
            case 2 -> new Change.Rename(key(), any.name());
            case 3 -> new Change.Grant(key(), prefixes(), any.flag());
            default -> new Change.Admit(new Facts(key(), any.name(), prefixes(), any.flag(), null), any.flag(),
                    any.flag(), null);
        };
    }

    private List<Prefix> prefixes() {
        return any.prefixes(NodeRecord.PREFIXES_MAX).stream().distinct().toList();
    }

    private MemberDecision decision() {
        long millis = any.natural() >>> 1;
        return any.flag() ? introduction(millis) : Removal.sign(signer(), key(), network(), millis);
    }

    private AdministratorList administrators() {
        AdministratorList list = AdministratorList.of(network(), any.between(0, 5),
                IntStream.range(0, any.between(1, 3)).mapToObj(_ -> key()).toList(), key());
        return any.flag() ? list.votedBy(signer(), any.natural()).votedBy(self, any.natural()) : list;
    }

    /** Returns an introduction of any node with any grants. */
    Introduction introduction() {
        return introduction(any.natural());
    }

    private Introduction introduction(long millis) {
        return Introduction.sign(signer(), key(), network(), any.name(), any.prefixes(NodeRecord.PREFIXES_MAX),
                any.flag(), millis);
    }
}
