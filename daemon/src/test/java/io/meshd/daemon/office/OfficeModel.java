package io.meshd.daemon.office;

import io.meshd.trust.policy.Ports;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What an administrator knows of the office, and who may reach what by that. It uses no logic of meshd but port ranges. */
public final class OfficeModel {
    /** The first administrator. It is the gateway, the home of the phone, and invites. */
    public static final String HQ = "hq";
    /** The second administrator, which is cut off and stolen. */
    public static final String DESK = "desk";
    public static final String JOB = "job";
    public static final String PHONE = "phone";
    public static final String LAN = "192.168.50.0/24";
    /** The machines in it. Rules name only the first. */
    public static final List<String> IN_LAN = List.of("192.168.50.30", "192.168.50.31");
    /** Each stands for the ports that the stories treat alike. */
    public static final List<String> PORTS = List.of("tcp/22", "tcp/443", "tcp/631", "udp/443");
    static final List<String> GROUPS = List.of("staff", "servers", "ci");
    static final String WIKI = "wiki";
    static final String VAULT = "vault";
    /** The names for which these hosts are set up to serve HTTPS, whether or not they have them. */
    public static final Map<String, List<String>> SITES = Map.of("nas", List.of(WIKI, VAULT, "nas"), "anna",
            List.of(WIKI, VAULT));
    public static final String HTTPS = "tcp/443";
    private static final String FUTURE = "future ";

    /** A name that a host serves. */
    public record Site(String name, String host) {
        String label() {
            return name.equals(host) ? "https://" + host : name + " at " + host;
        }
    }

    record Access(String from, String to, String port) {
        boolean names(String host) {
            return from.equals(host) || to.equals(host);
        }
    }

    /**
     * What one command has done. Two are equal only if they are the same.
     *
     * @param ended the members that it has removed from the mesh
     */
    record Edit(int number, String author, Set<Clause> removed, Set<Clause> added, Set<Access> closed,
            Set<String> ended) {}

    /** Hosts and devices, also those that are only invited. */
    final Set<String> members = new TreeSet<>();
    final Set<String> invited = new TreeSet<>();
    final Set<String> expired = new TreeSet<>();
    final Set<Clause> clauses = new HashSet<>();
    final List<Edit> edits = new ArrayList<>();
    boolean hasLan;

    OfficeModel copy() {
        OfficeModel copy = new OfficeModel();
        copy.members.addAll(members);
        copy.invited.addAll(invited);
        copy.expired.addAll(expired);
        copy.clauses.addAll(clauses);
        copy.edits.addAll(edits);
        copy.hasLan = hasLan;
        return copy;
    }

    /** Those of the {@link #PORTS} that are in some ranges. */
    static List<String> ports(List<String> ranges) {
        return PORTS.stream().filter(port -> ranges.stream()
                .anyMatch(range -> Ports.parse(range).orThrow().containsAll(Ports.parse(port).orThrow()))).toList();
    }

    /** Makes these the clauses, and notes what that closes. What goes with a member, such as a thief, is not closed. */
    void edit(int number, String author, Set<Clause> after, Set<String> ended) {
        Set<Access> before = access(clauses).keySet();
        Set<Clause> left = after.stream().filter(one -> ended.stream().noneMatch(one::names))
                .collect(Collectors.toSet());
        edits.add(new Edit(number, author, minus(clauses, left), minus(left, clauses),
                ended.isEmpty() ? minus(before, access(left).keySet()) : Set.of(), ended));
        clauses.retainAll(left);
        clauses.addAll(left);
        Stream.of(members, invited, expired).forEach(some -> some.removeAll(ended));
    }

    /** The edits that another one does not know. */
    List<Edit> since(OfficeModel other) {
        return edits.stream().filter(edit -> other.edits.stream().noneMatch(known -> known.number == edit.number))
                .toList();
    }

    /** What some edits have closed, and no later one has opened. A machine that is gone takes that with it. */
    Set<Access> closedBy(List<Edit> some) {
        Set<Access> closed = new HashSet<>();
        for (Edit edit : some) {
            closed.addAll(edit.closed);
            closed.removeIf(one -> edit.ended.stream().anyMatch(one::names));
        }
        closed.removeIf(one -> one.from.startsWith(FUTURE) || one.to.startsWith(FUTURE));
        return minus(closed, access(clauses).keySet());
    }

    /** What some clauses allow, also to future members, each with the clauses that take part. */
    Map<Access, Set<Clause>> access(Set<Clause> some) {
        Map<Access, Set<Clause>> all = new HashMap<>();
        some.stream().filter(rule -> rule.kind() == Clause.Kind.RULE)
                .forEach(rule -> meant(rule.first(), some).forEach((from, byFirst) -> meant(rule.second(), some)
                        .forEach((to, bySecond) -> {
                            if (!from.equals(to) || from.startsWith(FUTURE)) {
                                all.computeIfAbsent(new Access(from, to, rule.port()), _ -> new HashSet<>())
                                        .addAll(List.of(rule, byFirst.orElse(rule), bySecond.orElse(rule)));
                            }
                        })));
        return all;
    }

    private Map<String, Optional<Clause>> meant(String word, Set<Clause> some) {
        Stream<String> always = switch (word) {
            case "all" -> Stream.of(members.stream(), IN_LAN.stream(),
                    Stream.concat(GROUPS.stream(), Stream.of("host")).map(FUTURE::concat)).flatMap(part -> part);
            case LAN -> IN_LAN.stream();
            case WIKI, VAULT -> Stream.empty();
            default -> Stream.of(GROUPS.contains(word) ? FUTURE + word : word);
        };
        Map<String, Optional<Clause>> meant = new HashMap<>();
        always.forEach(place -> meant.put(place, Optional.empty()));
        some.stream().filter(one -> one.kind() != Clause.Kind.RULE && one.first().equals(word))
                .forEach(one -> meant.put(one.second(), Optional.of(one)));
        return meant;
    }

    /** The machines and addresses that are there. */
    List<String> places() {
        return Stream
                .concat(members.stream().filter(host -> !invited.contains(host)), IN_LAN.stream().filter(_ -> hasLan))
                .toList();
    }

    /** Whether packets between two places pass a tunnel. */
    static boolean areApart(String one, String other) {
        UnaryOperator<String> site = place -> IN_LAN.contains(place) ? HQ : place;
        return !site.apply(one).equals(site.apply(other));
    }

    Set<Site> sites() {
        return places().stream()
                .flatMap(host -> SITES.getOrDefault(host, List.of()).stream()
                        .filter(name -> name.equals(host) || clauses.contains(Clause.target(name, host)))
                        .map(name -> new Site(name, host)))
                .collect(Collectors.toSet());
    }

    /** Those who would reach the port of a site if there were no rules for other names. */
    Set<String> visitors(Site site) {
        if (!sites().contains(site)) {
            return Set.of();
        }
        OfficeModel alone = copy();
        alone.clauses.removeIf(one -> one.kind() == Clause.Kind.RULE && List.of(WIKI, VAULT).contains(one.second())
                && !one.second().equals(site.name));
        return alone.open().stream().filter(one -> one.to.equals(site.host) && one.port.equals(HTTPS)).map(Access::from)
                .collect(Collectors.toSet());
    }

    /** What passes now. */
    Set<Access> open() {
        List<String> there = places();
        return access(clauses).keySet().stream().filter(one -> there.contains(one.from) && there.contains(one.to)
                && areApart(one.from, one.to) && expired.stream().noneMatch(one::names)).collect(Collectors.toSet());
    }

    static <T> Set<T> minus(Set<T> some, Set<T> others) {
        return some.stream().filter(one -> !others.contains(one)).collect(Collectors.toSet());
    }

    static <T> Set<T> union(Set<T> some, Set<T> others) {
        return Stream.concat(some.stream(), others.stream()).collect(Collectors.toSet());
    }
}
