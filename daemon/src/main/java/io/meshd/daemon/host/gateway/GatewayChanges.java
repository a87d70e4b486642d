package io.meshd.daemon.host.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.daemon.core.StateFiles;
import io.meshd.netio.firewall.HostFirewall;
import io.meshd.netio.host.Firewall;
import io.meshd.netio.host.HostNftables;
import io.meshd.netio.host.KernelForwarding;
import io.meshd.netio.host.KernelForwarding.Changed;
import io.meshd.netio.host.Sysctls;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link GatewayKeeper} has changed on the host, also if the daemon was killed.
 *
 * @param device      name of the mesh interface
 * @param kernel      what the kernel forwards because of it
 * @param isSwitching whether it may have been interrupted in the steps of {@link KernelForwarding#switchesV6}
 */
public record GatewayChanges(String device, Changed kernel, boolean isSwitching) {
    private static final int BYTES_MAX = 1 << 16;
    private static final String DEVICE = "device ";
    private static final String NETWORK = "network ";
    private static final String SWITCHING = "switching";

    /** Identifies the kernel's settings: they are new after a boot, and in another network namespace. */
    private static String network() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip() + " "
                    + Files.readSymbolicLink(Path.of("/proc/self/ns/net"));
        } catch (IOException _) {
            return "unknown";
        }
    }

    String text() {
        return DEVICE + device + "\n" + NETWORK + network() + "\n" + kernel.text()
                + (isSwitching ? SWITCHING + "\n" : "");
    }

    /** Reads what {@link #text} has written; null if it is something else. */
    static @Nullable GatewayChanges parse(String text) {
        List<String> lines = text.lines().toList();
        return lines.isEmpty() || !Firewall.isPlain(lines.getFirst().replace(DEVICE, ""))
                ? null
                : new GatewayChanges(lines.getFirst().substring(DEVICE.length()),
                        lines.contains(NETWORK + network()) ? Changed.parse(text) : Changed.NOTHING,
                        lines.contains(SWITCHING));
    }

    /** Restores the host. */
    void undo(KernelForwarding forwarding, Firewall firewall, OtherFirewalls others) throws IOException {
        if (isSwitching) {
            forwarding.finishSwitch(kernel);
        }
        forwarding.turnOff(kernel, Changed.NOTHING);
        boolean areTablesGone = firewall.remove("inet " + GatewayRules.name(device),
                "inet " + OtherFirewalls.table(device));
        others.remove();
        if (!areTablesGone) {
            throw new IOException("nft does not remove the table " + GatewayRules.name(device));
        }
    }

    /** Restores what a killed daemon of this home has left. Returns whether there was anything. */
    public static boolean undoLeft(Home home) throws IOException {
        Path file = home.state().resolve(StateFiles.FORWARDING);
        try (HostNftables nftables = new HostNftables()) {
            GatewayChanges left = parse(new String(StateFileReader.read(file, BYTES_MAX), UTF_8));
            if (left != null) {
                Firewall firewall = new Firewall(nftables);
                left.undo(new KernelForwarding(Sysctls.ofThisHost()), firewall,
                        new OtherFirewalls(left.device, nftables, firewall, HostFirewall.OF_THIS_HOST));
            }
            return AtomicFile.delete(file);
        } catch (NoSuchFileException | AccessDeniedException _) {
            // No daemon has left anything, or it belongs to another user.
            return false;
        }
    }
}
