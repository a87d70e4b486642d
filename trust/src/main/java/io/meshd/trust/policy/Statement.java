package io.meshd.trust.policy;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One fact of a {@link Policy}. No statement takes access away that another gives, except {@link Closed}. */
public sealed interface Statement {

    /** Only what a rule allows may pass. It outlasts the last rule, whose removal must not open everything. */
    record Closed() implements Statement {}

    /** The group exists, also without members. */
    record Group(String name) implements Statement {}

    record InGroup(String group, PublicKey member) implements Statement {}

    /** The source may begin connections and flows to the destination. */
    record Allow(Subject from, Subject to, Ports ports) implements Statement {}

    /** A test: all of the source reach all of the destination on these ports, or none reaches any. */
    record Test(Subject from, Subject to, Ports ports, boolean isAllowed) implements Statement {}

    /** A name in the mesh's domain, with one of its targets. A network has its name only in rules, not in DNS. */
    record Name(String name, Subject target) implements Statement {}

    /** Queries for a domain go to this name server. A domain can have several. */
    record Forward(String domain, IpAddress server) implements Statement {}

    /**
     * A device with plain WireGuard.
     *
     * @param key     the bytes of its WireGuard key
     * @param home    the host through which it reaches the mesh
     * @param expires null if never
     */
    record Device(PublicKey key, String name, PublicKey home, List<Prefix> prefixes,
            @Nullable Instant expires) implements Statement {

        public Device {
            prefixes = List.copyOf(prefixes);
            expires = expires == null ? null : expires.truncatedTo(ChronoUnit.MILLIS);
        }

        /** The key that stands for a device in statements. */
        public static PublicKey keyOf(TunnelKey key) {
            return PublicKey.of(key.bytes());
        }

        public TunnelKey tunnelKey() {
            return TunnelKey.of(key.bytes());
        }

        public Device named(String other) {
            return new Device(key, other, home, prefixes, expires);
        }

        public Device until(@Nullable Instant end) {
            return new Device(key, name, home, prefixes, end);
        }

        /** Whether its access ends before that of another one. */
        public boolean endsBefore(Device other) {
            return expires != null && !other.isExpired(expires);
        }

        /** Whether one of its single addresses is in these prefixes, apart from default routes. */
        public boolean hasAnyOf(List<Prefix> others) {
            return prefixes.stream().filter(own -> own.equals(Prefix.host(own.address())))
                    .anyMatch(own -> others.stream().filter(Parties::isNetwork).anyMatch(own::overlaps));
        }

        public boolean isExpired(Instant now) {
            return expires != null && !now.isBefore(expires);
        }
    }

    /** The ports of a rule or a test. Other statements have all, so that each can be added and removed by ports. */
    default Ports ports() {
        return Ports.ALL;
    }

    /** The same with other ports, if it is a rule or a test. */
    default Statement withPorts(Ports other) {
        return switch (this) {
            case Allow rule -> new Allow(rule.from, rule.to, other);
            case Test test -> new Test(test.from, test.to, other, test.isAllowed);
            default -> this;
        };
    }

    /** The same as statements with one range of ports each, as decisions have them. */
    default Stream<Statement> ranges() {
        return ports().ranges().stream().filter(range -> !range.words().isEmpty()).map(this::withPorts);
    }

    /** Equal for statements that differ only in their ports, and for those of one device. A policy has one for each. */
    default Object slot() {
        return this instanceof Device device ? device.key : withPorts(Ports.ALL);
    }

    /** Whether somebody may reach more with it than without it. */
    default boolean givesAccess() {
        return !(this instanceof Closed || this instanceof Group || this instanceof Test);
    }

    /** The subjects that it is about. */
    default Stream<Subject> subjects() {
        return switch (this) {
            case Closed _,Forward _ -> Stream.empty();
            case Group(String name) -> Stream.of(new Subject.Group(name));
            case InGroup in -> Stream.of(new Subject.Group(in.group), new Subject.Host(in.member));
            case Allow rule -> Stream.of(rule.from, rule.to);
            case Test test -> Stream.of(test.from, test.to);
            case Name name -> Stream.of(name.target);
            case Device device -> Stream.of(new Subject.Host(device.home));
        };
    }

    /** The keys of the hosts and devices that it depends on. */
    default Stream<PublicKey> keys() {
        return subjects().filter(Subject.Host.class::isInstance).map(host -> ((Subject.Host) host).key());
    }

    /** The same statement with the keys that a function gives for its keys. */
    default Statement withKeys(UnaryOperator<PublicKey> present) {
        return switch (this) {
            case Closed _,Group _,Forward _ -> this;
            case InGroup in -> new InGroup(in.group, present.apply(in.member));
            case Allow rule -> new Allow(rule.from.withKeys(present), rule.to.withKeys(present), rule.ports);
            case Test test ->
                new Test(test.from.withKeys(present), test.to.withKeys(present), test.ports, test.isAllowed);
            case Name name -> new Name(name.name, name.target.withKeys(present));
            case Device one ->
                new Device(present.apply(one.key), one.name, present.apply(one.home), one.prefixes, one.expires);
        };
    }
}
