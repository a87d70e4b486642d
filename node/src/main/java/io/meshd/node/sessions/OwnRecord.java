package io.meshd.node.sessions;

import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.node.HostState;
import io.meshd.node.NodeSettings;
import io.meshd.protocol.Capability;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.services.Advertisement;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The signed record of this node, made of its settings and endpoints. Node thread. */
public final class OwnRecord {
    private final Identity identity;
    private final long epoch;
    private NodeSettings settings;
    private List<InetSocketAddress> endpoints = List.of();
    private Set<Prefix> lost = Set.of();
    private int kernelPort;
    private @Nullable InetSocketAddress kernelMapped;
    private Advertisement advertised = Advertisement.NONE;
    private NodeRecord current;

    public OwnRecord(Identity identity, long epoch, NodeSettings settings) {
        this.identity = identity;
        this.epoch = epoch;
        this.settings = settings;
        this.current = sign(0);
    }

    public NodeSettings settings() {
        return settings;
    }

    public List<InetSocketAddress> endpoints() {
        return endpoints;
    }

    public NodeRecord current() {
        return current;
    }

    public void settings(NodeSettings newSettings) {
        settings = newSettings;
    }

    public void endpoints(List<InetSocketAddress> newEndpoints) {
        endpoints = List.copyOf(newEndpoints);
    }

    /** Returns whether the record has changed. */
    public boolean follow(HostState host) {
        List<Prefix> before = claims();
        lost = host.lostNetworks();
        boolean isNews = !claims().equals(before) || host.kernel().port() != kernelPort
                || !Objects.equals(host.kernel().mapped(), kernelMapped) || !host.services().equals(advertised);
        kernelPort = host.kernel().port();
        kernelMapped = host.kernel().mapped();
        advertised = host.services();
        return isNews;
    }

    private List<Prefix> claims() {
        return settings.prefixes().stream().filter(prefix -> !lost.contains(prefix)).toList();
    }

    /** Signs a new record with the present values. It replaces the current one. */
    public NodeRecord renew() {
        current = sign(current.sequence() + 1);
        return current;
    }

    private NodeRecord sign(long sequence) {
        return NodeRecord.sign(identity, epoch, sequence, settings.name(), settings.networkId(),
                settings.capabilities() | Capability.CHAINS_KEYS | Capability.ROUTES_SIGNALS,
                settings.mtu(), claims(), endpoints,
                advertised.after(RecordExtension.with(
                        RecordExtension.of(settings.relay().streamPlace(endpoints), kernelPort, kernelMapped),
                        settings.release(), settings.platform())));
    }

    /** Returns whether a record is of this mesh and of this node's major version. */
    public boolean isCompatible(NodeRecord record) {
        return record.networkId().equals(settings.networkId()) && record.versionMajor() == current.versionMajor();
    }
}
