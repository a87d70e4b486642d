package io.meshd.netio.netlink;

import io.meshd.netio.Errno;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.SocketAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the kernel's network configuration: links, addresses, routes and rules. It belongs to the network
 * namespace of the thread that opened it.
 *
 * <p>Every change waits for the kernel's answer. If the kernel refuses, a {@link NetlinkException} says what was
 * attempted. Thread-safe; one request at a time.
 */
public final class Netlink implements RoutingConfiguration {
    private static final int REPLY_MILLIS = 5_000;
    /** A dump is repeated if the table changes meanwhile. The result of the last attempt is used anyway. */
    private static final int DUMP_ATTEMPTS = 5;

    private final int protocol;
    private volatile NetlinkSocket socket;
    private volatile boolean closed;
    private int sequence;
    /** Whether the last dump was not read to its end. The kernel then refuses another one on this socket (EBUSY). */
    private boolean unfinished;

    private Netlink(int protocol) throws IOException {
        NativeAccess.require("netlink");
        this.protocol = protocol;
        this.socket = new NetlinkSocket(protocol, 0);
    }

    /** Opens a connection to the kernel. */
    public static Netlink open() throws IOException {
        return new Netlink(Rtnetlink.PROTOCOL);
    }

    /** Opens a connection by another netlink protocol, such as generic netlink. */
    static Netlink open(int protocol) throws IOException {
        return new Netlink(protocol);
    }

    @Override
    public List<Link> links() throws IOException {
        return links(NetlinkParser::link);
    }

    <T> List<T> links(Function<NetlinkMessage, @Nullable T> parser) throws IOException {
        return dump("list interfaces", Rtnetlink.GET_LINK, request -> {
            NetlinkBodies.link(request, 0, 0, 0);
            return request.attributeU32(Rtnetlink.IFLA_EXT_MASK, Rtnetlink.RTEXT_FILTER_SKIP_STATS);
        }, Rtnetlink.NEW_LINK, parser);
    }

    /** The interfaces with this alias, which any program can give to any interface. */
    List<Link> linksWithAlias(String alias) throws IOException {
        return dump("list interfaces", Rtnetlink.GET_LINK, request -> {
            NetlinkBodies.link(request, 0, 0, 0);
            return request.attributeU32(Rtnetlink.IFLA_EXT_MASK, Rtnetlink.RTEXT_FILTER_SKIP_STATS);
        }, Rtnetlink.NEW_LINK, message -> {
            Link link = NetlinkParser.link(message);
            return link != null && NetlinkParser.alias(message).equals(alias) ? link : null;
        });
    }

    /** Sets the alias of an interface, which {@code ip link} shows. */
    void setAlias(int interfaceIndex, String alias) throws IOException {
        change("describe interface " + interfaceIndex, Rtnetlink.NEW_LINK, 0,
                request -> NetlinkBodies.link(request, interfaceIndex, 0, 0).attribute(Rtnetlink.IFLA_IFALIAS, alias));
    }

    @Override
    public synchronized @Nullable Link link(int interfaceIndex) throws IOException {
        String attempted = "look up interface " + interfaceIndex;
        send(attempted, Rtnetlink.GET_LINK, 0, request -> {
            NetlinkBodies.link(request, interfaceIndex, 0, 0);
            return request.attributeU32(Rtnetlink.IFLA_EXT_MASK, Rtnetlink.RTEXT_FILTER_SKIP_STATS);
        });
        NetlinkMessage message = reply(attempted);
        return message.type() == Rtnetlink.NEW_LINK ? NetlinkParser.link(message) : null;
    }

    @Override
    public void setUp(int interfaceIndex, boolean up) throws IOException {
        change("switch interface " + interfaceIndex + (up ? " on" : " off"), Rtnetlink.NEW_LINK, 0,
                request -> NetlinkBodies.link(request, interfaceIndex, up ? 1 : 0, 1));
    }

    @Override
    public void setMtu(int interfaceIndex, int mtu) throws IOException {
        change("set the MTU of interface " + interfaceIndex + " to " + mtu, Rtnetlink.NEW_LINK, 0,
                request -> NetlinkBodies.link(request, interfaceIndex, 0, 0).attributeU32(Rtnetlink.IFLA_MTU, mtu));
    }

    /**
     * Prevents the kernel from giving an interface a link-local IPv6 address when it is switched on. Fails with
     * {@link NetlinkException} if IPv6 is off.
     */
    public void disableLinkLocal(int interfaceIndex) throws IOException {
        change("keep interface " + interfaceIndex + " without a link-local address", Rtnetlink.NEW_LINK, 0, request -> {
            NetlinkBodies.link(request, interfaceIndex, 0, 0);
            int families = request.begin(Rtnetlink.IFLA_AF_SPEC);
            int inet6 = request.begin(Rtnetlink.AF_INET6);
            request.attributeU8(Rtnetlink.IFLA_INET6_ADDR_GEN_MODE, Rtnetlink.ADDR_GEN_MODE_NONE);
            request.end(inet6);
            request.end(families);
            return request;
        });
    }

    /** Creates an interface of a kind that the kernel implements itself, such as "wireguard". */
    public void addLink(String name, String kind, int mtu) throws IOException {
        change("make the interface " + name + " of kind " + kind, Rtnetlink.NEW_LINK,
                Rtnetlink.F_CREATE | Rtnetlink.F_EXCL, request -> {
                    NetlinkBodies.link(request, 0, 0, 0).attribute(Rtnetlink.IFLA_IFNAME, name)
                            .attributeU32(Rtnetlink.IFLA_MTU, mtu);
                    int info = request.begin(Rtnetlink.IFLA_LINKINFO);
                    request.attribute(Rtnetlink.IFLA_INFO_KIND, kind);
                    request.end(info);
                    return request;
                });
    }

    @Override
    public void deleteLink(int interfaceIndex) throws IOException {
        change("remove interface " + interfaceIndex, Rtnetlink.DELETE_LINK, 0,
                request -> NetlinkBodies.link(request, interfaceIndex, 0, 0));
    }

    @Override
    public List<LocalAddress> addresses() throws IOException {
        return dump("list addresses", Rtnetlink.GET_ADDRESS, request -> request.u32(0).u32(0), Rtnetlink.NEW_ADDRESS,
                NetlinkParser::address);
    }

    @Override
    public void addAddress(int interfaceIndex, InetAddress address, int length, boolean withPrefixRoute)
            throws IOException {
        // No other host has an address that is derived from this host's key. Without duplicate address detection it is
        // usable at once.
        int flags = (SocketAddresses.isV6(address) ? Rtnetlink.IFA_F_NODAD : 0)
                | (withPrefixRoute ? 0 : Rtnetlink.IFA_F_NOPREFIXROUTE);
        change("add address " + address.getHostAddress() + "/" + length + " to interface " + interfaceIndex,
                Rtnetlink.NEW_ADDRESS, Rtnetlink.F_CREATE | Rtnetlink.F_REPLACE,
                request -> NetlinkBodies.address(request, interfaceIndex, address, length)
                        .attributeU32(Rtnetlink.IFA_FLAGS, flags));
    }

    @Override
    public void deleteAddress(int interfaceIndex, InetAddress address, int length) throws IOException {
        remove("remove address " + address.getHostAddress() + "/" + length + " from interface " + interfaceIndex,
                Rtnetlink.DELETE_ADDRESS,
                request -> NetlinkBodies.address(request, interfaceIndex, address, length));
    }

    @Override
    public List<Route> routes(RouteFilter filter) throws IOException {
        List<Route> routes = new ArrayList<>(routes(Rtnetlink.AF_INET, filter));
        routes.addAll(routes(Rtnetlink.AF_INET6, filter));
        return List.copyOf(routes);
    }

    /** The routes of a family; none if the kernel does not have the family. It then lists those of all others. */
    List<Route> routes(int family, RouteFilter filter) throws IOException {
        try {
            return dump("list routes", Rtnetlink.GET_ROUTE, request -> NetlinkBodies.routes(request, family, filter),
                    Rtnetlink.NEW_ROUTE, message -> {
                        Route route = NetlinkParser.route(message);
                        return route != null && message.u8(0) == family && filter.fits(route) ? route : null;
                    });
        } catch (NetlinkException e) {
            if (!filter.mayNameNothing() || !e.isMissing()) {
                throw e;
            }
            return List.of();
        }
    }

    @Override
    public void addRoute(Route route) throws IOException {
        change("add route " + route, Rtnetlink.NEW_ROUTE, Rtnetlink.F_CREATE | Rtnetlink.F_EXCL,
                request -> NetlinkBodies.route(request, route, NetlinkBodies.scope(route)));
    }

    @Override
    public void replaceRoute(Route route) throws IOException {
        change("replace route " + route, Rtnetlink.NEW_ROUTE, Rtnetlink.F_CREATE | Rtnetlink.F_REPLACE,
                request -> NetlinkBodies.route(request, route, NetlinkBodies.scope(route)));
    }

    @Override
    public void deleteRoute(Route route) throws IOException {
        remove("remove route " + route, Rtnetlink.DELETE_ROUTE,
                request -> NetlinkBodies.route(request, route, Rtnetlink.SCOPE_NOWHERE));
    }

    /**
     * The route that a packet of this host to an address takes now, by all rules and tables; null if there is none, or
     * if the kernel is older than 4.20 and does not report it.
     */
    @Override
    public synchronized @Nullable Route routeTo(InetAddress destination) throws IOException {
        String attempted = "look up the way to " + destination.getHostAddress();
        int family = SocketAddresses.isV6(destination) ? Rtnetlink.AF_INET6 : Rtnetlink.AF_INET;
        int bits = destination.getAddress().length * 8;
        send(attempted, Rtnetlink.GET_ROUTE, 0,
                request -> request.u8(family).u8(bits).u8(0).u8(0).u8(0).u8(0).u8(0).u8(0)
                        .u32(Rtnetlink.RTM_F_FIB_MATCH).attribute(Rtnetlink.RTA_DST, destination));
        // For a route that rejects packets, the kernel sends the error instead of the route.
        NetlinkMessage message = reply(attempted);
        return message.type() == Rtnetlink.NEW_ROUTE ? NetlinkParser.route(message) : null;
    }

    /**
     * The number of the interface by which a packet of this host leaves; 0 if the kernel does not name one.
     *
     * @param source the source address of the packet
     * @param mark   its firewall mark
     */
    public synchronized int interfaceTo(InetAddress source, InetAddress destination, int mark) throws IOException {
        String attempted = "look up the way from " + source.getHostAddress() + " to " + destination.getHostAddress();
        int family = SocketAddresses.isV6(destination) ? Rtnetlink.AF_INET6 : Rtnetlink.AF_INET;
        int bits = destination.getAddress().length * 8;
        send(attempted, Rtnetlink.GET_ROUTE, 0, request -> {
            request.u8(family).u8(bits).u8(bits).u8(0).u8(0).u8(0).u8(0).u8(0).u32(0)
                    .attribute(Rtnetlink.RTA_DST, destination).attribute(Rtnetlink.RTA_SRC, source);
            return mark == 0 ? request : request.attributeU32(Rtnetlink.RTA_MARK, mark);
        });
        NetlinkMessage message = reply(attempted);
        if (message.type() != Rtnetlink.NEW_ROUTE || message.bodyLength() < Rtnetlink.ROUTE_HEADER) {
            return 0;
        }
        NetlinkMessage.Attributes attributes = message.attributes(Rtnetlink.ROUTE_HEADER);
        while (attributes.next()) {
            if (attributes.type() == Rtnetlink.RTA_OIF) {
                return attributes.number(0);
            }
        }
        return 0;
    }

    @Override
    public List<RoutingRule> rules() throws IOException {
        List<RoutingRule> rules = new ArrayList<>(rules(Rtnetlink.AF_INET));
        rules.addAll(rules(Rtnetlink.AF_INET6));
        return List.copyOf(rules);
    }

    /** The rules of a family; none if the kernel does not have the family, as after a boot with ipv6.disable=1. */
    List<RoutingRule> rules(int family) throws IOException {
        try {
            return dump("list rules", Rtnetlink.GET_RULE, request -> request.u8(family).u8(0).u16(0).u32(0).u32(0),
                    Rtnetlink.NEW_RULE, NetlinkParser::rule);
        } catch (NetlinkException e) {
            if (!e.isFamilyMissing()) {
                throw e;
            }
            return List.of();
        }
    }

    @Override
    public void addRule(RoutingRule rule) throws IOException {
        change("add rule " + rule, Rtnetlink.NEW_RULE, Rtnetlink.F_CREATE | Rtnetlink.F_EXCL,
                request -> NetlinkBodies.rule(request, rule));
    }

    @Override
    public void deleteRule(RoutingRule rule) throws IOException {
        remove("remove rule " + rule, Rtnetlink.DELETE_RULE, request -> NetlinkBodies.rule(request, rule));
    }

    @Override
    public NetworkMonitor monitor() throws IOException {
        return NetworkMonitor.open();
    }

    @Override
    public void close() {
        closed = true;
        socket.close();
    }

    /**
     * Removes an entry. It is no error if the entry is already gone, with its interface or by another program, or if it
     * is of a family that the kernel does not have.
     */
    private void remove(String attempted, int type, Function<NetlinkRequest, NetlinkRequest> body) throws IOException {
        try {
            change(attempted, type, 0, body);
        } catch (NetlinkException e) {
            if (!e.isMissing() && !e.isFamilyMissing()) {
                throw e;
            }
        }
    }

    /** Returns the first message of the answer to a request that changes nothing. */
    synchronized NetlinkMessage get(String attempted, int type, Function<NetlinkRequest, NetlinkRequest> body)
            throws IOException {
        send(attempted, type, 0, body);
        NetlinkMessage message = reply(attempted);
        if (message.type() == Rtnetlink.NLMSG_ERROR) {
            throwIfRefused(attempted, message);
        }
        return message;
    }

    synchronized void change(String attempted, int type, int flags,
            Function<NetlinkRequest, NetlinkRequest> body) throws IOException {
        send(attempted, type, flags | Rtnetlink.F_ACK, body);
        NetlinkMessage message = reply(attempted);
        while (message.type() != Rtnetlink.NLMSG_ERROR) {
            message = message.next() ? message : reply(attempted);
        }
        throwIfRefused(attempted, message);
    }

    /** Lists entries; asks again if they changed or a part of the answer was lost while it was read. */
    synchronized <T> List<T> dump(String attempted, int type, Function<NetlinkRequest, NetlinkRequest> body,
            int wanted, Function<NetlinkMessage, @Nullable T> parser) throws IOException {
        for (int attempt = 1;; attempt++) {
            List<T> found = new ArrayList<>();
            send(attempted, type, Rtnetlink.F_DUMP, body);
            unfinished = true;
            try {
                if (collect(attempted, wanted, parser, found) || attempt == DUMP_ATTEMPTS) {
                    return List.copyOf(found);
                }
            } catch (NetlinkException e) {
                if (!e.isOverrun() || attempt == DUMP_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** Reads a dump to its end; returns false if the entries changed meanwhile. */
    private <T> boolean collect(String attempted, int wanted, Function<NetlinkMessage, @Nullable T> parser,
            List<T> found) throws IOException {
        boolean consistent = true;
        NetlinkMessage message = reply(attempted);
        for (;;) {
            consistent &= (message.flags() & Rtnetlink.F_DUMP_INTERRUPTED) == 0;
            if (message.type() == Rtnetlink.NLMSG_DONE) {
                unfinished = false;
                throwIfCutShort(attempted, message);
                return consistent;
            }
            if (message.type() == Rtnetlink.NLMSG_ERROR) {
                unfinished = false;
                throwIfRefused(attempted, message);
            } else if (message.type() == wanted) {
                T value = parser.apply(message);
                if (value != null) {
                    found.add(value);
                }
            }
            if (!message.next()) {
                message = reply(attempted);
            }
        }
    }

    private void send(String attempted, int type, int flags, Function<NetlinkRequest, NetlinkRequest> body)
            throws IOException {
        if (unfinished) {
            renew();
        }
        sequence++;
        NetlinkRequest request = new NetlinkRequest(socket.request.buffer, type, flags, sequence);
        socket.send(attempted, body.apply(request).finish());
    }

    private void renew() throws IOException {
        socket.close();
        socket = new NetlinkSocket(protocol, 0);
        unfinished = false;
        if (closed) {
            socket.close();
        }
    }

    /** Waits for a datagram that answers the current request and returns its first message. */
    private NetlinkMessage reply(String attempted) throws IOException {
        for (;;) {
            int length = socket.receive(REPLY_MILLIS);
            if (length == 0) {
                throw new IOException(attempted + ": the kernel did not answer within " + REPLY_MILLIS / 1000 + " s");
            }
            if (length < 0) {
                throw new NetlinkException(attempted, Errno.ENOBUFS, "");
            }
            NetlinkMessage message = new NetlinkMessage(socket.reply.buffer, length);
            // Answers to an earlier request that was given up have another sequence number.
            if (message.next() && message.sequence() == sequence) {
                return message;
            }
        }
    }

    /**
     * Throws an exception if the dump failed half-way. Such a dump ends like any other, but its last message contains
     * the error (netlink_dump_done).
     */
    static void throwIfCutShort(String attempted, NetlinkMessage done) throws NetlinkException {
        int errno = done.bodyLength() >= 4 ? -done.i32(0) : 0;
        if (errno > 0) {
            boolean hasText = (done.flags() & Rtnetlink.F_ACK_TLVS) != 0;
            throw new NetlinkException(attempted, errno, hasText ? kernelText(done.attributes(4)) : "");
        }
    }

    private static void throwIfRefused(String attempted, NetlinkMessage message) throws NetlinkException {
        int errno = message.bodyLength() >= 4 ? -message.i32(0) : Errno.EIO;
        if (errno != 0) {
            throw new NetlinkException(attempted, errno, kernelText(message));
        }
    }

    /** The kernel's error text, which follows the copy of the request. */
    public static String kernelText(NetlinkMessage message) {
        boolean hasText = (message.flags() & Rtnetlink.F_ACK_TLVS) != 0 && message.bodyLength() >= 20;
        if (!hasText) {
            return "";
        }
        int repeated = (message.flags() & Rtnetlink.F_CAPPED) != 0 ? Rtnetlink.NLMSG_HEADER : message.i32(4);
        if (repeated < Rtnetlink.NLMSG_HEADER || repeated > message.bodyLength() - 4) {
            return "";
        }
        return kernelText(message.attributes(4 + repeated));
    }

    private static String kernelText(NetlinkMessage.Attributes attributes) {
        while (attributes.next()) {
            if (attributes.type() == Rtnetlink.ERROR_TEXT) {
                return attributes.text();
            }
        }
        return "";
    }
}
