package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.protocol.status.WarningCode;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Random messages for tests. */
public final class Samples {
    private static final int KINDS = 50;

    private Samples() {}

    static NodeRecord record(SplittableRandom random) {
        return NodeRecord.sign(Identity.generate(random), random.nextLong(1L << 62), random.nextLong(1000),
                name(random), name(random), random.nextLong(), random.nextInt(65536),
                IntStream.range(0, random.nextInt(NodeRecord.PREFIXES_MAX + 1)).mapToObj(_ -> prefix(random)).toList(),
                IntStream.range(0, random.nextInt(NodeRecord.ENDPOINTS_MAX + 1)).mapToObj(_ -> endpoint(random))
                        .toList());
    }

    static NodeRecord withExtension(NodeRecord record, Bytes extension, int versionMinor, Identity signer) {
        return new NodeRecord(record.node(), record.epoch(), record.sequence(), record.name(), record.networkId(),
                record.versionMajor(), versionMinor, record.capabilities(), record.mtu(), record.prefixes(),
                record.endpoints(), extension, record.signature()).signedBy(signer);
    }

    static String name(SplittableRandom random) {
        String letters = "abcxyz0189._-";
        StringBuilder name = new StringBuilder("a");
        for (int i = random.nextInt(63); i > 0; i--) {
            name.append(letters.charAt(random.nextInt(letters.length())));
        }
        return name.toString();
    }

    static IpAddress address(SplittableRandom random) {
        return random.nextBoolean()
                ? new IpAddress(false, 0, random.nextLong(0x0100_0000L, 0xdfff_ffffL))
                : new IpAddress(true, 0xfd00_0000_0000_0000L | random.nextLong(1L << 56), random.nextLong());
    }

    static Prefix prefix(SplittableRandom random) {
        IpAddress address = address(random);
        return Prefix.around(address, random.nextInt(address.bits() + 1));
    }

    static InetSocketAddress endpoint(SplittableRandom random) {
        return new InetSocketAddress(address(random).toInetAddress(), random.nextInt(1, 65536));
    }

    public static Bytes bytes(SplittableRandom random, int minimum, int bound) {
        byte[] bytes = new byte[random.nextInt(minimum, bound)];
        random.nextBytes(bytes);
        return Bytes.copyOf(bytes);
    }

    public static PublicKey key(SplittableRandom random) {
        return PublicKey.of(bytes(random, 32, 33).toArray());
    }

    static int channel(SplittableRandom random) {
        return random.nextInt(1, Integer.MAX_VALUE);
    }

    private static RelayReason reason(SplittableRandom random) {
        return RelayReason.values()[random.nextInt(RelayReason.values().length)];
    }

    /** One WireGuard message of any type, of its exact size. */
    static Bytes message(SplittableRandom random) {
        int type = random.nextInt(1, 5);
        byte[] message = new byte[switch (type) {
            case 1 -> DatagramKind.INITIATION_BYTES;
            case 2 -> DatagramKind.RESPONSE_BYTES;
            case 3 -> DatagramKind.COOKIE_REPLY_BYTES;
            default -> random.nextInt(DatagramKind.DATA_BYTES_MIN, 1500);
        }];
        random.nextBytes(message);
        Arrays.fill(message, 0, Integer.BYTES, (byte) 0);
        message[0] = (byte) type;
        return Bytes.copyOf(message);
    }

    static Frame frame(SplittableRandom random) {
        return switch (random.nextInt(KINDS)) {
            case 0 -> new Frame.Hello(record(random), random.nextLong(), random.nextBoolean() ? 0 : random.nextLong());
            case 1 -> new Frame.Membership(bytes(random, 0, 300));
            case 2 -> new Frame.EchoRequest(random.nextInt(), random.nextInt(), bytes(random, 0, 100));
            case 3 -> new Frame.EchoReply(random.nextInt(), random.nextInt(), bytes(random, 0, 100));
            case 4 -> LeaveStatement.sign(Identity.generate(random), random.nextLong());
            case 5 -> new Frame.PathProbe(random.nextLong());
            case 6 -> new Frame.PathProbeReply(random.nextLong(), random.nextInt(3) == 0 ? null : endpoint(random));
            case 7 -> new Frame.RelayOpen(key(random), random.nextBoolean(), random.nextBoolean());
            case 8 -> new Frame.RelayChannel(channel(random), key(random));
            case 9 -> new Frame.RelayedMessage(random.nextBoolean(), channel(random), message(random));
            case 10 -> random.nextBoolean()
                    ? new Frame.RelayClose(random.nextBoolean(), 0, reason(random), key(random))
                    : new Frame.RelayClose(random.nextBoolean(), channel(random), reason(random), null);
            case 11 -> signal(random);
            case 12 -> new Frame.MtuProbe(random.nextBoolean(), random.nextLong(), random.nextInt(65_536));
            case 13 -> new Frame.Knock(bytes(random, 12, 13), endpoint(random));
            case 14 -> new Frame.CallBack(random.nextInt(15, 301));
            case 15 -> JoinStatement.sign(Identity.generate(random), key(random), key(random), name(random),
                    name(random));
            case 16 -> new Frame.Welcome(name(random), prefixes(random), random.nextBoolean(),
                    random.nextBoolean() ? Bytes.EMPTY : bytes(random, 1, 300));
            case 17 -> new Frame.JoinRefused(JoinRefusal.values()[random.nextInt(JoinRefusal.values().length)],
                    "~".repeat(random.nextInt(Frame.JoinRefused.DETAIL_LENGTH_MAX + 1)));
            case 18 -> new Frame.IntroductionsAsked(bytes(random, 16, 17), random.nextInt(1_024));
            case 19 -> page(random);
            case 20 -> new Frame.HybridOffer(random.nextInt(), random.nextInt(), random.nextInt(1, 128),
                    random.nextBoolean(), random.nextBoolean() ? bytes(random, 1184, 1185) : bytes(random, 16, 17));
            case 21 -> new Frame.HybridAnswer(random.nextInt(), random.nextInt(), random.nextInt(1, 128),
                    random.nextBoolean() ? bytes(random, 1088, 1089) : Bytes.EMPTY, bytes(random, 16, 17));
            case 22 -> new Frame.TrustEnded();
            case 23 -> new Frame.DecisionState(IntStream.range(0, random.nextInt(33))
                    .mapToObj(_ -> new Frame.DecisionState.Known(random.nextLong(), random.nextLong(),
                            random.nextLong(), random.nextInt(), random.nextLong()))
                    .toList());
            case 24 -> new Frame.DecisionsAsked(key(random), random.nextLong(), random.nextInt());
            case 25 -> new Frame.DecisionsTold(key(random), random.nextBoolean(),
                    IntStream.range(0, random.nextInt(3)).mapToObj(_ -> administrators(random)).toList(),
                    IntStream.range(0, random.nextInt(9)).mapToObj(_ -> decision(random)).toList());
            case 26 -> new Frame.KeyRenewed(KeyRenewal.sign(Identity.generate(random), Identity.generate(random),
                    random.nextLong(1L << 62)));
            case 27 -> new Frame.KeyRenewalKnown(key(random));
            case 28 -> new Frame.LossReport(random.nextInt(),
                    random.longs(random.nextInt(Frame.LossReport.COUNTERS_MAX + 1)).boxed().toList());
            case 29 -> new Frame.GuestsExpected(random.nextInt(),
                    IntStream.range(0, random.nextInt(65)).mapToObj(_ -> TunnelKey.of(key(random).bytes())).toList());
            case 30 -> new Frame.GuestsKnown(random.nextInt());
            case 31 -> new Frame.ForwardedJoin(key(random), key(random), bytes(random, 0, 1001), bytes(random, 64, 65));
            case 32 -> new Frame.ForwardedAnswer(key(random), bytes(random, 0, 1001), bytes(random, 64, 65));
            case 33 -> new Frame.LogState(IntStream.range(0, random.nextInt(Frame.LogState.LOGS_MAX + 1))
                    .mapToObj(_ -> new Frame.LogState.Summary(random.nextLong(), random.nextInt(), random.nextLong()))
                    .toList(), random.nextBoolean(), random.nextBoolean(), bytes(random, 0, 300));
            case 34 -> new Frame.LogAsked(random.nextLong(), random.nextInt(), random.nextInt(65_536),
                    random.longs(random.nextInt(Frame.LogAsked.KNOWN_MAX + 1)).boxed().toList());
            case 36 -> new Frame.TicketState(random.nextLong());
            case 37 -> new Frame.TicketsHeld(random.longs(random.nextInt(100)).boxed().toList(), random.nextBoolean());
            case 38 -> new Frame.TicketTold(random.nextInt(256), bytes(random, 0, 400));
            case 43 ->
                new Frame.CertificateAsked("wiki", bytes(random, 0, 100), random.nextLong(), random.nextLong(1L << 32));
            case 44 -> new Frame.CertificateTold("wiki", Frame.CertificateTold.Outcome.values()[random.nextInt(6)],
                    random.nextLong(1L << 32), bytes(random, 0, 100));
            case 45 -> new Frame.WakeAsked(key(random), new IpAddress(false, 0, random.nextLong(1L << 32)),
                    new IpAddress(true, random.nextLong(), random.nextLong()), random.nextInt(65_536));
            case 46 -> new Frame.WakeTold(key(random), Frame.WakeTold.Outcome.values()[random.nextInt(4)]);
            case 47 -> new Frame.FlowCount(random.nextInt(65_536));
            case 48 -> new Frame.HealthAsked(random.nextInt());
            case 49 -> new Frame.HealthTold(random.nextInt(), health(random));
            case 39 -> new Frame.DelayProbe(random.nextInt());
            case 40 -> new Frame.DelayReport(random.nextInt(), random.nextLong(), random.nextInt(), random.nextLong());
            case 41 -> new Frame.DhtInbox(random.nextBoolean(), random.nextBoolean(),
                    random.nextBoolean() ? null : SlotSecret.generate(random),
                    List.of(Objects.requireNonNull(HostPort.parseEndpoint("198.51.100.7:6881"))));
            case 35 -> new Frame.LogTold(random.nextLong(), random.nextInt(), random.nextInt(),
                    IntStream.range(0, random.nextInt(Frame.LogTold.DECISIONS_MAX + 1))
                            .mapToObj(_ -> bytes(random, 0, 100)).toList());
            default -> {
                int count = random.nextInt(1, 256);
                yield new Frame.Fragment(random.nextInt(), random.nextInt(count), count, bytes(random, 1, 500));
            }
        };
    }

    static List<Prefix> prefixes(SplittableRandom random) {
        return IntStream.range(0, random.nextInt(NodeRecord.PREFIXES_MAX + 1)).mapToObj(_ -> prefix(random)).toList();
    }

    static Introduction introduction(SplittableRandom random, Identity introducer) {
        return Introduction.sign(introducer, key(random), name(random), name(random), prefixes(random),
                random.nextBoolean(), random.nextLong(1L << 62));
    }

    static MemberDecision decision(SplittableRandom random) {
        Identity by = Identity.generate(random);
        return random.nextBoolean()
                ? introduction(random, by)
                : Removal.sign(by, key(random), name(random), random.nextLong(1L << 62));
    }

    static AdministratorList administrators(SplittableRandom random) {
        return AdministratorList.of(name(random), random.nextInt(1 << 30),
                IntStream.range(0, random.nextInt(1, 9)).mapToObj(_ -> key(random)).toList(), key(random))
                .votedBy(Identity.generate(random), random.nextLong(1L << 62));
    }

    private static Frame.Introductions page(SplittableRandom random) {
        int pages = random.nextInt(5);
        Identity introducer = Identity.generate(random);
        return new Frame.Introductions(bytes(random, 16, 17), pages == 0 ? 0 : random.nextInt(pages), pages,
                IntStream.range(0, pages == 0 ? 0 : random.nextInt(9)).mapToObj(_ -> introduction(random, introducer))
                        .toList());
    }

    public static Invitation invitation(SplittableRandom random, PublicKey inviter, PublicKey guest) {
        return new Invitation(inviter, guest, name(random), name(random), prefixes(random), random.nextBoolean(),
                random.nextBoolean() ? List.of() : List.of(Prefix.around(new IpAddress(false, 0, 0x0a10_0000), 16)),
                random.nextBoolean() ? "" : name(random), prefixes(random), random.nextBoolean(),
                random.nextLong(1L << 37), places(random, 0, 6),
                random.nextBoolean() ? null : meeting(random));
    }

    private static List<HostPort> places(SplittableRandom random, int least, int bound) {
        return IntStream.range(0, random.nextInt(least, bound)).mapToObj(_ -> place(random)).toList();
    }

    static Meeting meeting(SplittableRandom random) {
        return new Meeting(places(random, 1, 5), random.nextBoolean(), places(random, 0, 5));
    }

    private static HostPort place(SplittableRandom random) {
        return random.nextInt(3) == 0
                ? new HostPort("host-" + random.nextInt(100) + ".example", random.nextInt(1, 65_536))
                : new HostPort(address(random).toString(), random.nextInt(1, 65_536));
    }

    static Frame.Signal signal(SplittableRandom random) {
        SignalCandidate.Kind[] kinds = SignalCandidate.Kind.values();
        MappingBehaviour[] mappings = MappingBehaviour.values();
        return SignalStatement.sign(Identity.generate(random), Identity.generate(random).publicKey(),
                random.nextLong(1L << 62), random.nextLong(1000), random.nextBoolean(),
                mappings[random.nextInt(mappings.length)], random.nextInt(), search(random),
                IntStream.range(0, random.nextInt(Frame.Signal.CANDIDATES_MAX + 1))
                        .mapToObj(_ -> new SignalCandidate(kinds[random.nextInt(kinds.length)], endpoint(random)))
                        .toList());
    }

    static PortSearchMessage search(SplittableRandom random) {
        PortSearchMessage.Step[] steps = PortSearchMessage.Step.values();
        PortSearchMessage.Step step = steps[random.nextInt(steps.length)];
        return new PortSearchMessage(step, step == PortSearchMessage.Step.AIM ? random.nextInt(1, 65_536) : 0);
    }

    static List<Frame> frames(SplittableRandom random) {
        List<Frame> frames = new ArrayList<>();
        for (int i = random.nextInt(1, 5); i > 0; i--) {
            frames.add(frame(random));
        }
        return frames;
    }

    private static Health health(SplittableRandom random) {
        WarningCode[] codes = WarningCode.values();
        return new Health(Health.Outcome.values()[random.nextInt(3)], random.nextLong(1L << 32),
                random.ints(random.nextInt(Health.FINDINGS_MAX + 1), 0, codes.length)
                        .mapToObj(code -> new Health.Finding(codes[code], random.nextInt(300), random.nextInt(70_000)))
                        .toList(),
                random.longs(random.nextInt(Health.DEVICES_MAX + 1))
                        .mapToObj(id -> new Health.Device(id, random.nextInt())).toList());
    }
}
