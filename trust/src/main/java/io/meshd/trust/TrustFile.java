package io.meshd.trust;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.FormerNetworks;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.OwnLimit;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A trust entry with what the comments of its file say.
 *
 * @param origin   how the daemon made the file; null for the operator's own entry
 * @param founders the log that this host was told to follow when the peer invited it, or null
 * @param former   what the operator has said of networks that the entry no longer has
 */
public record TrustFile(TrustEntry entry, @Nullable FileOrigin origin, @Nullable Founders founders,
        FormerNetworks former) {
    private static final String LOG = "# log: ";

    /** A new file. */
    public TrustFile(TrustEntry entry, @Nullable FileOrigin origin, @Nullable Founders founders) {
        this(entry, origin, founders, FormerNetworks.NONE);
    }

    /** Reads the comments of a file with this text and entry. */
    public static TrustFile of(TrustEntry entry, String text) {
        if (!(entry.key() instanceof AuthorizedKey.Member member) || text.indexOf('#') < 0) {
            return new TrustFile(entry, null, null);
        }
        String log = FileOrigin.value(text, LOG);
        return new TrustFile(entry, FileOrigin.read(text, member),
                log == null ? null : Founders.decode(TrustText.decode(log)), FormerNetworks.read(text));
    }

    /** The text of the file. */
    public String text() {
        return (origin == null ? "" : origin.comments())
                + (founders == null ? "" : LOG + TrustText.encode(founders.encode()) + "\n") + former.comments()
                + entry.key().text();
    }

    /** The comments that the operator has added to a file with this text. */
    public static String notes(String text) {
        return text.lines().map(String::strip)
                .filter(line -> line.startsWith("#") && !line.startsWith(LOG) && !FileOrigin.isComment(line)
                        && !FormerNetworks.isComment(line))
                .map(line -> line + "\n").collect(Collectors.joining());
    }

    /** What the operator has limited in the file, beyond the administrators' decisions. */
    OwnLimit ownLimit() {
        if (member() == null) {
            return new OwnLimit(entry.key().traffic().accept(), null, entry.key().pskFile() != null);
        }
        Instant expires = Facts.of(host()).expires();
        return new OwnLimit(host().traffic().accept(),
                origin != null && Objects.equals(origin.decided().expires(), expires) ? null : expires, false);
    }

    /** The same file with another entry. */
    public TrustFile with(AuthorizedKey other) {
        return new TrustFile(new TrustEntry(other, entry.source()), origin, founders, former);
    }

    /** The same for an entry that may have the host's new key. Comments about the former one would not count. */
    public TrustFile renewed(AuthorizedKey.Member other, OverlayAddresses ranges) {
        return new TrustFile(new TrustEntry(other, entry.source()), origin == null
                ? null
                : new FileOrigin(origin.by(), origin.byName(), origin.decided().renewed(other.key(), ranges),
                        origin.leftOut(), origin.anchor()),
                founders, former.after(entry.key(), other));
    }

    /** The same for an entry that a command has changed. The networks that it lacks now are withdrawn. */
    public TrustFile changed(AuthorizedKey.Member other, OverlayAddresses ranges) {
        TrustFile next = renewed(other, ranges);
        return new TrustFile(next.entry, next.origin, founders, former.withdrawing(entry.key(), other));
    }

    /** The networks that the operator has taken from the peer, also by an edit of a file of the daemon. */
    public List<Prefix> withdrawn() {
        Stream<Prefix> decided = origin == null
                ? Stream.empty()
                : origin.decided().prefixes().stream().filter(prefix -> !origin.leftOut().contains(prefix));
        return Stream.concat(former.withdrawn().stream(), decided)
                .filter(prefix -> !prefix.isDefaultRoute() && !entry.key().prefixes().contains(prefix)).distinct()
                .toList();
    }

    /** The key by which decisions name the peer. */
    public PublicKey key() {
        return keyOf(entry.key());
    }

    static PublicKey keyOf(AuthorizedKey peer) {
        return peer instanceof AuthorizedKey.Member member ? member.key() : Statement.Device.keyOf(peer.tunnelKey());
    }

    /** Null for a WireGuard device. */
    public AuthorizedKey.@Nullable Member member() {
        return entry.key() instanceof AuthorizedKey.Member member ? member : null;
    }

    /** The same for a file that is known to be that of a meshd host. */
    public AuthorizedKey.Member host() {
        return (AuthorizedKey.Member) entry.key();
    }
}
