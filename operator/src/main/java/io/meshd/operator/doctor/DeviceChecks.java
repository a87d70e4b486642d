package io.meshd.operator.doctor;

import io.meshd.control.StatusReport;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.netlink.KernelWireGuard;
import io.meshd.netio.netlink.Link;
import io.meshd.netio.system.SysctlCommands;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Checks the devices, permissions and limits that a node needs. */
final class DeviceChecks {
    private static final String GRANT = "sudo systemctl start meshd, or without systemd: sudo setpriv --reuid $USER "
            + "--regid $(id -g) --init-groups --inh-caps +net_admin --ambient-caps +net_admin meshd up";
    private static final Pattern RELEASE = Pattern.compile("(\\d+)\\.(\\d+).*");
    /**
     * UDP_SEGMENT exists since Linux 4.18, UDP_GRO since 5.0. Without them, each datagram needs its own system call.
     */
    private static final int OFFLOAD_MAJOR = 5;
    /** The buffer size that the daemon requests, see UdpSettings. */
    private static final long BUFFER_BYTES = 8 << 20;
    /** A port search for a hard NAT opens 256 sockets at once. Everything else needs some dozens. */
    private static final long OPEN_FILES_MIN = 512;
    private static final long OPEN_FILES_USUAL = 4096;

    private final ExaminedNode subject;
    private final HostView host;
    private final Findings findings;

    DeviceChecks(ExaminedNode subject, Findings findings) {
        this.subject = subject;
        this.host = subject.host();
        this.findings = findings;
    }

    void run() {
        Optional.ofNullable(subject.app()).ifPresent(new AppChecks(subject, findings)::packets);
        if (!host.isNative()) {
            onJdkAlone();
            return;
        }
        if (subject.hasInterface()) {
            device();
            networkInterface();
        } else {
            findings.pass(Topic.TUN_DEVICE, "not needed without an interface");
            findings.pass(Topic.RIGHTS, "not needed without an interface");
            findings.passUnlessFound(Topic.INTERFACE,
                    subject.isInUserspace()
                            ? "none in user space"
                            : "none, because of --no-tun or tun.enabled = false");
        }
        offload();
        ciphers();
        kernelPath();
        port();
        buffers();
        openFiles();
    }

    private void onJdkAlone() {
        if (subject.hasInterface() && subject.running() == null) {
            findings.fail(Topic.INTERFACE, "an interface " + NativeAccess.NEEDED, "meshd up --userspace");
        }
        findings.pass(Topic.OFFLOAD, "none on the JDK alone; the system's limits and firewall are not checked");
        port();
    }

    private void device() {
        String fault = host.tunFault();
        if (fault.isEmpty()) {
            findings.pass(Topic.TUN_DEVICE, "/dev/net/tun can be opened");
        } else if (subject.running() != null) {
            findings.pass(Topic.TUN_DEVICE, "the daemon uses it");
        } else {
            findings.failWithCure(Topic.TUN_DEVICE, fault);
        }
        if (host.hasNetAdmin()) {
            findings.pass(Topic.RIGHTS, "this user can create interfaces (CAP_NET_ADMIN)");
        } else if (subject.running() != null) {
            long pid = subject.running().daemon().pid();
            findings.pass(Topic.RIGHTS, "the daemon (pid " + pid + ") has them" + (host.mayRunFirst(pid)
                    ? ""
                    : "; with CAP_SYS_NICE, packets would not wait for other programs on a busy host"));
        } else {
            findings.fail(Topic.RIGHTS, "this user cannot create interfaces, because CAP_NET_ADMIN is missing",
                    (host.isRoot() ? "start this container with --cap-add NET_ADMIN" : GRANT)
                            + "; or without this right: meshd up --userspace");
        }
    }

    private void networkInterface() {
        String name = subject.device();
        Link link;
        try {
            link = host.links().stream().filter(one -> one.name().equals(name)).findFirst().orElse(null);
        } catch (IOException e) {
            findings.unseen(Topic.INTERFACE, name + ": " + e.getMessage());
            return;
        }
        if (subject.running() != null) {
            if (link == null) {
                findings.fail(Topic.INTERFACE, name + " is missing, although the daemon runs", subject.restart());
            } else if (!link.isUp()) {
                findings.fail(Topic.INTERFACE, name + " is down", "ip link set " + name + " up");
            } else {
                findings.pass(Topic.INTERFACE, name + " is up");
            }
        } else if (link == null) {
            findings.pass(Topic.INTERFACE, name + " is unused");
        } else if (!link.isTun()) {
            findings.fail(Topic.INTERFACE, name + " is another interface of this host"
                    + (link.kind().isEmpty() ? "" : " (" + link.kind() + ")"), "change " + subject.place("tun.name"));
        } else if (link.hasCarrier()) {
            findings.fail(Topic.INTERFACE, name + " is used by another program",
                    "stop that program, or change " + subject.place("tun.name"));
        } else {
            findings.pass(Topic.INTERFACE, name + " is an unused TUN device");
        }
    }

    private void offload() {
        Matcher release = RELEASE.matcher(host.kernelRelease());
        boolean old = release.matches() && Integer.parseInt(release.group(1)) < OFFLOAD_MAJOR;
        if (old) {
            findings.warn(Topic.OFFLOAD,
                    "kernel " + host.kernelRelease() + " accepts only one datagram a call, which makes meshd several "
                            + "times slower",
                    "install a kernel of version 5.0 or newer");
        } else if (subject.running() != null && subject.hasInterface() && !host.hasOffload(subject.device())) {
            findings.warn(Topic.OFFLOAD,
                    subject.device() + " was created by another program, without segmentation offload",
                    "ip link delete " + subject.device() + ", then " + subject.restart()
                            + ", if the daemon has CAP_NET_ADMIN to create it again");
        } else {
            findings.pass(Topic.OFFLOAD, "kernel " + host.kernelRelease() + " accepts many packets a call");
        }
    }

    private void ciphers() {
        List<StatusReport.Cipher> ciphers = subject.running() == null ? List.of() : subject.running().ciphers();
        String speeds = String.join(", ", ciphers.stream()
                .map(cipher -> cipher.name() + " " + cipher.megabytesPerSecond() + " MB/s by " + cipher.source())
                .toList());
        if (ciphers.isEmpty()) {
            findings.pass(Topic.CIPHERS, "chosen when the daemon starts");
            return;
        }
        StatusReport.OpenSsl openssl = ciphers.stream().allMatch(cipher -> cipher.source().startsWith("JDK"))
                ? ciphers.getFirst().openssl()
                : StatusReport.OpenSsl.USED;
        String slow = ", so Java encrypts the packets, which takes up to three times as long (" + speeds + ")";
        switch (openssl) {
            case MISSING -> findings.warn(Topic.CIPHERS, "this host has no OpenSSL 3" + slow,
                    "install libcrypto.so.3. On Debian and Ubuntu: apt install libssl3, or on Fedora: dnf install "
                            + "openssl-libs, then " + subject.restart());
            case UNUSABLE -> findings.warn(Topic.CIPHERS, "the OpenSSL 3 of this host does not work for this cipher"
                    + slow, "meshd log, which says why; after a change of OpenSSL: " + subject.restart());
            case SLOWER -> findings.pass(Topic.CIPHERS, speeds + ", which is faster than the OpenSSL of this host");
            case USED -> findings.pass(Topic.CIPHERS, speeds);
            case null -> findings.pass(Topic.CIPHERS, speeds);
        }
    }

    private void kernelPath() {
        StatusReport running = subject.running();
        boolean wanted = subject.config().tunnel().kernel();
        if (running == null || !subject.hasInterface()) {
            findings.pass(Topic.KERNEL_PATH, wanted ? "created when the daemon starts" : "not configured");
            return;
        }
        String name = KernelWireGuard.nameBeside(subject.device());
        boolean found;
        try {
            found = host.links().stream().anyMatch(link -> link.name().equals(name));
        } catch (IOException e) {
            findings.unseen(Topic.KERNEL_PATH, name + ": " + e.getMessage());
            return;
        }
        if (found) {
            StatusReport.PeerCounts peers = running.peers();
            findings.pass(Topic.KERNEL_PATH,
                    name + " carries packets of " + peers.kernel() + " of " + peers.alive() + " live peers");
        } else if (wanted) {
            findings.warn(Topic.KERNEL_PATH, subject.place("tunnel.kernel") + " is set, but "
                    + name + " does not exist: the daemon carries all packets",
                    "modprobe wireguard, in a container on its host, unless `meshd status` gives another reason; then "
                            + subject.restart());
        } else {
            findings.pass(Topic.KERNEL_PATH, "not configured");
        }
    }

    private void port() {
        if (subject.home().network() != null) {
            findings.pass(Topic.UDP_PORT, "the same as that of the first network");
            return;
        }
        int port = subject.config().node().listenPort();
        if (subject.running() != null) {
            if (port == 0 || port == subject.running().node().listenPort()) {
                findings.pass(Topic.UDP_PORT, "the daemon uses " + subject.running().node().listenPort());
            } else {
                findings.warn(Topic.UDP_PORT, "the daemon uses " + subject.running().node().listenPort() + ", but "
                        + subject.place("node.listen_port") + " says " + port,
                        subject.isInUserspace()
                                ? "if that port was taken at the start, choose another one; then meshd reload"
                                : "meshd reload");
            }
        } else if (port == 0) {
            findings.pass(Topic.UDP_PORT, "the daemon will choose a free one");
        } else if (host.isPortFree(port)) {
            findings.pass(Topic.UDP_PORT, port + " is unused");
        } else if (subject.isInUserspace()) {
            findings.pass(Topic.UDP_PORT, port + " is taken, so the daemon will choose a free one");
        } else {
            String holder = host.portHolder(port);
            findings.fail(Topic.UDP_PORT, port + " is used by " + (holder.isEmpty() ? "another program" : holder),
                    (holder.isEmpty()
                            ? "ss -ulpn sport = :" + port + ", which shows the program: stop it"
                            : "stop that program")
                            + ", or change " + subject.place("node.listen_port"));
        }
    }

    private void buffers() {
        boolean hasRight = subject.running() == null
                ? host.hasNetAdmin()
                : host.hasNetAdmin(subject.running().daemon().pid());
        boolean forced = hasRight && !host.isUserNamespace();
        if (forced) {
            findings.pass(Topic.SOCKET_BUFFERS, "8 MiB, independent of net.core.rmem_max (CAP_NET_ADMIN)");
            return;
        }
        List<String> small = Stream.of("rmem_max", "wmem_max").map(name -> "net/core/" + name)
                .filter(path -> host.number(path) >= 0 && host.number(path) < BUFFER_BYTES).toList();
        if (!small.isEmpty() && subject.isInUserspace() && !host.isRoot()) {
            findings.pass(Topic.SOCKET_BUFFERS, "less than 8 MiB, which only root can change");
        } else if (!small.isEmpty()) {
            findings.warn(Topic.SOCKET_BUFFERS, Phrases.list(small.stream()
                    .map(path -> path.replace('/', '.') + " allows " + host.number(path) + " bytes").toList())
                    + ", so larger bursts are lost",
                    SysctlCommands.lasting(small, BUFFER_BYTES) + KernelSettings.where(host)
                            + ", and restart the daemon");
        }
        findings.passUnlessFound(Topic.SOCKET_BUFFERS, "8 MiB are allowed");
    }

    private void openFiles() {
        Processes.Running process = subject.running() == null
                ? host.self()
                : host.process(subject.running().daemon().pid());
        if (process == null) {
            findings.unseen(Topic.OPEN_FILES, "the limits of the daemon");
            return;
        }
        long wanted = Math.max(OPEN_FILES_USUAL, process.openFilesMax() + OPEN_FILES_MIN);
        long left = process.openFilesMax() - Math.max(0, subject.running() == null ? 0 : process.openFiles());
        if (left < OPEN_FILES_MIN) {
            findings.warn(Topic.OPEN_FILES, "the daemon may open " + left + " more files, but a port search needs "
                    + "" + OPEN_FILES_MIN,
                    "restart the daemon after `ulimit -n " + wanted + "`, or with LimitNOFILE=" + wanted
                            + " in its systemd unit");
        } else {
            findings.pass(Topic.OPEN_FILES, process.openFilesMax() == Long.MAX_VALUE
                    ? "no limit"
                    : "at most " + process.openFilesMax());
        }
    }
}
