package io.meshd.node.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.node.Counters;
import io.meshd.node.core.IdleEnvironment;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.Frame;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import io.meshd.testing.TestSeeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how members learn that one of them has a new key. Time is virtual. */
class KeyRenewalsTest {
    private static final long SECOND = 1_000_000_000L;

    private final SplittableRandom random = TestSeeds.random(7);
    private final Map<PublicKey, Host> hosts = new LinkedHashMap<>();
    private final Queue<Runnable> line = new ArrayDeque<>();
    private final Identity former = Identity.generate(random);
    private final KeyRenewal renewal = KeyRenewal.sign(former, Identity.generate(random), 1);
    private long now;
    private int sent;

    /** A host that follows every statement about a trusted host, and hears the others. */
    private final class Host extends IdleEnvironment implements DecisionPeers, Outbox {
        final Identity identity;
        final Set<PublicKey> untrusted = new HashSet<>();
        final List<KeyRenewal> followed = new ArrayList<>();
        final List<KeyRenewal> ignored = new ArrayList<>();
        final KeyRenewals renewals;
        boolean isAway;
        boolean loses;

        Host(Identity identity) {
            this.identity = identity;
            this.renewals = new KeyRenewals(identity.publicKey(), this, this, new Counters(), random.split());
            hosts.put(identity.publicKey(), this);
        }

        NodeRecord record() {
            return NodeRecord.sign(identity, 1, 1, "host", "home", Capability.DECISIONS, 1_420, List.of(), List.of());
        }

        @Override
        public void keyRenewed(KeyRenewal told) {
            if (untrusted.contains(told.former())) {
                ignored.add(told);
            } else {
                followed.add(told);
                line.add(() -> renewals.add(now, List.of(told), this));
            }
        }

        @Override
        public boolean isTrusted(PublicKey peer) {
            return !untrusted.contains(peer);
        }

        @Override
        public boolean hasSession(long nowNanos, PublicKey peer) {
            Host other = hosts.get(peer);
            return other != null && !isAway && !other.isAway;
        }

        @Override
        public List<PublicKey> partners(long nowNanos) {
            return hosts.keySet().stream()
                    .filter(key -> !key.equals(identity.publicKey()) && hasSession(nowNanos, key)).toList();
        }

        @Override
        public void send(PublicKey peer, Frame frame) {
            sent++;
            Host to = hosts.get(peer);
            if (to == null || to.isAway || loses) {
                return;
            }
            line.add(() -> {
                switch (frame) {
                    case Frame.KeyRenewed told -> to.renewals.handle(now, identity.publicKey(), told, to);
                    case Frame.KeyRenewalKnown answer -> to.renewals.handle(identity.publicKey(), answer);
                    default -> throw new AssertionError(frame);
                }
            });
        }

        @Override
        public void transmit(Endpoint to, byte[] datagram, int trafficClass) {}

        @Override
        public void sendVia(PublicKey peer, Endpoint via, Frame frame) {}

        @Override
        public void connect(PublicKey peer, @Nullable Endpoint at) {}

        @Override
        public void renew(PublicKey peer) {}

        @Override
        public void emit(Event event) {}
    }

    private Host host() {
        return new Host(Identity.generate(random));
    }

    private void run(long nanos) {
        long end = now + nanos;
        while (true) {
            while (!line.isEmpty()) {
                line.remove().run();
            }
            long next = hosts.values().stream().mapToLong(host -> host.renewals.nextDeadlineNanos())
                    .filter(at -> at != Deadlines.NEVER).min().orElse(Deadlines.NEVER);
            if (next == Deadlines.NEVER || next > end) {
                now = end;
                return;
            }
            now = Math.max(now, next);
            hosts.values().forEach(host -> host.renewals.handleTimeout(now, host));
        }
    }

    @Test
    void everyMemberLearnsItOnceAndThenNobodySpeaks() {
        Host self = new Host(former);
        List<Host> others = List.of(host(), host(), host());
        self.renewals.add(now, List.of(renewal), self);
        run(SECOND);

        for (Host other : others) {
            assertThat(other.followed).containsExactly(renewal);
            assertThat(self.renewals.isKnownBy(other.identity.publicKey(), former.publicKey())).isTrue();
        }
        int before = sent;
        run(100 * SECOND);
        assertThat(sent).isEqualTo(before);
    }

    @Test
    void hostThatWasAwayLearnsItFromAnotherOne() {
        Host self = new Host(former);
        Host member = host();
        Host away = host();
        away.isAway = true;
        self.renewals.add(now, List.of(renewal), self);
        run(10 * SECOND);
        self.isAway = true;
        away.isAway = false;

        member.renewals.handleHello(now, away.identity.publicKey(), away.record(), member);
        run(SECOND);

        assertThat(away.followed).containsExactly(renewal);
    }

    @Test
    void lostMessagesAreRepeatedFourTimes() {
        Host self = new Host(former);
        Host other = host();
        self.loses = true;
        self.renewals.add(now, List.of(renewal), self);
        run(1_500_000_000L);
        self.loses = false;
        run(SECOND);
        assertThat(other.followed).containsExactly(renewal);

        self.loses = true;
        self.renewals.add(now, List.of(KeyRenewal.sign(former, Identity.generate(random), 2)), self);
        int before = sent;
        run(100 * SECOND);
        assertThat(sent).isEqualTo(before + 3);
    }

    @Test
    void hostJudgesStatementsAboutUntrustedHostsAndHearsNoForgedOnes() {
        Host self = new Host(former);
        Host other = host();
        other.untrusted.add(former.publicKey());
        self.renewals.add(now, List.of(renewal), self);
        run(10 * SECOND);
        assertThat(other.followed).isEmpty();
        // It answers nothing, so the peer repeats the statement: the host may become trusted.
        assertThat(other.ignored).hasSize(4).containsOnly(renewal);

        other.untrusted.clear();
        KeyRenewal forged = new KeyRenewal(renewal.former(), host().identity.publicKey(), 1, renewal.formerSignature(),
                renewal.nextSignature());
        other.renewals.handle(now, self.identity.publicKey(), new Frame.KeyRenewed(forged), other);
        run(SECOND);
        assertThat(other.followed).isEmpty();
    }
}
