package io.meshd.daemon.host.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.daemon.core.StateFiles;
import io.meshd.netio.host.Firewall;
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
 * @param device  name of the mesh interface
 * @param kernel  what the kernel forwards because of it
 */
public record GatewayChanges(String device, Changed kernel) {
    private static final int BYTES_MAX = 1 << 16;
    private static final String DEVICE = "device ";
    private static final String NETWORK = "network ";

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
        return DEVICE + device + "\n" + NETWORK + network() + "\n" + kernel.text();
    }

    /** Reads what {@link #text} has written; null if it is something else. */
    static @Nullable GatewayChanges parse(String text) {
        List<String> lines = text.lines().toList();
        return lines.isEmpty() || !Firewall.isPlain(lines.getFirst().replace(DEVICE, ""))
                ? null
                : new GatewayChanges(lines.getFirst().substring(DEVICE.length()),
                        lines.contains(NETWORK + network()) ? Changed.parse(text) : Changed.NOTHING);
    }

    /** Restores the host. */
    void undo(Firewall firewall, OtherFirewalls others) throws IOException {
        new KernelForwarding(Sysctls.ofThisHost()).turnOff(kernel, Changed.NOTHING);
        firewall.remove("inet " + GatewayRules.name(device));
        others.remove();
    }

    /** Restores what a killed daemon of this home has left. Returns whether there was anything. */
    public static boolean undoLeft(Home home) throws IOException {
        Path file = home.state().resolve(StateFiles.FORWARDING);
        try {
            GatewayChanges left = parse(new String(StateFileReader.read(file, BYTES_MAX), UTF_8));
            if (left != null) {
                Firewall firewall = new Firewall();
                left.undo(firewall, new OtherFirewalls(left.device, firewall));
            }
            return AtomicFile.delete(file);
        } catch (NoSuchFileException | AccessDeniedException _) {
            // Another user has no remains to remove.
            return false;
        }
    }
}
