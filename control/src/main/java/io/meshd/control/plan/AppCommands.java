package io.meshd.control.plan;

import io.meshd.config.Config;
import io.meshd.config.files.OperatingSystem;
import io.meshd.config.files.ShellText;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The commands that the machine's administrator must run in addition to setting up the WireGuard app. meshd lacks the
 * rights to run them itself.
 */
public record AppCommands(OperatingSystem system) {
    /** Where to type them. */
    public String shell() {
        return system == OperatingSystem.WINDOWS ? "in PowerShell as administrator" : "in a terminal";
    }

    /** Sends only one domain to the daemon. The app's own DNS setting would make all names depend on it. */
    public String addDomain(String domain, String server, String device) {
        return switch (system) {
            case WINDOWS -> "Add-DnsClientNrptRule -Namespace ." + domain + " -NameServers " + server;
            case MAC_OS ->
                "sudo mkdir -p /etc/resolver && echo nameserver " + server + " | sudo tee /etc/resolver/" + domain;
            case LINUX ->
                "sudo resolvectl domain " + ShellText.word(device) + " '~" + domain + "' && sudo resolvectl dns "
                        + ShellText.word(device) + " " + server;
        };
    }

    /** Sends additional domains to the daemon. On Linux the command replaces the list, so it repeats {@code first}. */
    public List<String> addFurtherDomains(String first, List<String> further, String server, String device) {
        return system == OperatingSystem.LINUX
                ? List.of(Stream.concat(Stream.of(first), further.stream()).map(domain -> " '~" + domain + "'")
                        .collect(Collectors.joining("", "sudo resolvectl domain " + ShellText.word(device), "")))
                : further.stream().map(domain -> addDomain(domain, server, device)).toList();
    }

    /** Windows takes each new tunnel for a public network, so the rule names the addresses, not the network. */
    public @Nullable String openFirewall(String domain, List<String> addresses) {
        return system == OperatingSystem.WINDOWS
                ? "New-NetFirewallRule -DisplayName meshd-" + domain + " -LocalAddress " + String.join(",", addresses)
                : null;
    }

    /**
     * The rule names ports, because a rule for java.exe would contain its path, which changes with each Java update.
     */
    public @Nullable String openDaemonPorts(int port) {
        return system == OperatingSystem.WINDOWS && port != 0
                ? "New-NetFirewallRule -DisplayName meshd-udp-" + port + " -Protocol UDP -LocalPort " + port + ","
                        + Config.LAN_PORT
                : null;
    }

    /** How to give the app a new file. Both apps refuse to import one with the name of an existing tunnel. */
    public String replacement() {
        return "run `meshd wireguard-app --out mesh.conf`, delete the tunnel in the app, and import that file"
                + onDemand();
    }

    /** The Mac app deletes this setting with the tunnel. */
    public String onDemand() {
        return system == OperatingSystem.MAC_OS ? ". Then turn On-Demand on again" : "";
    }

    /** What to do when the host stops using the app, as lines. */
    public String removal(String domain) {
        List<String> undo = undo(domain);
        return "delete the tunnel in the WireGuard app" + (undo.isEmpty()
                ? ""
                : ", and run " + shell() + ":\n"
                        + String.join("\n", undo)
                        + "\nrepeat the first command for each forwarded domain that you have added")
                + "\n";
    }

    /** Linux needs no command, because the DNS setting disappears with the interface. */
    private List<String> undo(String domain) {
        return switch (system) {
            case WINDOWS -> List.of(
                    "Get-DnsClientNrptRule | Where-Object Namespace -contains ." + domain
                            + " | Remove-DnsClientNrptRule -Force",
                    "Remove-NetFirewallRule -DisplayName meshd-" + domain);
            case MAC_OS -> List.of("sudo rm /etc/resolver/" + domain);
            case LINUX -> List.of();
        };
    }
}
