/**
 * Lets hosts without a common peer exchange their addresses through slots in the DHT.
 *
 * <p>Start with {@code Rendezvous}. A host that misses members polls one slot, its inbox, and a host that has moved writes
 * a {@code Call} into the inboxes of others. Both then talk in that slot. Each pair of hosts also has a slot of its own,
 * which is visited seldom, for hosts that do not know the present inbox. {@code InvitationSlots} and
 * {@code InvitationCaller} carry the request of a newcomer and its answer.
 */
@NullMarked
package io.meshd.nat.rendezvous;

import org.jspecify.annotations.NullMarked;
