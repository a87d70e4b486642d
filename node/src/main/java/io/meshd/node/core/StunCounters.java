package io.meshd.node.core;

/**
 * Counts STUN messages since the start.
 *
 * @param asked      requests to servers
 * @param heard      their responses
 * @param unexpected responses that were not awaited or came from another address: late, duplicate or forged
 * @param answered   requests of peers that were answered
 * @param refused    requests that were not answered: from unknown senders, too small or too many
 */
public record StunCounters(long asked, long heard, long unexpected, long answered, long refused) {}
