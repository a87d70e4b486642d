package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.Replay;
import io.meshd.trust.replay.Roster;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A key with its own copy of a log. It signs whatever a test asks for, also what no command would. */
final class Signer {
    static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");

    final Identity identity;
    final PublicKey key;
    final SignedLog log;

    /** The founder of a log. */
    Signer(RandomGenerator random) {
        this.identity = Identity.generate(random);
        this.key = identity.publicKey();
        this.log = new SignedLog(Founders.of(key), key);
    }

    private Signer(Identity identity, Signer from) {
        this.identity = identity;
        this.key = identity.publicKey();
        this.log = new SignedLog(from.log.founders(), key);
        learn(from);
    }

    /** Admits a host, which gets what this one knows. */
    Signer admit(String name, RandomGenerator random) {
        Identity other = Identity.generate(random);
        decide(admission(other.publicKey(), name));
        return new Signer(other, this);
    }

    /** Gives the office of this key to a new one. */
    Signer renew(RandomGenerator random, Identity recovery) {
        Identity next = Identity.generate(random);
        decide(new Change.Renew(KeyRenewal.sign(identity, next, 1)));
        vote(new Change.Proposal(next.publicKey(), key, false, null), null, recovery);
        return new Signer(next, this);
    }

    static Change.Admit admission(PublicKey host, String name) {
        return new Change.Admit(new Facts(host, name, List.of(), false, null), false, false, null);
    }

    /** The same key with what it knows now: a backup, or a thief. */
    Signer copy() {
        return new Signer(identity, this);
    }

    SignedDecision decide(Change change) {
        return add(SignedDecision.sign(log.founders(), identity, log.parents(), TIME, change));
    }

    void vote(Change.Proposal proposal) {
        decide(new Change.Vote(proposal, null, Bytes.EMPTY));
    }

    void vote(Change.Proposal proposal, @Nullable List<Bytes> kept, Identity recovery) {
        add(SignedDecision.sign(log.founders(), identity, log.parents(), TIME,
                new Change.Vote(proposal, kept, Bytes.EMPTY), recovery));
    }

    private SignedDecision add(SignedDecision decision) {
        log.add(decision, TIME);
        return decision;
    }

    /** Takes all decisions of others unchecked. */
    Signer learn(Signer... others) {
        Stream.of(others).forEach(other -> other.log.entries().forEach(entry -> add(entry.decision())));
        return this;
    }

    /** Fetches what a peer has, as a node does. */
    void fetch(Signer peer) {
        LogTransfer transfer = new LogTransfer(log, 0);
        while (!transfer.isOver()) {
            transfer.take(peer.log.answer(transfer.question()), TIME);
        }
    }

    Replay replay() {
        return new Replay(log, Map.of(), OverlayAddresses.DEFAULT);
    }

    Roster roster() {
        return replay().roster();
    }

    List<String> names(Roster.State state) {
        return roster().hosts().stream().filter(host -> host.state() == state).map(Roster.Host::name).sorted().toList();
    }
}
