package io.meshd.nat.stun;

import io.meshd.identity.HostPort;
import io.meshd.nat.AddressScope;
import io.meshd.nat.observed.FilteringBehaviour;
import io.meshd.nat.observed.Observer;
import io.meshd.nat.observed.OwnEndpoints;
import io.meshd.protocol.Outbox;
import io.meshd.protocol.time.Deadlines;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Asks STUN servers for this node's outside address and tests how its NAT behaves. Passes the results to
 * {@link OwnEndpoints}.
 *
 * <p>A survey asks all servers and does the tests of RFC 5780 with the first one that has two addresses. It takes place
 * at the start, after a change of the host's addresses or its outside address, a minute after the last server has
 * become silent, and every ten minutes. Between surveys, one server is asked every 25 s, unless peers report the
 * address. The client does no I/O and belongs to the node thread. All requests leave from the node's UDP port, because
 * they must show how the NAT maps that one.
 */
public final class StunClient {
    /** Maximum number of servers. More would tell nothing new. */
    public static final int SERVERS_MAX = 8;
    /** Maximum number of open requests: one for each family of each server, and three for a test in each family. */
    static final int TRANSACTIONS_MAX = 2 * SERVERS_MAX + 6;
    /** NATs keep a UDP mapping for at least 30 s (RFC 4787 section 4.3 requires more, but not all comply). */
    static final long REFRESH_NANOS = 25_000_000_000L;
    static final long SURVEY_NANOS = 600_000_000_000L;
    /** Time until the next survey if no server answers. The router may still be starting, for example. */
    static final long SURVEY_SILENT_NANOS = 60_000_000_000L;
    /** Minimum time between surveys, however often the outside address changes. */
    static final long SURVEY_PAUSE_NANOS = 10_000_000_000L;

    private static final int CONTACTED_MAX = 64;
    /**
     * Makes the request as long as its answer. RFC 5780 servers do not need this, but peers send no answer that is
     * larger than the request.
     */
    private static final String SOFTWARE = "meshd               ";

    private final RandomGenerator random;
    private final OwnEndpoints own;
    private final Deadlines<Timer> timers = new Deadlines<>(Timer.class);
    private final Map<TransactionId, Transaction> underWay = new LinkedHashMap<>();
    private final Map<Boolean, BehaviourDiscovery> tests = new HashMap<>();
    /** Addresses to which normal requests were sent, so that the NAT may accept packets from there. */
    private final LinkedHashSet<InetAddress> contacted = new LinkedHashSet<>();
    private List<StunServer> servers = List.of();
    private boolean testsWanted4;
    private boolean testsWanted6;
    private long surveyedNanos = Deadlines.NEVER;
    private long questions;
    private long heard;
    private long unexpected;

    private enum Timer {
        SURVEY, REFRESH
    }

    /**
     * Creates a client without servers, which does nothing.
     *
     * @param random generates transaction ids; must be unpredictable
     * @param own    receives the results
     */
    public StunClient(RandomGenerator random, OwnEndpoints own) {
        this.random = random;
        this.own = own;
    }

    // Input from the node.

    /** Sets the configured servers, in order of preference. */
    public void servers(long nowNanos, List<HostPort> places) {
        List<StunServer> before = servers;
        servers = places.stream().distinct().limit(SERVERS_MAX)
                .map(place -> before.stream().filter(server -> server.place().equals(place)).findFirst()
                        .orElseGet(() -> new StunServer(place, nowNanos)))
                .toList();
        underWay.values().removeIf(asked -> asked.purpose() instanceof Transaction.Purpose.Where(StunServer server)
                && !servers.contains(server));
        if (servers.isEmpty()) {
            stop();
        } else if (!servers.equals(before)) {
            surveySoon(nowNanos);
        }
    }

    private void stop() {
        timers.cancelAll();
        underWay.clear();
        tests.clear();
    }

    /** Handles a change of the host's addresses: discards all open requests and begins a new survey. */
    public void networkChanged(long nowNanos) {
        stop();
        contacted.clear();
        surveyedNanos = Deadlines.NEVER;
        surveySoon(nowNanos);
    }

    /** Starts a survey now, because the operator wants to know the state, unless the last one was a moment ago. */
    public void surveyNow(long nowNanos) {
        if (surveyedNanos == Deadlines.NEVER || nowNanos - surveyedNanos >= SURVEY_PAUSE_NANOS) {
            surveySoon(nowNanos);
        }
    }

    private void surveySoon(long nowNanos) {
        if (!servers.isEmpty()) {
            long earliestNanos = surveyedNanos == Deadlines.NEVER ? nowNanos : surveyedNanos + SURVEY_PAUSE_NANOS;
            timers.set(Timer.SURVEY, earliestNanos - nowNanos > 0 ? earliestNanos : nowNanos);
        }
    }

    /** Host names that must be looked up. */
    public SortedSet<String> unresolved() {
        SortedSet<String> names = new TreeSet<>();
        servers.stream().filter(StunServer::wantsLookup).forEach(server -> names.add(server.place().host()));
        return names;
    }

    /** Handles the result of a lookup. The list is empty if it failed. */
    public void resolved(long nowNanos, String host, List<InetAddress> addresses, Outbox out) {
        for (StunServer server : servers) {
            if (server.hasName(host)) {
                InetSocketAddress before4 = server.at(false);
                InetSocketAddress before6 = server.at(true);
                server.resolved(nowNanos, addresses);
                askIfNew(nowNanos, server, before4, false, out);
                askIfNew(nowNanos, server, before6, true, out);
            }
        }
    }

    private void askIfNew(long nowNanos, StunServer server, @Nullable InetSocketAddress before, boolean v6,
            Outbox out) {
        InetSocketAddress at = server.at(v6);
        if (at != null && !at.equals(before)) {
            ask(nowNanos, server, v6, out);
        }
    }

    /** Handles a success or error response. Responses without a request, or from a wrong address, are ignored. */
    public void handle(long nowNanos, StunMessage answer, InetSocketAddress from, Outbox out) {
        Transaction asked = underWay.get(answer.transaction());
        if (asked == null || !asked.answerFrom().equals(from)) {
            unexpected++;
            return;
        }
        heard++;
        underWay.remove(asked.id());
        InetSocketAddress mapped = answer.mapped();
        if (answer.kind() == StunMessage.Kind.SUCCESS && mapped != null && answer.notUnderstood().isEmpty()) {
            answered(nowNanos, asked, answer, mapped, out);
        } else {
            failed(nowNanos, asked, out);
        }
    }

    /** Handles all timers that have expired. */
    public void handleTimeout(long nowNanos, Outbox out) {
        servers.forEach(server -> server.lookUpIfDue(nowNanos));
        if (timers.expire(Timer.SURVEY, nowNanos)) {
            survey(nowNanos, out);
        }
        if (timers.expire(Timer.REFRESH, nowNanos)) {
            refresh(nowNanos, false, out);
            refresh(nowNanos, true, out);
            armRefresh(nowNanos);
        }
        for (Transaction asked : List.copyOf(underWay.values())) {
            boolean isDue = Deadlines.isDue(asked.nextNanos(), nowNanos) && underWay.containsKey(asked.id());
            if (isDue && !asked.send(nowNanos, out)) {
                underWay.remove(asked.id());
                failed(nowNanos, asked, out);
            }
        }
    }

    /** When {@link #handleTimeout} is to be called, or {@link Deadlines#NEVER}. */
    public long nextDeadlineNanos() {
        long next = timers.next();
        for (StunServer server : servers) {
            next = Deadlines.earlier(next, server.nextLookupNanos());
        }
        for (Transaction asked : underWay.values()) {
            next = Deadlines.earlier(next, asked.nextNanos());
        }
        return next;
    }

    // State for other parts.

    /** Whether requests are open. */
    public boolean isAsking() {
        return !underWay.isEmpty();
    }

    /** The state of the configured servers, one entry for each address family. */
    public List<StunServerView> views() {
        List<StunServerView> views = new ArrayList<>();
        for (StunServer server : servers) {
            if (server.at(false) == null && server.at(true) == null) {
                views.add(new StunServerView(server.place(), null, false, Deadlines.NEVER, 0));
            }
            for (boolean v6 : new boolean[]{false, true}) {
                StunServerView view = server.view(v6);
                if (view != null) {
                    views.add(view);
                }
            }
        }
        return views;
    }

    /** Number of requests, not counting retransmissions. */
    public long questions() {
        return questions;
    }

    /** Number of answers to these requests. */
    public long heard() {
        return heard;
    }

    /** Number of answers without a request or from a wrong address: late, duplicate or forged. */
    public long unexpected() {
        return unexpected;
    }

    // Implementation.

    private void survey(long nowNanos, Outbox out) {
        surveyedNanos = nowNanos;
        timers.set(Timer.SURVEY, nowNanos + SURVEY_NANOS);
        armRefresh(nowNanos);
        testsWanted4 = true;
        testsWanted6 = true;
        for (StunServer server : servers) {
            ask(nowNanos, server, false, out);
            ask(nowNanos, server, true, out);
        }
    }

    private void armRefresh(long nowNanos) {
        timers.set(Timer.REFRESH, nowNanos + REFRESH_NANOS);
    }

    /** Asks the first server of a family that answers. One packet is enough to keep the NAT's mapping. */
    private void refresh(long nowNanos, boolean v6, Outbox out) {
        if (!own.isSeenByPeers(nowNanos, v6)) {
            for (StunServer server : servers) {
                if (server.answers(v6)) {
                    ask(nowNanos, server, v6, out);
                    return;
                }
            }
        }
    }

    private void ask(long nowNanos, StunServer server, boolean v6, Outbox out) {
        InetSocketAddress at = server.at(v6);
        boolean isAsked = underWay.values().stream().anyMatch(asked -> asked.to().equals(at)
                && asked.purpose() instanceof Transaction.Purpose.Where);
        if (at != null && mayReach(server, v6) && !isAsked) {
            contact(at.getAddress());
            boolean _ = ask(nowNanos, new Transaction.Purpose.Where(server), at, at, null, out);
        }
    }

    /**
     * Whether packets of this host may reach a server in this family. In a network with only IPv6, a NAT64 may lead to
     * a server that has only IPv4.
     */
    private boolean mayReach(StunServer server, boolean v6) {
        return own.has(v6) || (!v6 && own.has(true) && server.at(true) == null);
    }

    private void contact(InetAddress address) {
        if (contacted.size() >= CONTACTED_MAX) {
            contacted.removeFirst();
        }
        contacted.add(address);
    }

    /** Sends a request. Returns false if too many are open. */
    private boolean ask(long nowNanos, Transaction.Purpose purpose, InetSocketAddress to, InetSocketAddress answerFrom,
            StunAttribute.@Nullable ChangeRequest change, Outbox out) {
        if (underWay.size() >= TRANSACTIONS_MAX) {
            return false;
        }
        TransactionId id = TransactionId.random(random);
        List<StunAttribute> attributes = new ArrayList<>();
        if (change != null) {
            attributes.add(change);
        }
        attributes.add(new StunAttribute.Software(SOFTWARE));
        byte[] request = StunCodec.encode(new StunMessage(StunMessage.Kind.REQUEST, id, attributes, true));
        questions++;
        Transaction asked = new Transaction(id, purpose, to, answerFrom, questions, request, nowNanos);
        underWay.put(id, asked);
        return asked.send(nowNanos, out);
    }

    private void answered(long nowNanos, Transaction asked, StunMessage answer, InetSocketAddress mapped, Outbox out) {
        switch (asked.purpose()) {
            case Transaction.Purpose.Where(StunServer server) -> {
                server.answered(nowNanos, isV6(asked.to()), nowNanos - asked.sentNanos());
                located(nowNanos, asked, mapped);
                StunAttribute.OtherAddress other = answer.first(StunAttribute.OtherAddress.class);
                if (other != null) {
                    test(nowNanos, new BehaviourDiscovery(asked.to(), other.address(), mapped), out);
                }
            }
            case Transaction.Purpose.Filtering(BehaviourDiscovery test, boolean fromOtherAddress) -> {
                test.filtering(fromOtherAddress, true);
                filteringSettled(nowNanos, test, out);
            }
            case Transaction.Purpose.Mapping(BehaviourDiscovery test) -> {
                located(nowNanos, asked, mapped);
                otherAddressAnswered(nowNanos, asked, test, mapped, out);
            }
        }
    }

    private void failed(long nowNanos, Transaction asked, Outbox out) {
        switch (asked.purpose()) {
            case Transaction.Purpose.Where(StunServer server) -> {
                server.silent(nowNanos, isV6(asked.to()));
                if (!isAnswered(false) && !isAnswered(true)) {
                    timers.set(Timer.SURVEY,
                            Deadlines.earlier(timers.get(Timer.SURVEY), nowNanos + SURVEY_SILENT_NANOS));
                }
            }
            case Transaction.Purpose.Filtering(BehaviourDiscovery test, boolean fromOtherAddress) -> {
                test.filtering(fromOtherAddress, false);
                filteringSettled(nowNanos, test, out);
            }
            case Transaction.Purpose.Mapping(BehaviourDiscovery test) -> end(test);
        }
    }

    /**
     * Whether a server answers in this family. Without an address of the family, no server is asked there, so an answer
     * in an earlier network says nothing.
     */
    private boolean isAnswered(boolean v6) {
        return servers.stream().anyMatch(server -> mayReach(server, v6) && server.answers(v6));
    }

    private void located(long nowNanos, Transaction asked, InetSocketAddress mapped) {
        boolean isNew = own.all(nowNanos).stream().noneMatch(known -> known.endpoint().equals(mapped));
        own.observed(nowNanos, new Observer.StunServer(asked.to(), asked.question()), mapped);
        // Outside a survey, a new address means that the NAT has lost its mapping, or that there is another NAT.
        if (isNew && surveyedNanos != Deadlines.NEVER && nowNanos - surveyedNanos > SURVEY_PAUSE_NANOS) {
            surveySoon(nowNanos);
        }
    }

    private static boolean isV6(InetSocketAddress address) {
        return address.getAddress() instanceof Inet6Address;
    }

    // RFC 5780.

    /** Begins the tests, once for each survey and family, unless the other address is implausible for a server. */
    private void test(long nowNanos, BehaviourDiscovery test, Outbox out) {
        InetSocketAddress server = test.server();
        InetSocketAddress other = test.otherAddressAndPort();
        boolean v6 = isV6(server);
        boolean isWanted = v6 ? testsWanted6 : testsWanted4;
        // A server must not direct requests to an address that only this node can reach.
        boolean isFair = isV6(other) == v6 && !other.getAddress().equals(server.getAddress())
                && other.getPort() != server.getPort()
                && AddressScope.of(other).compareTo(AddressScope.of(server)) >= 0 && !own.isLocal(other);
        if (!isWanted || !isFair || tests.containsKey(v6)) {
            return;
        }
        if (v6) {
            testsWanted6 = false;
        } else {
            testsWanted4 = false;
        }
        tests.put(v6, test);
        boolean isKnown = own.nat(nowNanos, v6).filtering() != FilteringBehaviour.UNKNOWN;
        if (isKnown || contacted.contains(other.getAddress())) {
            mapping(nowNanos, test, out);
            return;
        }
        test.beginFiltering();
        boolean isAsked = ask(nowNanos, new Transaction.Purpose.Filtering(test, true), server, other,
                new StunAttribute.ChangeRequest(true, true), out)
                && ask(nowNanos, new Transaction.Purpose.Filtering(test, false), server, test.otherPort(),
                        new StunAttribute.ChangeRequest(false, true), out);
        if (!isAsked) {
            end(test);
        }
    }

    private void filteringSettled(long nowNanos, BehaviourDiscovery test, Outbox out) {
        if (test.isFilteringSettled() && isUnderTest(test) && !isAskedAbout(test)) {
            underWay.values()
                    .removeIf(asked -> asked.purpose() instanceof Transaction.Purpose.Filtering(var of, boolean _)
                            && of == test);
            mapping(nowNanos, test, out);
        }
    }

    private boolean isUnderTest(BehaviourDiscovery test) {
        return tests.get(isV6(test.server())) == test;
    }

    private boolean isAskedAbout(BehaviourDiscovery test) {
        return underWay.values().stream()
                .anyMatch(asked -> asked.purpose() instanceof Transaction.Purpose.Mapping(var of) && of == test);
    }

    private void mapping(long nowNanos, BehaviourDiscovery test, Outbox out) {
        contact(test.otherAddress().getAddress());
        askOther(nowNanos, test, test.otherAddress(), out);
    }

    private void askOther(long nowNanos, BehaviourDiscovery test, InetSocketAddress at, Outbox out) {
        if (!ask(nowNanos, new Transaction.Purpose.Mapping(test), at, at, null, out)) {
            end(test);
        }
    }

    private void otherAddressAnswered(long nowNanos, Transaction asked, BehaviourDiscovery test,
            InetSocketAddress mapped, Outbox out) {
        if (test.filtering() != FilteringBehaviour.UNKNOWN) {
            own.filtering(isV6(test.server()), test.filtering());
        }
        if (asked.to().equals(test.otherAddress()) && !mapped.equals(test.seenByServer())) {
            // The mapping depends on the address. Test whether it depends on the port as well.
            askOther(nowNanos, test, test.otherAddressAndPort(), out);
        } else {
            end(test);
        }
    }

    private void end(BehaviourDiscovery test) {
        tests.remove(isV6(test.server()), test);
    }
}
