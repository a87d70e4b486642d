package io.meshd.trust.policy;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.ServiceRules;
import java.util.List;
import java.util.stream.Stream;

/** Decides about requests where addresses and ports do not suffice: for one name of a host, or to wake it. Immutable. */
public final class ServiceAccess {

    private final List<Statement.Allow> rules;
    private final AccessPlan plan;

    public ServiceAccess(MeshPolicy mesh, Parties parties) {
        this.rules = mesh.isAwaited() ? List.of() : mesh.policy().enforcedRules();
        this.plan = AccessPlan.of(rules, mesh, parties);
    }

    /** Whether a rule allows a connection to this TCP port; for 0, anything at all. */
    public boolean allows(IpAddress source, IpAddress destination, int port) {
        return allowing(source, destination, port).findAny().isPresent();
    }

    /** The same without the rules for other service names, which open the port of their host too. */
    public boolean allows(IpAddress source, IpAddress destination, int port, String name) {
        return allowing(source, destination, port)
                .anyMatch(rule -> opens(rule, name));
    }

    /** The sources of the rules that allow requests for a name. */
    public Stream<Subject> sources(IpAddress destination, int port, String name) {
        return AccessPlan.lookUp(plan.destinations(), Prefix.host(destination)).stream().mapToObj(rules::get)
                .filter(rule -> rule.ports().intersects(Ports.ofTcp(port)) && opens(rule, name))
                .map(Statement.Allow::from);
    }

    /** Whether a rule that lets packets reach a reverse proxy also allows requests for this name there. */
    static boolean opens(Statement.Allow rule, String name) {
        return !(rule.to() instanceof Subject.Name(String other)) || other.equals(name);
    }

    private Stream<Statement.Allow> allowing(IpAddress source, IpAddress destination, int port) {
        return AccessPlan.lookUp(plan.sources(), Prefix.host(source)).stream()
                .filter(AccessPlan.lookUp(plan.destinations(), Prefix.host(destination))::get).mapToObj(rules::get)
                .filter(rule -> port == 0 || rule.ports().contains(Ports.number(ServiceRules.Protocol.TCP, port)));
    }
}
