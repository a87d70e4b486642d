package io.meshd.daemon.members;

import io.meshd.control.Texts;
import io.meshd.control.members.MembersReport;
import io.meshd.protocol.Health;
import io.meshd.protocol.status.WarningCode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Puts the answer of a member into words. A hostile member chooses its codes, so each advice only leads to that member's
 * own reports and settings, and none concerns trust.
 */
final class HealthTexts {

    /** An answer takes up to four seconds, and a host without NTP drifts by a minute a month. */
    static final long CLOCK_SECONDS_MAX = 120;

    private static final String STATUS = "meshd status";
    private static final String DOCTOR = "meshd doctor";
    private static final String DETAILS = "read the warning";

    private HealthTexts() {}

    private record Text(String problem, String advice, String command) {}

    /** {@code program} is what stands for "meshd" in a command on that host. */
    static MembersReport.MemberHealth of(HealthPoll.Answer answer, String program) {
        Health health = answer.health();
        if (health.outcome() != Health.Outcome.TOLD) {
            return new MembersReport.MemberHealth(health.outcome() == Health.Outcome.TURNED_OFF
                    ? MembersReport.Answer.TURNED_OFF
                    : MembersReport.Answer.REFUSED, List.of());
        }
        List<Health.Finding> findings = new ArrayList<>(health.findings());
        findings.removeIf(finding -> finding.code() == WarningCode.CLOCK);
        if (Math.abs(answer.aheadSeconds()) > CLOCK_SECONDS_MAX) {
            findings.addFirst(new Health.Finding(WarningCode.CLOCK, 1, 0));
        }
        Set<WarningCode> seen = EnumSet.noneOf(WarningCode.class);
        List<MembersReport.Problem> problems = new ArrayList<>();
        for (Health.Finding finding : findings) {
            if (seen.add(finding.code())) {
                Text text = text(finding, answer.aheadSeconds());
                problems.add(new MembersReport.Problem(finding.code(), finding.count(), text.problem, text.advice,
                        program + text.command.substring("meshd".length())));
            }
        }
        return new MembersReport.MemberHealth(
                problems.isEmpty() ? MembersReport.Answer.OK : MembersReport.Answer.WARNINGS, problems);
    }

    private static Text text(Health.Finding finding, long aheadSeconds) {
        int value = finding.value();
        return switch (finding.code()) {
            case OTHER -> new Text("it has a warning that this version cannot name", DETAILS, STATUS);
            case DISK_FULL -> new Text(value == 0 ? "its disk is full" : "its disk has only " + value + " MiB left",
                    "delete files from the disk that this names", DOCTOR);
            case STATE ->
                new Text("it cannot read or save its state", "check the disk and file that this names", STATUS);
            case CLOCK -> new Text("its clock is " + Texts.duration(Math.abs(aheadSeconds))
                    + (aheadSeconds > 0 ? " ahead of" : " behind") + " this host's",
                    "compare the time that this shows, and turn on NTP where it is wrong", DOCTOR + " --all");
            case CONFIG_INVALID -> new Text("its configuration is invalid" + (value == 0 ? "" : " in line " + value)
                    + ", so its next start will fail", "correct what this names", "meshd config validate");
            case CONFIG -> new Text("its configuration has a warning", "correct what this names",
                    "meshd config validate");
            case OPEN -> new Text("it is open, so any host that knows its key can connect", DETAILS, STATUS);
            case KEY_MISSING -> new Text("its key file is gone, so a restart would cut it off",
                    "do not restart it before you have followed this", DOCTOR);
            case KEY_STORAGE -> new Text("its key is in a place that a reboot or a new container deletes",
                    "move its files as this says", STATUS);
            case TRUST_FILE ->
                new Text("it ignores a file in authorized_keys, or a peer's entry or address", "see which one, and why",
                        STATUS);
            case TRUST -> new Text("it has a warning about peers, invitations or decisions", DETAILS, STATUS);
            case TAKEOVER_CLAIM -> new Text("it has a warning about who administers it", DETAILS, STATUS);
            case CLONED_KEY -> new Text("it sees two daemons that use one key", "see whose key it is", DOCTOR);
            case CLONED_DEVICE ->
                new Text("two of its WireGuard devices use one key", "see which device it is", STATUS);
            case DEVICE -> new Text("one of its WireGuard devices needs attention", "see which device it is", STATUS);
            case OVERLOADED -> new Text("its daemon gets too little processor time",
                    "find what uses its processors, or raise its limit", STATUS);
            case DEFECT -> new Text("its daemon has met an internal error", "report the error in its log", "meshd log");
            case INTERFACE -> new Text("its mesh interface was removed or cannot be set up", DETAILS, DOCTOR);
            case ROUTE -> new Text("a route or routing rule of the mesh is missing or bypassed", DETAILS, DOCTOR);
            case OVERLAP -> new Text("a network behind a gateway overlaps one of its own networks",
                    "see which one, and how to give it other addresses", STATUS);
            case NETWORK_LOST -> new Text("it has no route to a network for which it is the gateway",
                    "check its cable and address in the network that this names", STATUS);
            case NOT_FORWARDED -> new Text("it does not forward packets to its networks or devices", DETAILS, DOCTOR);
            case FORWARD_DROPPED -> new Text("its firewall drops the packets that it forwards",
                    "add the firewall rule that this prints", DOCTOR);
            case EXIT_NODE -> new Text("its exit node is not available, or traffic through an exit node is disturbed",
                    "see which it is",
                    STATUS);
            case DNS_PORT -> new Text("it cannot open a port for DNS queries",
                    "find the program that has the port", DOCTOR);
            case DNS -> new Text("some DNS names do not resolve there", "see which they are", STATUS);
            case METRICS -> new Text("it cannot serve its metrics", "free or change the port that this names", STATUS);
            case PORT -> new Text("its proxy, or a port that it forwards or exposes, does not work",
                    "see which port it is", STATUS);
            case HTTPS -> new Text("an HTTPS site or a certificate does not work", "see which one it is", DOCTOR);
            case WAKE -> new Text("Wake-on-LAN does not work there", DETAILS, STATUS);
            case KERNEL -> new Text("it cannot use the kernel's WireGuard, and is slower", "see why", STATUS);
            case PATH ->
                new Text("it does not reach a peer, or only through a relay", "see which peer, and why", STATUS);
            case REFUSED_PACKETS -> new Text("it drops packets of a peer because of their addresses", DETAILS, STATUS);
            case UDP_BLOCKED -> new Text("UDP is blocked there, so its packets go over TCP",
                    "allow UDP in the firewall of its network, and check with this", "meshd netcheck");
            case RELAY_TCP ->
                new Text("it reaches a relay neither by UDP nor by TCP, or has a problem with relay.listen_tcp",
                        DETAILS, STATUS);
            case RELAY_FULL -> new Text("it refuses to relay for more peers", DETAILS, STATUS);
            case DHT -> new Text("it does not reach the DHT", "see whether its network blocks BitTorrent",
                    "meshd netcheck");
            case LOCAL_DISCOVERY -> new Text("its system does not let it use the local network", DETAILS, STATUS);
            case WIREGUARD_APP ->
                new Text("its WireGuard app is not connected, or has an outdated file", DETAILS, STATUS);
            case PORT_FORWARD ->
                new Text("its local address has changed, and its devices no longer get through the router",
                        "see to which address the router must forward the port", STATUS);
            case ADDITIONAL_NETWORK -> new Text("an additional network of its daemon does not run", DETAILS, STATUS);
        };
    }
}
