/**
 * Lets hosts without a common peer exchange their addresses through the DHT. Start with {@code Rendezvous}.
 * {@code InvitationSlots} and {@code InvitationCaller} carry a newcomer's join request and its answer.
 *
 * <p>The terms follow "The DHT" in {@code docs/developers/protocol.md}:
 * <ul>
 * <li>A <i>slot</i> is an encrypted value in the DHT that all holders of its secret can read and write. Its location
 * changes daily. A <i>lookup</i> finds the DHT nodes that store it, and a <i>poll</i> reads it from one of them.
 * <li>A <i>call</i> is an entry in a slot that tells one peer the sender's endpoints. The answer is a call too. It is
 * <i>fresh</i> if it echoes the receiver's current nonce, which proves that its sender is online.
 * <li>An <i>inbox</i> is the slot that a host polls while a peer is absent. Peers write their calls there, and the host
 * answers there.
 * <li>A <i>pair slot</i> belongs to two hosts, which derive it from their keys. It serves when one does not know the
 * other's current inbox. A <i>visit</i> is a periodic write and read of a pair slot, without polling.
 * <li>A <i>clock slot</i> holds a host's time, for peers whose clocks are too far behind to find the daily slots.
 * <li>A <i>meeting</i> is the attempt of two hosts to connect after they have exchanged calls.
 * <li>A peer is <i>absent</i> if neither this host nor a third one reaches it, and <i>public</i> if anybody can reach
 * it over IPv4.
 * <li>A <i>watcher</i> is a host that uses the DHT on behalf of the members that it reaches.
 * <li>A <i>hard NAT</i> is a symmetric NAT: it uses another outside port for each destination.
 * </ul>
 */
@NullMarked
package io.meshd.nat.rendezvous;

import org.jspecify.annotations.NullMarked;
