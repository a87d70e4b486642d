package io.meshd.operator.doctor;

import io.meshd.config.files.FileException;
import io.meshd.config.files.Owner;
import io.meshd.identity.IpAddress;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.dns.HostResolver;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.dns.Nat64Prefix;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.netio.firewall.HostFirewall;
import io.meshd.netio.firewall.Ruleset;
import io.meshd.netio.host.Container;
import io.meshd.netio.host.ProgramOutput;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.netlink.LocalAddress;
import io.meshd.netio.netlink.NetworkTables;
import io.meshd.netio.netlink.Route;
import io.meshd.netio.netlink.RouteFilter;
import io.meshd.netio.netlink.RoutingRule;
import io.meshd.netio.tun.TunException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of the host for {@code doctor}, and changes nothing. Except for name lookups, no single wait is
 * longer than a few seconds.
 */
public class HostView {

    /**
     * The largest number of routes through routers that are read. A host may have one for each network of the internet,
     * a million.
     */
    private static final int FAR_ROUTES_MAX = 10_000;
    private static final Path TUN = Path.of("/dev/net/tun");
    private static final String LOAD = ": modprobe tun, or give the container --device /dev/net/tun"
            + TunException.PROXMOX;
    private static final int CAP_SYS_NICE = 23;
    private static final String REAL_TIME = "Max realtime priority";
    private static final Path USER_NAMESPACE = Path.of("/proc/self/uid_map");
    private static final String WHOLE_USER_NAMESPACE = "4294967295";
    private static final String EFFECTIVE = "CapEff:";
    private static final int CAP_NET_ADMIN = 12;

    /** Time for the name server to reveal a NAT64. */
    private static final long NAT64_MILLIS = 2_000;
    private static final int IFF_VNET_HDR = 0x4000;
    /**
     * An address to which only default routes lead, because nobody has a more specific route for it (RFC 7600 section
     * 4.8).
     */
    private static final String NOWHERE = "192.0.0.8";
    private static final Pattern DEVICE = Pattern.compile(" dev (\\S+)");
    /** Enough for every setting that is read here. Others, such as lists of ports, may be longer. */
    private static final int SYSCTL_MAX_BYTES = 4096;

    /** Creates a view of the host that this program runs on. */
    public HostView() {}

    /** Whether the settings, limits and firewall of Linux can be examined. */
    boolean isNative() {
        return NativeAccess.isAvailable();
    }

    /** Whether this process is root, from which nothing is hidden. */
    boolean isRoot() {
        try {
            return Owner.ofThisProcess().isRoot();
        } catch (IOException _) {
            return false;
        }
    }

    /** Returns why the TUN device cannot be opened and what to do; empty if it can be opened. */
    String tunFault() {
        if (!Files.exists(TUN)) {
            return TUN + " does not exist" + LOAD;
        }
        try (FileChannel _ = FileChannel.open(TUN, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            return "";
        } catch (AccessDeniedException e) {
            return FileException.line(e) + TunException.PROXMOX;
        } catch (IOException e) {
            return e.getMessage() + LOAD;
        }
    }

    /** Whether this process may configure the network. */
    boolean hasNetAdmin() {
        return hasNetAdmin("self");
    }

    /** Whether a process may configure the network. */
    boolean hasNetAdmin(long pid) {
        return hasNetAdmin(Long.toString(pid));
    }

    private static boolean hasNetAdmin(String process) {
        return hasCapability(process, CAP_NET_ADMIN);
    }

    /** Whether the threads of a process that carry packets may run before other programs. */
    boolean mayRunFirst(long pid) {
        try {
            return hasCapability(Long.toString(pid), CAP_SYS_NICE)
                    || Files.readAllLines(Path.of("/proc", Long.toString(pid), "limits")).stream()
                            .anyMatch(line -> line.startsWith(REAL_TIME)
                                    && !line.substring(REAL_TIME.length()).strip().startsWith("0"));
        } catch (IOException _) {
            // Another user's process. Root looks again.
            return true;
        }
    }

    private static boolean hasCapability(String process, int capability) {
        try {
            return Files.readAllLines(Path.of("/proc", process, "status")).stream()
                    .filter(line -> line.startsWith(EFFECTIVE))
                    .map(line -> line.substring(EFFECTIVE.length()).strip())
                    .anyMatch(hex -> (Long.parseUnsignedLong(hex, 16) >>> capability & 1) == 1);
        } catch (IOException _) {
            return false;
        }
    }

    /**
     * Whether this is a container whose root is not that of the host. Its permissions are then limited to the network
     * namespace.
     */
    boolean isUserNamespace() {
        try {
            return !Files.readString(USER_NAMESPACE).contains(WHOLE_USER_NAMESPACE);
        } catch (IOException _) {
            return false;
        }
    }

    /** Null unless this is a container of meshd's image. */
    @Nullable
    Container container() {
        return Container.ofThisProcess();
    }

    /** The kernel's version, such as "6.1.0-18-amd64". */
    String kernelRelease() {
        return System.getProperty("os.version", "");
    }

    /** Whether no program uses the UDP port. An ordinary user may be unable to bind a free port below 1024. */
    boolean isPortFree(int port) {
        try (DatagramChannel channel = DatagramChannel.open()) {
            channel.bind(new InetSocketAddress(port));
            return true;
        } catch (IOException _) {
            return !Processes.isUdpPortUsed(port);
        }
    }

    /** The program that uses a UDP port, such as "coturn (pid 812)"; empty if this cannot be determined. */
    String portHolder(int port) {
        return Processes.udpPortHolder(port);
    }

    /** A running process; null if there is none with this pid. */
    Processes.@Nullable Running process(long pid) {
        return Processes.running(pid);
    }

    /** The systemd unit of a daemon; empty when it was started by hand. */
    String unit(long pid) {
        return Processes.unit(pid);
    }

    /** The arguments of a process, with its program; empty if they cannot be read. */
    List<String> commandLine(long pid) {
        return Processes.commandLine(pid);
    }

    Processes.@Nullable Running self() {
        return Processes.running(ProcessHandle.current().pid());
    }

    List<Link> links() throws IOException {
        try (NetworkTables tables = NetworkTables.open()) {
            return tables.links();
        }
    }

    List<LocalAddress> addresses() throws IOException {
        try (NetworkTables tables = NetworkTables.open()) {
            return tables.addresses();
        }
    }

    /** The routes of all tables. If there are very many through routers, only some of these. */
    List<Route> routes() throws IOException {
        AtomicInteger far = new AtomicInteger();
        try (NetworkTables tables = NetworkTables.open()) {
            return tables.routes(RouteFilter.ALL.where(route -> route.gateway() == null || route.isDefault()
                    || route.isOwn() || far.incrementAndGet() <= FAR_ROUTES_MAX));
        }
    }

    List<RoutingRule> rules() throws IOException {
        try (NetworkTables tables = NetworkTables.open()) {
            return tables.rules();
        }
    }

    /** Whether a TUN device accepts many packets in one system call. Also true if this cannot be determined. */
    boolean hasOffload(String device) {
        try {
            String flags = Files.readString(Path.of("/sys/class/net", device, "tun_flags")).strip();
            return (Integer.decode(flags) & IFF_VNET_HDR) != 0;
        } catch (IOException | NumberFormatException _) {
            return true;
        }
    }

    /** A kernel setting, such as "net/ipv4/ip_forward"; empty if it does not exist. */
    String sysctl(String path) {
        // Use a single read. After a first read of a number, the kernel reports the end of the file, wherever that read
        // ended (proc_dointvec), and Files.readString first reads a single byte of a file without a size.
        try (InputStream in = Files.newInputStream(Path.of("/proc/sys").resolve(path))) {
            byte[] text = new byte[SYSCTL_MAX_BYTES];
            int length = in.read(text);
            return new String(text, 0, Math.max(0, length), StandardCharsets.US_ASCII).strip();
        } catch (IOException _) {
            return "";
        }
    }

    /** A kernel setting that is a number; -1 if it does not exist. */
    long number(String path) {
        String text = sysctl(path);
        return text.matches("\\d{1,18}") ? Long.parseLong(text) : -1;
    }

    /**
     * The interface on which packets from an address of this host leave for the internet; empty if this cannot be
     * determined.
     */
    String outgoingInterface(String address) {
        try {
            Matcher way = DEVICE.matcher(ProgramOutput.of("ip", "route", "get", NOWHERE, "from", address));
            return way.find() ? way.group(1) : "";
        } catch (IOException _) {
            // There is no route.
            return "";
        }
    }

    /** firewalld's rules for arriving packets, as nft prints them; empty if there are none, or they cannot be read. */
    String firewalldPrerouting() {
        try {
            return ProgramOutput.of("nft", "list", "chain", "inet", "firewalld", "filter_PREROUTING");
        } catch (IOException _) {
            return "";
        }
    }

    /** Whether this host has IPv6 and it is enabled. */
    boolean hasIpv6() {
        try {
            return isNative()
                    ? number("net/ipv6/conf/all/disable_ipv6") == 0
                    : addresses().stream().anyMatch(local -> local.address() instanceof Inet6Address);
        } catch (IOException _) {
            return false;
        }
    }

    /** Whether a path exists, of whatever type. */
    boolean exists(Path file) {
        return Files.exists(file);
    }

    /** See {@link HostFirewall#bootFile}. */
    @Nullable
    String bootFile(Path file) {
        return HostFirewall.bootFile(file);
    }

    /** Whether this process can create files in a directory. False on a file system that is mounted read-only. */
    boolean isWritable(Path directory) {
        return Files.isWritable(directory);
    }

    /** The free space for files in a directory, in bytes. */
    long usableBytes(Path directory) throws IOException {
        return Files.getFileStore(directory).getUsableSpace();
    }

    /**
     * Returns the rules of the packet filter.
     *
     * @throws IOException if the rules cannot be read; the message says why
     */
    Ruleset firewall() throws IOException {
        if (!isRoot() && !hasNetAdmin()) {
            throw new IOException("the rules of the firewall");
        }
        return HostFirewall.OF_THIS_HOST.rules();
    }

    /**
     * Returns the names that have no addresses, with the reasons. Looks up all names at once, in the same way as the
     * daemon.
     */
    final Map<String, String> nameFaults(Collection<String> names) {
        return nameFaults(names, HostResolver.PATIENCE);
    }

    /** Does the same with a limit on the time for an answer. */
    Map<String, String> nameFaults(Collection<String> names, Duration patience) {
        Map<String, String> faults = new LinkedHashMap<>();
        try (HostResolver resolver = new HostResolver()) {
            Map<String, CompletableFuture<String>> asked = new LinkedHashMap<>();
            names.forEach(name -> asked.put(name, resolver.addresses(name).handle(
                    (found, failure) -> failure == null ? "" : HostResolver.reason(failure))
                    .completeOnTimeout("no name server answers", patience.toMillis(),
                            TimeUnit.MILLISECONDS)));
            asked.forEach((name, answer) -> {
                String fault = answer.join();
                if (!fault.isEmpty()) {
                    faults.put(name, fault);
                }
            });
        }
        return faults;
    }

    /** The program on this host that configures which name servers are used. */
    ResolverProgram resolver() {
        return ResolverProgram.ofThisHost();
    }

    /** The name servers that programs ask, directly or through a resolver on this host. */
    List<IpAddress> nameServers() {
        return NameServerCheck.configured().stream().map(server -> IpAddress.of(server.getAddress())).toList();
    }

    /**
     * Returns why nothing can be sent to an address; empty if there is a route, or a NAT64 for an IPv4 address. Sends
     * nothing there.
     */
    String routeFault(InetSocketAddress to) {
        try (DatagramChannel channel = DatagramChannel.open()) {
            channel.connect(to);
            return "";
        } catch (UnsupportedAddressTypeException _) {
            return "this host has no IPv6";
        } catch (IOException e) {
            return to.getAddress() instanceof Inet4Address && hasNat64() ? "" : FileException.line(e);
        }
    }

    private static boolean hasNat64() {
        try (HostResolver resolver = new HostResolver()) {
            return Nat64Prefix.in(resolver.addresses(Nat64Prefix.NAME).exceptionally(_ -> List.of())
                    .completeOnTimeout(List.of(), NAT64_MILLIS, TimeUnit.MILLISECONDS).join()) != null;
        }
    }
}
