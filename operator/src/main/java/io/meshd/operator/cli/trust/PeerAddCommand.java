package io.meshd.operator.cli.trust;

import io.meshd.config.ConfigException;
import io.meshd.config.InterfaceAddress;
import io.meshd.config.files.Access;
import io.meshd.config.files.ArgumentFile;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Owner;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.FileText;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelKey;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.plan.ComparedSetup;
import io.meshd.operator.plan.Devices;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/** Adds a WireGuard device that is connected to the mesh through this node. */
public final class PeerAddCommand implements Command {
    /** Suffix of the file next to the trust file that contains the preshared key. */
    public static final String SECRET_SUFFIX = ".psk";

    private static final String WIREGUARD = "wireguard";
    private static final String FORWARD = "forward";
    private static final String PREFIX = "prefix";
    private static final String PRESHARED_KEY = "preshared-key";
    private static final String KEEPALIVE = "persistent-keepalive";
    private static final String ENDPOINT = "endpoint";
    private static final String NODE_ENDPOINT = "node-endpoint";
    /** Given instead of a key, it creates one for the device. */
    private static final String NEW = "new";
    /** Precedes the key in a WireGuard configuration. */
    private static final Pattern SETTING = Pattern.compile("(?i)^PublicKey\\s*=\\s*");
    private static final int SECRET_FILE_MAX_BYTES = 4096;

    private final NodeRunner runner;

    /** {@code runner} knows the networks of this host. */
    public PeerAddCommand(NodeRunner runner) {
        this.runner = runner;
    }

    @Override
    public CommandSpec spec() {
        List<Option> options = new ArrayList<>(List.of(
                CommandSpec.value(WIREGUARD, "KEY|new",
                        "public key of the device, as `wg pubkey` prints it; new creates a key"),
                CommandSpec.flag(FORWARD,
                        "let the device and all hosts reach each other; default for a new key"),
                CommandSpec.values(PREFIX, "CIDR", "prefix of the device"),
                TrafficArguments.AS, TrafficArguments.ACCEPT,
                CommandSpec.value(PRESHARED_KEY, "FILE", "preshared key, as `wg genpsk` prints it"),
                CommandSpec.value(KEEPALIVE, "S", "send a keepalive every S seconds, 1 to 65535; 0 or off: never"),
                CommandSpec.value(ENDPOINT, "HOST:PORT",
                        "address of the device; default: the device contacts this host"),
                CommandSpec.value(NODE_ENDPOINT, "HOST:PORT",
                        "for a new key: address where the device reaches this host")));
        options.addAll(DeviceOutput.options());
        return CommandSpec.of("peer add", "Add a device with plain WireGuard, such as a phone or router.")
                .taking("NAME", 1, 1)
                .saying("Without --wireguard, the command creates a key and addresses, and prints the configuration: on a",
                        "terminal also as a QR code. The device and all hosts then reach each other through this",
                        "host. Save the configuration: the private key is not stored, and `meshd peer config` prints",
                        "the configuration without it.",
                        "",
                        "With --wireguard, the device reaches only this host, unless you add --forward or this host",
                        "forwards packets anyway.",
                        "",
                        "If the device exists, it keeps its key and all options that you leave out. For a new key,",
                        "first run `meshd untrust NAME`.")
                .reporting()
                .with(options.toArray(Option[]::new))
                .example("sudo meshd peer add phone", "a phone, which scans the QR code")
                .example("sudo meshd peer add router --wireguard KEY --prefix 10.42.1.9/32 --forward",
                        "a router that has its own key")
                .example("sudo meshd peer add nas --wireguard KEY --prefix fd42:9::/64 --endpoint nas.example:51820",
                        "a device that this host contacts");
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, IOException, InterruptedException {
        boolean asJson = invocation.isJson();
        String name = invocation.peer();
        if (!NodeName.isValid(name)) {
            throw invocation.usage("expected a name that matches " + NodeName.RULE + ", such as " + NodeName.fit(name)
                    + ", found \"" + name + "\"");
        }
        // Check this before the device is added, because its private key exists only in this output.
        Path _ = invocation.outputFile(DeviceOutput.OUT);
        TrustFiles files = TrustFiles.of(invocation);
        String given = invocation.value(WIREGUARD);
        AuthorizedKey.Stock present = given == null ? files.device(name) : null;
        TunnelPrivateKey made = NEW.equalsIgnoreCase(given) || (given == null && present == null) ? generated() : null;
        if (made == null) {
            requireNoConfiguration(invocation, present);
        }
        TunnelKey key = made != null ? made.publicKey() : present != null ? present.tunnelKey() : key(invocation);
        List<Prefix> prefixes = invocation.prefixes(PREFIX);
        byte[] secret = secret(invocation);
        try {
            ComparedSetup node = files.side();
            if (made != null && prefixes.isEmpty()) {
                prefixes.addAll(Devices.addresses(node, key, hostNetworks(node),
                        isForwarded(invocation) ? DeviceReach.taken(invocation) : null));
            }
            AuthorizedKey.Stock entry = entry(invocation, files, name, key, prefixes, secret != null);
            if (entry.forwarded()) {
                DeviceReach.requireRoom(node, name, entry.prefixesHere());
            }
            write(invocation, files, entry, secret);
            tell(invocation, files, entry, made, asJson,
                    Devices.announced(node.trust(), node.config().tun().deriveFrom()));
        } finally {
            if (made != null) {
                made.destroy();
            }
            if (secret != null) {
                Arrays.fill(secret, (byte) 0);
            }
        }
        return ExitStatus.DONE;
    }

    private static boolean isForwarded(Invocation invocation) {
        return invocation.has(FORWARD) || !invocation.has(WIREGUARD);
    }

    private List<Prefix> hostNetworks(ComparedSetup node) {
        List<IpAddress> own = node.config().interfaceAddresses(node.key()).stream().map(InterfaceAddress::address)
                .toList();
        // The daemon can be the host's name server, at an address of its own.
        List<Prefix> ownHosts = own.stream().map(Prefix::host).toList();
        return runner.hostNetworks(own).stream().filter(network -> !ownHosts.contains(network)).toList();
    }

    /** Without an option, a device that is already trusted keeps the present value. */
    private static AuthorizedKey.Stock entry(Invocation invocation, TrustFiles files, String name, TunnelKey key,
            List<Prefix> given, boolean hasSecret) throws CommandException {
        AuthorizedKey.Stock before = files.device(name, key);
        List<Prefix> prefixes = given.isEmpty() && before != null ? before.prefixes() : given;
        String endpoint = invocation.value(ENDPOINT);
        HostPort place = endpoint != null
                ? invocation.parsed(ENDPOINT, endpoint, HostPort::parse)
                : before == null ? null : before.endpoint();
        int formerKeepalive = before == null ? 0 : before.persistentKeepaliveSeconds();
        int keepalive = "off".equals(invocation.value(KEEPALIVE))
                ? 0
                : invocation.number(KEEPALIVE, formerKeepalive, 0,
                        AuthorizedKey.Stock.PERSISTENT_KEEPALIVE_MAX_SECONDS);
        String pskFile = hasSecret ? name + SECRET_SUFFIX : before == null ? null : before.pskFile();
        // A change of another option must not open the mesh to a device.
        boolean isForwarded = before == null ? isForwarded(invocation) : before.forwarded() || invocation.has(FORWARD);
        return new AuthorizedKey.Stock(name, key, prefixes, traffic(invocation, files, key, prefixes, before),
                isForwarded, place, keepalive, pskFile, "");
    }

    private static TrafficOptions traffic(Invocation invocation, TrustFiles files, TunnelKey key,
            List<Prefix> prefixes, AuthorizedKey.@Nullable Stock before) throws CommandException {
        TrafficOptions given = TrafficArguments.read(invocation, prefixes, 0, files.accept(key));
        return invocation.has(TrafficArguments.AS.getLongOpt()) || before == null
                ? given
                : before.traffic().within(prefixes).accepting(given.accept());
    }

    private static TunnelPrivateKey generated() {
        byte[] secret = new byte[TunnelPrivateKey.BYTES];
        new SecureRandom().nextBytes(secret);
        TunnelPrivateKey key = TunnelPrivateKey.of(secret);
        Arrays.fill(secret, (byte) 0);
        return key;
    }

    /** {@code present} is the device that the command changes; null if the command line has its key. */
    private static void requireNoConfiguration(Invocation invocation, AuthorizedKey.@Nullable Stock present)
            throws CommandException {
        List<String> unused = new ArrayList<>(List.of(NODE_ENDPOINT));
        DeviceOutput.options().forEach(option -> unused.add(option.getLongOpt()));
        for (String option : unused) {
            if (invocation.has(option) && present != null) {
                throw invocation.usage("option --" + option + " needs a new key, but " + present.name()
                        + " exists and keeps its key: run `meshd untrust " + present.name() + "` first, or `meshd peer "
                        + "config " + present.name() + "` if you have its private key");
            }
            if (invocation.has(option)) {
                throw invocation.usage("option --" + option + " needs --wireguard new; for other keys, run "
                        + "`meshd peer config` afterwards");
            }
        }
    }

    private static TunnelKey key(Invocation invocation) throws CommandException, IOException {
        String text = invocation.value(WIREGUARD);
        if (text == null) {
            throw new AssertionError("without this option, there is another key");
        }
        TunnelKey key = TunnelKey.ofBase64(SETTING.matcher(text).replaceFirst(""));
        if (key == null) {
            key = TunnelKey.ofBase64(fromFile(invocation, text));
        }
        if (key == null) {
            throw text.startsWith("ssh-")
                    ? invocation
                            .usage("option --wireguard: this is the key of a meshd host, so use `meshd trust`")
                    : invocation.malformed(WIREGUARD, text,
                            "base64 of 32 bytes, 44 characters, or a file that contains it");
        }
        KeyCheck.Weakness weakness = KeyCheck.weakness(key);
        if (weakness != null) {
            throw invocation.usage("option --wireguard: the key " + weakness.text());
        }
        return key;
    }

    /** Returns the content if the text names a file, as after `wg pubkey > phone.pub`, else the text itself. */
    private static String fromFile(Invocation invocation, String text) throws CommandException, IOException {
        Path file = text.startsWith("ssh-") ? null : invocation.path(text);
        if (file == null || !(ArgumentFile.isOpened(file) || Files.isRegularFile(file))) {
            return text;
        }
        String content = FileText.of(ArgumentFile.read(file, SECRET_FILE_MAX_BYTES)).orNull();
        return content == null ? text : FileText.unquoted(content);
    }

    /** Returns the checked preshared key in base64, or null if none is given. */
    private static byte @Nullable [] secret(Invocation invocation) throws CommandException, IOException {
        String text = invocation.value(PRESHARED_KEY);
        if (text == null) {
            return null;
        }
        Path file = invocation.secretFile(PRESHARED_KEY, text);
        byte[] content = ArgumentFile.read(file, SECRET_FILE_MAX_BYTES);
        PresharedKey key = PresharedKey.ofFile(content);
        Arrays.fill(content, (byte) 0);
        if (key == null) {
            throw invocation.usage("option --preshared-key: " + file + " does not contain 32 bytes in base64");
        }
        byte[] bytes = key.copyOfSecret();
        key.destroy();
        byte[] encoded = Base64.getEncoder().encode(bytes);
        Arrays.fill(bytes, (byte) 0);
        return encoded;
    }

    /** Writes the preshared key first, because a trust file that names a missing one is invalid. */
    private static void write(Invocation invocation, TrustFiles files, AuthorizedKey.Stock entry,
            byte @Nullable [] secret) throws CommandException, IOException {
        Path file = files.file(entry.name());
        Path secretFile = file.resolveSibling(entry.name() + SECRET_SUFFIX);
        if (secret != null) {
            files.check(entry);
            AtomicFile.makeDirectory(Objects.requireNonNull(file.getParent()), invocation.home().access());
            AtomicFile.write(secretFile, secret, Access.SECRET);
            letTheDaemonRead(secretFile, invocation.home().state());
        }
        files.write(entry);
        if (entry.pskFile() == null) {
            AtomicFile.delete(secretFile);
        }
    }

    /**
     * With the package, the trust files belong to root and the state to the user of the daemon. In a directory of another
     * user the file already belongs to that user.
     */
    private static void letTheDaemonRead(Path secretFile, Path state) throws IOException {
        if (Files.exists(state) && Owner.of(Objects.requireNonNull(secretFile.getParent())).isRoot()) {
            Owner.inherit(secretFile, state);
        }
    }

    private static void tell(Invocation invocation, TrustFiles files, AuthorizedKey.Stock entry,
            @Nullable TunnelPrivateKey made, boolean asJson, List<Prefix> announced)
            throws CommandException, IOException, InterruptedException {
        Path file = files.file(entry.name());
        ComparedSetup node = files.side();
        TrustedPeer device = node.trust().peer(entry.name());
        if (device == null) {
            throw CommandException.failed(entry.name() + " is not trusted: see `meshd doctor`");
        }
        DeviceOutput output = new DeviceOutput(invocation, node, device);
        String text = made == null ? null : configuration(output, made);
        if (asJson) {
            Map<String, @Nullable Object> document = new LinkedHashMap<>();
            document.put("name", entry.name());
            document.put("peer_id", null);
            document.put("wireguard_public_key", entry.tunnelKey().base64());
            document.put("prefixes", entry.prefixes().stream().map(Prefix::toString).toList());
            document.put("source", file.toString());
            if (text != null) {
                document.put("config", text);
            }
            invocation.json(document);
        } else if (text != null) {
            invocation.note("added the WireGuard device " + entry.name() + ", written to " + file
                    + "; save this configuration, because its private key is not stored");
            output.print(text, invocation.has(DeviceOutput.QR) || (!invocation.has(WIREGUARD)
                    && !invocation.has(DeviceOutput.OUT) && invocation.environment().isTerminal()));
        } else {
            invocation.line((invocation.has(WIREGUARD)
                    ? "added the WireGuard device " + entry.name()
                    : entry.name() + " exists already, and keeps its key and its configuration") + "\nwritten to "
                    + file);
            if (!invocation.has(WIREGUARD) && !entry.forwarded()) {
                invocation.note("it reaches only this host; to change that, add --forward");
            }
            if (entry.prefixes().isEmpty()) {
                invocation.warn(entry.name() + " has no prefix, so no packets can be sent to it: give --prefix");
            }
        }
        if (entry.forwarded()) {
            DeviceReach.tell(invocation, node, device, announced);
            DeviceReach.warnOfObstacles(invocation, device);
        } else {
            output.tellWhatElse();
        }
    }

    private static String configuration(DeviceOutput output, TunnelPrivateKey made)
            throws CommandException, IOException {
        byte[] secret = made.copyOfSecret();
        try {
            return output.text(NODE_ENDPOINT, Base64.getEncoder().encodeToString(secret));
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
    }
}
