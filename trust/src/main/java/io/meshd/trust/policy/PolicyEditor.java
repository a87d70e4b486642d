package io.meshd.trust.policy;

import io.meshd.identity.FileText;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Parsed;
import io.meshd.identity.PublicKey;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.DomainName;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Makes the policy that a command asks for. Each method returns the present one if there is nothing to change. */
public final class PolicyEditor {

    private final Policy policy;
    private final PolicyWords words;

    public PolicyEditor(Policy policy, PolicyWords words) {
        this.policy = policy;
        this.words = words;
    }

    /** The value, or the fault as a refusal. */
    public static <T> T valid(Parsed<T> parsed) throws DecisionRefused {
        return switch (parsed) {
            case Parsed.Valid<T>(var value) -> value;
            case Parsed.Invalid<T> invalid -> throw new DecisionRefused(invalid.message());
        };
    }

    /** Adds a rule. The first one closes everything else. */
    public Policy allow(String from, String to, String ports) throws DecisionRefused {
        return policy.with(List.of(new Statement.Closed(), rule(from, to, ports)));
    }

    /** Takes ports out of a rule. */
    public Policy disallow(String from, String to, String ports) throws DecisionRefused {
        return policy.without(List.of(rule(from, to, ports)));
    }

    private Statement.Allow rule(String from, String to, String ports) throws DecisionRefused {
        return new Statement.Allow(valid(words.source(from)), valid(words.subject(to)), valid(Ports.parse(ports)));
    }

    /** Adds members to a group, which begins to exist with that. */
    public Policy addToGroup(String group, List<String> members) throws DecisionRefused {
        String name = valid(words.newWord(group, true));
        List<Statement> added = new ArrayList<>(List.of(new Statement.Group(name)));
        for (String member : members) {
            added.add(new Statement.InGroup(name, valid(words.member(member)).key()));
        }
        return policy.with(added);
    }

    /** Takes members out of a group. Without members, it removes the group. */
    public Policy removeFromGroup(String group, List<String> members) throws DecisionRefused {
        if (!(valid(words.subject(group)) instanceof Subject.Group subject)) {
            throw new DecisionRefused(group + " is no group: see `meshd group list`");
        }
        if (members.isEmpty()) {
            requireUnused(subject);
            return policy.without(statement -> statement.subjects().anyMatch(subject::equals));
        }
        Set<Statement> gone = new HashSet<>();
        for (String member : members) {
            gone.add(new Statement.InGroup(subject.name(), valid(words.member(member)).key()));
        }
        return policy.without(gone);
    }

    /** Removes all that the policy says about a member. */
    public Policy forget(String member) throws DecisionRefused {
        PublicKey key = valid(words.member(member)).key();
        return policy.without(
                statement -> !(statement instanceof Statement.Device) && statement.keys().anyMatch(key::equals));
    }

    private void requireUnused(Subject subject) throws DecisionRefused {
        for (Statement statement : policy.statements()) {
            if ((statement instanceof Statement.Allow || statement instanceof Statement.Test)
                    && statement.subjects().anyMatch(subject::equals)) {
                throw new DecisionRefused(words.word(subject) + " is still used by \"" + words.text(statement)
                        + "\": remove that first, with `meshd disallow` or `meshd policy apply`");
            }
        }
    }

    /** Lets a name stand for these hosts or addresses, in place of its present ones. */
    public Policy addName(String typed, List<String> targets) throws DecisionRefused {
        String name = valid(words.newWord(typed, false));
        List<Statement> added = new ArrayList<>();
        for (String target : targets) {
            added.add(new Statement.Name(name, valid(words.target(target))));
        }
        return policy.without(one -> one instanceof Statement.Name old && old.name().equals(name)).with(added);
    }

    /** Sends the queries for a domain to these servers, in place of its present ones. */
    public Policy forward(String typed, List<String> servers, String meshDomain) throws DecisionRefused {
        String domain = valid(domain(typed, meshDomain));
        List<Statement> added = new ArrayList<>();
        for (String server : servers) {
            added.add(new Statement.Forward(domain, valid(server(server))));
        }
        return policy.without(one -> one instanceof Statement.Forward old && old.domain().equals(domain)).with(added);
    }

    /** Checks a domain that is to be forwarded. */
    public static Parsed<String> domain(String typed, String meshDomain) {
        String domain = DomainName.parseForwarded(FileText.strip(typed).replaceFirst("^(\\*\\.|~)", "")).orNull();
        if (domain == null) {
            return Parsed.invalid("\"" + typed + "\" is not a domain that can be forwarded, such as corp.example");
        }
        return DomainName.contains(meshDomain, domain) || DomainName.contains(domain, meshDomain)
                ? Parsed.invalid(domain + " overlaps the domain of the mesh, " + meshDomain)
                : Parsed.valid(domain);
    }

    /** Checks the address of a name server. A local one would mean another server on each host. */
    public static Parsed<IpAddress> server(String typed) {
        IpAddress address = IpAddress.parse(FileText.strip(typed)).orNull();
        InetAddress host = address == null ? null : address.toInetAddress();
        return address == null || host == null || host.isLoopbackAddress() || host.isAnyLocalAddress()
                || host.isMulticastAddress() || host.isLinkLocalAddress()
                        ? Parsed.invalid("\"" + typed + "\" is not an address at which all hosts reach a name server")
                        : Parsed.valid(address);
    }

    /** Removes a name or a forwarded domain. */
    public Policy removeName(String typed) throws DecisionRefused {
        String domain = DomainName.parseForwarded(FileText.strip(typed)).orNull();
        String name = words.plain(typed);
        requireUnused(new Subject.Name(name));
        Policy left = policy.without(one -> (one instanceof Statement.Name old && old.name().equals(name))
                || (one instanceof Statement.Forward forward && forward.domain().equals(domain)));
        if (left.equals(policy)) {
            throw new DecisionRefused("there is no name or forwarded domain " + name + ": see `meshd name list`");
        }
        return left;
    }
}
