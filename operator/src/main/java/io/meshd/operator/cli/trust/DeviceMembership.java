package io.meshd.operator.cli.trust;

import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DecideReport;
import io.meshd.control.Delivery;
import io.meshd.control.DeviceRequest;
import io.meshd.control.DevicesReport;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Expiry;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TunnelKey;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.ExpiryOption;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a command knows and decides about the devices that are members of the mesh. */
final class DeviceMembership {
    static final String GROUP = "group";
    static final String EXPIRES = "expires";
    static final String VIA = "via";
    static final String NEW_KEY = "new-key";
    private static final DevicesReport NO_DAEMON = new DevicesReport(List.of(), List.of(), false, null, null);

    private final Invocation invocation;
    private final boolean hasDaemon;
    private DevicesReport report;

    /** Asks the daemon. */
    DeviceMembership(Invocation invocation) throws CommandException {
        DevicesReport answer;
        try {
            answer = invocation.daemon().ask(DeviceRequest.LIST, DevicesReport.class);
        } catch (ControlException | IOException _) {
            answer = null;
        }
        this.invocation = invocation;
        this.hasDaemon = answer != null;
        this.report = answer == null ? NO_DAEMON : answer;
    }

    boolean isAdministrator() {
        return report.administrator();
    }

    DevicesReport.@Nullable Device named(String name) {
        return report.devices().stream().filter(device -> device.name().equals(name)).findFirst().orElse(null);
    }

    DevicesReport.@Nullable Device withKey(TunnelKey key) {
        return report.devices().stream().filter(device -> key(device).equals(key)).findFirst().orElse(null);
    }

    /** The member that these entries are, or without any, the one with this name. */
    DevicesReport.@Nullable Device meant(String name, List<TrustEntry> entries) {
        return entries.isEmpty() ? named(name) : withKey(entries.getFirst().key().tunnelKey());
    }

    /** The names of the devices of these other hosts. */
    List<String> at(List<String> hosts) {
        return report.devices().stream().filter(device -> device.via() != null && hosts.contains(device.via()))
                .map(DevicesReport.Device::name).toList();
    }

    /** When the devices expire that do. */
    Map<TunnelKey, Instant> ends() {
        Map<TunnelKey, Instant> ends = new HashMap<>();
        for (DevicesReport.Device device : report.devices()) {
            if (device.expires() != null) {
                ends.put(key(device), device.expires());
            }
        }
        return ends;
    }

    boolean isRemoved(TunnelKey key) {
        return report.removed().contains(key.base64());
    }

    static TunnelKey key(DevicesReport.Device device) {
        return Objects.requireNonNull(TunnelKey.ofBase64(device.wireguardPublicKey()));
    }

    static List<Prefix> prefixes(DevicesReport.Device device) {
        return device.prefixes().stream().map(text -> Prefix.parse(text).orThrow()).toList();
    }

    /** The prefixes of all members, also of those without a trust file. */
    List<Prefix> taken() {
        return report.devices().stream().flatMap(device -> prefixes(device).stream()).toList();
    }

    void decide(DeviceRequest request) throws CommandException, IOException {
        try {
            report = invocation.daemon().ask(request, DevicesReport.class);
        } catch (ControlException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }

    void rename(DevicesReport.Device device, String name) throws CommandException, IOException {
        decide(new DeviceRequest(DeviceRequest.Action.RENAME, device.name(), name, null));
    }

    /** Removes a device from the mesh, if this host may. */
    DecideReport remove(DevicesReport.Device device) throws CommandException, IOException {
        if (isAdministrator()) {
            decide(new DeviceRequest(DeviceRequest.Action.REMOVE, device.name(), null, null));
        }
        return new DecideReport(List.of(device.name()), isAdministrator(), null, null);
    }

    /**
     * Signs a device with the groups and the expiry of the command line.
     *
     * @param via    its home; null for this host
     * @param before the member that it changes or replaces, or null
     */
    void put(String name, TunnelKey key, @Nullable String via, List<Prefix> prefixes,
            DevicesReport.@Nullable Device before) throws CommandException, IOException {
        decide(request(name, key, via, prefixes, before));
    }

    private DeviceRequest request(String name, TunnelKey key, @Nullable String via, List<Prefix> prefixes,
            DevicesReport.@Nullable Device before) throws CommandException {
        DevicesReport.Device same = withKey(key);
        if (same != null && !same.equals(before)) {
            throw CommandException.failed("that is the key of " + same.name() + ", a device of " + same.homeText());
        }
        return new DeviceRequest(DeviceRequest.Action.PUT, name, null, new DeviceRequest.Wanted(key, via, prefixes,
                invocation.words(GROUP), expiry(before), before == null ? null : key(before)));
    }

    private @Nullable Instant expiry(DevicesReport.@Nullable Device before) throws CommandException {
        String typed = invocation.value(EXPIRES);
        if (typed == null || ExpiryOption.isNever(typed)) {
            return typed != null || before == null ? null : before.expires();
        }
        Instant now = invocation.environment().clock().instant();
        Expiry expiry = invocation.parsed(EXPIRES, typed, text -> ExpiryOption.parse(text, now));
        if (expiry.isPast(now)) {
            throw invocation.malformed(EXPIRES, typed, "a time in the future, such as 30d");
        }
        return expiry.moment();
    }

    /**
     * Checks a device of this host, and changes nothing.
     *
     * @param former its key before the command
     * @return the decision that makes it a member, or null if none is due. It must precede the trust file, so that the
     *         device is never outside the policy
     */
    @Nullable
    DeviceRequest admission(AuthorizedKey.Stock entry, TunnelKey former) throws CommandException, IOException {
        DevicesReport.Device before = withKey(former);
        DevicesReport.Device other = before == null ? named(entry.name()) : before.via() == null ? null : before;
        boolean hasOptions = invocation.has(GROUP) || invocation.has(EXPIRES);
        if (other != null && other.via() == null && !hasOptions && prefixes(other).equals(entry.prefixesHere())
                && followsOthers()) {
            // Its new key still waits for an administrator.
            return null;
        }
        if (other != null && (before == null || hasOptions || invocation.has(NEW_KEY))) {
            throw CommandException.failed("the mesh has a device " + other.name() + " already, at " + other.homeText()
                    + ": choose another name, or run `meshd untrust " + other.name() + "` on an administrator"
                    + (other.via() == null ? "" : ". To change its groups or expiry, add --via " + other.via()));
        }
        if (!hasDaemon && (hasOptions || (invocation.has(NEW_KEY) && Files.exists(invocation.home().decisions())))) {
            throw CommandException.failed("--group, --expires and --new-key need the daemon: run `meshd up` first");
        }
        boolean isNeeded = hasOptions || isRemoved(entry.tunnelKey());
        if (isNeeded && followsOthers()) {
            boolean hasKey = invocation.has(PeerAddCommand.WIREGUARD) || before != null;
            if (hasKey) {
                // An error would hide the key.
                invocation.note("run this on an administrator: " + command(entry));
            }
            throw CommandException.failed(hasKey
                    ? "only an administrator decides that"
                    : "only an administrator gives groups and an expiry: add " + entry.name()
                            + " there, or here without these options, which prints a command for an administrator");
        }
        boolean decides = isNeeded || (isAdministrator() && other == null && (entry.forwarded() || before != null));
        if (!decides && invocation.has(NEW_KEY) && report.blocked() != null
                && report.blocked().contains(former.base64())) {
            throw CommandException
                    .failed(entry.name() + " is blocked on this host, and a new key would free it from its "
                            + "limits: first admit it with the command in `meshd status`, or run `meshd untrust "
                            + entry.name() + "`");
        }
        if (!decides) {
            return null;
        }
        DeviceRequest request = request(before == null ? entry.name() : before.name(), entry.tunnelKey(), null,
                entry.prefixesHere(), before);
        try {
            DevicesReport _ = invocation.daemon().ask(
                    new DeviceRequest(DeviceRequest.Action.CHECK, request.name(), null, request.wanted()),
                    DevicesReport.class);
        } catch (ControlException e) {
            // A daemon of version 0.3.0 refuses only the decision itself.
            if (e.code() != ControlException.Code.INVALID_ARGUMENT) {
                throw CommandException.failed(String.valueOf(e.getMessage()));
            }
        }
        return request;
    }

    private boolean followsOthers() throws CommandException, IOException {
        AdministratorsReport all = !hasDaemon || isAdministrator() ? null : AdminCommand.administrators(invocation);
        return all != null && !all.administrators().isEmpty() && !all.includesThisHost();
    }

    /** Says what an administrator must run, if the mesh does not have this device of this host as it is. */
    void tellWhatIsLeft(AuthorizedKey.Stock entry, ComparedSetup node) throws CommandException, IOException {
        DevicesReport.Device member = withKey(entry.tunnelKey());
        if (member == null && named(entry.name()) == null) {
            tellReach(entry, node);
        }
        boolean isBehind = member == null
                ? entry.forwarded() || named(entry.name()) != null
                : member.via() == null && !prefixes(member).equals(entry.prefixesHere());
        if (isBehind && followsOthers()) {
            if (member == null && named(entry.name()) != null) {
                invocation.warn(entry.name() + " reaches nothing with this key until the mesh has it");
            }

            invocation.note("an administrator can make " + entry.name() + " a member of the mesh; run there: "
                    + command(entry));
        }
    }

    /** Says what a device reaches that is no member. */
    private void tellReach(AuthorizedKey.Stock entry, ComparedSetup node) throws CommandException, IOException {
        boolean hasRules = new PolicyNotes(invocation).hasRules();
        if (!hasRules && !(entry.forwarded() && followsOthers())) {
            return;
        }
        String until = "until an administrator admits " + entry.name() + ", ";
        // The daemon has not seen the file when it answered last.
        List<String> outside = hasRules ? new DeviceMembership(invocation).report.outsidePolicy() : null;
        if (outside != null && !outside.contains(entry.tunnelKey().base64())) {
            invocation.warn(until + "it reaches nothing: see `meshd status`");
            return;
        }
        String reach = "it reaches " + DeviceReach.here(node, entry) + ", on all ports that the port rules allow";
        if (hasRules) {
            invocation.warn(until + "the mesh's rules do not apply to it on this host: " + reach
                    + ". On other hosts, only rules for all or for its address apply");
        } else {
            invocation.note(until + reach + ". It reaches other hosts once they accept its addresses");
        }
    }

    private String command(AuthorizedKey.Stock entry) throws CommandException, IOException {
        String self;
        try {
            self = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).node().peerId();
        } catch (ControlException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
        // Administrators may know this host by another name.
        StringBuilder line = new StringBuilder(
                "meshd peer add " + entry.name() + " --via " + self + " --wireguard " + entry.tunnelKey().base64());
        entry.prefixesHere().forEach(prefix -> line.append(" --prefix ").append(prefix));
        invocation.words(GROUP).forEach(group -> line.append(" --group ").append(group));
        if (invocation.has(EXPIRES)) {
            line.append(" --expires ").append(Objects.toString(expiry(null), "never"));
        }
        return line + (withKey(entry.tunnelKey()) == null && named(entry.name()) != null ? " --new-key" : "");
    }

    /** Says what the mesh has decided about a device, and who knows that. */
    void tell(TunnelKey key) throws CommandException, IOException {
        DevicesReport.Device device = withKey(key);
        if (device != null) {
            invocation.note(device.name() + " is a member of the mesh"
                    + (device.groups().isEmpty() ? ", in no group" : ", in " + Texts.list(device.groups()))
                    + (device.expires() == null ? "" : ", until " + device.expires()));
            if (device.expires() != null && device.expires().isBefore(invocation.environment().clock().instant())) {
                invocation.warn(device.name() + " has expired: to let it in, add --expires");
            }
            for (Prefix prefix : prefixes(device)) {
                Optional.ofNullable(new PolicyNotes(invocation).statements(prefix.toString()))
                        .ifPresent(rules -> invocation.note("its address " + prefix + " has " + rules));
            }
        }
        Delivery _ = new MeshDecisions(invocation).await();
    }
}
