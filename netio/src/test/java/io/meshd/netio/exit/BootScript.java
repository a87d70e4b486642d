package io.meshd.netio.exit;

import io.meshd.identity.Prefix;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.NetlinkException;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteType;
import io.meshd.netio.netlink.RoutingRule;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Runs {@code packaging/close-internet} with a program {@code ip} that only writes down its arguments, and applies these
 * commands to a {@link RoutingModel}.
 */
final class BootScript {
    private static final Path SCRIPT = Path.of(System.getProperty("meshd.root", ".."), "packaging/close-internet")
            .toAbsolutePath();
    /** Answers the script's questions: which interfaces the table has, their addresses, and the rules. */
    private static final String IP = """
            #!/bin/sh
            cd "$(dirname "$0")" || exit 1
            case "$*" in
            "link show "*) exit 1 ;;
            "link add "*) [ -e dummy ] || exit 1; echo "$*" >>commands ;;
            *" -o route show table 31790") cat "routes$1" ;;
            *" -o route show table "*) ;;
            *" -o address show dev "*) grep " $6 " "addresses$1" ;;
            *" rule show") sed -n "s/^$1 rule add priority \\([0-9]*\\).*/\\1:/p" commands ;;
            *) echo "$*" >>commands ;;
            esac
            """;
    /** The commands by the answers that the script got. */
    private static final Map<String, List<String>> KNOWN = new HashMap<>();

    private BootScript() {}

    /** Closes the way of this host, whose kernel may have no dummy interfaces. */
    static void run(RoutingModel host, boolean hasDummies) throws IOException {
        StringBuilder answers = new StringBuilder(hasDummies ? "dummy\n" : "");
        for (boolean isV6 : List.of(false, true)) {
            for (Route route : DefaultRoutes.ownRoutes(host)) {
                for (Link link : host.links()) {
                    if (RoutingModel.isV6(route.destination()) == isV6 && link.index() == route.interfaceIndex()) {
                        answers.append(isV6 ? "-6" : "-4").append(" default dev ").append(link.name()).append(" x ");
                        host.addresses().stream().filter(local -> local.interfaceIndex() == link.index()
                                && RoutingModel.isV6(local.address()) == isV6)
                                .forEach(local -> answers.append(local.address().getHostAddress()).append(' '));
                        answers.append('\n');
                    }
                }
            }
        }
        List<String> commands = KNOWN.get(answers.toString());
        if (commands == null) {
            commands = commands(answers.toString());
            KNOWN.put(answers.toString(), commands);
        }
        for (String command : commands) {
            apply(host, command);
        }
    }

    private static List<String> commands(String answers) throws IOException {
        Path folder = Files.createTempDirectory("meshd-ip");
        Path program = Files.writeString(folder.resolve("ip"), IP);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        for (String family : List.of("-4", "-6")) {
            StringBuilder routes = new StringBuilder();
            StringBuilder addresses = new StringBuilder();
            answers.lines().filter(line -> line.startsWith(family)).forEach(line -> {
                String[] parts = line.substring(3).split(" x ", -1);
                String device = parts[0].substring("default dev ".length());
                routes.append(parts[0]).append(" metric 1\n");
                for (String address : parts[1].isBlank() ? new String[0] : parts[1].split(" ")) {
                    addresses.append("7: ").append(device).append(" inet").append(family.equals("-6") ? "6 " : " ")
                            .append(address).append("/16 scope global\n");
                }
            });
            Files.writeString(folder.resolve("routes" + family), routes);
            Files.writeString(folder.resolve("addresses" + family), addresses);
        }
        Files.createFile(folder.resolve("commands"));
        if (answers.startsWith("dummy")) {
            Files.createFile(folder.resolve("dummy"));
        }
        ProcessBuilder script = new ProcessBuilder("sh", SCRIPT.toString()).inheritIO();
        script.environment().merge("PATH", folder + ":", (path, first) -> first + path);
        try {
            int status = script.start().waitFor();
            if (status != 0) {
                throw new IOException(SCRIPT + " has ended with " + status);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
        List<String> commands = Files.readAllLines(folder.resolve("commands"));
        try (var files = Files.list(folder)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(folder);
        return commands;
    }

    private static void apply(RoutingModel host, String command) throws IOException {
        boolean isV6 = command.startsWith("-6 ");
        Iterator<String> words = List.of(command.replaceFirst("^-[46] ", "").split(" ")).iterator();
        switch (words.next() + " " + words.next()) {
            case "link add" -> {
                String device = words.next();
                int _ = host.link(device) == null ? host.plug(device, "dummy") : 0;
            }
            case "tuntap add" -> {
                String _ = words.next();
                int device = host.openTun(words.next());
                host.setPersistent(device, true);
                host.closeTun(device);
            }
            case "link set" -> host.switchLink(index(host, words.next()), true);
            case "address replace" -> {
                Prefix address = Prefix.parse(words.next()).orThrow();
                String _ = words.next();
                host.addAddress(index(host, words.next()), address.address().toInetAddress(), address.length());
            }
            case "route replace" -> host.replaceRoute(route(host, isV6, words));
            case "rule add" -> add(host, rule(isV6, words));
            default -> throw new AssertionError(command);
        }
    }

    private static int index(RoutingModel host, String device) {
        return Objects.requireNonNull(host.link(device)).index();
    }

    private static InetAddress any(boolean isV6) {
        return InetAddress.ofLiteral(isV6 ? "::" : "0.0.0.0");
    }

    private static Route route(RoutingModel host, boolean isV6, Iterator<String> words) {
        RouteType type = RouteType.UNICAST;
        int device = 0;
        int table = 0;
        int metric = 0;
        while (words.hasNext()) {
            switch (words.next()) {
                case "unreachable" -> type = RouteType.UNREACHABLE;
                case "dev" -> device = index(host, words.next());
                case "table" -> table = Integer.parseInt(words.next());
                case "metric" -> metric = Integer.parseInt(words.next());
                case "protocol" -> {
                    String _ = words.next();
                }
                default -> {
                    // "default" is the destination.
                }
            }
        }
        return new Route(any(isV6), 0, device, metric, table, type, Route.KERNEL_PROTOCOL, null);
    }

    private static RoutingRule rule(boolean isV6, Iterator<String> words) {
        RoutingRule rule = RoutingRule.landing(isV6);
        int priority = 0;
        InetAddress source = any(isV6);
        int length = 0;
        boolean isLocal = false;
        while (words.hasNext()) {
            switch (words.next()) {
                case "priority" -> priority = Integer.parseInt(words.next());
                case "iif" -> isLocal = words.next().equals("lo");
                case "from" -> {
                    String[] range = words.next().split("/", -1);
                    source = InetAddress.ofLiteral(range[0]);
                    length = range.length == 1 ? source.getAddress().length * 8 : Integer.parseInt(range[1]);
                }
                case "goto" -> rule = RoutingRule.skip(source, length, isLocal, Integer.parseInt(words.next()));
                case "lookup" -> {
                    String table = words.next();
                    if (!table.equals("main")) {
                        rule = RoutingRule.unmarked(isV6, rule.mark(), Integer.parseInt(table));
                    }
                }
                case "suppress_prefixlength" -> rule = (rule.table() == 0 ? RoutingRule.mainWithoutDefault(isV6) : rule)
                        .suppressing(Integer.parseInt(words.next()));
                case "fwmark" -> rule = RoutingRule.unmarked(isV6, Integer.decode(words.next()), 0);
                case "nop", "not" -> {
                    // The default, and a part of "not fwmark".
                }
                case "protocol" -> {
                    String _ = words.next();
                }
                default -> throw new AssertionError("an unknown word of ip rule");
            }
        }
        return rule.at(priority);
    }

    /** The script ignores a rule that is there already. */
    private static void add(RoutingModel host, RoutingRule rule) throws IOException {
        try {
            host.addRule(rule);
        } catch (NetlinkException e) {
            if (!e.isPresent()) {
                throw e;
            }
        }
    }
}
