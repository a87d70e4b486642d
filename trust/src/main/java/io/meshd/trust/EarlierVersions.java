package io.meshd.trust;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.identity.Digests;
import io.meshd.identity.Identity;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.Introduction;
import io.meshd.protocol.IntroductionSet;
import io.meshd.protocol.KeyRenewal;
import io.meshd.protocol.MemberDecision;
import io.meshd.protocol.Removal;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.earlier.AdministratorHistory;
import io.meshd.trust.earlier.DecisionStore;
import io.meshd.trust.earlier.DecisionText;
import io.meshd.trust.earlier.Decisions;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.Facts;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects this host with hosts that have no log. One thread at a time.
 *
 * <p>Inwards, it turns the statements of their administrators into a {@link Mesh}. Outwards, an administrator repeats
 * what its log says in their forms, as long as one of them is in the mesh. What is repeated never returns into a log.
 */
public final class EarlierVersions {
    private static final byte[] RECOVERY_DOMAIN = "meshd interim recovery v1".getBytes(US_ASCII);

    /**
     * What the node tells and asks hosts of earlier versions.
     *
     * @param administrators whose decisions it fetches
     * @param lists          for the first version; null if this host has none
     */
    public record Offer(Set<PublicKey> administrators, Set<PublicKey> distrusted, DecisionStore.View decisions,
            @Nullable Lists lists) {}

    /** The introductions for all peers, and those for the peers that were invited. */
    public record Lists(IntroductionSet toAll, IntroductionSet toInvited, Set<PublicKey> invited) {}

    private final PublicKey self;
    private final Identity identity;
    private final TrustDisk disk;
    private final DecisionStore store;
    /** Signs decisions: this host, or its next key while it gets that. */
    private Identity signer;
    private DecisionStore.@Nullable View saved;
    private DecisionStore.@Nullable View view;
    private @Nullable String text;
    /** The administrators that the operator trusts, also those whom others have voted out since. */
    private Set<PublicKey> remembered;
    private Set<PublicKey> anchors = Set.of();
    private boolean administers;
    private @Nullable LocalTrust local;
    private final Map<Set<PublicKey>, EarlierMesh> meshes = new HashMap<>();
    /** The last complete list of each introducer of the first version. */
    private final Map<PublicKey, List<Introduction>> lists = new HashMap<>();
    /** Each introduction in this host's lists is signed once. */
    private final Map<Facts, Introduction> signed = new HashMap<>();

    /** Reads its lines in the text of the state file. */
    public EarlierVersions(Identity identity, TrustDisk disk, String memory) {
        DecisionText read = DecisionText.read(memory);
        this.identity = identity;
        this.signer = identity;
        this.self = identity.publicKey();
        this.disk = disk;
        this.store = new DecisionStore(self, "");
        this.saved = read.decisions();
        this.remembered = read.followed();
    }

    /** Its lines for the state file. */
    public String text() {
        if (text == null) {
            text = new DecisionText(remembered, Objects.requireNonNullElseGet(saved, this::view)).text();
        }
        return text;
    }

    /** Notes whether this host has admitted others with a version that kept no decisions. */
    public void administers(boolean hasInvited) {
        administers = hasInvited;
    }

    /** Takes what the node has fetched. */
    public void heard(DecisionStore.View decisions) {
        if (saved == null && store.restore(decisions)) {
            // They have a newer version now.
            decisions.complete().forEach(lists::remove);
            changed();
        }
    }

    /** Takes the complete list of an introducer. If it has two introductions of one host, the first counts. */
    public void heard(PublicKey introducer, List<Introduction> introductions) {
        Set<PublicKey> nodes = new HashSet<>();
        if (anchors.contains(introducer)) {
            lists.put(introducer, introductions.stream()
                    .filter(one -> one.introducer().equals(introducer) && one.networkId().equals(networkId())
                            && KeyCheck.weakness(one.node()) == null && one.verify() && nodes.add(one.node()))
                    .toList());
            changed();
        }
    }

    private void changed() {
        view = null;
        text = null;
        meshes.values().forEach(EarlierMesh::changed);
    }

    /**
     * Returns the keys whose meshes this host follows: those that the operator has marked, this host if it is an
     * administrator, and those that stand in for a marked one that is gone.
     */
    public Set<PublicKey> follow(LocalTrust files, Set<PublicKey> marked) {
        boolean hasOtherKeys = local == null || !local.renewals().equals(files.renewals())
                || !networkId().equals(files.host().networkId());
        local = files;
        Map<PublicKey, List<AdministratorList>> known = Objects.requireNonNullElseGet(saved, this::view).lists();
        Set<PublicKey> now = new LinkedHashSet<>(marked);
        Set<PublicKey> kept = new LinkedHashSet<>(marked);
        for (PublicKey before : remembered) {
            // Other administrators have removed it, there is an error in its file, or the operator has untrusted it.
            if (files.file(before) == null && (!files.isUntrusted(before) || known.getOrDefault(before, List.of())
                    .stream().anyMatch(list -> !files.untrusted().containsAll(list.keys())))) {
                now.add(before);
                kept.add(before);
            }
        }
        if (administers || known.containsKey(self) || anchors.contains(self)) {
            now.add(self);
        }
        if (store.trust(networkId(), now, files.untrusted()) || !kept.equals(remembered) || hasOtherKeys) {
            changed();
        }
        remembered = kept;
        anchors = now;
        lists.keySet().retainAll(marked);
        if (saved != null) {
            DecisionStore.View earlier = saved;
            saved = null;
            heard(earlier);
            changed();
        }
        return Collections.unmodifiableSet(now);
    }

    /** The mesh of an administrator, or of one that was. Administrators of the same mesh get the same object. */
    public Mesh mesh(PublicKey anchor) {
        AdministratorHistory history = store.history(anchor);
        Set<PublicKey> keys = new TreeSet<>(history == null ? List.of(anchor) : history.present().keys());
        return meshes.computeIfAbsent(keys, _ -> new EarlierMesh(this, keys));
    }

    DecisionStore.View view() {
        if (view == null) {
            view = store.view();
        }
        return view;
    }

    private LocalTrust local() {
        return Objects.requireNonNull(local);
    }

    private String networkId() {
        return local().host().networkId();
    }

    OverlayAddresses ranges() {
        return local().host().ranges();
    }

    @Nullable
    KeyRenewal renewal(PublicKey former) {
        return local().renewals().renewals().get(former);
    }

    boolean isSelf(@Nullable PublicKey key) {
        return self.equals(key);
    }

    boolean isComplete(PublicKey administrator) {
        return isSelf(administrator) || view().complete().contains(administrator);
    }

    @Nullable
    List<Introduction> list(PublicKey introducer) {
        return lists.get(introducer);
    }

    // Signing.

    /** Makes the next key of this host sign what follows from the next vote. */
    public void renewing(Identity next) {
        signer = next;
    }

    void introduce(Facts facts, boolean forInvited, Instant now) {
        store.add(Introduction.sign(signer, facts.key(), networkId(), facts.name(), facts.prefixes(), facts.relay(),
                forInvited, next(facts.key(), now)));
        changed();
    }

    void remove(PublicKey key, Instant now) {
        store.add(Removal.sign(signer, key, networkId(), next(key, now)));
        changed();
    }

    /** A time after all decisions of this host, and after all about a host. */
    private long next(PublicKey key, Instant now) {
        long last = store.followed().stream().map(by -> store.of(by).about(key)).filter(Objects::nonNull)
                .mapToLong(MemberDecision::millis).reduce(store.of(signer.publicKey()).newestMillis(), Math::max);
        return Math.clamp(Math.max(last + 1, now.toEpochMilli()), 0, MemberDecision.MILLIS_MAX - 1);
    }

    List<AdministratorList> proposals(AdministratorList present) {
        return view().lists().values().stream().flatMap(List::stream).distinct()
                .filter(list -> list.number() == present.number() + 1 && !list.succeeds(present)
                        && present.keys().stream().anyMatch(key -> list.voteOf(key) != null))
                .toList();
    }

    /** Votes for the list after the present one, also with these other keys. */
    void vote(AdministratorList present, Set<PublicKey> keys, PublicKey recovery, List<Identity> others, Instant now) {
        AdministratorList plain = AdministratorList.of(networkId(), present.number() + 1, keys, recovery);
        AdministratorList next = proposals(present).stream().filter(plain::saysSameAs).findFirst().orElse(plain);
        for (Identity voter : Stream.concat(Stream.of(identity), others.stream()).toList()) {
            if (next.voteOf(voter.publicKey()) == null) {
                next = next.votedBy(voter, Math.max(0, now.toEpochMilli()));
            }
        }
        if (store.add(next)) {
            changed();
        }
    }

    // Repeating a log.

    /** Repeats a vote that has just been cast, while the keys for it are at hand. */
    public void voted(Mesh mesh, LocalTrust files, @Nullable Identity recovery) {
        if (mesh instanceof LoggedMesh log && isNeeded(log, files)) {
            repeatAdministrators(log, recovery, files.now());
            repeatHosts(log, files.now());
        }
        signer = identity;
    }

    /** Whether a host of this mesh has an earlier version, or had one and was not heard since. */
    private static boolean isNeeded(LoggedMesh log, LocalTrust files) {
        return log.roster().hosts().stream().anyMatch(host -> host.state() != Roster.State.REMOVED
                && !host.keys().contains(files.host().key())
                && (files.host().isEarlier(host.key()) || (!files.host().capabilities().containsKey(host.key())
                        && log.replay().about(host.key()).getFirst().change() instanceof Change.Admit first
                        && first.isImported())));
    }

    /** A key that decides for the only administrator, as its own does in the log. It is stored nowhere. */
    private static Identity interimRecovery(Identity administrator) {
        return Identity.ofSeed(Digests.sha256(administrator.sign(RECOVERY_DOMAIN).toArray()));
    }

    private void repeatAdministrators(LoggedMesh log, @Nullable Identity typed, Instant now) {
        Set<PublicKey> keys = log.roster().administrators();
        if (!anchors.contains(self)) {
            anchors = Stream.concat(anchors.stream(), Stream.of(self)).collect(Collectors.toSet());
            store.trust(networkId(), anchors, local().untrusted());
        }
        Identity interim = interimRecovery(identity);
        if (store.history(self) == null && log.log().founders().keys().equals(List.of(self))) {
            store.add(AdministratorList.of(networkId(), 0, Set.of(self), interim.publicKey())
                    .votedBy(identity, Math.max(0, now.toEpochMilli())));
            changed();
        }
        AdministratorHistory history = store.history(self);
        AdministratorList present = history == null ? null : history.present();
        PublicKey recovery = Objects.requireNonNullElseGet(log.recovery(), () -> interimRecovery(signer).publicKey());
        if (present != null && present.keys().contains(self) && (!keys.equals(Set.copyOf(present.keys()))
                || (log.recovery() != null && !recovery.equals(present.recovery())))) {
            RecoveryLine stored = disk.earlierRecovery();
            vote(present, keys, recovery, Stream.of(typed, interim, stored == null ? null : stored.identity())
                    .filter(Objects::nonNull).filter(key -> key.publicKey().equals(present.recovery())).toList(), now);
        }
        interim.destroy();
    }

    private void repeatHosts(LoggedMesh log, Instant now) {
        DecisionStore.Mesh mesh = view().meshOf(signer.publicKey());
        if (mesh == null || !log.roster().administrators().contains(signer.publicKey())) {
            return;
        }
        Decisions own = store.of(signer.publicKey());
        // Removals come first, so that the new key of a host finds its name and addresses free.
        for (Roster.Host host : log.roster().hosts()) {
            for (PublicKey key : host.keys()) {
                // Another administrator's introduction may have a later time than an earlier removal.
                boolean isUnsaid = own.about(key) instanceof Removal
                        ? mesh.decided().get(key) instanceof Introduction && !mesh.administrators().contains(key)
                        : mesh.decided().get(key) instanceof Introduction || own.about(key) != null
                                || (log.wasAdministrator(key) && key.equals(host.key()));
                if ((!isIn(host, now) || !key.equals(host.key())) && isUnsaid) {
                    remove(key, now);
                }
            }
        }
        for (Roster.Host host : log.roster().hosts()) {
            Facts facts = host.facts(ranges());
            boolean isSaid = own.about(host.key()) instanceof Introduction one && one.forInvited() == host.forInvited()
                    && one.says(networkId(), facts.name(), facts.prefixes(), facts.relay());
            if (isIn(host, now) && !isSaid && facts.fitsDecision()
                    && (!(mesh.decided().get(host.key()) instanceof Removal) || mayHaveReturned(log, host))) {
                introduce(facts, host.forInvited(), now);
            }
        }
    }

    private static boolean isIn(Roster.Host host, Instant now) {
        return host.isIn() && !host.admitted().isExpired(now);
    }

    /** Otherwise this log comes from a backup, and lacks a removal that hosts of earlier versions know. */
    private static boolean mayHaveReturned(LoggedMesh log, Roster.Host host) {
        return host.admitted().expires() != null || log.replay().about(host.key()).stream().skip(1)
                .anyMatch(entry -> !(entry.change() instanceof Change.Rename || entry.change() instanceof Change.Grant
                        || (entry.change() instanceof Change.Admit admit && admit.isImported())));
    }

    /** Repeats the present state of this host's mesh where that is needed, and returns what the node must know. */
    public Offer offer(Meshes followed, LocalTrust files) {
        Mesh mesh = Stream.concat(followed.deciding().stream(),
                followed.all().stream().filter(one -> one.wasAdministrator(self))).findFirst().orElse(null);
        boolean isNeeded = mesh != null
                && (!(mesh instanceof LoggedMesh log) || (log.roster().isComplete() && isNeeded(log, files)));
        if (isNeeded && mesh instanceof LoggedMesh log) {
            repeatAdministrators(log, null, files.now());
            repeatHosts(log, files.now());
        }
        if (mesh instanceof LoggedMesh && mesh.recovery() != null && disk.earlierRecovery() != null) {
            try {
                disk.forgetEarlierRecovery();
            } catch (IOException _) {
                // It is not the recovery key of the log. The next change tries again.
            }
        }
        return new Offer(Set.copyOf(anchors), Set.copyOf(files.untrusted()), view(),
                isNeeded ? lists(Objects.requireNonNull(mesh).roster(), files.now()) : null);
    }

    private Lists lists(Roster roster, Instant now) {
        List<Introduction> toAll = new ArrayList<>();
        List<Introduction> toInvited = new ArrayList<>();
        Set<Facts> present = new HashSet<>();
        for (Roster.Host host : roster.hosts()) {
            Facts facts = host.facts(ranges());
            if (isIn(host, now) && !host.keys().contains(self) && facts.fitsDecision() && present.add(facts)) {
                Introduction one = signed.compute(facts, (_, before) -> before != null
                        && before.networkId().equals(networkId())
                                ? before
                                : Introduction.sign(identity, facts.key(), networkId(), facts.name(), facts.prefixes(),
                                        facts.relay(), Math.max(0, now.toEpochMilli())));
                toInvited.add(one);
                if (!host.forInvited()) {
                    toAll.add(one);
                }
            }
        }
        signed.keySet().retainAll(present);
        return new Lists(IntroductionSet.of(toAll), IntroductionSet.of(toInvited),
                toAll.stream().map(Introduction::node).collect(Collectors.toUnmodifiableSet()));
    }
}
