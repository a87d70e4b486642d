package io.meshd.operator.docs;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Lists the commands in the documents' code blocks that no test runs as they are written, by reason. Tests run all
 * others.
 */
public final class NotTyped {
    private static final String INSTALL = "docs/guides/install.md";
    private static final String LOGS = "docs/monitoring/logs.md";

    private static final Map<String, Map<String, Set<String>>> PAGES_BY_REASON = Map.of(
            "PackageIT installs, upgrades and removes package and archive on small systems, and plays systemd",
            Map.of("README.md", Set.of("sudo apt install ./meshd_0.4.0_all.deb",
                    "sudo systemctl enable --now meshd"),
                    "docs/guides/uninstall.md", Set.of("sudo apt remove meshd"),
                    "docs/guides/upgrade.md", Set.of("sudo apt install ./meshd_0.4.0_all.deb"),
                    INSTALL, Set.of("sudo apt install ./meshd_0.4.0_all.deb",
                            "sudo systemctl enable --now meshd",
                            "sudo tar -C /opt -xzf meshd-0.4.0-linux-x86_64.tar.gz",
                            "sudo ln -s /opt/meshd-0.4.0-linux-x86_64/bin/meshd /usr/local/bin/meshd",
                            "sudo /opt/meshd-0.4.0-linux-x86_64/libexec/make-caches",
                            "sudo install -Dm 644 /opt/meshd-0.4.0-linux-x86_64/lib/sysusers.d/meshd.conf"
                                    + " /etc/sysusers.d/meshd.conf && sudo systemd-sysusers",
                            "sudo install -Dm 644 /opt/meshd-0.4.0-linux-x86_64/share/polkit-1/rules.d/meshd.rules"
                                    + " /etc/polkit-1/rules.d/meshd.rules",
                            "sudo cp /opt/meshd-0.4.0-linux-x86_64/lib/systemd/system/meshd{,-names}.*"
                                    + " /etc/systemd/system/",
                            "sudo install -D /opt/meshd-0.4.0-linux-x86_64/libexec/close-internet"
                                    + " /usr/lib/meshd/libexec/close-internet",
                            "sudo cp /opt/meshd-0.4.0-linux-x86_64/lib/systemd/system/meshd-closed.service"
                                    + " /etc/systemd/system/",
                            "sudo systemctl enable meshd-closed",
                            "sudo systemctl daemon-reload")),
            "would change the users of this machine; GroupIT has a group of its own",
            Map.of(INSTALL, Set.of("sudo usermod -aG meshd $USER")),
            "needs systemd itself, which no laboratory has",
            Map.of(LOGS, Set.of("sudo journalctl -u meshd MESHD_PEER=beta", "sudo journalctl -u meshd -p warning")),
            "DemoIT runs the demo; the others build meshd and run this test",
            Map.of("README.md", Set.of("build/maven.sh -DskipTests package", "sudo ./meshd demo", "sudo ./test"),
                    INSTALL, Set.of("build/maven.sh -DskipTests package")),
            "need a DHT or STUN servers; DhtIT and MeetIT type them, with their own",
            Map.of("docs/guides/two-homes.md", Set.of("sudo meshd invite --dht", "sudo meshd join meshd://BWk2pQe…",
                    "sudo meshd invite --meet --stun stun.example.org:3478 --stun stun.example.net:3478",
                    "sudo meshd join meshd://AbQx7mT…")),
            "do not end by themselves; ObservabilityIT reads the first lines, and WebIT opens the address",
            Map.of(LOGS, Set.of("sudo meshd log -f --level debug"), "docs/guides/web-ui.md", Set.of("sudo meshd web")),
            "waits for the recovery key; StolenAdministratorIT types it, with the time of its theft",
            Map.of("docs/guides/administrators.md", Set.of("sudo meshd untrust alpha --since 2d --recovery")),

            "need an SSH server or a release; build/newcomer.sh and build/release/install.sh have these",
            Map.of("README.md", Set.of("ssh beta.mesh"),
                    INSTALL, Set.of("curl -fsSL RELEASE_URL/install.sh | sudo sh",
                            "curl -fsSL RELEASE_URL/install.sh | sudo MESHD_JOIN=meshd://… sh")),
            "an example of the notation",
            Map.of("CONTRIBUTING.md", Set.of("sudo meshd trust 'ssh-ed25519 AAAAC3… beta'",
                    "sudo meshd ping -c 2 beta")));

    private NotTyped() {}

    /** Whether the list contains this command. */
    public static boolean names(Page.Command command) {
        String page = command.where().replaceFirst(":[0-9]+$", "");
        return PAGES_BY_REASON.values().stream()
                .anyMatch(pages -> pages.getOrDefault(page, Set.of()).contains(bare(command)));
    }

    /** The command without its comment. */
    static String bare(Page.Command command) {
        return command.line().replaceFirst(" +# .*$", "").strip();
    }

    /** All commands in the list, as page and line. */
    static Set<String> all() {
        Set<String> all = new TreeSet<>();
        PAGES_BY_REASON.values().forEach(pages -> new TreeMap<>(pages)
                .forEach((page, lines) -> List.copyOf(lines).forEach(line -> all.add(page + ": " + line))));
        return all;
    }
}
