package io.meshd.daemon.office;

import io.meshd.control.policy.PolicyReport;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One statement of the model's policy. A rule has one of the {@link OfficeModel#PORTS}. */
record Clause(Kind kind, String first, String second, String port) {
    enum Kind {
        RULE, MEMBER, TARGET
    }

    static Set<Clause> rules(String from, String to, List<String> ports) {
        return ports.stream().map(port -> new Clause(Kind.RULE, from, to, port)).collect(Collectors.toSet());
    }

    static Clause member(String group, String host) {
        return new Clause(Kind.MEMBER, group, host, "");
    }

    static Clause target(String name, String target) {
        return new Clause(Kind.TARGET, name, target, "");
    }

    /** What {@code meshd policy show} says. */
    static Set<Clause> shown(PolicyReport report) {
        Set<Clause> all = new HashSet<>();
        report.rules().forEach(rule -> all.addAll(rules(rule.from(), rule.to(), OfficeModel.ports(rule.ports()))));
        Stream.concat(report.members().stream(), report.ended().stream())
                .forEach(host -> host.groups().forEach(group -> all.add(member(group, host.name()))));
        report.names().forEach(name -> name.values().forEach(value -> all.add(target(name.name(), value))));
        return all;
    }

    boolean names(String word) {
        return first.equals(word) || second.equals(word);
    }

    @Override
    public String toString() {
        return (kind + " " + first + " " + second + " " + port).strip();
    }
}
