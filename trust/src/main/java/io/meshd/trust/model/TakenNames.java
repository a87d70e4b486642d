package io.meshd.trust.model;

import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The names that the hosts of a mesh have. A new host gets a name that cannot be mistaken for another host: neither in
 * DNS, where a name also covers all names below it, nor in commands, which accept a name or the beginning of a peer_id.
 *
 * <p>This applies to hosts that come by invitation or introduction. The operator may give any name. Names are only
 * added. For one thread.
 */
public final class TakenNames {
    /** How many characters of the peer_id are appended to a name that another node already has. */
    private static final int SUFFIX_CHARACTERS = 6;
    /** Names that people and programs use for other things than a peer. */
    private static final Set<String> RESERVED = Set.of("localhost", "wpad", "all", "default", "self");
    private static final Pattern ADDRESS = Pattern.compile("[0-9]+(\\.[0-9]+)+");
    private static final Pattern NUMBERED = Pattern.compile("(.+)-[0-9]{1,4}");
    /** Stands for hosts whose key is unknown, and for WireGuard devices, which have no such key. */
    private static final PublicKey UNKNOWN = PublicKey.of(new byte[PublicKey.BYTES]);

    private final String domain;
    private final Map<String, Set<PublicKey>> owners = new HashMap<>();
    /** The names of each host as they were written. */
    private final Map<PublicKey, Set<String>> names = new HashMap<>();
    /** Parent domains of these names: for db.eu, this is eu. */
    private final Map<String, Set<PublicKey>> parentDomains = new HashMap<>();
    private final TreeSet<String> peerIds = new TreeSet<>();

    /**
     * Creates a list without names.
     *
     * @param domain the domain of the mesh, in which a name may also be written
     */
    public TakenNames(String domain) {
        this.domain = domain;
    }

    /**
     * The names of this host and its peers.
     *
     * @param name the name of this host
     */
    public static TakenNames of(String domain, String name, PublicKey self, Trust trust) {
        TakenNames taken = new TakenNames(domain);
        taken.add(name, self);
        trust.peers().forEach(peer -> taken.add(peer.name(), peer.key()));
        return taken;
    }

    /** Adds a name; the key is null for a device, or if it is unknown. */
    public void add(String name, @Nullable PublicKey key) {
        PublicKey owner = key == null ? UNKNOWN : key;
        String plain = plain(name);
        owners.computeIfAbsent(plain, _ -> new HashSet<>()).add(owner);
        names.computeIfAbsent(owner, _ -> new HashSet<>()).add(name);
        for (String end = parent(plain); end != null; end = parent(end)) {
            parentDomains.computeIfAbsent(end, _ -> new HashSet<>()).add(owner);
        }
        if (key != null) {
            peerIds.add(key.peerId());
        }
    }

    /** Returns the part after the first dot; null if there is none. */
    private static @Nullable String parent(String name) {
        int point = name.indexOf('.');
        return point < 0 ? null : name.substring(point + 1);
    }

    /** Returns the name without what makes no difference in DNS: the domain of the mesh, and empty labels. */
    private String plain(String name) {
        return DomainName.without(domain, name.replaceAll("\\.{2,}", "."));
    }

    private static boolean isOfAnother(@Nullable Set<PublicKey> keys, PublicKey key) {
        return keys != null && !(keys.size() == 1 && keys.contains(key));
    }

    /** Whether a host has this name, other than the one with this key. */
    public boolean isUsed(String name, PublicKey key) {
        return isOfAnother(owners.get(plain(name)), key);
    }

    /** Returns why the host with this key cannot have a name; null if it can, or has it already. */
    public @Nullable String conflict(String name, PublicKey key) {
        String plain = plain(name);
        Set<PublicKey> present = owners.get(plain);
        if (present != null && present.contains(key)) {
            return null;
        }
        if (present != null) {
            return "the name " + name + " is already used";
        }
        for (String end = parent(plain); end != null; end = parent(end)) {
            if (isOfAnother(owners.get(end), key)) {
                return "the name " + name + " belongs to " + end;
            }
        }
        if (isOfAnother(parentDomains.get(plain), key)) {
            return "the name " + name + " covers names of other hosts";
        }
        boolean isOther = RESERVED.contains(plain) || plain.equals(domain) || ADDRESS.matcher(plain).matches()
                || (PublicKey.ofPeerId(plain) != null && !plain.equals(key.peerId())) || isPeerId(plain, key);
        return isOther ? "the name " + name + " can mean something else" : null;
    }

    /** Whether commands would also accept this text as the beginning of another host's peer_id. */
    private boolean isPeerId(String text, PublicKey key) {
        String id = text.length() < Trust.PEER_ID_PREFIX_MIN ? null : peerIds.ceiling(text);
        if (id != null && id.equals(key.peerId())) {
            id = peerIds.higher(id);
        }
        return id != null && id.startsWith(text);
    }

    /**
     * Returns the wanted name if it is free, else a similar one with a number, such as {@code raspberrypi-2}.
     */
    public String numbered(String wanted, PublicKey key) {
        String name = withoutConflictingDots(wanted, key);
        if (isFree(name, key)) {
            return name;
        }
        Matcher earlier = NUMBERED.matcher(name);
        String stem = earlier.matches() && owners.containsKey(earlier.group(1)) ? earlier.group(1) : name;
        for (int i = 2;; i++) {
            String next = with(stem, "-" + i);
            if (isFree(next, key)) {
                return next;
            }
        }
    }

    /**
     * Returns the wanted name if it is free, else one with the beginning of the host's peer_id. So all members that
     * cannot use the wanted name choose the same one. Null if that is not free either.
     */
    public @Nullable String keyed(String wanted, PublicKey key) {
        String name = withoutConflictingDots(wanted, key);
        if (isFree(name, key)) {
            return name;
        }
        String longer = withKey(name, key);
        return isFree(longer, key) ? longer : null;
    }

    /** Returns a replacement name for a host whose present name also refers to another host. */
    public String other(String present, PublicKey key) {
        String name = plain(present).replace('.', '-');
        return owners.containsKey(name) ? withKey(name, key) : name;
    }

    private boolean isFree(String name, PublicKey key) {
        return conflict(name, key) == null;
    }

    /** Returns the wanted name as the host with this key would have it. It may be taken. */
    public String chosen(String wanted, PublicKey key) {
        String fit = NodeName.fit(wanted);
        return names.getOrDefault(key, Set.of()).contains(fit) ? fit : plain(fit);
    }

    /**
     * Returns the {@link #chosen} name. If no other host has that name but it still has a {@link #conflict}, for
     * example with a name above or below it, its dots become hyphens.
     */
    private String withoutConflictingDots(String wanted, PublicKey key) {
        String name = chosen(wanted, key);
        return !isUsed(name, key) && conflict(name, key) != null ? name.replace('.', '-') : name;
    }

    /** The name with the beginning of the host's peer_id. */
    public static String withKey(String name, PublicKey key) {
        return with(name, "-" + key.peerId().substring(0, SUFFIX_CHARACTERS));
    }

    private static String with(String name, String suffix) {
        return name.substring(0, Math.min(name.length(), NodeName.LENGTH_MAX - suffix.length())) + suffix;
    }
}
