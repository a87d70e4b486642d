package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.log.Field;
import io.meshd.daemon.runtime.OverloadWarning;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Event;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Filter;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("listens to the log of the process")
final class EventLogTest {
    private final EventLog log = new EventLog();

    @Test
    void whatWasMendedIsNoLongerWarnedOf() {
        log.standing(List.of(Warning.of("beta.pub is broken"), Warning.of("gamma.pub is broken")));
        log.warning(WarningCode.OTHER, "the interface was removed");
        assertThat(log.warnings()).containsExactly("beta.pub is broken", "gamma.pub is broken",
                "the interface was removed");

        log.standing(List.of(Warning.of("gamma.pub is broken")));
        assertThat(log.warnings()).containsExactly("gamma.pub is broken", "the interface was removed");

        log.standing(List.of());
        assertThat(log.warnings()).containsExactly("the interface was removed");
    }

    @Test
    void warningOfAnEventEndsUnlessItHappensAgain() {
        AtomicLong now = new AtomicLong();
        EventLog timed = new EventLog(now::get);
        timed.event(WarningCode.OTHER, "again", Duration.ofNanos(10));
        timed.event(WarningCode.OTHER, "once", Duration.ofNanos(10));
        now.set(8);
        timed.event(WarningCode.OTHER, "again", Duration.ofNanos(10));

        now.set(11);

        assertThat(timed.warnings()).containsExactly("again");
    }

    @Test
    void removedHostIsToldUntilItIsTrustedAgain() {
        PublicKey alpha = Identity.generate(new SplittableRandom(1)).publicKey();
        log.names(Map.of(alpha, "alpha"), Map.of(alpha.tunnelKey(), "alpha"));

        log.happened(new Event.TrustEnded(alpha));
        assertThat(log.warnings()).singleElement().asString().startsWith("alpha does not trust this host any more");

        log.happened(new Event.SessionEstablished(alpha.tunnelKey(),
                new Endpoint.Direct(new InetSocketAddress("192.0.2.1", 51821)), true));
        assertThat(log.warnings()).isEmpty();

        log.happened(new Event.TrustEnded(alpha));
        log.names(Map.of(), Map.of());
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void overloadIsShownAfterAMinuteAndUntilItEnds() {
        long second = 1_000_000_000L;
        OverloadWarning overload = new OverloadWarning(log);
        for (int i = 0; i < 110; i++) {
            overload.check(i * second, i != 55);
        }
        assertThat(log.warnings()).isEmpty();

        overload.check(120 * second, true);
        assertThat(log.warnings()).singleElement().asString().startsWith("the daemon gets too little processor time");

        overload.check(121 * second, false);
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void onlyASuspicionThatComesTrueIsLogged() {
        PublicKey beta = Identity.ofSeed(new byte[32]).publicKey();
        List<Object> told = new ArrayList<>();
        Logger logger = Logger.getLogger("io.meshd.node");
        logger.setFilter(record -> record.getLevel().equals(Level.INFO) && told.add(record.getParameters()[1]));
        try {
            MemberState before = MemberState.UNKNOWN;
            for (MemberState state : List.of(MemberState.ALIVE, MemberState.SUSPECT, MemberState.ALIVE,
                    MemberState.SUSPECT, MemberState.DEAD)) {
                log.happened(new Event.MemberChanged(beta, before, state));
                before = state;
            }
        } finally {
            logger.setFilter(null);
        }

        assertThat(told).containsExactly(Field.of("state", "alive"), Field.of("state", "dead"));
    }

    @Test
    void whatRepeatsIsShownOnce() {
        log.warning(WarningCode.OTHER, "the interface was removed");
        log.warning(WarningCode.OTHER, "the interface was removed");

        assertThat(log.warnings()).containsExactly("the interface was removed");
    }

    @Test
    void warningGivesWayToTheNextAboutItsSubject() {
        log.replace(WarningCode.OTHER, null, "port 53 is busy");
        log.replace(WarningCode.OTHER, "port 53 is busy", "port 53 is forbidden");
        assertThat(log.warnings()).containsExactly("port 53 is forbidden");

        log.replace(WarningCode.OTHER, "port 53 is forbidden", null);
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void warningThatOthersDisplacedIsShownAgainWhileItHolds() {
        log.replace(WarningCode.OTHER, null, "port 53 is busy");
        List<String> others = IntStream.range(0, 32).mapToObj(i -> "route " + i + " is not installed").toList();
        others.forEach(text -> log.warning(WarningCode.OTHER, text));
        others.forEach(log::resolved);
        assertThat(log.warnings()).isEmpty();

        log.replace(WarningCode.OTHER, "port 53 is busy", "port 53 is busy");
        assertThat(log.warnings()).containsExactly("port 53 is busy");
    }

    @Test
    void aClaimIsToldOnceAMinute() {
        AtomicLong clock = new AtomicLong();
        EventLog timed = new EventLog(clock::get);
        PublicKey beta = Identity.ofSeed(new byte[32]).publicKey();
        Event claim = new Event.ClaimRefused(beta, Event.ClaimFault.WRONG_PREFIX, "10.66.0.0/24");
        List<Object> told = new ArrayList<>();
        Logger logger = Logger.getLogger("io.meshd.node");
        Filter filter = record -> told.add(record.getParameters()[1]);
        logger.setFilter(filter);
        try {
            for (int i = 0; i < 600; i++) {
                timed.happened(claim);
                clock.addAndGet(100_000_000L);
            }
            assertThat(told).containsExactly(Field.of("prefix", "10.66.0.0/24"));

            timed.happened(claim);
            assertThat(told).hasSize(2);
        } finally {
            logger.setFilter(null);
        }
    }
}
