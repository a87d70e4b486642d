package io.meshd.operator.doctor;

import io.meshd.identity.Prefix;
import io.meshd.operator.doctor.Ruleset.Program;
import io.meshd.operator.doctor.Ruleset.Stop;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Packets that a firewall must accept for the mesh, and the commands for that. No command removes or changes an
 * existing rule.
 *
 * @param in    the interface on which they arrive; empty for any
 * @param out   the interface on which they leave; empty for any
 * @param protocol "udp" or "tcp", if there is a port
 * @param dport their destination port; 0 for any
 * @param sport their source port; 0 for any
 * @param flows the addresses of forwarded packets, for firewalls that cannot name interfaces
 */
record FirewallOpening(String in, String out, String protocol, int dport, int sport, List<Flow> flows) {
    /**
     * The files from which each program's rules are loaded at boot, depending on the distribution: nftables(8),
     * iptables-persistent, RHEL.
     */
    private static final Map<String, List<String>> FILES = Map.of(
            "nft", List.of("/etc/nftables.conf", "/etc/sysconfig/nftables.conf", "/etc/nftables.nft"),
            "iptables", List.of("/etc/iptables/rules.v4", "/etc/sysconfig/iptables", "/etc/iptables/iptables.rules"),
            "ip6tables", List.of("/etc/iptables/rules.v6", "/etc/sysconfig/ip6tables",
                    "/etc/iptables/ip6tables.rules"));
    /** Docker reserves this chain for the operator, and evaluates it first in FORWARD. */
    static final String OF_DOCKER = "DOCKER-USER";
    /** Tables and chains that programs make when they start. A file that names one at boot is refused as a whole. */
    private static final Pattern OF_PROGRAM = Pattern
            .compile(
                    "(?i)(libvirt|docker|netavark|incus|lx[cd]|cni|kube"
                            + "|cali|cilium|f2b|ts-|podman|mullvad|pve|proxmox|nm-).*");
    private static final Pattern INCLUDE = Pattern.compile("(?m)^\\s*include\\s");
    private static final String ZONE = "filter_IN_";
    private static final String ZONE_OF_IPTABLES = "IN_";
    /** Since firewalld 2.5, a chain with this ending leads to that of the zone. */
    private static final String TO_HOST = "_to_HOST";
    /** The chains by which firewalld 0.x to 2.5 reaches its zones when it uses iptables. */
    private static final Pattern FIREWALLD_IN_IPTABLES = Pattern
            .compile("(INPUT|FORWARD)_(IN_ZONES|ZONES|POLICIES|dispatch)");
    private static final String POLICY = "policy_";
    /** A chain of a policy for what the host sends, or one that it jumps to. */
    private static final Pattern POLICY_CHAIN = Pattern
            .compile("filter_OUT_policy_(.+?)(?:_(?:pre|log|deny|allow|post))?$");
    private static final String TRUSTED_ZONE = "--zone=trusted";

    /** Connections from one network to another. */
    record Flow(Prefix from, Prefix to) {
        /** Those between peers and a network. Nobody on the internet begins one. */
        static List<Flow> of(Prefix network, List<Prefix> peers) {
            return peers.stream().filter(peer -> peer.address().isV6() == network.address().isV6())
                    .flatMap(peer -> network.isDefaultRoute()
                            ? Stream.of(new Flow(peer, network))
                            : Stream.of(new Flow(peer, network), new Flow(network, peer)))
                    .toList();
        }

        private String richRule() {
            return " --add-rich-rule='rule family=" + (from.address().isV6() ? "ipv6" : "ipv4") + " source address="
                    + from + " destination address=" + to + " accept'";
        }
    }

    private FirewallOpening(String in, String out, int dport, int sport) {
        this(in, out, "udp", dport, sport, List.of());
    }

    static FirewallOpening port(int port) {
        return new FirewallOpening("", "", port, 0);
    }

    static FirewallOpening service(String device, String protocol, int port) {
        return new FirewallOpening(device, "", protocol, port, 0, List.of());
    }

    static FirewallOpening serviceOutward(String device, String protocol, int port) {
        return new FirewallOpening("", device, protocol, port, 0, List.of());
    }

    static FirewallOpening portOutward(int port) {
        return new FirewallOpening("", "", 0, port);
    }

    static FirewallOpening from(String device) {
        return new FirewallOpening(device, "", 0, 0);
    }

    static FirewallOpening to(String device) {
        return new FirewallOpening("", device, 0, 0);
    }

    static FirewallOpening between(String in, String out, List<Flow> flows) {
        return new FirewallOpening(in, out, "udp", 0, 0, List.copyOf(flows));
    }

    /**
     * Returns a command line and, after a comma, what else is necessary to make the change permanent.
     *
     * @param stops  all places where these packets are dropped
     * @param files  see {@link HostView#bootFile}
     */
    String remedy(List<Stop> stops, Function<Path, @Nullable String> files) {
        return remedy(Map.of(this, stops), files);
    }

    /** Does the same for several openings at once. */
    static String remedy(Map<FirewallOpening, List<Stop>> wanted, Function<Path, @Nullable String> files) {
        Set<String> commands = new LinkedHashSet<>();
        Set<String> places = new LinkedHashSet<>();
        wanted.forEach((opening, stops) -> stops.forEach(stop -> {
            commands.add(opening.command(stop));
            if (!isOfUfw(stop) && !isOfFirewalld(stop)) {
                places.add(opening.lasting(stop, files));
            }
        }));
        String line = String.join(" && ", commands);
        String all = line.contains(TRUSTED_ZONE) || wanted.keySet().stream().anyMatch(FirewallOpening::opensServices)
                ? " also opens all services of this host to peers"
                : "";
        if (places.isEmpty()) {
            return all.isEmpty() ? line : line + ", which" + all;
        }
        return line + ", and " + String.join(" and ", places)
                + (all.isEmpty() ? "" : "; this" + all);
    }

    /** Whether this accepts everything that arrives for this host on an interface. */
    private boolean opensServices() {
        return !in.isEmpty() && out.isEmpty() && dport == 0;
    }

    /** How a rule stays. In a file, it has neither a handle nor a number. */
    private String lasting(Stop stop, Function<Path, @Nullable String> files) {
        boolean isNft = stop.chain().program() == Program.NFT;
        String made = isNft ? stop.chain().table() : isOfDocker(stop) ? OF_DOCKER : stop.chain().name();
        String repeat = "repeat this after each start of the program that makes " + made;
        if (OF_PROGRAM.matcher(made).matches()) {
            return repeat + " (no file for the boot may name it)";
        }
        String file = Objects.requireNonNull(FILES.get(program(stop))).stream()
                .filter(one -> files.apply(Path.of(one)) != null).findFirst().orElse(null);
        String text = file == null ? "" : Objects.requireNonNullElse(files.apply(Path.of(file)), "");
        boolean isBuiltIn = !isNft && !stop.chain().hook().isEmpty();
        if (!isBuiltIn && !text.isEmpty() && !text.contains(made) && !INCLUDE.matcher(text).find()) {
            return repeat + " (" + file + " does not, so it must not name it)";
        }
        return "for the next boot write `" + (isNft ? nftRule() : "-A " + made + " " + iptablesRule()) + "` "
                + (stop.handle() < 0 ? "at the end of" : "before the dropping rule of") + " the chain "
                + stop.chain().name() + " in "
                + Objects.requireNonNullElse(file, "the file from which " + program(stop) + " reads its rules at boot")
                + (!isNft && !stop.isPolicy() && made.equals("OUTPUT") ? afterKillSwitch(stop) : "");
    }

    /** The kill switch in wg-quick(8) is inserted before all other rules at each start of its tunnel. */
    private String afterKillSwitch(Stop stop) {
        return " (if that rule is the kill switch of wg-quick, write `PostUp = " + program(stop) + " -I OUTPUT "
                + iptablesRule() + "` after it instead, and the same with `PreDown` and `-D`)";
    }

    private static String program(Stop stop) {
        if (stop.chain().program() == Program.NFT) {
            return "nft";
        }
        return stop.chain().family().equals("ip6") ? "ip6tables" : "iptables";
    }

    private String command(Stop stop) {
        if (isOfFirewalld(stop)) {
            return ofFirewalld(stop);
        }
        if (isOfUfw(stop)) {
            return ofUfw(stop);
        }
        return stop.chain().program() == Program.NFT ? ofNft(stop) : ofIptables(stop);
    }

    /**
     * Whether ufw dropped the packet. The rules of ufw end with its own policy. A rule that somebody inserted before or
     * between them is not from ufw.
     */
    private static boolean isOfUfw(Stop stop) {
        return stop.chain().program() == Program.IPTABLES
                && (stop.isPolicy()
                        ? stop.seenBy().stream().anyMatch(FirewallOpening::isUfw)
                        : isUfw(stop.chain().name()));
    }

    /** Whether a rule in {@link #OF_DOCKER} would accept the packet before Docker's policy or rules drop it. */
    static boolean isOfDocker(Stop stop) {
        return (stop.isPolicy() || stop.chain().name().equals("DOCKER")) && stop.seenBy().contains(OF_DOCKER);
    }

    private static boolean isUfw(String chain) {
        return chain.startsWith("ufw-") || chain.startsWith("ufw6-");
    }

    static boolean isOfFirewalld(Stop stop) {
        return stop.chain().table().equals("firewalld")
                || stop.seenBy().stream().anyMatch(FIREWALLD_IN_IPTABLES.asMatchPredicate());
    }

    private String ofNft(Stop stop) {
        return (stop.handle() < 0
                ? "nft add rule " + stop.chain().path()
                : "nft insert rule " + stop.chain().path() + " handle " + stop.handle()) + " " + nftRule();
    }

    private String nftRule() {
        List<String> words = new ArrayList<>();
        add(words, "iifname", in);
        add(words, "oifname", out);
        add(words, protocol + " dport", dport);
        add(words, protocol + " sport", sport);
        return String.join(" ", words) + " accept";
    }

    private String ofIptables(Stop stop) {
        List<String> words = new ArrayList<>(List.of(program(stop)));
        add(words, "-t", stop.chain().table().equals("filter") ? "" : stop.chain().table());
        if (isOfDocker(stop)) {
            add(words, "-I", OF_DOCKER);
        } else if (stop.handle() < 0) {
            add(words, "-A", stop.chain().name());
        } else {
            add(words, "-I", stop.chain().name() + " " + stop.handle());
        }
        return String.join(" ", words) + " " + iptablesRule();
    }

    private String iptablesRule() {
        List<String> words = new ArrayList<>();
        add(words, "-i", in);
        add(words, "-o", out);
        add(words, "-p", dport + sport == 0 ? "" : protocol);
        add(words, "--dport", dport);
        add(words, "--sport", sport);
        return String.join(" ", words) + " -j ACCEPT";
    }

    /**
     * Returns the ufw(8) command. ufw makes rules permanent, for both families. It appends a rule unless the command
     * says {@code prepend}.
     */
    private String ofUfw(Stop stop) {
        boolean isRuleOfOperator = !stop.isPolicy()
                && (stop.chain().name().contains("-user-") || stop.seenBy().getLast().contains("-user-"));
        String verb = isRuleOfOperator ? "prepend allow" : "allow";
        if (stop.seenBy().getFirst().equals("FORWARD")) {
            return "ufw route " + verb + " in on " + in + " out on " + out;
        }
        if (dport > 0 && !out.isEmpty()) {
            return "ufw " + verb + " out on " + out + " to any port " + dport;
        }
        if (dport > 0) {
            return "ufw " + verb
                    + (in.isEmpty() ? " " + dport + "/" + protocol : " in on " + in + " to any port " + dport);
        }
        if (sport > 0) {
            return "ufw " + verb + " out proto udp from any port " + sport;
        }
        return "ufw " + verb + (in.isEmpty() ? " out on " + out : " in on " + in);
    }

    /**
     * Returns the firewall-cmd(1) commands. A permanent change applies only from the next start, so the same change is
     * also made for now.
     */
    private String ofFirewalld(Stop stop) {
        if (!flows.isEmpty()) {
            // Another zone for the interface would also change which services of this host peers reach.
            // A policy applies only to zones in use, so interfaces without one get the default zone, which they had.
            // The last priority leaves the operator's own policies in force.
            return "for i in " + Stream.of(in, out).distinct().sorted().collect(Collectors.joining(" "))
                    + "; do firewall-cmd --get-zone-of-interface=$i || firewall-cmd --permanent --add-interface=$i; done; "
                    + "(firewall-cmd --permanent --info-policy=meshd || firewall-cmd --permanent --new-policy=meshd)"
                    + Stream.of(" --set-priority=32767", " --add-ingress-zone=ANY", " --add-egress-zone=ANY",
                            flows.stream().map(Flow::richRule).collect(Collectors.joining()))
                            .map(change -> " && firewall-cmd --permanent --policy=meshd" + change)
                            .collect(Collectors.joining())
                    + " && firewall-cmd --reload";
        }
        String words;
        if (dport > 0 && !out.isEmpty()) {
            words = "--policy=" + policy(stop) + " --add-port=" + dport + "/" + protocol;
        } else if (dport > 0) {
            String zone = zone(stop);
            words = (zone.isEmpty() ? "" : "--zone=" + zone + " ") + "--add-port=" + dport + "/" + protocol;
        } else if (sport > 0) {
            words = "--policy=" + policy(stop) + " --add-source-port=" + sport + "/udp";
        } else {
            words = TRUSTED_ZONE + " --change-interface=" + (in.isEmpty() ? out : in);
        }
        return "firewall-cmd " + words + " && firewall-cmd --permanent " + words;
    }

    /** The firewalld zone whose rules were evaluated. Empty if there was none, which means the default zone. */
    private static String zone(Stop stop) {
        return stop.seenBy().stream().flatMap(chain -> Stream.of(ZONE, ZONE_OF_IPTABLES).filter(chain::startsWith)
                .map(start -> chain.substring(start.length()))).filter(zone -> !zone.startsWith(POLICY)).findFirst()
                .map(zone -> zone.replaceFirst(TO_HOST + "$", "")).orElse("");
    }

    /** The firewalld policy that dropped a packet of this host. Zones only have rules for packets that arrive. */
    private static String policy(Stop stop) {
        return POLICY_CHAIN.matcher(stop.chain().name()).replaceFirst("$1");
    }

    private static void add(List<String> words, String option, String value) {
        if (!value.isEmpty()) {
            words.add(option);
            words.add(value);
        }
    }

    private static void add(List<String> words, String option, int port) {
        add(words, option, port == 0 ? "" : Integer.toString(port));
    }
}
