package io.meshd.daemon.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.ExitGrants;
import io.meshd.discovery.KnownPeer;
import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.rendezvous.DhtMemory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateFilesTest {
    private static final long NOW_MILLIS = 1_800_000_000_000L;

    @TempDir
    Path directory;

    private long nextEpoch(long wallMillis) throws IOException {
        // Each run of the daemon reads the files again.
        return new StateFiles(directory, new EventLog()).nextEpoch(wallMillis);
    }

    @Test
    void numberOfARunIsTheWallClockWhereThatIsMore() throws IOException {
        assertThat(nextEpoch(NOW_MILLIS)).isEqualTo(NOW_MILLIS);
        assertThat(nextEpoch(NOW_MILLIS + 5)).isEqualTo(NOW_MILLIS + 5);
    }

    @Test
    void numberGrowsWhenTheClockStandsStillOrIsSetBack() throws IOException {
        nextEpoch(NOW_MILLIS);

        assertThat(nextEpoch(NOW_MILLIS)).isEqualTo(NOW_MILLIS + 1);
        assertThat(nextEpoch(NOW_MILLIS - 86_400_000)).isEqualTo(NOW_MILLIS + 2);
        assertThat(nextEpoch(0)).isEqualTo(NOW_MILLIS + 3);
    }

    @Test
    void hostWithoutAClockHasNumbersAllTheSame() throws IOException {
        assertThat(nextEpoch(0)).isEqualTo(1);
        assertThat(nextEpoch(0)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "x", "-5", "281474976710655", "281474976710656", "9223372036854775807",
            "99999999999999999999"})
    void whatIsNoNumberOfARunIsSetAside(String foreign) throws IOException {
        Files.writeString(directory.resolve("epoch"), foreign + "\n");

        assertThat(nextEpoch(NOW_MILLIS)).isEqualTo(NOW_MILLIS);
        assertThat(nextEpoch(NOW_MILLIS)).isEqualTo(NOW_MILLIS + 1);
    }

    @Test
    void fileAboutQueriesExistsOnlyWithAnExitNodeThatAnswers() throws IOException {
        TunnelKey exit = TunnelKey.of(new byte[TunnelKey.BYTES]);
        new StateFiles(directory, new EventLog()).writeQueriesExit(exit);
        assertThat(new StateFiles(directory, new EventLog()).queriesExit()).isEqualTo(exit);
        new StateFiles(directory, new EventLog()).writeExits(ExitGrants.NONE);
        assertThat(directory.resolve("exit_dns")).doesNotExist();

        Files.writeString(directory.resolve("exit_dns"), "nonsense");
        assertThat(new StateFiles(directory, new EventLog()).queriesExit()).isNull();
        assertThat(directory.resolve("exit_dns")).doesNotExist();
    }

    @Test
    void whatCannotBeReadIsAWarningAndCountsAsAbsent() throws IOException {
        for (String name : List.of("epoch", "timestamp", "known_peers.json", "mapping_secret", "routes")) {
            Files.createDirectory(directory.resolve(name));
        }
        EventLog log = new EventLog();
        StateFiles files = new StateFiles(directory, log);

        assertThat(files.nextEpoch(NOW_MILLIS)).isEqualTo(NOW_MILLIS);
        assertThat(files.timestamp()).isEqualTo(StateFiles.Timestamp.NONE);
        assertThat(files.knownPeers()).isEmpty();
        assertThat(files.routes()).isEmpty();
        assertThat(files.mappingSecret()).isNotNull();
        assertThat(log.warnings()).anySatisfy(
                warning -> assertThat(warning).startsWith("cannot read " + directory.resolve("timestamp")));
    }

    @Test
    void whatTheDiskDoesNotTakeIsAWarningUntilItDoes() throws IOException {
        Path state = directory.resolve("state");
        Files.writeString(state, "in the way");
        EventLog log = new EventLog();
        StateFiles files = new StateFiles(state, log);

        files.begin();
        assertThat(files.nextEpoch(NOW_MILLIS)).isEqualTo(NOW_MILLIS);
        Bytes secret = files.mappingSecret();
        files.writeRoutes(List.of(Prefix.parse("10.42.0.0/16").orThrow()));
        assertThat(log.warnings()).singleElement().asString().contains("trying again", state.toString());
        files.writeTimestamp(new StateFiles.Timestamp(1, 2));

        Files.delete(state);
        files.writeKnownPeers(List.of());
        assertThat(log.warnings()).isEmpty();
        StateFiles next = new StateFiles(state, log);
        assertThat(next.nextEpoch(0)).isEqualTo(NOW_MILLIS + 1);
        assertThat(next.mappingSecret()).isEqualTo(secret);
        assertThat(next.routes()).hasSize(1);
        assertThat(next.timestamp()).isEqualTo(new StateFiles.Timestamp(1, 2));
    }

    @Test
    void smallChangesWaitForAnotherWriteAndNewAddressesAndSecretsDoNot() {
        StateFiles files = new StateFiles(directory, new EventLog());
        PublicKey peer = Identity.generate(new SplittableRandom(1)).publicKey();
        List<InetSocketAddress> all = IntStream.rangeClosed(1, 20)
                .mapToObj(i -> HostPort.parseEndpoint("192.0.2." + i + ":1"))
                .toList();
        List<KnownPeer> first = List.of(new KnownPeer(peer, all.subList(0, 2), null));
        List<KnownPeer> turned = List.of(new KnownPeer(peer, all.subList(0, 2).reversed(), null));
        List<KnownPeer> moved = List.of(new KnownPeer(peer, all.subList(1, 3), null));
        DhtMemory met = dht(peer, all.subList(0, 10), false, 600);
        DhtMemory later = dht(peer, all.subList(10, 19), false, 1_200);
        DhtMemory exposed = dht(peer, all.subList(10, 19), true, 1_200);
        files.writeKnownPeers(first);
        files.writeDht(met);

        files.writeKnownPeers(turned);
        files.writeDht(later);
        assertThat(files.knownPeers()).isEqualTo(first);
        assertThat(files.dht()).isEqualTo(met);

        files.writePostponed();
        assertThat(files.knownPeers()).isEqualTo(turned);
        assertThat(files.dht()).isEqualTo(later);

        files.writeKnownPeers(moved);
        assertThat(files.knownPeers()).isEqualTo(moved);
        files.writeDht(exposed);
        assertThat(files.dht()).isEqualTo(exposed);
        files.writeDht(new DhtMemory(all, true, exposed.inbox(), exposed.peers()));
        assertThat(files.dht().nodes()).isEqualTo(all);
    }

    private static DhtMemory dht(PublicKey peer, List<InetSocketAddress> nodes, boolean isExposed, long seenSeconds) {
        return new DhtMemory(nodes, null,
                List.of(new DhtMemory.Partner(peer, List.of(), null, isExposed, List.of(), seenSeconds)));
    }

    @Test
    void rubbishInEveryFileIsAsIfAbsent() throws IOException {
        for (String name : new String[]{"epoch", "timestamp", "known_peers.json"}) {
            Files.write(directory.resolve(name), new byte[]{(byte) 0xff, 0, (byte) 0xc3, 7});
        }

        assertThat(nextEpoch(NOW_MILLIS)).isEqualTo(NOW_MILLIS);
        assertThat(new StateFiles(directory, new EventLog()).timestamp()).isEqualTo(StateFiles.Timestamp.NONE);
        assertThat(new StateFiles(directory, new EventLog()).knownPeers()).isEmpty();
    }
}
