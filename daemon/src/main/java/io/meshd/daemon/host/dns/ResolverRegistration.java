package io.meshd.daemon.host.dns;

import io.meshd.identity.IpAddress;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.netio.host.HostProgram;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the programs of this host find the names of the mesh. Other names are looked up as before.
 *
 * <p>Systemd-resolved sends queries for a domain to the daemon. This setting belongs to the mesh's interface and
 * disappears with it, however the daemon ends. Other resolvers cannot be told so while they run, or forget it, so the
 * names are in the hosts file there. A name server in /etc/resolv.conf would be asked for all names, also by containers
 * that cannot reach it. A part of {@link MeshNames}.
 */
public final class ResolverRegistration {
    /** Where resolvconf and openresolv keep records. */
    private static final List<Path> RECORDS = List.of(Path.of("/run/resolvconf/interface"),
            Path.of("/run/resolvconf/interfaces"));

    private final Supplier<ResolverProgram> resolver;
    private final BiFunction<List<String>, String, String> run;
    private final HostsEntries hosts;
    private boolean usesHostsFile;
    private @Nullable Registration registered;
    /** Whether systemd-resolved was told anything, of which a part may still hold. */
    private boolean isConfigured;

    /**
     * The settings for the resolver.
     *
     * @param device  name of the mesh's interface
     * @param index   its number
     * @param servers where the daemon answers; empty when it does not
     * @param isAt53  whether it also answers at port 53 of these addresses
     * @param domains for which programs must ask the daemon
     */
    record Registration(String device, int index, List<InetSocketAddress> servers, boolean isAt53,
            List<String> domains) {
        Registration {
            servers = List.copyOf(servers);
            domains = List.copyOf(domains);
        }
    }

    /** {@code run} runs a program as {@link HostProgram#run} does. */
    public ResolverRegistration(Supplier<ResolverProgram> resolver, BiFunction<List<String>, String, String> run,
            HostsEntries hosts) {
        this.resolver = resolver;
        this.run = run;
        this.hosts = hosts;
    }

    /**
     * Registers these settings, unless they are registered. Returns the problem in one line; empty if programs find the
     * names.
     *
     * @param entries lines for the hosts file
     */
    String want(long nowNanos, Registration wanted, List<String> entries) {
        removeOlderRecord("lo." + wanted.device());
        String problem = resolver.get() == ResolverProgram.RESOLVED ? register(wanted) : "not asked";
        usesHostsFile = !problem.isEmpty();
        return hosts.want(nowNanos, wanted.device(), problem.isEmpty() ? List.of() : entries);
    }

    /** Whether this network namespace has neither a resolver nor a hosts file of its own. */
    boolean isUnregistered() {
        return usesHostsFile && hosts.isShared();
    }

    /** Whether systemd-resolved has accepted the settings. */
    boolean asksDaemon() {
        return !usesHostsFile;
    }

    /** Older versions leave a record when they are killed, and all names are then looked up at the mesh's address. */
    private void removeOlderRecord(String record) {
        if (RECORDS.stream().anyMatch(folder -> Files.exists(folder.resolve(record)))) {
            String _ = run.apply(List.of("resolvconf", "-d", record), "");
        }
    }

    /** Has systemd-resolved ask the daemon. Returns the problem; empty if there is none. */
    private String register(Registration wanted) {
        if (wanted.equals(registered)) {
            return "";
        }
        String problem = wanted.servers().isEmpty() ? revert(wanted) : configure(wanted);
        registered = problem.isEmpty() ? wanted : null;
        return problem;
    }

    /** Makes the next {@link #want} register again, because another program may have changed the settings. */
    void forget() {
        registered = null;
    }

    /** Removes what does not disappear with the interface. */
    void end() {
        hosts.end();
        registered = null;
    }

    private String configure(Registration wanted) {
        isConfigured = true;
        // With a tilde, a domain only selects the server for queries (resolvectl(1)). The server comes last: without
        // domains it would be asked for all names.
        String problem = resolvectl("domain", wanted, wanted.domains().stream().map(domain -> "~" + domain));
        if (!problem.isEmpty()) {
            return problem;
        }
        // The host may demand these of its other servers. Earlier versions do not know all of these settings.
        for (String setting : List.of("default-route", "dnssec", "dnsovertls")) {
            String _ = resolvectl(setting, wanted, Stream.of("no"));
        }
        problem = resolvectl("dns", wanted, wanted.servers().stream().map(ResolverRegistration::withPort));
        // Versions before 246 know no ports.
        return problem.isEmpty() || !wanted.isAt53()
                ? problem
                : resolvectl("dns", wanted, wanted.servers().stream().map(server -> IpAddress.of(server.getAddress())
                        .toString()));
    }

    private static String withPort(InetSocketAddress server) {
        IpAddress address = IpAddress.of(server.getAddress());
        return server.getPort() == DnsServer.PORT
                ? address.toString()
                : (address.isV6() ? "[" + address + "]" : address) + ":" + server.getPort();
    }

    private String revert(Registration wanted) {
        // Only after a registration, so that the operator's own settings stay.
        String problem = isConfigured ? resolvectl("revert", wanted, Stream.empty()) : "";
        isConfigured &= !problem.isEmpty();
        return problem;
    }

    private String resolvectl(String verb, Registration wanted, Stream<String> values) {
        List<String> command = new ArrayList<>(List.of("resolvectl", verb, Integer.toString(wanted.index())));
        values.forEach(command::add);
        return run.apply(command, "");
    }

    /** Whether the unit for the hosts file has yet to write the names. */
    boolean awaitsUnit() {
        return hosts.awaitsUnit();
    }
}
