package io.meshd.config.files;

import io.meshd.identity.HostPort;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.DhtHint;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps in {@code state/dht_invitation} that this host has joined through the DHT, which it must use before it has the
 * decisions of its mesh. Its lines are the fields of a {@link DhtHint}, one for each node. The IDs of the members that the
 * inviter has named follow, until the host has those decisions.
 */
public final class DhtHintFile {

    public static final String NAME = "dht_invitation";

    private static final int FILE_BYTES_MAX = 1 << 16;

    private DhtHintFile() {}

    public static void write(Home home, DhtHint hint, List<PublicKey> firstPeers) throws IOException {
        AtomicFile.makeDirectory(home.state(), Access.SECRET);
        AtomicFile.write(home.state().resolve(NAME),
                Stream.concat(Stream.of(Instant.ofEpochSecond(hint.madeSeconds()), hint.turnedOff()),
                        Stream.concat(hint.nodes().stream().map(Endpoint.Direct::new),
                                firstPeers.stream().map(PublicKey::peerId)))
                        .map(line -> line + "\n").collect(Collectors.joining()),
                Access.SECRET);
    }

    /** Null if there is no such file, or it cannot be understood. */
    public static @Nullable DhtHint read(Home home) throws IOException {
        String text = StateFileReader.text(home.state().resolve(NAME), FILE_BYTES_MAX);
        if (text == null) {
            return null;
        }
        try {
            return new DhtHint(Instant.parse(text.lines().findFirst().orElse("").strip()).getEpochSecond(),
                    Integer.parseInt(text.lines().skip(1).findFirst().orElse("").strip()),
                    text.lines().skip(2).flatMap(line -> Stream.ofNullable(HostPort.parseEndpoint(line.strip())))
                            .toList());
        } catch (DateTimeException | NumberFormatException _) {
            return null;
        }
    }

    /** The members that the inviter has named. */
    public static List<PublicKey> firstPeers(Home home) throws IOException {
        String text = StateFileReader.text(home.state().resolve(NAME), FILE_BYTES_MAX);
        return Objects.requireNonNullElse(text, "").lines()
                .flatMap(line -> Stream.ofNullable(PublicKey.ofPeerId(line.strip())))
                .filter(key -> KeyCheck.weakness(key) == null).limit(Frame.Welcome.FIRST_PEERS_MAX).toList();
    }
}
