package io.meshd.netio.netlink;

import java.util.function.Predicate;

/**
 * Selects which routes to read. A host can have a million in its main table. The kernel therefore filters by table,
 * protocol and interface, and {@code kept} checks the rest one by one, so that only the wanted routes take memory.
 *
 * @param table          routing table; 0 for all tables
 * @param protocol       which program installed them; 0 for any
 * @param interfaceIndex outgoing interface; 0 for any
 * @param kept           whether a route is wanted
 */
public record RouteFilter(int table, int protocol, int interfaceIndex, Predicate<Route> kept) {
    /** All routes. */
    public static final RouteFilter ALL = new RouteFilter(0, 0, 0, _ -> true);

    /** The routes of one table. */
    public static RouteFilter table(int table) {
        return new RouteFilter(table, 0, 0, ALL.kept);
    }

    /** The same filter, restricted to routes with this protocol number. */
    public RouteFilter by(int installer) {
        return new RouteFilter(table, installer, interfaceIndex, kept);
    }

    /** The same filter, restricted to routes over this interface. */
    public RouteFilter over(int index) {
        return new RouteFilter(table, protocol, index, kept);
    }

    /** The same filter, restricted to routes that meet this condition. */
    public RouteFilter where(Predicate<Route> condition) {
        return new RouteFilter(table, protocol, interfaceIndex, kept.and(condition));
    }

    /**
     * Whether the filter includes this route. Kernels before 4.20 return all routes, so every condition is checked
     * again.
     */
    public boolean fits(Route route) {
        return (table == 0 || route.table() == table)
                && (protocol == 0 || route.protocol() == protocol)
                && (interfaceIndex == 0 || route.interfaceIndex() == interfaceIndex)
                && kept.test(route);
    }

    /** Whether the filter names a table or an interface. The kernel returns an error if that does not exist. */
    boolean mayNameNothing() {
        return table != 0 || interfaceIndex != 0;
    }
}
