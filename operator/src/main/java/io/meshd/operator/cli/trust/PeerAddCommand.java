package io.meshd.operator.cli.trust;

import io.meshd.config.ConfigException;
import io.meshd.config.InterfaceAddress;
import io.meshd.config.Revocations;
import io.meshd.config.files.Access;
import io.meshd.config.files.ArgumentFile;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.control.DeviceRequest;
import io.meshd.control.DevicesReport;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.control.plan.Devices;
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
import io.meshd.operator.doctor.DroppedQueries;
import io.meshd.trust.policy.Statement;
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
    static final String WIREGUARD = "wireguard";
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
                CommandSpec.values(DeviceMembership.GROUP, "GROUP",
                        "group of the device, for the rules of `meshd allow`"),
                CommandSpec.value(DeviceMembership.EXPIRES, "DATE",
                        "end of its access: YYYY-MM-DD, 30d from now, or never"),
                CommandSpec.flag(DeviceMembership.NEW_KEY, "replace its key and configuration; it keeps all else"),
                CommandSpec.value(DeviceMembership.VIA, "HOST",
                        "on an administrator: the device connects to that host"),
                CommandSpec.value(WIREGUARD, "KEY|new",
                        "public key of the device, as `wg pubkey` prints it; new creates a key"),
                CommandSpec.values(PREFIX, "CIDR", "prefix of the device")));
        options.addAll(fileOptions());
        return CommandSpec.of("peer add", "Add a device with plain WireGuard, such as a phone or router.")
                .taking("NAME", 1, 1)
                .saying("Without --wireguard, the command creates a key and addresses, and prints the configuration: on a",
                        "terminal also as a QR code. The device and all hosts then reach each other through this",
                        "host. Save the configuration: the private key is not stored, and `meshd peer config` prints",
                        "the configuration without it. If the command cannot write the configuration, or its output",
                        "goes to /dev/null without --out, it adds no device.",
                        "",
                        "With --wireguard, the device reaches only this host, unless you add --forward or this host",
                        "forwards packets anyway.",
                        "",
                        "If the device exists, it keeps its key and all options that you leave out.",
                        "",
                        "On an administrator, the device becomes a member: all hosts know its name, groups and expiry.")
                .reporting()
                .with(options.toArray(Option[]::new))
                .example("sudo meshd peer add phone", "a phone, which scans the QR code")
                .example("sudo meshd peer add tablet --group staff --expires 30d",
                        "with the rules of staff, for a month")
                .example("sudo meshd peer add router --wireguard KEY --prefix 10.42.1.9/32 --forward",
                        "a router that has its own key")
                .example("sudo meshd peer add nas --wireguard KEY --prefix fd42:9::/64 --endpoint nas.example:51820",
                        "a device that this host contacts");
    }

    /** The options for the trust file and the configuration. */
    private static List<Option> fileOptions() {
        List<Option> options = new ArrayList<>(List.of(
                CommandSpec.flag(FORWARD,
                        "let the device and all hosts reach each other; default for a new key"),
                TrafficArguments.AS, TrafficArguments.ACCEPT,
                CommandSpec.value(PRESHARED_KEY, "FILE", "preshared key, as `wg genpsk` prints it"),
                CommandSpec.value(KEEPALIVE, "S", "send a keepalive every S seconds, 1 to 65535; 0 or off: never"),
                CommandSpec.value(ENDPOINT, "HOST:PORT",
                        "address of the device; default: the device contacts this host"),
                CommandSpec.value(NODE_ENDPOINT, "HOST:PORT",
                        "for a new key: where the device reaches this host; default: node.public_endpoint")));
        options.addAll(DeviceOutput.options());
        return options;
    }

    @Override
    public boolean edits(Invocation invocation) {
        return true;
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, IOException, InterruptedException {
        boolean _ = invocation.isJson();
        String name = invocation.peer();
        if (!NodeName.isValid(name)) {
            throw invocation.usage("expected a name that matches " + NodeName.RULE + ", such as " + NodeName.fit(name)
                    + ", found \"" + name + "\"");
        }
        Path _ = invocation.outputFile(DeviceOutput.OUT);
        for (String endpoint : invocation.values(NODE_ENDPOINT)) {
            HostPort _ = invocation.parsed(NODE_ENDPOINT, endpoint, HostPort::parse);
        }
        new PolicyNotes(invocation).tellNewGroups(invocation.words(DeviceMembership.GROUP));
        DeviceMembership mesh = new DeviceMembership(invocation);
        if (invocation.has(DeviceMembership.VIA)) {
            addAtOtherHost(invocation, mesh, name);
            return ExitStatus.DONE;
        }
        DeviceFiles.deleteRemoved(TrustFiles.of(invocation), mesh);

        TrustFiles files = DeviceFiles.following(invocation, mesh);
        String given = invocation.value(WIREGUARD);
        boolean isRenewal = invocation.has(DeviceMembership.NEW_KEY);
        AuthorizedKey.Stock lost = DeviceFiles.withoutFile(files, mesh, name);
        if (lost != null && given == null && !isRenewal && Revocations.of(invocation.home()).read()
                .containsKey(Statement.Device.keyOf(lost.tunnelKey()))) {
            throw CommandException.failed(name + " was untrusted here, and is still a member of the mesh. For a new "
                    + "device in its place, add --new-key. For the former one, give its key with --wireguard");
        }
        AuthorizedKey.Stock present = given != null && !isRenewal ? null : lost != null ? lost : files.device(name);
        if (isRenewal && present == null) {
            throw DeviceFiles.missing(name, files, mesh);
        }
        TunnelPrivateKey made = NEW.equalsIgnoreCase(given) || (given == null && (present == null || isRenewal))
                ? generated()
                : null;
        if (made == null) {
            requireNoConfiguration(invocation, isRenewal ? null : present);
        }
        TunnelKey key = made != null
                ? made.publicKey()
                : given == null && present != null ? present.tunnelKey() : key(invocation);
        TunnelKey former = present == null ? key : present.tunnelKey();
        List<Prefix> prefixes = invocation.prefixes(PREFIX);
        byte[] secret = secret(invocation);
        try {
            files = files.withOwnKey(invocation);
            ComparedSetup node = files.side();
            if (made != null && prefixes.isEmpty() && !isRenewal) {
                prefixes.addAll(Devices.addresses(node, key, hostNetworks(node),
                        isForwarded(invocation) ? DeviceReach.taken(invocation) : null, mesh.taken()));
            }
            boolean returns = lost != null && lost.tunnelKey().equals(former);
            AuthorizedKey.Stock entry = entry(invocation, files, returns ? lost : files.device(name, former), name,
                    former, key,
                    prefixes, secret != null);
            DeviceProfile profile = DeviceOutput.profile(invocation, node, present == null ? entry : present,
                    given == null);

            if (entry.forwarded()) {
                DeviceReach.requireRoom(node, name, entry.prefixesHere());
            }
            DeviceFiles.check(invocation, files, entry, former);
            NodeEndpoint endpoint = made == null
                    ? null
                    : DeviceOutput.endpoint(invocation, node, profile, NODE_ENDPOINT);
            entry = made == null ? entry : entry.withComment(NodeEndpoint.noted(profile, endpoint).comment());
            DeviceRequest admission = mesh.admission(entry, former);
            if (made != null) {
                deliver(invocation, files, entry, made, secret, profile, endpoint);
            }
            add(invocation, files, mesh, admission, entry, secret, made != null);
            DeviceFiles.recordKey(invocation, key, mesh.isRemoved(former) ? key : former);
            if (returns) {
                invocation.note("the trust file of " + name
                        + " was missing, and is written again, without its former preshared key or port rules");
            }
            tell(invocation, files, entry, made != null,
                    Devices.announced(node.trust(), node.config().tun().deriveFrom()));
            if (admission != null) {
                mesh.tell(key);
            } else {
                mesh.tellWhatIsLeft(entry, node);
            }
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

    /** Decides about a device whose trust file is on another host. */
    private static void addAtOtherHost(Invocation invocation, DeviceMembership mesh, String name)
            throws CommandException, IOException {
        String via = invocation.value(DeviceMembership.VIA);
        for (Option option : fileOptions()) {
            if (invocation.has(option.getLongOpt())) {
                throw invocation
                        .usage("option --" + option.getLongOpt() + " does not go with --via: give it on " + via);
            }
        }
        DevicesReport.Device before = mesh.named(name);
        List<Prefix> prefixes = before == null || invocation.has(PREFIX)
                ? invocation.prefixes(PREFIX)
                : DeviceMembership.prefixes(before);
        boolean isRenewal = invocation.has(DeviceMembership.NEW_KEY);
        // A wrong host would take the device's addresses from it.
        if (invocation.has(WIREGUARD)
                ? prefixes.isEmpty()
                : before == null || isRenewal || !Objects.equals(before.via(), via)) {
            throw CommandException
                    .failed("the mesh has no such device at " + via + ": see `meshd peers`, or run `meshd "
                            + "peer add " + name + "` there, which prints the command for this host");
        }
        TunnelKey key = before == null || invocation.has(WIREGUARD) ? key(invocation) : DeviceMembership.key(before);
        mesh.put(name, key, via, prefixes, isRenewal || Objects.equals(before, mesh.withKey(key)) ? before : null);
        if (invocation.isJson()) {
            invocation.json(document(name, key, prefixes, null));
        }
        mesh.tell(key);
    }

    private static Map<String, @Nullable Object> document(String name, TunnelKey key, List<Prefix> prefixes,
            @Nullable Path file) {
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        document.put("name", name);
        document.put("peer_id", null);
        document.put("wireguard_public_key", key.base64());
        document.put("prefixes", prefixes.stream().map(Prefix::toString).toList());
        document.put("source", Objects.toString(file, null));
        return document;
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
    private static AuthorizedKey.Stock entry(Invocation invocation, TrustFiles files,
            AuthorizedKey.@Nullable Stock before, String name,
            TunnelKey former, TunnelKey key, List<Prefix> given, boolean hasSecret) throws CommandException {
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
        String pskFile = hasSecret ? name + DeviceFiles.SECRET_SUFFIX : before == null ? null : before.pskFile();
        // A change of another option must not open the mesh to a device.
        boolean isForwarded = before == null ? isForwarded(invocation) : before.forwarded() || invocation.has(FORWARD);
        return new AuthorizedKey.Stock(name, key, prefixes, traffic(invocation, files, former, prefixes, before),
                isForwarded, place, keepalive, pskFile, before == null ? "" : before.comment());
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
                        + " exists and keeps its key: add --new-key, or run `meshd peer "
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

    /** Hands out the configuration before the device is added, because its private key exists nowhere else. */
    private static void deliver(Invocation invocation, TrustFiles files, AuthorizedKey.Stock entry,
            TunnelPrivateKey made, byte @Nullable [] presharedKey, DeviceProfile profile,
            @Nullable NodeEndpoint endpoint) throws CommandException {
        Path out = invocation.outputFile(DeviceOutput.OUT);
        if (out == null && invocation.environment().isDiscarded()) {
            throw undelivered(entry, "would go to /dev/null");
        }
        Path file = files.file(entry.name());
        DeviceOutput output = new DeviceOutput(invocation, files.side(),
                new TrustedPeer(entry, file.toString(), entry.tunnelKey(), entry.prefixesHere()));
        byte[] secret = made.copyOfSecret();
        try {
            String text = output.text(profile, endpoint, NODE_ENDPOINT, Base64.getEncoder().encodeToString(secret),
                    presharedKey);
            if (invocation.isJson()) {
                Map<String, @Nullable Object> document = document(entry.name(), entry.tunnelKey(), entry.prefixes(),
                        file);
                document.put("config", text);
                if (out != null) {
                    AtomicFile.write(out, text, Access.SECRET);
                }
                invocation.json(document);
            } else {
                output.print(text, invocation.has(DeviceOutput.QR) || (!invocation.has(WIREGUARD)
                        && !invocation.has(DeviceOutput.OUT) && invocation.environment().isTerminal()));
            }
        } catch (IOException e) {
            throw CommandException.failed("nothing has changed: " + FileException.line(e));
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
        if (out == null && !invocation.hasReader()) {
            throw undelivered(entry, "cannot be written to standard output");
        }
    }

    private static CommandException undelivered(AuthorizedKey.Stock entry, String reason) {
        return CommandException.failed("nothing has changed, because the configuration with the private key of "
                + entry.name() + " " + reason + ": give --out FILE");
    }

    private static void add(Invocation invocation, TrustFiles files, DeviceMembership mesh,
            @Nullable DeviceRequest admission, AuthorizedKey.Stock entry, byte @Nullable [] secret,
            boolean isDelivered) throws CommandException, IOException {
        try {
            if (admission != null) {
                mesh.decide(admission);
            }
            DeviceFiles.write(invocation, files, entry, secret);
        } catch (CommandException | IOException e) {
            if (isDelivered) {
                invocation.warn("do not use this configuration, because the device could not be added");
            }
            throw e;
        }
    }

    private static void tell(Invocation invocation, TrustFiles files, AuthorizedKey.Stock entry, boolean isDelivered,
            List<Prefix> announced)
            throws CommandException, IOException, InterruptedException {
        Path file = files.file(entry.name());
        ComparedSetup node = files.side();
        TrustedPeer device = node.trust().peer(entry.name());
        if (device == null) {
            throw CommandException.failed(entry.name() + " is not trusted: see `meshd doctor`");
        }
        DeviceOutput output = new DeviceOutput(invocation, node, device);
        if (invocation.isJson()) {
            if (!isDelivered) {
                invocation.json(document(entry.name(), entry.tunnelKey(), entry.prefixes(), file));
            }
        } else if (isDelivered) {
            invocation.note("added the WireGuard device " + entry.name() + ", written to " + file
                    + "; save this configuration, because its private key is not stored");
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
        DroppedQueries names = DeviceProfile.asksForNames(device) && node.config().tun().mode().hasInterface()
                ? DroppedQueries.obstacle(node.config().tun().name())
                : null;
        if (names != null) {
            invocation.warn(names.problem() + ": run as root: " + names.remedy());
        }
        if (entry.forwarded()) {
            DeviceReach.tell(invocation, node, device, announced);
            DeviceReach.warnOfObstacles(invocation, device);
        } else {
            output.tellWhatElse();
        }
    }
}
