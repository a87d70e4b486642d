package io.meshd.daemon.wake;

import io.meshd.config.ServicesConfig;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.host.WakeOnLan;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.protocol.Frame.WakeTold.Outcome;
import io.meshd.protocol.services.WakeTarget;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** This host's LANs: where it can be woken, and where it can wake others. One thread at a time. */
final class WakeLinks {

    private static final int DISCARD_PORT = 9;
    private static final int LENGTH_MAX = 30;

    private List<HostAddress> addresses = List.of();
    private List<Gateway> routers = List.of();
    private @Nullable Way last;

    /** How to wake this host, with the most promising of its cards. */
    record Way(WakeTarget target, WakeOnLan.Card card) {}

    void attached(List<HostAddress> all, List<Gateway> gateways) {
        routers = gateways;
        addresses = all.stream()
                .filter(one -> one.address().address() instanceof Inet4Address && one.address().length() <= LENGTH_MAX
                        && !one.link().isPointToPoint() && !one.link().isTunnel())
                .toList();
    }

    /** The best way to wake this host. The last one stays while there is none, as when its links go down for the sleep. */
    @Nullable
    Way own(ServicesConfig.Wake wish) {
        if (wish == ServicesConfig.Wake.NEVER) {
            return null;
        }
        List<HostAddress> routed = addresses.stream().filter(one -> router(one).isPresent()).toList();
        last = (routed.isEmpty() ? addresses.stream().limit(1) : routed.stream())
                .map(one -> way(one, wish))
                .filter(way -> !way.target.cards().isEmpty()).min(Comparator.comparing(way -> way.card.arming()))
                .orElse(last);
        return last;
    }

    private Way way(HostAddress own, ServicesConfig.Wake wish) {
        List<WakeOnLan.Card> cards = WakeOnLan.cards(own.link());
        List<Long> awaited = cards.stream().flatMap(card -> card.addresses().stream()).filter(address -> address != 0)
                .distinct().limit(WakeTarget.CARDS_MAX).toList();
        return new Way(new WakeTarget(wish == ServicesConfig.Wake.CONNECTION, cards.getFirst().arming().isUnarmed(),
                awaited, lan(own), routerAddress(own)), cards.getFirst());
    }

    boolean isIn(Prefix lan) {
        return addresses.stream().anyMatch(one -> lan.contains(IpAddress.of(one.address().address())));
    }

    /** Broadcasts also beside another router, which may have been replaced during the sleep. */
    Outcome send(WakeTarget target) {
        Outcome outcome = Outcome.NOT_SENT;

        for (HostAddress one : addresses) {
            if (target.lan().contains(IpAddress.of(one.address().address()))) {
                try (DatagramSocket socket = new DatagramSocket(0, one.address().address())) {
                    for (long card : target.cards()) {
                        byte[] packet = WakeTarget.magicPacket(card);
                        // From a bound socket, this address needs no route, and leaves by the interface of the source.
                        socket.send(new DatagramPacket(packet, packet.length, InetAddress.ofLiteral("255.255.255.255"),
                                DISCARD_PORT));
                    }
                    long router = routerAddress(one);
                    outcome = outcome == Outcome.SENT || router == 0 || target.router() == 0
                            || router == target.router()
                                    ? Outcome.SENT
                                    : Outcome.SENT_BESIDE_OTHER_ROUTER;
                } catch (IOException _) {
                    // A firewall refuses it, or the address is gone.
                }
            }
        }
        return outcome;
    }

    private static Prefix lan(HostAddress own) {
        return Prefix.around(IpAddress.of(own.address().address()), own.address().length());
    }

    private Optional<InetAddress> router(HostAddress own) {
        return routers.stream().map(Gateway::router).filter(router -> lan(own).contains(IpAddress.of(router)))
                .findFirst();
    }

    private long routerAddress(HostAddress own) {
        return router(own).map(WakeOnLan::hardwareAddress).orElse(0L);
    }
}
