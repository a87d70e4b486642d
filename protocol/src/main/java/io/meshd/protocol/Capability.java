package io.meshd.protocol;

/** Bits of {@link NodeRecord#capabilities()}. Unknown bits are kept and ignored. */
public final class Capability {
    /** Forwards ciphertext between two peers that trust it as a relay. */
    public static final long RELAY = 1;
    /** The node sends nothing through relays and accepts nothing through them. */
    public static final long NO_RELAYED = 1 << 1;
    /** The node sends no signals with its addresses, and follows no signals of others. */
    public static final long NO_SIGNALS = 1 << 2;

    /** The node exchanges {@linkplain MemberDecision decisions} of administrators, not whole lists of introductions. */
    public static final long DECISIONS = 1 << 3;

    /** The node repeats small packets on paths that lose some, so it wants {@link Frame.LossReport}s. */
    public static final long REPEATS = 1 << 4;

    /** The node computes the checksums of TCP segments that are left to it; see {@code DeferredChecksum}. */
    public static final long COMPLETES_CHECKSUMS = 1 << 5;

    /** The node serves as a {@link Contact} for the guests of its peers. */
    public static final long FORWARDS_GUESTS = 1 << 7;
    /** The node exchanges the signed log of decisions. */
    public static final long LOG = 1 << 6;

    /** The node accepts a {@link Frame.HybridOffer} that is chained to the previous session's keys. */
    public static final long CHAINS_KEYS = 1 << 8;

    /** The node enforces the policy of its mesh, and knows reusable invitations and ephemeral hosts. */
    public static final long POLICY = 1 << 9;

    /** The node answers {@link Frame.DelayProbe}s, and wants peers to send no faster than the line to it carries. */
    public static final long SHAPES = 1 << 10;

    /** The node opens relay data frames whose inner ciphertext is not encrypted again. */
    public static final long PARTIAL_ENCRYPTION = 1 << 11;

    /** The node meets peers through the DHT, and wants their {@link Frame.DhtInbox}. */
    public static final long DHT = 1 << 12;

    /** The node's host answers {@link Frame.ForHost}: it wakes others, and as administrator issues certificates. */
    public static final long SERVICES = 1 << 13;

    /** The node relays for all members of its mesh if they have no other path, although it is not marked as a relay. */
    public static final long FALLBACK_RELAY = 1 << 14;

    /** The node wants the {@link Frame.FlowCount} of peers in its local network. */
    public static final long COUNTS_FLOWS = 1 << 15;

    /** The node passes on signals of any sender, also towards receivers with which it has no session. */
    public static final long ROUTES_SIGNALS = 1 << 16;

    /** The node is a fallback relay that keeps a session with every member, and in a crowd tries to make each direct. */
    public static final long STANDBY_RELAY = 1 << 17;

    /** The node's host answers {@link Frame.HealthAsked}. */
    public static final long HEALTH = 1 << 18;

    private Capability() {}
}
