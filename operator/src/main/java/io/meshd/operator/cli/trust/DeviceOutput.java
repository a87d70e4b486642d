package io.meshd.operator.cli.trust;

import io.meshd.config.TrustStore;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.identity.HostPort;
import io.meshd.identity.Prefix;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Texts;
import io.meshd.operator.doctor.HostView;
import io.meshd.operator.doctor.KernelSettings;
import io.meshd.operator.plan.ComparedSetup;
import io.meshd.operator.plan.Devices;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/** Prints the configuration for a WireGuard device, and what else must be set up to reach the mesh from it. */
final class DeviceOutput {
    static final String QR = "qr";
    static final String OUT = "out";
    private static final String ALLOWED = "allowed-ips";

    private final Invocation invocation;
    private final ComparedSetup node;
    private final TrustedPeer device;

    DeviceOutput(Invocation invocation, ComparedSetup node, TrustedPeer device) {
        this.invocation = invocation;
        this.node = node;
        this.device = device;
    }

    /** The options for the configuration and its output. */
    static List<Option> options() {
        return List.of(CommandSpec.flag(QR, "also print it as a QR code for the WireGuard app"),
                CommandSpec.value(OUT, "FILE", "write the configuration to FILE, readable only by its owner"),
                CommandSpec.values(ALLOWED, "CIDR,…",
                        "what the device sends to this host; default: all prefixes of the mesh"));
    }

    /**
     * Returns the configuration.
     *
     * @param endpointOption the option that names this node's endpoint
     * @param privateKey     in base64; null if only the device has it
     */
    String text(String endpointOption, @Nullable String privateKey) throws CommandException, IOException {
        DevicePlan plan = DevicePlan.of(node, device, allowed(), endpoint(endpointOption));
        PresharedKey secret = TrustStore.presharedKey(device);
        if (secret == null) {
            return plan.text(privateKey, null);
        }
        byte[] bytes = secret.copyOfSecret();
        secret.destroy();
        String text = plan.text(privateKey, Base64.getEncoder().encodeToString(bytes));
        Arrays.fill(bytes, (byte) 0);
        return text;
    }

    private List<Prefix> allowed() throws CommandException {
        List<Prefix> allowed = new ArrayList<>();
        for (String list : invocation.values(ALLOWED)) {
            allowed.addAll(invocation.parsed(ALLOWED, list, Prefix::parseList));
        }
        return allowed;
    }

    private @Nullable String endpoint(String option) throws CommandException {
        String given = invocation.value(option);
        if (given != null) {
            return invocation.parsed(option, given, HostPort::parse).toString();
        }
        NodeEndpoint endpoint = NodeEndpoint.find(invocation, node, option);
        if (endpoint == null) {
            invocation.warn("this host knows no address where the device can reach it: give --" + option);
            return null;
        }
        if (endpoint.reachabilityWarning() != null) {
            invocation.warn(endpoint.reachabilityWarning());
        }
        return endpoint.hostPort();
    }

    /** Prints the configuration, or writes it to the file that the command line names. */
    void print(String text) throws CommandException, IOException {
        print(text, invocation.has(QR));
    }

    /** The same; {@code withCode} also prints the QR code. */
    void print(String text, boolean withCode) throws CommandException, IOException {
        Path out = invocation.outputFile(OUT);
        if (out == null) {
            invocation.verbatim(text);
        } else {
            AtomicFile.write(out, text, Access.SECRET);
            invocation.line("written to " + out);
        }
        if (withCode) {
            if (!text.contains("\nPrivateKey")) {
                invocation.warn("apps refuse this QR code, because it has no private key: give --private-key");
            }
            // The code needs its colours even if the output is a pipe, as over ssh, or NO_COLOR is set: most apps
            // cannot read it without.
            boolean coloured = !"never".equals(invocation.value(GlobalOptions.COLOR));
            invocation.verbatim(QrText.of(DevicePlan.bare(text), coloured));
        }
    }

    /**
     * Tells what to change on this host and on other members, so that a device that is not forwarded reaches more than
     * this node.
     */
    void tellWhatElse() {
        HostView host = new HostView();
        boolean v4 = needsForwarding(host, false);
        boolean v6 = needsForwarding(host, true);
        if (v4 || v6) {
            invocation.note(
                    "this host does not forward packets, so " + device.name()
                            + " reaches only this host. To reach the others: meshd peer add " + device.name()
                            + " --forward");
        }
        List<Prefix> outside = Devices.outside(node.trust(), device);
        if (!outside.isEmpty()) {
            StringBuilder line = new StringBuilder("meshd trust ").append(node.key().peerId()).append(" --name ")
                    .append(node.config().node().name());
            // With the default route of an exit node, the others would send all their packets through this node.
            node.trust().ownPrefixes().stream().filter(prefix -> !prefix.isDefaultRoute())
                    .forEach(prefix -> line.append(" --prefix ").append(prefix));
            node.trust().peers().forEach(peer -> Devices.outside(node.trust(), peer)
                    .forEach(prefix -> line.append(" --prefix ").append(prefix)));
            List<String> inside = device.prefixes().stream()
                    .filter(prefix -> !outside.contains(prefix) && !prefix.isDefaultRoute()).map(Prefix::toString)
                    .toList();
            invocation.note("other hosts can reach " + device.name()
                    + (inside.isEmpty()
                            ? " when they grant its addresses to this host; run there: "
                            : " at " + Texts.list(inside) + " without a change. To reach it at "
                                    + Texts.list(outside.stream().map(Prefix::toString).toList())
                                    + " too, run there: ")
                    + line.append(" --add"));
        }
    }

    private boolean needsForwarding(HostView host, boolean isV6) {
        return KernelSettings.isForwardingOff(host, isV6)
                && device.prefixes().stream().anyMatch(prefix -> prefix.address().isV6() == isV6);
    }
}
