/**
 * A read-only client (BEP 43) of BitTorrent's Mainline DHT (BEP 5), which stores and reads small signed values (BEP 44).
 *
 * <p>Start with {@code DhtClient}. A {@code DhtSlot} is one value with several writers. {@code NodeLookup} finds the nodes
 * that store it, and {@code SlotCopies} reads and writes it on each of them. Any node may be silent or lie.
 */
@NullMarked
package io.meshd.nat.dht;

import org.jspecify.annotations.NullMarked;
