package io.meshd.config;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.trust.TrustFile;
import io.meshd.trust.model.TakenNames;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds trusted peers whose names also mean other hosts. Earlier versions admitted such peers, and operators can give
 * any name.
 *
 * <p>A name belongs to the host that has it, with all names below it. So a peer that came by an invitation or an
 * introduction has another name in DNS. A name that the operator wrote means the peer that the operator gave it to.
 */
public final class NameConflicts {
    private NameConflicts() {}

    /**
     * One conflict.
     *
     * @param peer    the name of the peer in the trust files
     * @param instead its name in DNS; null if it keeps the name
     * @param text    a warning for the operator
     */
    public record Conflict(String peer, @Nullable String instead, String text) {}

    /**
     * Finds all conflicts.
     *
     * @param domain the domain of the mesh
     * @param own    the name of this host
     */
    public static List<Conflict> find(String domain, String own, PublicKey self, Trust trust) {
        List<Conflict> conflicts = new ArrayList<>();
        TakenNames taken = null;
        for (TrustedPeer peer : trust.peers()) {
            String name = peer.name();
            PublicKey key = peer.key();
            String owner = owner(name, own, trust);
            if (owner != null && key != null && isAdmitted(peer.source())) {
                taken = taken == null ? TakenNames.of(domain, own, self, trust) : taken;
                String instead = taken.other(name, key);
                conflicts.add(new Conflict(name, instead, name + "." + domain + " means "
                        + (owner.equals(own) ? "this host" : "the peer " + owner) + ", not the peer " + name
                        + ", which is " + instead + "." + domain + " here: "
                        + (peer.source().endsWith(TrustDirectory.SUFFIX)
                                ? "rename " + peer.source() + " to " + instead + TrustDirectory.SUFFIX
                                : "change its name in " + peer.source())));
            } else if (name.equals(own)) {
                conflicts.add(new Conflict(name, null, name + "." + domain + " means the peer " + name
                        + ", not this host, which has the same name: set another node.name"));
            }
        }
        return conflicts;
    }

    /** Returns the host to which a name belongs, if that is not the peer with this name; else null. */
    private static @Nullable String owner(String name, String own, Trust trust) {
        if (name.equals(own)) {
            return own;
        }
        for (int point = name.indexOf('.'); point >= 0; point = name.indexOf('.', point + 1)) {
            String end = name.substring(point + 1);
            if (end.equals(own) || trust.peer(end) != null) {
                return end;
            }
        }
        return null;
    }

    /** Whether the daemon wrote this entry, for a guest, an administrator or a newcomer of an open node. */
    public static boolean isAdmitted(String source) {
        Path file = Path.of(source);
        if (!source.endsWith(TrustDirectory.SUFFIX)) {
            // An entry of the configuration has a line number.
            return Files.isRegularFile(file);
        }
        TrustFile read = TrustDirectory.read(file).comments();
        return read != null && read.origin() != null && !(read.entry().key() instanceof AuthorizedKey.Member member
                && member.introducer());
    }
}
