package io.meshd.node.shaping;

/**
 * How a reader thread sends to a peer whose line is full.
 *
 * @param presentBytesPerSecond what the line carries now
 * @param usualBytesPerSecond what the line has carried of late
 * @param backlogNanos   how long the packets of a flow may wait before it is told to slow down
 * @param mayDrop        false while it is open whose queue is on the line. If it is a rival's, the host's connections
 *                       need their whole windows to keep their share.
 * @param untilNanos     the limit ends then, unless the peer has answered another probe
 */
record SendLimit(long bytesPerSecond, long presentBytesPerSecond, long usualBytesPerSecond, long backlogNanos,
        boolean mayDrop, long untilNanos) {}
