package io.meshd.operator.cli.trust;

import io.meshd.config.Setup;
import io.meshd.config.TrustStore;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.control.Texts;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.control.plan.DeviceProfile;
import io.meshd.control.plan.Devices;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.Prefix;
import io.meshd.identity.PresharedKey;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustedPeer;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.GlobalOptions;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.doctor.HostView;
import io.meshd.operator.doctor.KernelSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.commons.cli.Option;
import org.jspecify.annotations.Nullable;

/** Prints the configuration for a WireGuard device, and what else must be set up to reach the mesh from it. */
final class DeviceOutput {
    static final String QR = "qr";
    static final String OUT = "out";
    private static final String ALLOWED = "allowed-ips";
    private static final String EXIT = "exit";
    private static final String DNS = "dns";
    private static final String NO_DNS = "no-dns";
    /** As value of {@link #ALLOWED}, it returns to the default. */
    private static final String MESH = "mesh";
    /** What the apps for Android and iOS choose themselves, because mobile networks drop larger packets. */
    private static final int MOBILE_MTU = 1280;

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
                        "what the device sends to this host; default: mesh, for all its prefixes"),
                CommandSpec.flag(EXIT, "the device sends everything to this host, also for the internet"),
                CommandSpec.flag(DNS, "this host is its name server; default without --wireguard, and with --exit"),
                CommandSpec.flag(NO_DNS, "the device keeps its own name server"));
    }

    /**
     * What the configuration shall say: what the options ask for, else what it said last.
     *
     * @param isApp whether a first configuration is for an app. A router keeps its name server, and has the full MTU.
     */
    static DeviceProfile profile(Invocation invocation, ComparedSetup node, AuthorizedKey device, boolean isApp)
            throws CommandException {
        for (List<String> pair : List.of(List.of(DNS, NO_DNS), List.of(EXIT, ALLOWED))) {
            if (pair.stream().allMatch(invocation::has)) {
                throw invocation.usage("give either --" + pair.getFirst() + " or --" + pair.getLast());
            }
        }
        if (invocation.has(EXIT) && node.trust().ownPrefixes().stream().noneMatch(Prefix::isDefaultRoute)) {
            throw CommandException
                    .failed("this host is no exit node, so " + device.name() + " would lose the internet: "
                            + (node.config().tun().mode().forwardsBySockets()
                                    ? ""
                                    : "run `meshd claim 0.0.0.0/0` first, or ")
                            + "add the device on an exit node");
        }
        int mtu = node.config().tun().mtu();
        DeviceProfile last = Objects.requireNonNullElse(DeviceProfile.of(device),
                new DeviceProfile(isApp ? MOBILE_MTU : mtu, isApp, false, List.of(), null));
        List<Prefix> chosen = invocation.has(EXIT)
                ? Prefix.DEFAULT_ROUTES
                : last.isChosen() && !invocation.has(ALLOWED) ? last.allowedIps() : allowed(invocation);
        return new DeviceProfile(Math.min(mtu, last.mtu()),
                !invocation.has(NO_DNS) && (last.hasDns() || invocation.has(DNS) || invocation.has(EXIT)),
                !chosen.isEmpty(),
                chosen.isEmpty() ? Devices.destinations(node, device.tunnelKey(), ownLans(invocation, node)) : chosen,
                last.endpoint());
    }

    private static Map<PublicKey, List<Prefix>> ownLans(Invocation invocation, ComparedSetup node)
            throws CommandException {
        return Devices.leftOutLans(Setup.store(invocation.home(), node.config(), node.key()), node);
    }

    /**
     * Returns the configuration.
     *
     * @param endpoint   that of this node; null if it is not known
     * @param option     the option that names another one
     * @param privateKey in base64; null if only the device has it
     * @param newSecret  the preshared key in base64, if it is not in its file yet
     */
    String text(DeviceProfile profile, @Nullable NodeEndpoint endpoint, String option, @Nullable String privateKey,
            byte @Nullable [] newSecret)
            throws CommandException, IOException {
        warn(endpoint, profile, option);
        DevicePlan plan = DevicePlan.of(node, device, profile, endpoint == null ? null : endpoint.hostPort());
        if (profile.hasDns() && plan.dns().isEmpty()) {
            invocation.note(device.name() + " gets no name server. That needs names.enabled, "
                    + "and an address of this host in AllowedIPs");
        }
        PresharedKey secret = newSecret == null ? TrustStore.presharedKey(device) : PresharedKey.ofBase64(newSecret);
        if (secret == null) {
            return plan.text(privateKey, null);
        }
        byte[] bytes = secret.copyOfSecret();
        secret.destroy();
        String text = plan.text(privateKey, Base64.getEncoder().encodeToString(bytes));
        Arrays.fill(bytes, (byte) 0);
        return text;
    }

    private static List<Prefix> allowed(Invocation invocation) throws CommandException {
        if (invocation.values(ALLOWED).equals(List.of(MESH))) {
            return List.of();
        }
        List<Prefix> allowed = new ArrayList<>();
        for (String list : invocation.values(ALLOWED)) {
            allowed.addAll(invocation.parsed(ALLOWED, list, Prefix::parseList));
        }
        return List.copyOf(allowed);
    }

    /** Chooses the endpoint: that of the option, of the configuration, the device's last DNS name, or what others see. */
    static @Nullable NodeEndpoint endpoint(Invocation invocation, ComparedSetup node, DeviceProfile profile,
            String option)
            throws CommandException {
        String given = invocation.value(option);
        HostPort last = profile.endpoint();
        HostPort chosen = given != null
                ? invocation.parsed(option, given, HostPort::parse)
                : Optional.ofNullable(node.config().node().publicEndpoint())
                        .orElse(last != null && last.address() == null ? last : null);
        return chosen == null
                ? NodeEndpoint.find(invocation, node, option)
                : NodeEndpoint.chosen(invocation, chosen);
    }

    private void warn(@Nullable NodeEndpoint endpoint, DeviceProfile profile, String option) throws CommandException {
        if (endpoint == null) {
            invocation.warn("this host knows no address where the device can reach it: give --" + option);
            return;
        }
        if (endpoint.reachabilityWarning() != null) {
            invocation.warn(endpoint.reachabilityWarning());
            NodeEndpoint.publicMember(invocation).ifPresent(name -> invocation
                    .note(name + " has a public address or a mapped port: you can run `meshd peer add` there instead"));
        }
        if (endpoint.kind() == NodeEndpoint.Kind.OF_PROVIDER) {
            invocation.warn("your provider may change the address in " + endpoint.hostPort()
                    + ", and WireGuard apps do "
                    + "not follow it: set node.public_endpoint to a dynamic DNS name. Otherwise the device then loses "
                    + "the mesh" + (profile.hasDns() ? ", and without --no-dns also all DNS names" : ""));
        }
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
        return (node.config().tun().mode().forwardsBySockets() || KernelSettings.isForwardingOff(host, isV6))
                && device.prefixes().stream().anyMatch(prefix -> prefix.address().isV6() == isV6);
    }
}
