package io.meshd.operator.doctor;

import io.meshd.config.files.OperatingSystem;
import io.meshd.control.plan.AppCommands;
import io.meshd.control.services.AppReport;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.NameServerCheck;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Tries the WireGuard app as a program would: a packet through the system, and a name by its resolver. */
record AppChecks(ExaminedNode subject, Findings findings) {
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** The daemon's warnings say why an app is not connected, and what its file lacks. */
    void packets(AppReport app) {
        if (!app.connected()) {
            findings.fail(Topic.INTERFACE, "the WireGuard app is not connected",
                    "activate its tunnel, and see `meshd status`");
        } else if (!answers(app)) {
            findings.fail(Topic.INTERFACE,
                    "a packet to " + app.nameServer() + " through the WireGuard app gets no answer",
                    "turn the tunnel off and on, and let firewalls and the kill switch of another VPN pass its packets");
        } else if (app.current()) {
            findings.pass(Topic.INTERFACE, "the WireGuard app carries packets, and its file is current");
        } else {
            findings.warn(Topic.INTERFACE, "the WireGuard app carries packets, but its file is outdated",
                    new AppCommands(OperatingSystem.ofThisHost()).replacement());
        }
    }

    /** The daemon refuses this query, which is an answer too. */
    private static boolean answers(AppReport app) {
        return NameServerCheck.of(new InetSocketAddress(InetAddress.ofLiteral(app.nameServer()),
                DnsServer.PORT)) != NameServerCheck.Result.SILENT;
    }

    void names(AppReport app, String name, String domain) {
        String fault = subject.host().nameFaults(List.of(name), PATIENCE).get(name);
        if (fault == null) {
            findings.pass(Topic.MESH_NAMES, "this host finds names such as " + name + (app.forwardedDomains().isEmpty()
                    ? ""
                    : ". Forwarded domains are not checked; `meshd wireguard-app --out mesh.conf` prints their commands"));
            return;
        }
        AppCommands commands = new AppCommands(OperatingSystem.ofThisHost());
        findings.warn(Topic.MESH_NAMES, "this host does not find " + name + ": " + fault, "run " + commands.shell()
                + ": "
                + commands.addDomain(domain, app.nameServer(), Objects.requireNonNullElse(app.device(), "INTERFACE")));
    }
}
