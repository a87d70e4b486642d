package io.meshd.operator.cli.trust;

import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.Overview;
import io.meshd.control.PeersReport;
import io.meshd.control.RoutesReport;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.control.plan.Devices;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustedPeer;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.Warning;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What the members must know so that a device and all of them reach each other. */
final class DeviceReach {
    /** The daemon reads trust files within a second, and then changes the firewall. */
    private static final int LOOKS = 8;
    private static final long LOOK_MILLIS = 250;

    private DeviceReach() {}

    /** The prefixes that other members have or claim, as far as the running daemon knows. */
    static List<Prefix> taken(Invocation invocation) throws CommandException, IOException {
        List<String> taken = new ArrayList<>();
        try {
            invocation.daemon().ask(ControlRequest.Simple.ROUTES, RoutesReport.class).routes()
                    .forEach(route -> taken.add(route.prefix()));
            Overview overview = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).overview();
            if (overview != null) {
                overview.offers().forEach(offer -> taken.addAll(offer.prefixes()));
            }
        } catch (NotRunningException | ControlException _) {
            // Trust files have the others.
        }
        return taken.stream().map(text -> Prefix.parse(text).orThrow()).toList();
    }

    /** Refuses a device with these prefixes if this node would claim too many. */
    static void requireRoom(ComparedSetup node, String name, Collection<Prefix> prefixes) throws CommandException {
        if (Devices.claims(node, prefixes).size() > NodeRecord.PREFIXES_MAX) {
            throw CommandException.failed("this host can claim at most " + NodeRecord.PREFIXES_MAX
                    + " prefixes, so other hosts would not reach " + name
                    + ": add it on another host, or give it addresses "
                    + "in node.prefixes");
        }
    }

    /** Tells the operator what to run on other members; nothing if they accept the device's addresses already. */
    static void tell(Invocation invocation, ComparedSetup node, TrustedPeer device, Collection<Prefix> known)
            throws CommandException, IOException {
        OverlayAddresses ranges = node.config().tun().deriveFrom();
        List<Prefix> claimed = Devices.claimed(node.trust(), ranges, device);
        if (known.containsAll(claimed)) {
            return;
        }
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        if (isAlone(administrators, node.trust().peers())) {
            return;
        }

        invocation.note(administrators != null && administrators.includesThisHost()
                ? "all hosts that follow this administrator accept " + device.name()
                : "for the other hosts to reach " + device.name() + ", run on an administrator of the mesh, or else on "
                        + "each host: meshd approve " + node.config().node().name()

                        // Other offers of this host may have been turned down.
                        + claimed.stream().filter(prefix -> !known.contains(prefix))
                                .map(prefix -> " --prefix " + prefix).collect(Collectors.joining()));
    }

    /** What a device reaches through this host without any other host, in words. */
    static String here(ComparedSetup node, AuthorizedKey.Stock device) {
        List<String> places = new ArrayList<>(List.of("this host"));
        if (device.forwarded()) {
            node.trust().peers().stream()
                    .filter(peer -> Devices.isForwarded(peer) && !peer.tunnelKey().equals(device.tunnelKey()))
                    .findAny().ifPresent(_ -> places.add("its other devices"));
        }
        node.config().gateway().forward().stream()
                .map(network -> network.isDefaultRoute() ? "the internet" : "the network " + network).distinct()
                .forEach(places::add);
        return Texts.list(places);
    }

    /** Whether the running daemon knows no host that could approve anything. Its first invitation makes it administrator. */
    static boolean isAlone(@Nullable AdministratorsReport administrators, Collection<TrustedPeer> peers) {
        return administrators != null && administrators.administrators().isEmpty()
                && peers.stream().noneMatch(peer -> peer.entry() instanceof AuthorizedKey.Member);
    }

    /** Waits until the running daemon has followed, and repeats what it could not change on this host. */
    static void warnOfObstacles(Invocation invocation, TrustedPeer device)
            throws CommandException, IOException, InterruptedException {
        try {
            for (int left = LOOKS; left > 0 && !isKnown(invocation, device.name()); left--) {
                TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            }
            TimeUnit.MILLISECONDS.sleep(2 * LOOK_MILLIS);
            invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class)
                    .warnings(Warning.Kind.NOT_FORWARDED, Warning.Kind.FORWARD_DROPPED).forEach(invocation::warn);
        } catch (NotRunningException _) {
            // The daemon changes the host when it starts.
        } catch (ControlException e) {
            invocation.warn(String.valueOf(e.getMessage()));
        }
    }

    private static boolean isKnown(Invocation invocation, String name)
            throws CommandException, ControlException, IOException {
        return invocation.daemon().ask(ControlRequest.Simple.PEERS, PeersReport.class).peers().stream()
                .anyMatch(peer -> peer.name().equals(name));
    }
}
