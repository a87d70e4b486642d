package io.meshd.node.shaping;

/**
 * The line to a peer, when large packets last flowed.
 *
 * @param bytesPerSecond what it carried for this peer when it was last full, with headers; 0 if it never was
 * @param queueNanos     how long packets waited on the line
 * @param dropped        packets that this node's own queue has dropped, in all
 * @param marked         packets that it has marked by ECN instead
 */
public record LineView(LineState state, long measuredNanos, long bytesPerSecond, long queueNanos, long dropped,
        long marked) {}
