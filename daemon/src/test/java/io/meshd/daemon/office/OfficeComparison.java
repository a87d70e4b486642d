package io.meshd.daemon.office;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.PolicyChangeReport;
import io.meshd.control.policy.AccessReport;
import io.meshd.trust.model.DecisionRefused;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares what commands say and what packets do with the model. */
final class OfficeComparison {
    private static final String ALL_BUT = "all but ";

    private OfficeComparison() {}

    /** Compares the packets between these places, and {@code why} for some of them. */
    static void compare(OfficeModel model, OfficeHosts hosts, List<String> places, Collection<String> asked)
            throws DecisionRefused {
        Set<OfficeModel.Access> open = model.open();
        for (String from : places) {
            Map<String, Set<String>> ports = new TreeMap<>();
            places.stream().filter(to -> OfficeModel.areApart(from, to))
                    .forEach(to -> ports.put(to, OfficeModel.PORTS.stream()
                            .filter(port -> open.contains(new OfficeModel.Access(from, to, port)))
                            .collect(Collectors.toSet())));
            hosts.assertOpen(from, ports);
            if (asked.contains(from)) {
                AccessReport all = hosts.why(from, "all");
                for (Map.Entry<String, Set<String>> to : ports.entrySet()) {
                    boolean isMember = model.members.contains(to.getKey());
                    assertThat(allowed((isMember ? all : hosts.why(from, to.getKey())).pairs().stream()
                            .filter(pair -> !isMember || pair.to().equals(to.getKey()))))
                            .as("why %s --from %s", to.getKey(), from).isEqualTo(to.getValue());
                }
            }
        }
        for (OfficeModel.Site site : model.sites()) {
            if (hosts.sites().isPresent() && places.contains(site.host())) {
                compare(site, model.visitors(site), hosts, places, asked);
            }
        }
    }

    private static void compare(OfficeModel.Site site, Set<String> visitors, OfficeHosts hosts, List<String> places,
            Collection<String> asked) throws DecisionRefused {
        OfficeSites sites = hosts.sites().orElseThrow();
        for (String from : places.stream().filter(place -> !place.equals(site.host())).toList()) {
            boolean opens = visitors.contains(from);
            String pair = from + " to " + site.label();
            assertThat(sites.opens(from, site)).as("the proxy: %s", pair).isEqualTo(opens);
            if (!asked.contains(from)) {
                continue;
            }
            // The judges see IPv4, and no rule of the stories tells the two families of a member apart.
            assertThat(hosts.why(from, site.name()).pairs().stream()
                    .noneMatch(one -> OfficeModel.ports(one.refused()).contains(OfficeModel.HTTPS))).as("why: %s", pair)
                    .isEqualTo(opens);
            assertThat(OfficeModel.ports(sites.cell(from, site.name())).contains(OfficeModel.HTTPS))
                    .as("the table: %s", pair).isEqualTo(opens);
            assertThat(sites.passesTest(from, site.name(), true)).as("an allow test: %s", pair).isEqualTo(opens);
            // A test that denies a host also denies its service names.
            if (opens || !site.name().equals(site.host())) {
                assertThat(sites.passesTest(from, site.name(), false)).as("a deny test: %s", pair).isEqualTo(!opens);
            }
        }
    }

    /** A change lists exactly the members that gain or lose each site. */
    static void compareSites(OfficeModel before, OfficeModel after, PolicyChangeReport report) {
        for (OfficeModel.Site site : OfficeModel.union(before.sites(), after.sites())) {
            for (boolean gains : List.of(true, false)) {
                Set<String> real = OfficeModel.minus((gains ? after : before).visitors(site),
                        (gains ? before : after).visitors(site));
                assertThat(
                        report.access().stream().filter(one -> one.gains() == gains && one.to().contains(site.label()))
                                .flatMap(one -> one.from().stream())
                                .filter(from -> after.members.contains(from) && !after.invited.contains(from)
                                        && !from.equals(site.host()))
                                .distinct())
                        .as("who %s %s in %s", gains ? "gains" : "loses", site.label(), report.access())
                        .containsExactlyInAnyOrderElementsOf(OfficeModel.minus(real, Set.copyOf(OfficeModel.IN_LAN)));
            }
        }
    }

    private static Set<String> allowed(Stream<AccessReport.Pair> pairs) {
        return pairs.flatMap(
                pair -> OfficeModel.PORTS.stream().filter(port -> !OfficeModel.ports(pair.refused()).contains(port)))
                .collect(Collectors.toSet());
    }

    /** A change lists all that it opens or closes, and nothing else. The parts of the LAN have various names in it. */
    static void compare(OfficeModel before, OfficeModel after, PolicyChangeReport report) {
        List<String> there = after.places();
        UnaryOperator<String> place = name -> name.startsWith("192.168.50.") ? OfficeModel.LAN : name;
        for (boolean gains : List.of(true, false)) {
            Set<OfficeModel.Access> listed = report.access().stream().filter(one -> one.gains() == gains)
                    .flatMap(one -> one.from().stream().flatMap(from -> one.to().stream()
                            .flatMap(to -> ports(one.ports()).stream()
                                    .map(port -> new OfficeModel.Access(place.apply(from), place.apply(to), port)))))
                    .collect(Collectors.toSet());
            Set<OfficeModel.Access> real = (gains
                    ? OfficeModel.minus(after.open(), before.open())
                    : OfficeModel.minus(before.open(), after.open())).stream()
                    .map(one -> new OfficeModel.Access(place.apply(one.from()), place.apply(one.to()), one.port()))
                    .collect(Collectors.toSet());
            assertThat(OfficeModel.minus(real, listed))
                    .as("not listed as %s in %s", gains ? "gain" : "loss", report.access())
                    .isEmpty();
            assertThat(OfficeModel.minus(listed, real)).as("wrongly listed in %s", report.access()).noneMatch(
                    one -> there.contains(one.from()) && there.contains(one.to()) && !one.from().equals(one.to()));
        }
    }

    private static List<String> ports(String text) {
        List<String> named = OfficeModel.ports(List.of(text.replace(ALL_BUT, "")));
        return OfficeModel.PORTS.stream().filter(port -> named.contains(port) != text.startsWith(ALL_BUT)).toList();
    }
}
