package io.meshd.stack;

/** Takes the packets that an {@link IpStack} sends. */
public interface PacketOutput {
    /** Whether a packet of this length fits. */
    boolean fits(int length);

    /** Adds a packet that fits, and returns where in the {@link #arena} its bytes go. */
    int reserve(int length);

    byte[] arena();
}
