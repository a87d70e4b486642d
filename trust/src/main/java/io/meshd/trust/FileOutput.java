package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.FormerNetworks;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PrefixMapping;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TrustEntry;
import io.meshd.protocol.Warning;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.OwnLimit;
import io.meshd.trust.replay.LoggedMesh;
import io.meshd.trust.replay.Mesh;
import io.meshd.trust.replay.Roster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the entries of the hosts that administrators admit, and writes them as files. Each instance is used once. */
final class FileOutput {
    /** The most hosts that administrators admit here: as many as membership holds. */
    static final int HOSTS_MAX = 4_096;
    /** An operator would not read more. */
    private static final int REFUSALS_MAX = 8;

    /** A host that a mesh has, with the key that it has now. */
    private record Wanted(Facts facts, Roster.Host host, Mesh mesh, @Nullable Anchor anchor) {}

    private final TrustDisk disk;
    private final TrustMemory memory;
    private final Meshes meshes;
    private final LocalTrust local;
    private final Consumer<String> news;
    private final OverlayAddresses ranges;
    private final Map<PublicKey, Wanted> wanted = new LinkedHashMap<>();
    private final Map<PublicKey, Facts> held = new LinkedHashMap<>();
    /** The present key of each wanted host, by all its keys. */
    private final Map<PublicKey, PublicKey> presentKeys = new HashMap<>();
    private final Set<Warning> refusals = new LinkedHashSet<>();
    private final Map<PublicKey, TrustEntry> admitted = new LinkedHashMap<>();
    private @Nullable IOException failure;
    private @Nullable Admission admission;
    private @Nullable GrantLimits limits;
    /** The names of the peers in the operator's own files, by the addresses that they derive from their keys. */
    private @Nullable Map<IpAddress, String> derivedOfOwn;

    /** Finds the hosts that need a file. {@code news} gets a line for the log about each change. */
    FileOutput(TrustDisk disk, TrustMemory memory, Meshes meshes, LocalTrust local, Consumer<String> news) {
        this.disk = disk;
        this.memory = memory;
        this.meshes = meshes;
        this.local = local;
        this.news = news;
        this.ranges = local.host().ranges();
        for (Mesh mesh : meshes.all()) {
            Anchor anchor = meshes.anchor(mesh, local);
            mesh.roster().hostsFor(meshes.ownKey(mesh)).stream().limit(HOSTS_MAX)
                    .forEach(host -> want(mesh, anchor, host));
        }
        held.keySet().removeIf(wanted::containsKey);
        local.listing().files().stream().filter(file -> file.origin() != null && whyOutdated(file, file.host()) == null)
                .forEach(file -> admitted.put(file.host().key(), file.entry()));
    }

    private void want(Mesh mesh, @Nullable Anchor anchor, Roster.Host host) {
        PublicKey key = local.renewals().present(host.key());
        Facts facts = host.facts(ranges).renewed(key, ranges);
        if (key.equals(local.host().key()) || local.isUntrusted(key)
                || host.keys().stream().anyMatch(local::isUntrusted)
                || (!key.equals(host.key()) && mesh.roster().host(key) != null)
                // An administrator's own file is no reason to keep a host that another mesh has removed.
                || (host.forInvited() && meshes.is(key, Roster.State.REMOVED))) {
            return;
        }
        if (local.host().guests().contains(key)) {
            refuse(host, "which is refused: its key belongs to an invitation of this host");
        } else if (host.isIn()) {
            wanted.putIfAbsent(key, new Wanted(facts, host, mesh, anchor));
            host.keys().forEach(former -> presentKeys.putIfAbsent(former, key));
            presentKeys.put(key, key);
        } else if (!facts.isExpired(local.now())) {
            held.put(key, facts);
        }
    }

    /** The entries of the hosts that are not blocked, also those whose files {@link #write} could not write. */
    List<TrustEntry> admitted() {
        return admitted.values().stream().filter(entry -> !isBlocked(entry)).toList();
    }

    private boolean isBlocked(TrustEntry entry) {
        return local.blocked.hosts().contains(TrustFile.keyOf(entry.key()));
    }

    /** The hosts on hold, which have no file, and the blocked ones. */
    List<Facts> held() {
        return Stream.concat(held.values().stream().filter(facts -> local.file(facts.key()) == null
                || Objects.requireNonNull(local.file(facts.key())).origin() != null),
                admitted.values().stream().filter(entry -> isBlocked(entry) && !entry.isExpired(local.now()))
                        .map(entry -> Facts.of((AuthorizedKey.Member) entry.key())))
                .toList();
    }

    List<Warning> refusals() {
        return List.copyOf(refusals);
    }

    /** The files that must go, each with the reason. */
    Map<TrustFile, String> outdated() {
        Map<TrustFile, String> outdated = new LinkedHashMap<>();
        for (TrustFile file : local.listing().files()) {
            AuthorizedKey.Member entry = file.member();
            String why = entry == null ? null : whyOutdated(file, entry);
            if (why != null) {
                outdated.put(file, why);
            }
        }
        return outdated;
    }

    private @Nullable String whyOutdated(TrustFile file, AuthorizedKey.Member entry) {
        PublicKey key = entry.key();
        FileOrigin origin = file.origin();
        if (origin == null) {
            // The operator trusts it as an administrator, so the other administrators can end that.
            return entry.introducer() && !presentKeys.containsKey(key) && meshes.all().stream()
                    .anyMatch(mesh -> mesh.roster().is(key, Roster.State.REMOVED) && wasAdministrator(mesh, key))
                            ? "the administrators removed it"
                            : null;
        }
        if (local.isUntrusted(key)) {
            return "it was untrusted here";
        }
        TrustFile counting = local.file(key);
        if (counting != null && counting.origin() != null && !counting.equals(file)) {
            return "it has another file";
        }
        PublicKey present = presentKeys.get(key);
        if (present != null) {
            return present.equals(key) || local.file(present) == null ? null : "it has a new key";
        }
        if (meshes.isAdministrator(key)) {
            return null;
        }
        for (Mesh mesh : meshes.all()) {
            Roster.Host host = Optional.ofNullable(mesh.roster().host(key))
                    .orElse(mesh.roster().host(origin.decided().key()));
            if (host != null && !host.isIn()) {
                return host.state() == Roster.State.ON_HOLD ? "it is on hold" : name(host.by()) + " removed it";
            }
        }
        LoggedMesh admitting = origin.anchor() == null ? null : memory.known(origin.anchor().log());
        if (admitting != null && !meshes.choice.mayFollow(admitting)) {
            return "it is not in the mesh to which this host has moved";
        }
        return entry.introducer() || isAwaited(origin) ? null : "no administrator of this host admits it";
    }

    private boolean wasAdministrator(Mesh mesh, PublicKey key) {
        return mesh.wasAdministrator(key) || (mesh instanceof LoggedMesh log && meshes.choice.isChosen(log)
                && meshes.choice.relatives(log).anyMatch(former -> former.wasAdministrator(key)));
    }

    /** Whether the decisions that support a file may still come. */
    private boolean isAwaited(FileOrigin origin) {
        PublicKey by = local.renewals().present(Objects.requireNonNullElse(origin.by(), local.host().key()));
        return (origin.anchor() != null && meshes.lost().contains(origin.anchor().log()))
                || (by.equals(local.host().key()) && meshes.all().stream().noneMatch(mesh -> mesh.wasAdministrator(by)))
                || meshes.all().stream().anyMatch(mesh -> !mesh.roster().isComplete()
                        && (mesh instanceof LoggedMesh || mesh.roster().administrators().contains(by)));
    }

    /** Takes these files out of the memory. That must be saved first, so that they do not count as deleted by hand. */
    void forget(Collection<TrustFile> outdated) {
        for (TrustFile file : outdated) {
            AuthorizedKey.Member entry = file.host();
            if (file.equals(local.file(entry.key()))) {
                memory.seen.remove(entry.key());
                FileOrigin origin = file.origin();
                // A new file of an anchor would get the mark that the operator has taken off.
                if (origin != null && !local.isUntrusted(entry.key())
                        && (!entry.equals(origin.written(entry.key(), ranges).entry())
                                || meshes.isAnchor(entry.key()))) {
                    memory.keep(entry.key(), file);
                }
            }
        }
    }

    /** Writes the files that are missing or differ. Returns whether there were any. */
    boolean write() throws IOException {
        boolean hasWritten = false;
        for (Wanted one : wanted.values()) {
            PublicKey key = one.facts.key();
            TrustFile present = Stream.concat(Stream.of(key), one.host.keys().stream()).map(local::file)
                    .filter(Objects::nonNull).findFirst().orElse(null);
            // A host that was seen and has no entry may be in a file with an error.
            if ((present == null ? !memory.seen.containsKey(key) : present.origin() != null)
                    && (one.mesh.roster().isComplete() || !(one.mesh instanceof LoggedMesh))) {
                hasWritten |= write(one.facts, one.host, one.anchor, present);
            }
        }
        for (TrustFile file : local.members().values()) {
            // This host may be in another network than when it last heard of the host.
            FileOrigin origin = file.origin();
            PublicKey key = file.host().key();
            if (origin != null && !presentKeys.containsKey(key) && !origin.decided().prefixes().isEmpty()) {
                hasWritten |= write(origin.decided().renewed(key, ranges), new Roster.Host(origin.decided(), key,
                        Set.of(key), Roster.State.IN, false,
                        Objects.requireNonNullElse(origin.by(), local.host().key()), List.of()), origin.anchor(), file);
            }
        }
        if (failure != null) {
            throw failure;
        }
        return hasWritten;
    }

    private boolean write(Facts decided, Roster.Host host, @Nullable Anchor anchor, @Nullable TrustFile present)
            throws IOException {
        TrustFile former = present != null ? present : memory.kept.get(decided.key());
        AuthorizedKey.Member before = former == null ? decided.entry() : former.host();
        FileOrigin origin = former == null ? null : former.origin();
        Facts written = origin == null ? Facts.of(before) : origin.written(before.key(), ranges);

        boolean isNamedHere = !before.name().equals(written.name());
        String wantedName = isNamedHere ? before.name() : decided.name();
        String name = present != null && wantedName.equals(before.name())
                ? wantedName
                : admission().name(wantedName, decided.key());
        if (name == null) {
            refuse(host, "which is refused: its name is already used");
            return false;
        }
        FormerNetworks networks = former == null ? FormerNetworks.NONE : former.former();
        TrafficOptions traffic = networks.restored(before.traffic(), before,
                Stream.concat(decided.prefixes().stream(), before.prefixes().stream()).distinct().toList());
        Set<Prefix> leftOut = new LinkedHashSet<>();
        for (Prefix prefix : decided.prefixes()) {
            // At its mapped addresses, a LAN takes nothing from a network that this host enters.
            boolean isMapped = (written.prefixes().contains(prefix) || !before.prefixes().contains(prefix))
                    && traffic.mappings().stream().anyMatch(mapping -> mapping.there().equals(prefix));
            if (!isGrantable(prefix, isMapped, host)) {
                leftOut.add(prefix);
            }
        }
        List<Prefix> prefixes = Stream.concat(
                decided.prefixes().stream().filter(prefix -> !leftOut.contains(prefix)
                        && (before.prefixes().contains(prefix) || !written.prefixes().contains(prefix))),
                before.prefixes().stream().filter(prefix -> !written.prefixes().contains(prefix))).distinct().toList();
        // After a move, no file may lead back to the former log, in case this host loses its memory.
        boolean hasMoved = anchor != null && meshes.awaitsMark(anchor, former);
        AuthorizedKey.Member entry = new AuthorizedKey.Member(name, decided.key(), prefixes,
                traffic.within(prefixes), before.relay() == written.relay() ? decided.relay() : before.relay(),
                // The mark of the inviter, by which this host follows the log, outlasts its file.
                (former == null || hasMoved)
                        ? meshes.isAnchor(decided.key())
                        : before.introducer(),
                Objects.equals(Facts.of(before).expires(), written.expires())
                        && !Objects.equals(written.expires(), decided.expires())
                                ? decided.entry().expires()
                                : before.expires(),
                before.seed(), before.pskFile(), name.equals(before.name()) ? before.comment() : name);
        // The host may have renewed its key since.
        List<PublicKey> keys = Stream.concat(Stream.of(decided.key()), host.keys().stream()).toList();
        OwnLimit limit = keys.stream().map(memory.ownLimits::get).filter(Objects::nonNull).findFirst().orElse(null);
        if (limit != null) {
            // A command has written a file that is there already, such as the inviter's, and so has ended its expiry.
            entry = (present == null ? limit : new OwnLimit(limit.accept(), null, false)).applyTo(entry);
        }
        if (present == null || !before.key().equals(entry.key()) || !before.prefixes().containsAll(prefixes)) {
            entry = fit(entry, host, present, leftOut);
            if (entry == null) {
                return false;
            }
        }
        warnOfLimits(entry, host, leftOut);
        leftOut.retainAll(decided.prefixes());
        TrustFile file = new TrustFile(new TrustEntry(entry, present == null ? "" : present.entry().source()),
                new FileOrigin(host.by(), name(host.by()), isNamedHere ? decided : decided.named(name), leftOut,
                        anchor),
                (former == null || hasMoved) ? null : former.founders(), networks.after(before, entry));
        if (present != null && isSame(present, file)) {
            keys.forEach(memory.ownLimits::remove);
            return false;
        }
        TrustEntry counting = store(file, present);
        admitted.remove(before.key());
        admitted.put(entry.key(), counting);
        if (present != null) {
            admission().forget(present.entry());
        }
        admission().remember(counting);
        if (failure != null) {
            return false;
        }
        memory.seen.remove(before.key());
        memory.seen.put(entry.key(), Facts.of(entry));
        memory.kept.remove(entry.key());
        keys.forEach(memory.ownLimits::remove);
        if (present == null) {
            news.accept(name + " is trusted now: " + name(host.by()) + " admitted it");
        } else if (!Facts.of(entry).equals(Facts.of(before))) {
            news.accept(before.name() + " is trusted with other options now: " + entry.text().strip());
        }
        return true;
    }

    /** Writes a file, and returns its entry. That counts also if the disk is full. */
    private TrustEntry store(TrustFile file, @Nullable TrustFile present) {
        if (failure == null) {
            try {
                return disk.write(file, present).entry();
            } catch (IOException e) {
                failure = e;
            }
        }
        return present == null ? new TrustEntry(file.entry().key(), TrustMap.UNWRITTEN) : file.entry();
    }

    /** Ignores the order of prefixes and the administrator's name. */
    private static boolean isSame(TrustFile present, TrustFile next) {
        FileOrigin one = Objects.requireNonNull(present.origin());
        FileOrigin other = Objects.requireNonNull(next.origin());
        AuthorizedKey.Member before = present.host();
        AuthorizedKey.Member entry = next.host();
        return !one.byName().isEmpty() && Objects.equals(one.by(), other.by()) && one.decided().equals(other.decided())
                && one.leftOut().equals(other.leftOut()) && Objects.equals(one.anchor(), other.anchor())
                && Set.copyOf(before.prefixes()).equals(Set.copyOf(entry.prefixes()))
                && before.equals(entry.withPrefixes(before.prefixes()));
    }

    /** Leaves out the new prefixes that contradict other entries. Null if the host does not fit even without them. */
    private AuthorizedKey.@Nullable Member fit(AuthorizedKey.Member entry, Roster.Host host,
            @Nullable TrustFile present, Set<Prefix> leftOut) {
        Admission others = admission();
        if (present != null) {
            others.forget(present.entry());
        }
        AuthorizedKey.Member fitting = entry;
        if (others.check(entry) instanceof Admission.Contradicts) {
            List<Prefix> had = present == null ? List.of() : present.entry().key().prefixes();
            List<Prefix> prefixes = new ArrayList<>(entry.prefixes().stream().filter(had::contains).toList());
            if (others.check(entry.withPrefixes(prefixes)) instanceof Admission.Contradicts(var _, String message)
                    && present == null) {
                refuse(host, "which is refused: " + message);
                return null;
            }
            for (Prefix prefix : entry.prefixes().stream().filter(one -> !had.contains(one)).toList()) {
                prefixes.add(prefix);
                if (others.check(entry.withPrefixes(prefixes)) instanceof Admission.Contradicts(var _, String why)) {
                    prefixes.removeLast();
                    leftOut.add(prefix);
                    refuse(host, "with " + prefix + ", which was left out: " + why);
                }
            }
            fitting = entry.withPrefixes(prefixes);
        }
        if (present != null) {
            others.remember(present.entry());
        }
        return fitting;
    }

    private boolean isGrantable(Prefix prefix, boolean isMapped, Roster.Host host) throws IOException {
        if (prefix.isDefaultRoute() || !(isMapped || isWithinLimits(prefix))) {
            return false;
        }
        if (host.disputed().contains(prefix) && local.listing().files().stream().map(file -> file.entry().key())
                .noneMatch(entry -> entry.traffic().metric() != 0)) {
            refuse(host, "with " + prefix + ", which was left out: it overlaps an earlier grant to another host");
            return false;
        }
        if (derivedOfOwn == null) {
            Map<IpAddress, String> derived = new LinkedHashMap<>();
            local.members().values().stream().filter(file -> file.origin() == null)
                    .map(file -> file.host())
                    .forEach(entry -> ranges.of(entry.key()).stream()
                            .filter(address -> entry.prefixes().stream()
                                    .noneMatch(own -> own.address().isV6() == address.isV6()))
                            .forEach(address -> derived.put(address, entry.name())));
            derivedOfOwn = derived;
        }
        List<String> losers = derivedOfOwn.entrySet().stream().filter(own -> prefix.contains(own.getKey()))
                .map(Map.Entry::getValue).toList();
        if (!losers.isEmpty()) {
            refuse(host, "with " + prefix + ", which was left out: it takes an address from "
                    + TrustText.names(losers));
        }
        return losers.isEmpty();
    }

    /** Reads the host's networks only if the answer depends on them. */
    private boolean isWithinLimits(Prefix prefix) throws IOException {
        if (new GrantLimits(ranges, Prefix.DEFAULT_ROUTES).allows(prefix)) {
            return true;
        }
        if (limits == null) {
            limits = new GrantLimits(ranges, local.host().networks().read());
        }
        return limits.allows(prefix);
    }

    private void warnOfLimits(AuthorizedKey.Member entry, Roster.Host host, Set<Prefix> leftOut) throws IOException {
        List<Prefix> missing = new ArrayList<>();
        for (Prefix prefix : leftOut) {
            if (!prefix.isDefaultRoute() && !entry.prefixes().contains(prefix) && !isWithinLimits(prefix)) {
                missing.add(prefix);
            }
        }
        if (!missing.isEmpty()) {
            Prefix first = missing.getFirst();
            PrefixMapping mapping = GrantLimits.isNearPrivate(first)
                    ? PrefixMapping.proposal(first, local.host().networks().read())
                    : null;
            refuse(Warning.Kind.OWN_NETWORK, TrustText.join(missing, ","), host,
                    "with " + TrustText.join(missing, ", ") + ". Only you can grant that, because it contains "
                            + "public addresses or overlaps a network of this host: `meshd trust " + entry.name()
                            + " --add --prefix " + TrustText.join(missing, ",") + "`"
                            + (mapping == null ? "" : ". For another LAN with the same range, add --as " + mapping));
        }
    }

    private void refuse(Roster.Host host, String what) {
        refuse(Warning.Kind.OTHER, null, host, what);
    }

    private void refuse(Warning.Kind kind, @Nullable String subject, Roster.Host host, String what) {
        if (refusals.size() < REFUSALS_MAX) {
            String who = host.keys().contains(host.by()) ? "the mesh has " : name(host.by()) + " admits ";
            refusals.add(new Warning(kind, who + host.name() + (what.startsWith("with") ? " " : ", ") + what, null,
                    subject));
        }
    }

    private String name(PublicKey key) {
        return TrustKeeper.name(key, local, meshes);
    }

    private Admission admission() {
        if (admission == null) {
            admission = local.admission(local.names(), Map.of());
        }
        return admission;
    }
}
