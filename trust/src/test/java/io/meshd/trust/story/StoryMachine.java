package io.meshd.trust.story;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.protocol.Introduction;
import io.meshd.trust.EarlierVersions;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A machine with a disk and a clock, on which a daemon may run. */
final class StoryMachine {
    static final Instant BEGINNING = Instant.parse("2030-01-01T00:00:00Z");

    final int number;
    /** All keys that it has had. */
    final List<PublicKey> keys = new ArrayList<>();
    final Map<PublicKey, StoryMachine> sessions = new LinkedHashMap<>();
    /** The valid entries that the daemon read last. */
    final Map<PublicKey, AuthorizedKey.Member> trusted = new LinkedHashMap<>();
    /** Their keys, and those of hosts on hold. */
    final Set<PublicKey> accepted = new HashSet<>();
    MemoryDisk disk;
    /** Null while it is stopped or has an earlier version. */
    StoryDaemon daemon;
    EarlierDaemon earlier;
    boolean runs;
    int yearsAhead;
    int hoursAhead;
    /** The port rules for all peers. */
    ServiceRules accept = ServiceRules.ALL;
    private final StoryNetwork network;

    /** What a daemon does, and during which it may be killed. */
    interface Work {
        void run() throws IOException;
    }

    StoryMachine(int number, String name, StoryNetwork network) {
        this.number = number;
        this.network = network;
        this.disk = new MemoryDisk(Identity.generate(network.random), name, network.parsedFiles);
        keys.add(key());
    }

    static Duration years(int years) {
        return Duration.ofDays(365L * years);
    }

    PublicKey key() {
        return disk.identity.publicKey();
    }

    Instant now() {
        return BEGINNING.plusNanos(network.nanos).plus(years(yearsAhead)).plus(Duration.ofHours(hoursAhead));
    }

    void stop() {
        sessions.values().forEach(peer -> peer.sessions.values().remove(this));
        sessions.clear();
        daemon = null;
        runs = false;
    }

    /** Starts the daemon anew. */
    void start() {
        stop();
        runs = true;
        survives(() -> {
            if (earlier == null) {
                daemon = new StoryDaemon(this, network);
                daemon.settle();
            }
            readTrust();
        });
    }

    /** Returns false if the daemon was killed. Another one runs then. */
    boolean survives(Work work) {
        try {
            work.run();
            return true;
        } catch (MemoryDisk.Killed _) {
            if (runs) {
                start();
            }
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void readTrust() {
        trusted.clear();
        disk.entries().stream().filter(entry -> !Facts.of(entry).isExpired(now()))
                .forEach(entry -> trusted.putIfAbsent(entry.key(), entry));
        accepted.clear();
        accepted.addAll(trusted.keySet());
        if (daemon != null) {
            daemon.state.map().held().forEach(facts -> accepted.add(facts.key()));
        }
        network.hasChanged = true;
    }

    DecisionStore.View earlierDecisions() {
        return earlier != null ? earlier.decisions() : daemon.state.earlier().decisions();
    }

    /** What it tells a peer of version 1; null if nothing. */
    List<Introduction> listFor(PublicKey peer) {
        if (earlier != null) {
            return earlier.ownList();
        }
        EarlierVersions.Lists lists = daemon.state.earlier().lists();
        return lists == null
                ? null
                : (lists.invited().contains(peer) ? lists.toInvited() : lists.toAll())
                        .introductions();
    }
}
