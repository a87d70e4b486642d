package io.meshd.node.shaping;

/** What a node knows of the line to a peer. */
public enum LineState {
    /** Its packets form no queue, and leave at once. */
    FREE,
    /** Its packets fill the line, so it sends no faster than the line carries. */
    SHAPED,
    /** The queue stayed when it sent less, so other traffic fills the line. Packets leave at once. */
    CONTESTED
}
