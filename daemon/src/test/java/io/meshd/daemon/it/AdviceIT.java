package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.DebianServer;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Runs the commands that {@code doctor} prints on typical hosts. Each file in {@code advice/} has a script that sets up
 * the host, and then each printed command with all changes that it makes to the network, the firewall and the files.
 */
@NeedsLab
@Needs("iptables")
@Tag("nightly")
class AdviceIT {
    /** Separates the script from the expected output. */
    private static final String LINE = "\n---\n";
    /** Commands that can be run as they are printed. In other lines, the reader must replace words in capitals. */
    private static final Pattern COMMAND = Pattern
            .compile("(chmod|chown|firewall-cmd|ip|ip6?tables|meshd|nft|sysctl|ufw) .*");
    private static final Pattern PLACEHOLDER = Pattern
            .compile("\\b(ADDRESS|CIDR|KEY|HOST|NAME|PEER_ID|RELAY_PEER_ID|ROUTER)\\b");
    private static final Pattern FOR_BOOT = Pattern
            .compile("write `([^`]+)` before the dropping rule of the chain (\\S+)");
    /** Counts packets that pass all firewalls. */
    private static final String COUNTERS = """
            nft 'table inet arrived { chain in { type filter hook input priority 300; udp dport 51821 counter; }; }'
            nft 'add rule inet arrived in tcp dport 5432 counter'
            """;
    /** Prints everything that a remedy could change, one line each, without what changes by itself. */
    private static final String STATE = """
            sysctl -a 2>/dev/null | sed '/^net/!d;/conntrack_count/d;/conf\\.[^a][^.]*\\.forwarding/d'
            for f in '' 6; do ip${f}tables-save | sed -n "/^[:*-]/{s/ \\[.*//;s/^/ip${f}tables /;p}"; done
            if firewall-cmd --state >/dev/null 2>&1; then
                for when in '' --permanent; do
                    firewall-cmd $when --list-all-zones |
                        awk -v when="$when" '/^[a-z]/ {z = $1} /^ / {print "zone", z, when, $0}'
                done
            elif ! iptables-save | grep -q '^\\*'; then nft -s list ruleset | sed 's/^\\s*/nft /'
            fi
            for f in -4 -6; do
                ip $f rule | sed 's/^/rule /'
                ip $f route show table all | sed '/fe80\\|ff00/d;s/ expires [0-9]*sec//;s/^/route /'
            done
            ip -o link | sed 's/^[0-9]*: /link /'
            ip -o address | sed '/fe80/d;s/^[0-9]*: /address /;s/\\\\.*//'
            find "$MESHD" /etc/sysctl.d /etc/modules-load.d -name '*.log' -prune -o -name '*.old' -prune -o \\
                -printf '%m %U %p\\n'
            grep -r . /etc/sysctl.d /etc/modules-load.d
            grep -hr '^### tuple' /etc/ufw
            """;

    private final Lab lab = Lab.open();
    private final LabHost host = lab.host("alpha");
    private final LabHost peer = lab.host("beta");
    private final OwnEtc etc = new OwnEtc(host);

    @AfterEach
    void end() {
        lab.close();
        etc.close();
    }

    private static String read(String name) throws IOException {
        try (InputStream in = Objects.requireNonNull(AdviceIT.class.getResourceAsStream("advice/" + name), name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private SystemCommands.Result shell(String script) {
        Path checkout = Objects.requireNonNull(
                Path.of(MeshdHost.onBareHost(host).command().getFirst()).toAbsolutePath().getParent());
        return host.run("env", "MESHD=" + host.home(), "PEER=" + peer.namespace(),
                "PATH=" + checkout + ":" + System.getenv("PATH") + ":/usr/sbin:/sbin",
                "sh", "-ec",
                script);
    }

    private List<String> state() {
        return shell("set +e\n" + STATE).out().lines().map(line -> shown(line).stripTrailing()).toList();
    }

    private String shown(String text) {
        return text.replace(host.home().toString(), "/srv/mesh");
    }

    private static List<String> changes(List<String> before, List<String> after) {
        List<String> gone = new ArrayList<>(before);
        after.forEach(gone::remove);
        List<String> come = new ArrayList<>(after);
        before.forEach(come::remove);
        return Stream.concat(gone.stream().map(line -> "  - " + line), come.stream().map(line -> "  + " + line))
                .toList();
    }

    /** All faults that {@code doctor} finds, except that no daemon is running. */
    private List<JsonNode> faults() throws IOException {
        List<JsonNode> faults = new ArrayList<>();
        new ObjectMapper().readTree(shell("meshd --home $MESHD doctor --json || [ $? = 1 ]").orThrow().out())
                .path("checks")
                .forEach(faults::add);
        faults.removeIf(check -> check.path("result").asString().equals("pass") || id(check).equals("daemon"));
        return faults;
    }

    private static String id(JsonNode check) {
        return check.path("id").asString();
    }

    /** The command in a printed remedy: the text up to the first comma. */
    private static String command(JsonNode check) {
        return check.path("remedy").asString().split(", ", 2)[0];
    }

    private static boolean canBeTyped(JsonNode check) {
        return COMMAND.matcher(command(check)).matches() && !PLACEHOLDER.matcher(command(check)).find();
    }

    /** Edits the saved rules as the remedy says, and loads them as a boot does: they must equal those in the kernel. */
    private void assertBoots(String file, String remedy) throws IOException {
        Matcher advice = FOR_BOOT.matcher(remedy);
        if (!advice.find()) {
            assertThat(remedy).doesNotMatch("(nft|ip6?tables) .*");
            return;
        }
        boolean isNft = !advice.group(1).startsWith("-A ");
        List<String> lines = new ArrayList<>(file.lines().toList());
        int at = IntStream.range(0, lines.size())
                .filter(i -> lines.get(i).matches(isNft ? "\\s*reject.*" : "-A " + advice.group(2) + " .*REJECT.*"))
                .findFirst()
                .orElseThrow();
        lines.add(at, advice.group(1));
        Path edited = Files.write(lab.folder().resolve("boot.rules"), lines);
        String list = isNft ? "nft -s list ruleset" : "iptables -S";
        assertThat(
                shell("unshare --net sh -ec '" + (isNft ? "nft -f " : "iptables-restore ") + edited + "; " + list + "'")
                        .orThrow().out())
                .isEqualTo(shell(list).out());
    }

    @ParameterizedTest
    @ValueSource(strings = {"cloud-image", "ufw", "firewalld", "docker", "nftables", "router-advertisements",
            "other-vpns",
            "strict-filter", "running-daemon"})
    void printedCommandsMendTheFaultAndChangeNothingElse(String name) throws IOException {
        String[] parts = read(name + ".txt").split(LINE, 2);
        switch (name) {
            case "docker" -> DebianServer.boot(host).startDocker();
            case "firewalld" -> DebianServer.boot(host).startFirewalld();
            case "ufw" -> DebianServer.boot(host);
            default -> {}
        }
        shell(COUNTERS).orThrow();
        shell(read("common.sh") + parts[0]).orThrow();

        List<String> transcript = new ArrayList<>();
        List<String> cured = new ArrayList<>();
        List<String> state = state();
        String bootFile = shell(name.equals("nftables") ? "nft -s list ruleset" : "iptables-save").orThrow().out();
        for (JsonNode check : faults()) {
            if (canBeTyped(check)) {
                cured.add(id(check));
                transcript.add(id(check) + ": " + shown(command(check)));
                shell(command(check)).orThrow();
                List<String> now = state();
                transcript.addAll(changes(state, now));
                state = now;
                assertBoots(bootFile, check.path("remedy").asString());
            }
        }

        assertThat(String.join("\n", transcript)).isEqualTo(parts[1].strip());
        assertThat(faults()).noneMatch(check -> cured.contains(id(check)) && canBeTyped(check));
        if (cured.contains("firewall")) {
            peer.run("timeout", "1", "bash", "-c", "echo >/dev/udp/" + host.address() + "/51821; echo >/dev/tcp/"
                    + host.address() + "/5432");
            assertThat(host.run("nft", "list", "table", "inet", "arrived").orThrow().out())
                    .containsPattern("udp dport 51821 counter packets [1-9]")
                    .contains("tcp dport 5432 counter packets 0 ");
        }
    }
}
