package io.meshd.operator.cli;

import java.util.List;
import java.util.stream.Stream;

/**
 * A heading of the help, with the names of its commands.
 *
 * @param title  the heading
 * @param daily  the commands in the short list, which must fit a screen of 24 lines
 * @param others the commands that only the full list has
 */
record CommandGroup(String title, List<String> daily, List<String> others) {
    static final List<CommandGroup> ALL = List.of(
            new CommandGroup("First steps", List.of("up", "invite", "join"), List.of("demo")),
            new CommandGroup("Every day", List.of("status", "peers", "web", "why", "doctor", "down"),
                    List.of("members", "ping", "top", "history", "reload", "plan")),
            new CommandGroup("Hosts, networks and services",
                    List.of("peer add", "untrust", "claim", "exit", "allow", "expose"),
                    List.of("approve", "peer config", "trust", "trust list", "rename", "invite list", "invite cancel",
                            "leave")),
            new CommandGroup("More diagnostics", List.of(),
                    List.of("netcheck", "log", "routes", "sessions", "counters", "snapshot")),
            new CommandGroup("Administrators", List.of(), List.of("admin list", "admin add", "admin remove",
                    "admin withdraw", "admin recovery", "admin confirm", "admin takeover", "decisions", "dht on",
                    "dht off", "fallback-relays on", "fallback-relays off")),
            new CommandGroup("Groups, rules and names", List.of(),
                    List.of("disallow", "group add", "group remove", "group list", "name add", "name forward",
                            "name remove", "name list", "policy show", "policy apply")),
            new CommandGroup("Ports that peers may reach", List.of(), List.of("service list", "service show",
                    "service allow", "service deny", "service default", "service reset")),
            new CommandGroup("Certificates and Wake-on-LAN", List.of(), List.of("cert", "wake")),
            new CommandGroup("Without root", List.of(), List.of("proxy", "forward", "connect", "wireguard-app")),
            new CommandGroup("The key of this host", List.of(), List.of("identity init", "identity show",
                    "identity fingerprint", "identity export", "identity renew")),
            new CommandGroup("Backup", List.of(), List.of("backup", "restore")),
            new CommandGroup("Configuration and daemon", List.of(), List.of("config init", "config validate",
                    "config show", "daemon start", "daemon run", "daemon status", "autostart", "autostart run",
                    "completion", "version")));

    CommandGroup {
        daily = List.copyOf(daily);
        others = List.copyOf(others);
    }

    List<String> names() {
        return Stream.concat(daily.stream(), others.stream()).toList();
    }
}
