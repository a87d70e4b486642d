package io.meshd.daemon.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.ExitGrants;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.DiskReserve;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.config.files.StateJson;
import io.meshd.discovery.KnownPeer;
import io.meshd.identity.Bytes;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TunnelKey;
import io.meshd.nat.rendezvous.DhtMemory;
import io.meshd.netio.exit.InternetAccess;
import io.meshd.protocol.Decoded;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.NodeRecordCodec;
import io.meshd.protocol.status.WarningCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Stores what a daemon remembers over restarts, such as the number of its run, its handshake timestamps and the peers
 * that it met.
 *
 * <p>Each is one small file, replaced atomically. A file that cannot be understood counts as absent. If a file cannot
 * be written, as on a full disk, its content stays in memory with a warning in {@code status}, and is written when that
 * works. Changes that a crash may lose without harm wait for the next other write, so that an idle disk can sleep.
 */
public final class StateFiles {
    /** The default routes that are granted. Exists only with such a route, because {@code meshd-closed.service} looks. */
    static final String EXITS = InternetAccess.BOOT_FILE;
    /**
     * The exit node that answers this host's DNS queries. Exists only with such a node, because {@code close-internet}
     * looks.
     */
    private static final String QUERIES = "exit_dns";
    public static final String FORWARDING = "forwarding";
    private static final String EARLIER_GATEWAY = "earlier_gateway";
    private static final String ROUTES = "routes";
    private static final String DHT = "dht.json";
    private static final String REMOVALS = "unconfirmed_removals";
    private static final String FORWARDED_TO = "forwarded_to";
    private static final String TIMESTAMP = "timestamp";
    private static final ObjectMapper JSON = StateJson.MAPPER;
    private static final int FILE_BYTES_MAX = 16 << 20;
    /** Membership accepts numbers of runs below this: milliseconds until the year 10889. */
    private static final long EPOCH_MAX = 1L << 48;
    private static final int MAPPING_SECRET_BYTES = 16;
    private static final Pattern MAPPING_SECRET = Pattern.compile("[0-9a-f]{" + 2 * MAPPING_SECRET_BYTES + "}");

    private final Path directory;
    private final EventLog log;
    /** Content that is not on the disk yet, by the name of the file; in the order of the first failures. */
    private final Map<String, String> unwritten = new LinkedHashMap<>();
    /** Content that is not worth waking the disk, by the name of the file. */
    private final Map<String, String> postponed = new HashMap<>();
    /** What was last given for a file, and the part of it that must be saved at once. */
    private final Map<String, Offered> offered = new HashMap<>();
    /** The present warning. */
    private @Nullable String problem;

    private record Offered(String text, Object essence) {}

    StateFiles(Path directory, EventLog log) {
        this.directory = directory;
        this.log = log;
    }

    /** Creates the directory, and reserves space for changes of trust. */
    public void begin() {
        writeAgain();
    }

    /** Saves a text in the file of this name, as soon as the disk accepts it. */
    private synchronized void keep(String name, String text) {
        postponed.put(name, text);
        writePostponed();
    }

    /** Saves a changed text at once if its essence has changed too, and else later. */
    private synchronized void offer(String name, String text, Object essence) {
        Offered former = offered.put(name, new Offered(text, essence));
        if (former == null || !former.essence().equals(essence)) {
            keep(name, text);
            return;
        }
        if (!former.text().equals(text)) {
            postponed.put(name, text);
        }
        writeAgain();
    }

    /** Saves what has waited for another write, or for the daemon's end. */
    synchronized void writePostponed() {
        unwritten.putAll(postponed);
        postponed.clear();
        writeAgain();
    }

    private synchronized void writeAgain() {
        String found = null;
        WarningCode code = WarningCode.STATE;
        try {
            AtomicFile.makeDirectory(directory, Access.SECRET);
            for (var left = unwritten.entrySet().iterator(); left.hasNext();) {
                Map.Entry<String, String> entry = left.next();
                AtomicFile.writeWithoutReserve(directory.resolve(entry.getKey()), entry.getValue().getBytes(UTF_8),
                        Access.SECRET);
                left.remove();
            }
            DiskReserve.fill(directory);
            if (DiskReserve.isDiskFull(directory)) {
                code = WarningCode.DISK_FULL;
                found = "the disk with " + directory + " is full: free some space there";
            }
        } catch (IOException e) {
            found = "cannot save the daemon's state, trying again: " + FileException.line(e);
        }
        log.replace(code, problem, found);
        problem = found;
    }

    /**
     * The number of this run: greater than every earlier one, and at least the wall clock in milliseconds. Until it is
     * on the disk, only the clock makes the number of the next run greater.
     */
    public long nextEpoch(long wallMillis) {
        long last = 0;
        String text = read("epoch");
        if (text != null) {
            try {
                last = Long.parseLong(text.strip());
            } catch (NumberFormatException _) {
                // This file was written by another program, because meshd never leaves half a number. Only the wall
                // clock remains.
                last = 0;
            }
            if (last < 0 || last >= EPOCH_MAX - 1) {
                last = 0;
            }
        }
        if (text == null && earlierGateway() == null) {
            // No earlier version has run with these files.
            writeEarlierGateway("");
        }
        long epoch = Math.max(last + 1, wallMillis);
        keep("epoch", epoch + "\n");
        return epoch;
    }

    /**
     * The secret from which the nonces of port mappings are derived. It is saved, so that a later run can take over the
     * mappings that this one leaves.
     */
    public Bytes mappingSecret() {
        String text = read("mapping_secret");
        if (text != null && MAPPING_SECRET.matcher(text.strip()).matches()) {
            return Bytes.copyOf(HexFormat.of().parseHex(text.strip()));
        }
        byte[] secret = new byte[MAPPING_SECRET_BYTES];
        new SecureRandom().nextBytes(secret);
        keep("mapping_secret", HexFormat.of().formatHex(secret) + "\n");
        return Bytes.copyOf(secret);
    }

    /** The greatest handshake timestamp that may have been used, as the two parts of its label. */
    public record Timestamp(long seconds, int nanos) {
        public static final Timestamp NONE = new Timestamp(0, 0);
    }

    public Timestamp timestamp() {
        String text = read(TIMESTAMP);
        if (text == null) {
            return Timestamp.NONE;
        }
        String[] parts = text.strip().split(" ", -1);
        try {
            return parts.length == 2
                    ? new Timestamp(Long.parseLong(parts[0]), Integer.parseInt(parts[1]))
                    : Timestamp.NONE;
        } catch (NumberFormatException _) {
            return Timestamp.NONE;
        }
    }

    /** Reserves timestamps up to this one. On a full disk, it overwrites the file in place. */
    synchronized void writeTimestamp(Timestamp reserved) {
        String line = String.format(Locale.ROOT, "%d %09d\n", reserved.seconds(), reserved.nanos());
        keep(TIMESTAMP, line);
        try {
            boolean _ = unwritten.containsKey(TIMESTAMP)
                    && AtomicFile.overwrite(directory.resolve(TIMESTAMP), line.getBytes(UTF_8));
        } catch (IOException _) {
            // The warning stands, and the line waits with the other unwritten ones.
        }
    }

    /** The peers met in earlier runs. */
    public List<KnownPeer> knownPeers() {
        String text = read("known_peers.json");
        List<KnownPeer> known = new ArrayList<>();
        if (text != null) {
            try {
                for (JsonNode entry : JSON.readTree(text)) {
                    KnownPeer peer = knownPeer(entry);
                    if (peer != null) {
                        known.add(peer);
                    }
                }
            } catch (JacksonException _) {
                return List.of();
            }
        }
        return List.copyOf(known);
    }

    private static @Nullable KnownPeer knownPeer(JsonNode entry) {
        PublicKey key = PublicKey.ofPeerId(entry.path("peer_id").asString(""));
        if (key == null) {
            return null;
        }
        List<InetSocketAddress> addresses = new ArrayList<>();
        for (JsonNode address : entry.path("addresses")) {
            // A name may belong to another host today.
            InetSocketAddress resolved = HostPort.parseEndpoint(address.asString(""));
            if (resolved != null) {
                addresses.add(resolved);
            }
        }
        return new KnownPeer(key, addresses, record(entry.path("record").asString("")));
    }

    private static @Nullable NodeRecord record(String base64) {
        try {
            byte[] bytes = Base64.getDecoder().decode(base64);
            return bytes.length > 0
                    && NodeRecordCodec.decode(bytes, 0, bytes.length) instanceof Decoded.Message<NodeRecord>(var record)
                    && record.verify() ? record : null;
        } catch (IllegalArgumentException _) {
            return null;
        }
    }

    /** Saves the peers if they have changed, and what the disk did not accept before. */
    void writeKnownPeers(List<KnownPeer> known) {
        ArrayNode all = JSON.createArrayNode();
        for (KnownPeer peer : known) {
            ObjectNode entry = all.addObject().put("peer_id", peer.node().peerId());
            ArrayNode addresses = entry.putArray("addresses");
            peer.lastGood().forEach(address -> addresses.add(new Endpoint.Direct(address).toString()));
            if (peer.record() != null) {
                entry.put("record", Base64.getEncoder().encodeToString(NodeRecordCodec.encode(peer.record())));
            }
        }
        offer("known_peers.json", all.toPrettyString() + "\n",
                known.stream().map(StateFiles::essence).collect(Collectors.toSet()));
    }

    /** Who and where a peer is, without the order of its addresses and the number of its run. */
    private static List<Object> essence(KnownPeer peer) {
        NodeRecord record = peer.record();
        return List.of(peer.node(), Set.copyOf(peer.lastGood()), record == null
                ? List.of()
                : List.of(record.name(), record.prefixes(), Set.copyOf(record.endpoints()), record.extension()));
    }

    /** What earlier runs have left for the DHT. */
    public DhtMemory dht() {
        String text = read(DHT);
        return text == null ? DhtMemory.EMPTY : DhtMemoryText.parse(text);
    }

    /** Saves secrets, the first nodes and the first full set of nodes at once. Later nodes wait for another write. */
    void writeDht(DhtMemory memory) {
        offer(DHT, DhtMemoryText.text(memory), memory.essence());
    }

    /** The prefixes that had routes when this was last saved. A daemon that was killed may have left these routes. */
    public List<Prefix> routes() {
        return prefixes(read(ROUTES));
    }

    /** The same without a daemon; none for a user who may not read them. */
    public static List<Prefix> routesOf(Home home) throws IOException {
        try {
            return prefixes(new String(StateFileReader.read(home.state().resolve(ROUTES), FILE_BYTES_MAX), UTF_8));
        } catch (NoSuchFileException | AccessDeniedException _) {
            return List.of();
        }
    }

    private static List<Prefix> prefixes(@Nullable String text) {
        return text == null
                ? List.of()
                : text.lines().map(line -> Prefix.parse(line.strip()).orNull()).filter(Objects::nonNull).toList();
    }

    public void writeRoutes(Collection<Prefix> prefixes) {
        String text = prefixes.stream().sorted().map(prefix -> prefix + "\n").collect(Collectors.joining());
        keep(ROUTES, text);
    }

    /** Whether default routes were granted when this was last saved. */
    public boolean hadExits() {
        return Files.exists(directory.resolve(EXITS));
    }

    /** Saves which default routes are granted. */
    public synchronized void writeExits(ExitGrants exits) {
        String text = exits.text();
        if (!text.isEmpty()) {
            keep(EXITS, text);
            return;
        }
        delete(EXITS, "the internet");
        delete(QUERIES, "the way of DNS queries");
    }

    private void delete(String name, String closed) {
        unwritten.remove(name);
        try {
            boolean _ = AtomicFile.delete(directory.resolve(name));
        } catch (IOException e) {
            log.warning(WarningCode.STATE,
                    "cannot delete " + directory.resolve(name) + ", so " + closed + " will be closed at boot until "
                            + "the daemon runs: " + FileException.line(e));
        }
    }

    /** The exit node that answered DNS queries when this was last saved; null if none did. */
    public @Nullable TunnelKey queriesExit() {
        String text = read(QUERIES);
        TunnelKey exit = text == null ? null : TunnelKey.ofBase64(text.strip());
        if (exit == null) {
            // Its mere existence would block queries at each boot.
            writeQueriesExit(null);
        }
        return exit;
    }

    /** Saves which exit node answers DNS queries; null if none does. */
    public synchronized void writeQueriesExit(@Nullable TunnelKey exit) {
        if (exit == null) {
            delete(QUERIES, "the way of DNS queries");
        } else {
            keep(QUERIES, exit.base64() + "\n");
        }
    }

    /** The members that may lack a removal, as {@code RemovalWatch} has saved them. */
    public String unconfirmedRemovals() {
        return Objects.requireNonNullElse(read(REMOVALS), "");
    }

    public void writeUnconfirmedRemovals(String text) {
        keep(REMOVALS, text);
    }

    /** The local address at which a device last reached this host through its router; null if none has. */
    public @Nullable IpAddress forwardedTo() {
        return IpAddress.parse(Objects.requireNonNullElse(read(FORWARDED_TO), "").strip()).orNull();
    }

    public void writeForwardedTo(IpAddress address) {
        keep(FORWARDED_TO, address + "\n");
    }

    /** What {@code GatewayKeeper} has changed on this host; null if nothing is left. */
    public @Nullable String forwarding() {
        return read(FORWARDING);
    }

    /** Saves what {@code GatewayKeeper} changes; null when all is restored. */
    public synchronized void writeForwarding(@Nullable String text) {
        if (text != null) {
            keep(FORWARDING, text);
            return;
        }
        unwritten.remove(FORWARDING);
        try {
            boolean _ = AtomicFile.delete(directory.resolve(FORWARDING));
        } catch (IOException e) {
            log.warning(WarningCode.STATE,
                    "cannot delete " + directory.resolve(FORWARDING) + ": " + FileException.line(e));
        }
    }

    /** What {@code EarlierGateway} has saved; null if only earlier versions have run with these files. */
    public synchronized @Nullable String earlierGateway() {
        return unwritten.containsKey(EARLIER_GATEWAY) ? unwritten.get(EARLIER_GATEWAY) : read(EARLIER_GATEWAY);
    }

    public synchronized void writeEarlierGateway(String text) {
        if (!text.equals(earlierGateway())) {
            keep(EARLIER_GATEWAY, text);
        }
    }

    /** Returns null if the file is missing or cannot be read. The latter is a warning, and no reason not to start. */
    private @Nullable String read(String name) {
        Path file = directory.resolve(name);
        try {
            // Bytes that are no text become characters that nothing here accepts.
            return StateFileReader.text(file, FILE_BYTES_MAX);
        } catch (IOException e) {
            log.warning(WarningCode.STATE,
                    "cannot read " + file + ", so the daemon starts without it: " + FileException.line(e));
            return null;
        }
    }
}
