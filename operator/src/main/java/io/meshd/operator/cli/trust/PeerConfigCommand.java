package io.meshd.operator.cli.trust;

import io.meshd.config.ConfigException;
import io.meshd.config.files.ArgumentFile;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.control.plan.Devices;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.FileText;
import io.meshd.identity.TrustedPeer;
import io.meshd.identity.TunnelPrivateKey;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/** Prints the configuration of a WireGuard device again. */
public final class PeerConfigCommand implements Command {
    private static final String ENDPOINT = "endpoint";
    private static final String PRIVATE_KEY = "private-key";
    private static final int KEY_FILE_MAX_BYTES = 4096;

    @Override
    public CommandSpec spec() {
        List<Option> options = new ArrayList<>(List.of(
                CommandSpec.value(ENDPOINT, "HOST:PORT",
                        "where the device reaches this host; default: node.public_endpoint, or what others see"),
                CommandSpec.value(PRIVATE_KEY, "FILE", "private key of the device, as `wg genkey` prints it")));
        options.addAll(DeviceOutput.options());
        return CommandSpec.of("peer config", "Print the configuration for a WireGuard device, as for wg-quick.")
                .taking("NAME", 1, 1)
                .saying("Use the text for a router, the QR code for a phone. This host does not have the private key",
                        "of the device: give it with --private-key, or add it to the output. The output contains the",
                        "prefixes of the present peers, so print it again when new peers bring more.")
                .reporting()
                .with(options.toArray(Option[]::new))
                .example("meshd peer config router --endpoint vpn.example:51821 --out router.conf",
                        "for a router that has its own key")
                .example("meshd peer config phone --private-key phone.key --qr", "a QR code for the WireGuard app");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, IOException {
        boolean asJson = invocation.isJson();
        DeviceMembership mesh = new DeviceMembership(invocation);
        TrustFiles found = DeviceFiles.following(invocation, mesh);
        TrustedPeer device = device(found, mesh, invocation.peer());
        TrustFiles files = found.withOwnKey(invocation);
        DeviceOutput output = new DeviceOutput(invocation, files.side(), device);
        DeviceProfile profile = DeviceOutput.profile(invocation, files.side(), device.entry(), false);
        DeviceProfile last = DeviceProfile.of(device.entry());
        Path file = Path.of(device.source());
        boolean isNewToDns = profile.hasDns() && (last == null || !last.hasDns());
        if (isNewToDns && !Files.isWritable(file)) {
            throw CommandException
                    .failed("this host answers DNS queries of " + device.name() + " only if its trust file "
                            + "says so, and " + file
                            + " cannot be changed: run this as root, for a device from `meshd peer add`");
        }
        String privateKey = privateKey(invocation, device);
        NodeEndpoint endpoint = DeviceOutput.endpoint(invocation, files.side(), profile, ENDPOINT);
        profile = NodeEndpoint.noted(profile, endpoint);
        String text = output.text(profile, endpoint, ENDPOINT, privateKey, null);
        if (asJson) {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("name", device.name());
            document.put("config", text);
            invocation.json(document);
        } else {
            output.print(text);
        }
        if ((last != null || isNewToDns) && !profile.equals(last) && Files.isWritable(file)) {
            files.rewrite(file, ((AuthorizedKey.Stock) device.entry()).withComment(profile.comment()));
        }
        if (Devices.isForwarded(device)) {
            DeviceReach.tell(invocation, files.side(), device, List.of());
        } else {
            output.tellWhatElse();
        }
        return ExitStatus.DONE;
    }

    private static TrustedPeer device(TrustFiles files, DeviceMembership mesh, String name) throws CommandException {
        TrustedPeer peer = files.side().trust().peer(name);
        if (peer == null) {
            throw DeviceFiles.missing(name, files, mesh);
        }
        if (!peer.isStock()) {
            throw CommandException.failed(name + " is a meshd host, not a WireGuard device");
        }
        return peer;
    }

    /** Returns the private key in base64, or null if the command line names no file with it. */
    private static @Nullable String privateKey(Invocation invocation, TrustedPeer device)
            throws CommandException, IOException {
        String given = invocation.value(PRIVATE_KEY);
        if (given == null) {
            return null;
        }
        Path file = invocation.secretFile(PRIVATE_KEY, given);
        byte[] content = ArgumentFile.read(file, KEY_FILE_MAX_BYTES);
        String read = FileText.of(content).orNull();
        Arrays.fill(content, (byte) 0);
        String text = read == null ? "" : FileText.strip(read);
        byte[] secret = decode(text);
        if (secret.length != TunnelPrivateKey.BYTES) {
            throw invocation.usage("option --private-key: " + file + " does not contain 32 bytes in base64");
        }
        TunnelPrivateKey key = TunnelPrivateKey.of(secret);
        Arrays.fill(secret, (byte) 0);
        key.destroy();
        if (!key.publicKey().equals(device.tunnelKey())) {
            throw CommandException.failed(file + " is not the private key of " + device.name());
        }
        return text;
    }

    private static byte[] decode(String text) {
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException _) {
            return new byte[0];
        }
    }
}
