package io.meshd.daemon.members;

import io.meshd.control.ControlException;
import io.meshd.control.PeersReport;
import io.meshd.control.members.MembersReport;
import io.meshd.control.members.MembersReport.Answer;
import io.meshd.control.members.MembersReport.Kind;
import io.meshd.control.members.MembersReport.Member;
import io.meshd.control.members.MembersReport.MemberHealth;
import io.meshd.control.members.MembersReport.State;
import io.meshd.control.plan.Devices;
import io.meshd.control.policy.PolicyReport;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Expiry;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NaturalOrder;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Health;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.PathClass;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.RecordExtension.Release;
import io.meshd.protocol.status.Platform;
import io.meshd.trust.policy.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Joins the decisions, the node's peers and the members' answers into one list. An instance serves one command. */
public final class MemberList {

    /** A session ends after this time without a handshake (WireGuard paper section 6.2). */
    private static final int DEVICE_SILENT_SECONDS = 180;

    /** One peer, as the node sees it and as {@code meshd peers} reports it. */
    public record Peer(NeighbourView view, PeersReport.Peer report) {}

    /** A row before its state is known. {@code key} is null for a device that is no member. */
    private record Entry(PolicyReport.Member facts, @Nullable PublicKey key, @Nullable Peer peer, boolean isMember,
            boolean hasEnded) {

        Kind kind() {
            return Kind.valueOf(facts.kind().toUpperCase(Locale.ROOT));
        }
    }

    private final Snapshot snapshot;
    private final PublicKey self;
    private final Set<PublicKey> administrators;
    private final Instant now;
    private final List<Entry> entries = new ArrayList<>();
    private final Map<PublicKey, Entry> hosts = new HashMap<>();

    private @Nullable Map<PublicKey, HealthPoll.Answer> answers;

    /** {@code policy} is null while this host lacks the decisions. */
    public MemberList(Snapshot snapshot, @Nullable PolicyReport policy, List<Peer> peers, Set<PublicKey> administrators,
            Instant now) {
        this.snapshot = snapshot;
        this.self = snapshot.identity().publicKey();
        this.administrators = administrators;
        this.now = now;
        Map<TunnelKey, Peer> left = new HashMap<>();
        peers.forEach(peer -> left.put(peer.view.grant().tunnelKey(), peer));
        if (policy != null) {
            policy.members().forEach(member -> add(member, left, false));
            policy.ended().forEach(member -> add(member, left, true));
        }
        left.values().forEach(this::addOther);
        if (!hosts.containsKey(self)) {
            add(new Entry(new PolicyReport.Member(snapshot.config().node().name(), "host",
                    snapshot.overlays().stream().map(overlay -> overlay.address().toString()).toList(), List.of(),
                    List.of(), null, false, null), self, null, false, false));
        }
    }

    private void add(PolicyReport.Member member, Map<TunnelKey, Peer> peers, boolean hasEnded) {
        PublicKey key = Objects.requireNonNull(PublicKey.ofPeerId(Objects.requireNonNull(member.key())));
        Peer peer = switch (member.kind()) {
            case "host" -> peers.remove(key.tunnelKey());
            case "device" -> peers.remove(TunnelKey.of(key.bytes()));
            default -> null;
        };
        // The rules of an invitation that has ended wait for the next one, and there is no such host.
        if (!hasEnded || !member.kind().equals("invited")) {
            add(new Entry(member, key, peer, true, hasEnded));
        }
    }

    private void addOther(Peer peer) {
        TunnelKey key = peer.view.grant().tunnelKey();
        TrustedPeer trusted = snapshot.trust().peer(key);
        Expiry expiry = trusted == null ? null : trusted.expires();
        List<IpAddress> addresses = snapshot.addressesOf(key);
        List<String> networks = peer.view.grant().prefixes().stream()
                .filter(prefix -> !prefix.isDefaultRoute() && !prefix.equals(Prefix.host(prefix.address()))
                        && !Devices.isAccepted(snapshot.config().tun().deriveFrom(), prefix))
                .map(Prefix::toString).toList();
        add(new Entry(new PolicyReport.Member(peer.report.name(), peer.view.grant().isStock() ? "device" : "host",
                addresses.isEmpty() ? peer.report.addresses() : addresses.stream().map(IpAddress::toString).toList(),
                networks, List.of(), expiry == null ? null : expiry.moment(), peer.view.grant().isEphemeral(), null),
                peer.view.grant().key(), peer, false, false));
    }

    private void add(Entry entry) {
        entries.add(entry);
        if (entry.kind() == Kind.HOST) {
            hosts.put(Objects.requireNonNull(entry.key), entry);
        }
    }

    /** On an administrator, asks the members that can answer, and waits for them. */
    public void ask(HealthService health) throws ControlException, InterruptedException {
        if (administrators.contains(self)) {
            answers = health.ask(askable());
        }
    }

    List<PublicKey> askable() {
        return hosts.values().stream().filter(host -> host.isMember && !self.equals(host.key) && unasked(host) == null)
                .map(host -> Objects.requireNonNull(host.key)).toList();
    }

    void answered(Map<PublicKey, HealthPoll.Answer> all) {
        answers = all;
    }

    /** Why a host is not asked; null if it is. */
    private @Nullable Answer unasked(Entry host) {
        NodeRecord record = host.peer == null ? null : host.peer.view.record();
        if (state(host) != State.ONLINE) {
            return Answer.OFFLINE;
        }
        return record != null && (record.capabilities() & Capability.HEALTH) == 0 ? Answer.EARLIER_VERSION : null;
    }

    public MembersReport report() {
        Comparator<Member> order = Comparator
                .comparing((Member one) -> Objects.requireNonNullElse(one.via(), one.name()), NaturalOrder.INSTANCE)
                .thenComparing(one -> one.via() != null).thenComparing(Member::name, NaturalOrder.INSTANCE);
        return new MembersReport(administrators.contains(self),
                entries.stream().map(this::member).sorted(order).toList());
    }

    private Member member(Entry entry) {
        PolicyReport.Member facts = entry.facts;
        boolean isHost = entry.kind() == Kind.HOST;
        boolean isSelf = isHost && self.equals(entry.key);
        PeersReport.Peer peer = entry.peer == null ? null : entry.peer.report;
        NodeRecord record = entry.peer == null ? null : entry.peer.view.record();
        Release own = snapshot.node().settings().release();
        Release release = isSelf ? own : record == null ? Release.UNTOLD : RecordExtension.release(record);
        Platform platform = isSelf ? snapshot.node().settings().platform() : RecordExtension.platform(record);
        Entry home = home(entry);
        State state = state(entry);
        return new Member(facts.name(), entry.kind(), peer == null ? null : peer.name(),
                home == null ? null : home.facts.name(), entry.isMember, isSelf,
                isHost && administrators.contains(entry.key), facts.ephemeral(), facts.addresses(), facts.networks(),
                facts.groups(), facts.expires(), platform.text().isEmpty() ? null : platform.text(), version(release),
                release == null || release.isOlderThan(own), state,
                peer == null || state != State.ONLINE || peer.path().pathClass() == PathClass.NONE ? null : peer.path(),
                isSelf ? now : lastSeen(entry), isHost ? health(entry, platform) : null);
    }

    private static @Nullable String version(@Nullable Release release) {
        return release == null ? "0.2.0 or earlier" : release.equals(Release.UNTOLD) ? null : release.toString();
    }

    /** The host of a device; null for all else. */
    private @Nullable Entry home(Entry entry) {
        if (entry.kind() != Kind.DEVICE) {
            return null;
        }
        Statement.Device device = entry.key == null ? null : snapshot.policy().policy().device(entry.key);
        return device != null ? hosts.get(device.home()) : entry.peer != null ? hosts.get(self) : null;
    }

    private State state(Entry entry) {
        if (entry.hasEnded) {
            return State.EXPIRED;
        }
        if (entry.peer != null) {
            MemberState state = entry.peer.view.state();
            return state == MemberState.ALIVE || state == MemberState.SUSPECT ? State.ONLINE : State.OFFLINE;
        }
        if (entry.kind() == Kind.HOST) {
            return self.equals(entry.key) ? State.ONLINE : State.UNKNOWN;
        }
        Entry home = home(entry);
        Health told = told(home);
        Health.Device heard = heard(entry, told);
        if (heard != null) {
            return heard.silentSeconds() < DEVICE_SILENT_SECONDS ? State.ONLINE : State.OFFLINE;
        }
        boolean isMissed = told != null && told.devices().size() < Health.DEVICES_MAX;
        return isMissed || (home != null && state(home) == State.OFFLINE) ? State.OFFLINE : State.UNKNOWN;
    }

    private @Nullable Instant lastSeen(Entry entry) {
        if (answers != null && entry.kind() == Kind.HOST && answers.containsKey(entry.key)) {
            return now;
        }
        Health.Device heard = heard(entry, told(home(entry)));
        return entry.peer != null
                ? entry.peer.report.lastSeen()
                : heard == null ? null : now.minusSeconds(heard.silentSeconds());
    }

    private @Nullable Health told(@Nullable Entry host) {
        HealthPoll.Answer answer = answers == null || host == null ? null : answers.get(host.key);
        return answer == null || answer.health().outcome() != Health.Outcome.TOLD ? null : answer.health();
    }

    /** Only its own host can speak for a device. */
    private static Health.@Nullable Device heard(Entry device, @Nullable Health ofHome) {
        return ofHome == null || device.key == null
                ? null
                : Stream.of(OwnHealth.id(TunnelKey.of(device.key.bytes())))
                        .flatMap(id -> ofHome.devices().stream().filter(one -> one.id() == id)).findFirst()
                        .orElse(null);
    }

    private @Nullable MemberHealth health(Entry host, Platform platform) {
        if (answers == null || !host.isMember || host.hasEnded) {
            return null;
        }
        HealthPoll.Answer answer = answers.get(host.key);
        return answer == null
                ? new MemberHealth(Objects.requireNonNullElse(unasked(host), Answer.NO_ANSWER), List.of())
                : HealthTexts.of(answer,
                        platform.os() == Platform.Os.LINUX && !platform.isInUserspace() ? "sudo meshd" : "meshd");
    }
}
