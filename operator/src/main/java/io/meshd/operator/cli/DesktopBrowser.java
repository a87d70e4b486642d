package io.meshd.operator.cli;

import io.meshd.config.files.Owner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Opens an address in the browser of the user who sits at this host. Under sudo, that is the user who typed sudo: a browser
 * must not run as root.
 *
 * @param uid    of that user
 * @param opener the command, to which the address is added
 */
record DesktopBrowser(int uid, List<String> opener) {
    /** Returns null if there is no desktop, or only one that ssh forwards. */
    static @Nullable DesktopBrowser find(Map<String, String> variables, Owner self) {
        boolean hasDisplay = variables.getOrDefault("DISPLAY", "").startsWith(":")
                || !variables.getOrDefault("WAYLAND_DISPLAY", "").isEmpty();
        if (!hasDisplay || Stream.of(variables.getOrDefault("PATH", "").split(":", -1))
                .noneMatch(
                        directory -> directory.startsWith("/") && Files.isExecutable(Path.of(directory, "xdg-open")))) {
            return null;
        }
        // In a session of its own, Ctrl-C does not end the browser.
        if (!self.isRoot()) {
            return new DesktopBrowser(self.uid(), List.of("setsid", "xdg-open"));
        }
        String uid = variables.getOrDefault("SUDO_UID", "");
        String user = variables.getOrDefault("SUDO_USER", "");
        if (!uid.matches("[1-9][0-9]{0,8}") || user.isEmpty()) {
            return null;
        }
        // sudo has removed the variables by which a browser finds the session and its running windows.
        String runtime = "/run/user/" + uid;
        return new DesktopBrowser(Integer.parseInt(uid), List.of("setsid", "runuser", "--user=" + user, "--", "env",
                "XDG_RUNTIME_DIR=" + runtime, "DBUS_SESSION_BUS_ADDRESS=unix:path=" + runtime + "/bus", "xdg-open"));
    }

    /** Returns whether the command could be started. */
    boolean open(String address) {
        try {
            ProcessBuilder browser = new ProcessBuilder(Stream.concat(opener.stream(), Stream.of(address)).toList());
            restoreLocale(browser.environment());
            browser.redirectOutput(ProcessBuilder.Redirect.DISCARD).redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start()
                    .getOutputStream().close();
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /** Takes back the locale that the launcher has set for Java. In that one, WebKitGTK cannot show the page. */
    static void restoreLocale(Map<String, String> variables) {
        String own = variables.remove("MESHD_LC_ALL");
        if (own != null) {
            variables.compute("LC_ALL", (_, _) -> own.isEmpty() ? null : own);
        }
    }
}
