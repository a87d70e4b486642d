package io.meshd.daemon.host;

import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.netlink.KernelWireGuard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/**
 * Removes what a killed daemon has left in the kernel, without its configuration, which may be broken: the kernel's
 * WireGuard interface, and the forwarding to claimed networks.
 */
public final class KernelRemains {
    private KernelRemains() {}

    /**
     * The alias of the interface, which tells whose it is. A daemon in a container may have a home with the same path,
     * but not the same directory.
     */
    static String alias(Home home) throws IOException {
        return "meshd " + Files.readAttributes(home.run(), BasicFileAttributes.class).fileKey();
    }

    /**
     * Removes the remains of all networks, unless a daemon of this home runs.
     *
     * @param home the first network
     * @return the names of the interfaces and other things that were removed
     */
    public static List<String> remove(Home home) throws IOException {
        List<String> names = new ArrayList<>();
        if (NativeAccess.isAvailable() && PidFile.runningPid(home).isEmpty()) {
            removeOwn(home, names);
            for (String network : home.networks()) {
                removeOwn(home.network(network), names);
            }
        }
        return names;
    }

    private static void removeOwn(Home home, List<String> names) throws IOException {
        if (GatewayChanges.undoLeft(home)) {
            names.add("the forwarding to claimed networks");
        }
        try {
            List<String> removed = KernelWireGuard.removeOwned(alias(home));
            removed.forEach(KernelFilter::remove);
            names.addAll(removed);
        } catch (NoSuchFileException _) {
            // No daemon has run here.
            return;
        }
    }
}
