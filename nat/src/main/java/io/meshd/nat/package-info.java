/**
 * Finds the paths to each peer, probes them and chooses which one is used.
 *
 * <p>{@code Paths} holds one {@code PeerPaths} for each peer, which receives all events. Each {@code Candidate} becomes
 * a {@code Path} in its bounded {@code CandidateSet}. {@code PathProber} sends the probes, {@code TrafficMonitor}
 * watches the traffic, {@code PathValidation} examines the path in use, {@code PathStateMachine} turns answers and
 * losses into states, and {@code PathChoice} alone chooses the path. {@code PathTimings} has the times that they share.
 *
 * <p>The packages below this one find candidates: {@code signalling} by hole punching, {@code search} by port searches
 * and from other local ports, {@code relay} through other peers, {@code lan} by multicast, and {@code rendezvous}
 * through the {@code dht}. {@code observed}, {@code stun} and {@code mapping} find this host's own addresses.
 */
@NullMarked
package io.meshd.nat;

import org.jspecify.annotations.NullMarked;
