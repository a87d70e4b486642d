package io.meshd.daemon.host;

import io.meshd.config.Config;
import io.meshd.config.files.Owner;
import io.meshd.daemon.core.StartException;
import io.meshd.netio.Capabilities;
import io.meshd.netio.EventLoops;
import io.meshd.netio.NativeAccess;
import io.meshd.netio.host.Container;
import java.io.IOException;

/** Checks that this process may create an interface, and says what to do if it may not. */
public final class InterfacePrivileges {
    /** Set by the launcher of a package. */
    private static final String PACKAGED = "meshd.packaged";
    private static final String LACKING = "CAP_NET_ADMIN is missing, which the interface needs: ";

    static final String USERSPACE = ". Or run without an interface: "
            + (Container.isPresent()
                    ? "give the container the command `up --userspace`"
                    : "`meshd up --userspace --detach`");

    private InterfacePrivileges() {}

    /** Fails without the one right that the interface needs, and says how to get it. */
    public static void check(Config config) throws StartException, IOException {
        if (config.tun().mode().hasInterface() && !EventLoops.isEpoll()) {
            throw new StartException("an interface " + NativeAccess.NEEDED + ": run `meshd up --userspace`");
        }
        if (!config.tun().mode().hasInterface() || Capabilities.hasNetAdmin()) {
            return;
        }
        // See systemd.exec(5). Other programs may inherit the variable.
        boolean isService = Long.toString(ProcessHandle.current().pid()).equals(System.getenv("SYSTEMD_EXEC_PID"));
        if (Owner.ofThisProcess().isRoot() || isService) {
            throw new StartException(LACKING + "start this container with it" + USERSPACE);
        }
        throw new StartException(LACKING + (Boolean.getBoolean(PACKAGED)
                ? "start the service (sudo systemctl start meshd), or run as root"
                : "run as root, or grant it: sudo setpriv --reuid $USER --regid $(id -g) --init-groups --inh-caps "
                        + "+net_admin --ambient-caps +net_admin ./meshd up")
                + USERSPACE);
    }
}
