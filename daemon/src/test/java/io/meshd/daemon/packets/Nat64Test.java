package io.meshd.daemon.packets;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class Nat64Test {
    private static final long SECOND = 1_000_000_000L;
    private static final InetSocketAddress PEER = new InetSocketAddress("203.0.113.5", 51_821);
    private static final InetSocketAddress OUTER = new InetSocketAddress("2001:db8:64::203.0.113.5", 51_821);

    private final List<CompletableFuture<List<InetAddress>>> lookups = new ArrayList<>();
    private final Nat64 nat64 = new Nat64(name -> {
        assertThat(name).isEqualTo("ipv4only.arpa");
        CompletableFuture<List<InetAddress>> lookup = new CompletableFuture<>();
        lookups.add(lookup);
        return lookup;
    });

    private static List<InetAddress> answer() throws Exception {
        return List.of(InetAddress.getByName("2001:db8:64::192.0.0.170"));
    }

    @Test
    void peerIsReachedBehindTheNat64AndKeepsItsAddress() throws Exception {
        assertThat(nat64.sender(OUTER)).isSameAs(OUTER);
        assertThat(nat64.wayTo(0, PEER)).isNull();
        lookups.getFirst().complete(answer());

        assertThat(nat64.wayTo(SECOND, PEER)).isEqualTo(OUTER);
        assertThat(nat64.sender(OUTER)).isEqualTo(PEER).isSameAs(nat64.sender(OUTER));
        InetSocketAddress other = new InetSocketAddress("2001:db8::1", 51_821);
        assertThat(nat64.sender(other)).isSameAs(other);
    }

    @Test
    void addressesOfThisSiteAreNotSentToTheNat64() {
        assertThat(nat64.wayTo(0, new InetSocketAddress("192.168.1.5", 51_821))).isNull();
        assertThat(nat64.wayTo(0, OUTER)).isNull();
        assertThat(lookups).isEmpty();
    }

    @Test
    void nameIsLookedUpAgainAfterAPauseOrInAnotherNetwork() throws Exception {
        assertThat(nat64.wayTo(0, PEER)).isNull();
        assertThat(nat64.wayTo(SECOND, PEER)).isNull();
        assertThat(lookups).hasSize(1);
        assertThat(nat64.wayTo(11 * SECOND, PEER)).isNull();
        assertThat(lookups).hasSize(2);

        nat64.networkChanged();
        lookups.getLast().complete(answer());
        assertThat(nat64.wayTo(12 * SECOND, PEER)).as("the answer is about the last network").isNull();
        assertThat(lookups).hasSize(3);
        lookups.getLast().complete(answer());
        assertThat(nat64.wayTo(13 * SECOND, PEER)).isEqualTo(OUTER);

        nat64.networkChanged();
        assertThat(nat64.wayTo(14 * SECOND, PEER)).as("until the new network's server answers").isEqualTo(OUTER);
        lookups.getLast().complete(List.of());
        assertThat(nat64.wayTo(15 * SECOND, PEER)).isNull();
        assertThat(nat64.sender(OUTER)).isSameAs(OUTER);
    }
}
