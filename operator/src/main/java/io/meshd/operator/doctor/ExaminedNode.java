package io.meshd.operator.doctor;

import io.meshd.config.Config;
import io.meshd.config.Origin;
import io.meshd.config.Setting;
import io.meshd.config.files.Home;
import io.meshd.control.StatusReport;
import io.meshd.control.plan.Devices;
import io.meshd.control.services.AppReport;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.status.HostMode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The node that {@code doctor} checks.
 *
 * @param host    its host
 * @param home    the paths of its files
 * @param file    its configuration file, which need not exist
 * @param config  its configuration
 * @param key     its public key; null if there is none or it cannot be read
 * @param peers   the peers that it trusts
 * @param running the status of its daemon; null if none answers
 * @param addresses where its daemon reaches other members directly, by their names
 * @param now     the current time
 */
record ExaminedNode(HostView host, Home home, Path file, Config config, @Nullable PublicKey key,
        List<TrustedPeer> peers,
        @Nullable StatusReport running, Map<String, Set<IpAddress>> addresses, Instant now) {
    ExaminedNode {
        peers = List.copyOf(peers);
        addresses = Map.copyOf(addresses);
    }

    /** Returns where the operator can change a setting, such as "tun.mtu in /etc/meshd/meshd.toml:7". */
    String place(String setting) {
        Origin origin = config.settings().stream().filter(one -> one.key().equals(setting)).map(Setting::origin)
                .findFirst().orElse(new Origin.Default());
        return setting + " in " + (origin instanceof Origin.File(Path at, int line) ? at + ":" + line : file);
    }

    /** The command that restarts its daemon, or starts it. */
    String restart() {
        StartCommands service = new StartCommands(host, home);
        return running == null ? service.start() : service.restart(running.daemon().pid());
    }

    /** The name of the mesh interface. */
    String device() {
        return running == null || running.node().interfaceName() == null
                ? config.tun().name()
                : running.node().interfaceName();
    }

    /** Null unless the daemon runs and uses the WireGuard app. */
    @Nullable
    AppReport app() {
        StatusReport.Userspace userspace = running == null ? null : running.node().userspace();
        return userspace == null ? null : userspace.wireguardApp();
    }

    boolean isInUserspace() {
        return mode().hasProxy();
    }

    /** Whether packets of the mesh use an interface of this host. */
    boolean hasInterface() {
        return mode().hasInterface();
    }

    private HostMode mode() {
        return running == null
                ? config.tun().mode()
                : HostMode.of(running.node().interfaceName() != null, running.node().userspace() != null);
    }

    int port() {
        return running == null ? config.node().listenPort() : running.node().listenPort();
    }

    /** The prefixes of this node that can contain other hosts. */
    List<Prefix> widePrefixes() {
        return config.configuredPrefixes().stream()
                .filter(prefix -> prefix.length() < prefix.address().bits() && !prefix.isDefaultRoute()).toList();
    }

    /**
     * The prefixes for which this host must forward packets: its own networks, and the prefixes of WireGuard devices.
     */
    List<Prefix> passedOn() {
        return Stream.concat(widePrefixes().stream(), peers.stream().filter(TrustedPeer::isStock)
                .flatMap(peer -> peer.prefixes().stream())).filter(prefix -> !prefix.isDefaultRoute()).distinct()
                .toList();
    }

    /**
     * Whether the daemon makes this host forward packets to a network or device. Without a daemon, there is nothing to
     * check yet.
     */
    boolean isKeptByDaemon(Prefix prefix) {
        return config.gateway().forward().contains(prefix)
                || peers.stream().anyMatch(peer -> Devices.isForwarded(peer) && peer.prefixes().contains(prefix));
    }

    /** The command that makes the daemon forward packets to these networks. */
    static String claim(List<Prefix> networks) {
        return "meshd claim " + networks.stream().map(Prefix::toString).collect(Collectors.joining(" "));
    }

    /** Whether this prefix belongs to a WireGuard device and not to a network of this host. */
    boolean isOfDevice(Prefix prefix) {
        return !widePrefixes().contains(prefix);
    }

    /** Whether a peer owns the default route of a family. */
    boolean hasDefaultOverMesh(boolean isV6) {
        return peers.stream().flatMap(peer -> peer.prefixes().stream())
                .anyMatch(prefix -> prefix.isDefaultRoute() && prefix.address().isV6() == isV6);
    }
}
