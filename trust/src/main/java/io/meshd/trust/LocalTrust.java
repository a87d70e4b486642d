package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.policy.Statement;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The files of this host at one moment. One thread at a time. */
public final class LocalTrust {
    private final ThisHost host;
    private final Instant now;
    private final TrustDisk.Listing listing;
    private final Map<PublicKey, TrustFile> members = new LinkedHashMap<>();
    private final Set<PublicKey> untrusted;
    private final KeySuccession renewals;
    /** The devices of the mesh, whose names no host may get. */
    List<Statement.Device> devices = List.of();

    BlockedPeers blocked = BlockedPeers.NONE;

    LocalTrust(TrustDisk disk, ThisHost host, Instant now) throws IOException {
        this.host = host;
        this.now = now;
        // The listing has the present keys. With other renewals than it was made by, a new key would look like a lost file.
        KeySuccession known = disk.renewals();
        KeySuccession before;
        TrustDisk.Listing files;
        do {
            before = known;
            files = disk.list();
            known = disk.renewals();
        } while (!known.equals(before));
        this.listing = files;
        this.renewals = known;
        // `untrust` lists a key before it deletes the file. In this order, a command never looks like a lost file.
        this.untrusted = new HashSet<>(disk.untrusted());
        for (TrustFile file : listing.files()) {
            AuthorizedKey.Member member = file.member();
            if (member != null && !member.key().equals(host.key())) {
                members.merge(member.key(), file, (first, other) -> rank(other) < rank(first) ? other : first);
            }
        }
    }

    private int rank(TrustFile file) {
        return (file.entry().isExpired(now) ? 2 : 0) + (file.origin() == null ? 0 : 1);
    }

    public ThisHost host() {
        return host;
    }

    public Instant now() {
        return now;
    }

    TrustDisk.Listing listing() {
        return listing;
    }

    /** For each key, the entry that counts: a valid one before an expired one, then the operator's own. */
    Map<PublicKey, TrustFile> members() {
        return members;
    }

    public @Nullable TrustFile file(PublicKey key) {
        return members.get(key);
    }

    boolean hasEntry(TunnelKey key) {
        return listing.files().stream().anyMatch(file -> file.entry().key().tunnelKey().equals(key));
    }

    /** The entry of a key, or null. */
    public AuthorizedKey.@Nullable Member entry(PublicKey key) {
        TrustFile file = members.get(key);
        return file == null ? null : file.member();
    }

    /** Whether the operator trusts this key as an administrator. */
    boolean isIntroducer(PublicKey key) {
        AuthorizedKey.Member entry = entry(key);
        return entry != null && entry.introducer() && !Facts.of(entry).isExpired(now);
    }

    /** The keys that no administrator may admit here. {@link Edits} brings the set up to date. */
    public Set<PublicKey> untrusted() {
        return untrusted;
    }

    public boolean isUntrusted(PublicKey key) {
        return untrusted.contains(key);
    }

    public KeySuccession renewals() {
        return renewals;
    }

    /** Checks new entries against these files. */
    public Admission admission(TakenNames names, Map<PublicKey, Instant> ended) {
        return new Admission(listing.files().stream().map(TrustFile::entry).toList(), host.self(), names, ended,
                _ -> true, now);
    }

    /** The names that are taken apart from those of the entries. */
    public TakenNames names() {
        TakenNames names = new TakenNames(host.domain());
        names.add(host.facts().name(), host.key());
        listing.names().forEach(name -> names.add(name, null));
        devices.forEach(device -> names.add(device.name(), device.key()));
        return names;
    }
}
