package io.meshd.trust.story;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.DecisionCodec;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.Removal;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.model.Facts;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A simulated daemon without the log. Version 1 follows the whole list of its inviter, version 2 the decisions of all
 * administrators. It leaves the files that these versions left.
 */
final class EarlierDaemon {
    private static final String NETWORK = StoryDaemon.NETWORK;

    final int version;
    private final MemoryDisk disk;
    private final PublicKey self;
    private final DecisionStore store;
    /** This host itself if it is the administrator; null until it has joined or invited. */
    private PublicKey followed;
    private AuthorizedKey.Member inviter;
    private List<Introduction> list = List.of();
    private long millis;

    EarlierDaemon(int version, MemoryDisk disk) {
        this.version = version;
        this.disk = disk;
        this.self = disk.identity.publicKey();
        this.store = new DecisionStore(self, NETWORK);
    }

    void joined(AuthorizedKey.Member by) {
        inviter = by;
        followed = by.key();
        store.trust(NETWORK, List.of(followed), List.of());
        writeFiles();
    }

    /** Lets a host join this administrator. */
    void admit(AuthorizedKey.Member entry, Instant now, RandomGenerator random) {
        if (followed == null) {
            followed = self;
            store.trust(NETWORK, List.of(self), List.of());
            store.add(introduce(self, disk.name, now));
            store.complete(self);
            if (version > 1) {
                disk.earlierRecovery = RecoveryLine.generate(random);
                store.add(AdministratorList.of(NETWORK, 0, Set.of(self), disk.earlierRecovery.publicKey())
                        .votedBy(disk.identity, now.toEpochMilli()));
            }
        }
        disk.untrusted.remove(entry.key());
        disk.files.put(entry.name(), "# admitted by the invitation 1\n" + entry.text());
        store.add(introduce(entry.key(), entry.name(), now));
    }

    private Introduction introduce(PublicKey key, String name, Instant now) {
        return Introduction.sign(disk.identity, key, NETWORK, name, List.of(), false, next(now));
    }

    private long next(Instant now) {
        millis = Math.max(millis + 1, now.toEpochMilli());
        return millis;
    }

    void untrust(PublicKey key, Instant now) {
        disk.untrusted.add(key);
        disk.deleteFilesOf(key);
        store.add(Removal.sign(disk.identity, key, NETWORK, next(now)));
    }

    DecisionStore.View decisions() {
        return version > 1 ? store.view() : DecisionStore.View.EMPTY;
    }

    /** What this host tells as an introducer of version 1; null if it is none. */
    List<Introduction> ownList() {
        return self.equals(followed) ? decided().filter(one -> !one.node().equals(self)).toList() : null;
    }

    private Stream<Introduction> decided() {
        return store.view().meshes().stream().flatMap(mesh -> mesh.decided().values().stream())
                .filter(Introduction.class::isInstance).map(Introduction.class::cast)
                .sorted(Comparator.comparingLong(Introduction::millis));
    }

    /**
     * Takes what a peer offers, and returns whether that is news.
     *
     * @param whole its list, or null
     */
    boolean hear(PublicKey peer, DecisionStore.View decisions, List<Introduction> whole) {
        if (inviter == null) {
            return false;
        }
        boolean isNews = version > 1 && store.restore(decisions);
        if (whole != null && peer.equals(followed) && (version == 1 || decisions.decisions().isEmpty())) {
            isNews |= !whole.equals(list);
            list = whole;
        }
        if (isNews) {
            writeFiles();
        }
        return isNews;
    }

    private void writeFiles() {
        disk.files.clear();
        disk.files.put(inviter.name(), inviter.text());
        (store.view().decisions().isEmpty() ? list.stream() : decided())
                .filter(one -> !one.node().equals(self) && !one.node().equals(followed))
                .forEach(one -> disk.files.put(
                        disk.files.containsKey(one.name())
                                ? one.name() + "-" + one.node().peerId().substring(0, 6)
                                : one.name(),
                        "# statement: " + base64(one.encode()) + "\n"
                                + new Facts(one.node(), one.name(), one.prefixes(), one.relay(), null).entry().text()));
    }

    /** Writes the state that the next version finds. */
    void save(MemoryDisk to) {
        if (version > 1) {
            StringBuilder text = new StringBuilder(inviter == null ? "" : "follow " + followed.peerId() + "\n");
            store.view().lists().forEach((key, lists) -> text.append("administrators ").append(key.peerId())
                    .append(lists.stream().map(one -> " " + base64(DecisionCodec.encode(one)))
                            .collect(Collectors.joining()))
                    .append('\n'));
            store.view().decisions()
                    .forEach(one -> text.append("decision ").append(base64(DecisionCodec.encode(one))).append('\n'));
            to.memory = text.toString();
            to.earlierTrusted = disk.entries().stream().map(AuthorizedKey.Member::key).collect(Collectors.toSet());
        }
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
