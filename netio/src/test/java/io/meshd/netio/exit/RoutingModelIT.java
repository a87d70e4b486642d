package io.meshd.netio.exit;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.netio.NeedsNamespaces;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Compares the {@link RoutingModel} with the kernel for random rules and routes: {@code ip route get}, and the addresses
 * of new connections. One shell does it all in a namespace of its own.
 */
@NeedsNamespaces
class RoutingModelIT {
    private static final int HOSTS = 24;
    private static final int TABLE = 77;
    private static final int MARK = 5;
    private static final List<String> DEVICES = List.of("up0", "tun0");
    private static final String SETUP = """
            exec 2>&1
            ip link set lo up
            ip link add up0 type veth peer name up1
            ip link set up1 up
            ip tuntap add dev tun0 mode tun
            add() { ip address add "$2/$3" dev "$1"; ip address add "$4/64" dev "$1" nodad; ip link set "$1" up; }
            sysctl -qw net.ipv6.conf.all.addr_gen_mode=1 net.ipv6.conf.up0.addr_gen_mode=1 net.ipv6.conf.tun0.addr_gen_mode=1
            add up0 192.0.2.5 24 2001:db8::5
            add tun0 10.9.0.1 16 fd09::1
            way() { echo "way $(ip -o route get "$@" 2>/dev/null | head -n 1)"; }
            connect() {
                (exec 3<>"/dev/udp/$2/9" && sed -n 2p "/proc/net/$1") 2>/dev/null | sed 's/^/local /' | grep . \\
                    || echo local
            }
            """;

    private final SplittableRandom random = new SplittableRandom(7);
    private final StringBuilder script = new StringBuilder(SETUP);
    private final List<Consumer<String>> expected = new ArrayList<>();

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Test
    void choosesTheRoutesOfTheKernel() throws Exception {
        for (int i = 0; i < HOSTS; i++) {
            compare(i % 2 == 1);
        }
        Process shell = new ProcessBuilder("unshare", "-n", "bash", "-s").redirectErrorStream(true).start();
        Thread writer = Thread.ofVirtual().start(() -> {
            try (var input = shell.getOutputStream()) {
                input.write(script.toString().getBytes(StandardCharsets.UTF_8));
            } catch (IOException _) {
                // The answers are incomplete then.
            }
        });
        List<String> answers = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines()
                .toList();
        writer.join();

        assertThat(answers).hasSameSizeAs(expected);
        for (int i = 0; i < answers.size(); i++) {
            expected.get(i).accept(answers.get(i));
        }
    }

    /** Adds a host with other rules and routes to the script. */
    private void compare(boolean isV6) throws IOException {
        RoutingModel host = new RoutingModel(new RoutingModel.Observer() {
            @Override
            public void before() {
                // Nobody is killed.
            }

            @Override
            public void changed() {
                // The comparison comes at the end.
            }
        });
        int uplink = host.plug("up0", "veth");
        int tun = host.openTun("tun0");
        host.setPersistent(tun, true);
        host.closeTun(tun);
        host.switchLink(tun, true);
        List<InetAddress> own = isV6
                ? ExitSimulation.addresses("2001:db8::5", "fd09::1")
                : ExitSimulation.addresses("192.0.2.5", "10.9.0.1");
        host.addAddress(uplink, own.getFirst(), isV6 ? 64 : 24);
        host.addAddress(tun, own.getLast(), isV6 ? 64 : 16);
        boolean ignores = random.nextInt(3) == 0;
        host.setIgnoresLinkdown(ignores);
        String family = isV6 ? "-6" : "-4";
        line("sysctl -qw net.ipv%s.conf.all.ignore_routes_with_linkdown=%d".formatted(isV6 ? "6" : "4",
                ignores ? 1 : 0));
        line("for p in 1 2 3 4 5 6 7 8 9; do while ip %s rule del priority $p 2>/dev/null; do :; done; done"
                .formatted(family));
        line("ip %s route flush table %d 2>/dev/null".formatted(family, TABLE));
        line("for m in 1 2 3 4; do ip %s route del default metric $m 2>/dev/null; done".formatted(family));
        for (int i = 0; i < 6; i++) {
            add(host, route(isV6, List.of(uplink, tun)));
        }
        for (int i = 0; i < 7; i++) {
            add(host, rule(isV6, own));
        }
        for (InetAddress to : ExitSimulation.addresses(isV6 ? "2606:4700::7" : "198.51.100.7",
                isV6 ? "2001:db8::9" : "192.0.2.9")) {
            for (InetAddress from : own) {
                look(host, new RoutingModel.Packet(to, from, 0, false));
            }
            look(host, RoutingModel.Packet.to(to));
            look(host, new RoutingModel.Packet(to, null, MARK, false));
            connect(host, to);
        }
    }

    private void line(String command) {
        script.append(command).append('\n');
    }

    private Route route(boolean isV6, List<Integer> devices) {
        RouteType type = random.nextInt(3) == 0
                ? any(List.of(RouteType.UNREACHABLE, RouteType.BLACKHOLE, RouteType.PROHIBIT, RouteType.THROW))
                : RouteType.UNICAST;
        boolean isDefault = random.nextInt(4) != 0;
        InetAddress destination = InetAddress
                .ofLiteral(isDefault ? isV6 ? "::" : "0.0.0.0" : isV6 ? "2606::" : "198.51.100.0");
        return new Route(destination, isDefault ? 0 : isV6 ? 16 : 24, type == RouteType.UNICAST ? any(devices) : 0,
                1 + random.nextInt(4), isDefault && random.nextInt(3) == 0 ? Route.MAIN_TABLE : TABLE, type,
                Route.OWN_PROTOCOL, null);
    }

    private void add(RoutingModel host, Route route) throws IOException {
        try {
            host.addRoute(route);
        } catch (NetlinkException _) {
            return;
        }
        line("ip %s route add %s".formatted(RoutingModel.isV6(route.destination()) ? "-6" : "-4",
                route.toString().replaceFirst("dev #([0-9]+)", "dev " + name(host, route))));
    }

    private static String name(RoutingModel host, Route route) {
        return host.links().stream().filter(link -> link.index() == route.interfaceIndex()).map(Link::name)
                .collect(Collectors.joining());
    }

    /** A rule of one of the kinds that {@link DefaultRoutes} has. */
    private RoutingRule rule(boolean isV6, List<InetAddress> own) {
        int priority = 1 + random.nextInt(8);
        int target = priority + 1 + random.nextInt(9 - priority);
        InetAddress zero = InetAddress.ofLiteral(isV6 ? "::" : "0.0.0.0");
        RoutingRule rule = switch (random.nextInt(8)) {
            case 0 -> RoutingRule.landing(isV6);
            case 1 -> RoutingRule.mainWithoutDefault(isV6).suppressing(random.nextInt(2));
            case 2 -> RoutingRule.skip(zero, isV6 ? 128 : 32, true, target);
            case 3 ->
                RoutingRule.skip(any(List.of(zero, InetAddress.ofLiteral(isV6 ? "8000::" : "128.0.0.0"))), 1, true,
                        target);
            case 4 -> RoutingRule.skip(any(own), target);
            case 5 -> RoutingRule.unmarked(isV6, MARK, TABLE).withoutDefault();
            default -> RoutingRule.unmarked(isV6, MARK, TABLE);
        };
        return rule.at(priority);
    }

    private void add(RoutingModel host, RoutingRule rule) throws IOException {
        try {
            host.addRule(rule);
        } catch (NetlinkException _) {
            return;
        }
        line("ip %s".formatted(rule.toString().replaceFirst(" ", " rule add priority " + rule.priority() + " ")));
    }

    private void look(RoutingModel host, RoutingModel.Packet packet) {
        InetAddress source = packet.source();
        line("way %s%s%s".formatted(packet.destination().getHostAddress(),
                source == null ? "" : " from " + source.getHostAddress(), packet.mark() == 0 ? "" : " mark " + MARK));
        Route route = host.lookUp(packet);
        String device = route == null || route.type() != RouteType.UNICAST ? "" : name(host, route);
        String situation = packet + "\n" + host;
        expected.add(answer -> assertThat(device(answer)).as(situation + "\n" + answer).isEqualTo(device));
    }

    private static String device(String answer) {
        return DEVICES.stream().filter(device -> answer.contains(" dev " + device + " ")).collect(Collectors.joining());
    }

    private void connect(RoutingModel host, InetAddress to) {
        boolean isV6 = RoutingModel.isV6(to);
        line("connect %s %s".formatted(isV6 ? "udp6" : "udp", to.getHostAddress()));
        RoutingModel.Packet packet = RoutingModel.Packet.to(to);
        List<InetAddress> possible = host.connections(packet);
        String situation = "connection to " + to + "\n" + host;
        // If the kernel has a choice, the model does not know which address it takes.
        Route first = host.lookUp(packet);
        boolean mayFail = possible.size() < host
                .sources(first == null || first.type() != RouteType.UNICAST ? null : first, isV6).size();
        expected.add(answer -> {
            InetAddress local = local(answer);
            if (local == null) {
                assertThat(possible.isEmpty() || mayFail).as(situation).isTrue();
            } else {
                assertThat(possible).as(situation).contains(local);
            }
        });
    }

    /** The local address in a line of {@code /proc/net/udp}, whose words have the byte order of the processor. */
    private static @Nullable InetAddress local(String answer) {
        String[] words = answer.split(" +", -1);
        if (words.length < 3) {
            return null;
        }
        byte[] bytes = HexFormat.of().parseHex(words[2].substring(0, words[2].indexOf(':')));
        ByteBuffer address = ByteBuffer.allocate(bytes.length);
        ByteBuffer shown = ByteBuffer.wrap(bytes);
        while (shown.hasRemaining()) {
            int word = shown.getInt();
            address.putInt(ByteOrder.nativeOrder() == ByteOrder.BIG_ENDIAN ? word : Integer.reverseBytes(word));
        }
        try {
            return InetAddress.getByAddress(address.array());
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
