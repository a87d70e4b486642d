package io.meshd.netio.dns;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The names and addresses of the hosts in a mesh at one moment, with the names that this host uses. Immutable. */
public final class MeshZone {
    private final String domain;
    private final Host self;
    /** By the part of the name before the domain. */
    private final Map<String, Host> hosts = new HashMap<>();
    /** Parent domains of these names: for the peer db.eu, this is eu. */
    private final Set<String> ends = new HashSet<>();
    private final Map<IpAddress, String> names = new HashMap<>();
    private final List<Prefix> ranges;
    private final Set<String> aliases = new HashSet<>();
    private final ForwardedDomains forwarded;

    /**
     * A host of the mesh.
     *
     * @param name      its name on this host
     * @param addresses its own in the mesh
     */
    public record Host(String name, List<IpAddress> addresses) {
        public Host {
            addresses = List.copyOf(addresses);
        }
    }

    /**
     * The content of the zone for a name.
     *
     * @param zone      the part of the name for which this zone is responsible
     * @param exists    whether the name exists, perhaps without any record
     * @param addresses of the host with this name
     * @param host      the name that belongs to an address, for reverse lookups; else null
     */
    record Entry(String zone, boolean exists, List<IpAddress> addresses, @Nullable String host) {}

    /**
     * Creates a zone.
     *
     * @param domain the common domain of all names, in lower case
     * @param self   this host
     * @param peers  the others, each with a different name; a peer with the name of this host gets the name, as in all
     *               commands
     * @param ranges the address ranges for which only this zone has names
     */
    public MeshZone(String domain, Host self, List<Host> peers, List<Prefix> ranges) {
        this(domain, self, peers, ranges, List.of(), ForwardedDomains.NONE);
    }

    /** The same with further names for hosts or addresses, which come before those of hosts, and with other domains. */
    public MeshZone(String domain, Host self, List<Host> peers, List<Prefix> ranges, List<Host> aliases,
            ForwardedDomains forwarded) {
        this.forwarded = forwarded;
        this.domain = domain;
        this.self = self;
        this.ranges = ranges.stream().filter(range -> !range.isDefaultRoute()).distinct().toList();
        aliases.forEach(alias -> {
            this.aliases.add(alias.name());
            add(alias, List.of());
        });
        Stream.concat(peers.stream(), Stream.of(self)).filter(host -> !isTaken(host.name()))
                .forEach(host -> add(host, host.addresses()));
    }

    /** Whether a name is an alias or below one. Hosts choose their names, and must not get the visitors of a service. */
    private boolean isTaken(@Nullable String name) {
        return name != null && (aliases.contains(name) || isTaken(parent(name)));
    }

    /** {@code own} are the addresses whose reverse lookups give this name. */
    private void add(Host host, List<IpAddress> own) {
        // Names of nodes may contain adjacent dots or end with one, which DNS does not allow.
        boolean isName = !host.name().endsWith(".") && !host.name().contains("..");
        if (!isName || hosts.putIfAbsent(host.name(), host) != null) {
            return;
        }
        for (String end = parent(host.name()); end != null; end = parent(end)) {
            ends.add(end);
        }
        own.forEach(address -> names.putIfAbsent(address, host.name() + "." + domain));
    }

    /** Returns the part after the first dot; null if there is none. */
    static @Nullable String parent(String name) {
        int point = name.indexOf('.');
        return point < 0 ? null : name.substring(point + 1);
    }

    /** The common domain of all names. */
    public String domain() {
        return domain;
    }

    /** All hosts by name, and then the aliases, because the first line of a hosts file names an address. */
    public List<Host> hosts() {
        return hosts.values().stream()
                .sorted(Comparator.comparing((Host host) -> aliases.contains(host.name())).thenComparing(Host::name))
                .toList();
    }

    public ForwardedDomains forwarded() {
        return forwarded;
    }

    /** This host. */
    public Host self() {
        return self;
    }

    /**
     * Returns the domains that the daemon answers: that of the mesh, those of its address ranges, and forwarded ones.
     */
    public List<String> domains() {
        List<String> domains = new ArrayList<>(List.of(domain));
        ranges.stream().map(ReverseName::zone).filter(zone -> zone != null).forEach(domains::add);
        domains.addAll(forwarded.servers().keySet());
        return domains;
    }

    /** The addresses of a name; null if it does not belong to the mesh. A name without dots needs no domain. */
    public @Nullable List<IpAddress> addresses(String name) {
        Entry entry = find(!name.contains(".") && hosts.containsKey(name) ? name + "." + domain : name);
        return entry == null ? null : entry.addresses();
    }

    /** Finds a name, regardless of case and without a final dot; null if it does not belong to the mesh. */
    @Nullable
    Entry find(String name) {
        String small = name.toLowerCase(Locale.ROOT);
        if (small.equals(domain)) {
            return new Entry(domain, true, List.of(), null);
        }
        if (!small.endsWith("." + domain)) {
            return reverse(small);
        }
        String relative = small.substring(0, small.length() - domain.length() - 1);
        if (!hosts.containsKey(relative) && ends.contains(relative)) {
            return new Entry(domain, true, List.of(), null);
        }
        for (String part = relative; part != null; part = parent(part)) {
            Host host = hosts.get(part);
            if (host != null) {
                return new Entry(domain, true, host.addresses(), null);
            }
        }
        return new Entry(domain, false, List.of(), null);
    }

    private @Nullable Entry reverse(String name) {
        ReverseName asked = ReverseName.parse(name);
        if (asked == null) {
            return null;
        }
        Prefix part = asked.part();
        String host = asked.isAddress() ? names.get(part.address()) : null;
        for (Prefix range : ranges) {
            if (range.length() <= part.length() && range.contains(part.address())) {
                return new Entry(asked.zone(range.length()), host != null || asked.isIncomplete(), List.of(), host);
            }
        }
        return host == null ? null : new Entry(name, true, List.of(), host);
    }
}
