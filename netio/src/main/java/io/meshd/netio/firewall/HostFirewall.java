package io.meshd.netio.firewall;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and changes the firewalls of a host with their own programs. */
public final class HostFirewall {
    public static final HostFirewall OF_THIS_HOST = new HostFirewall(new InstalledPrograms());

    private static final System.Logger LOG = System.getLogger("io.meshd.daemon");
    private static final int BOOT_FILE_BYTES_MAX = 1 << 20;

    private final Programs programs;

    /** The programs nft and iptables. Each call may take seconds. Tests have a model of them. */
    public interface Programs {
        FirewallListing listing() throws IOException;

        /** Returns the error message; empty if the command has succeeded. */
        String run(List<String> command);

        /** Whether iptables is the legacy program, whose list of tables only root may read. */
        boolean hidesLegacyTables();
    }

    public HostFirewall(Programs programs) {
        this.programs = programs;
    }

    /**
     * Returns the rules of the packet filter.
     *
     * @throws IOException if the rules cannot be read; the message says why
     */
    public Ruleset rules() throws IOException {
        return programs.listing().rules();
    }

    /** Replaces all exceptions of an owner, and returns whether each command has succeeded. */
    public boolean replace(String owner, Forwarded wanted) throws IOException {
        FirewallListing before = programs.listing();
        List<List<String>> removals = before.ownedBy(owner);
        boolean areRemoved = run(removals).isEmpty();
        List<List<String>> additions = new Placement(removals.isEmpty() ? before.rules() : rules(), owner, wanted)
                .additions();
        return run(additions).isEmpty() && areRemoved;
    }

    /** Removes all exceptions of an owner, or throws an exception. */
    public void remove(String owner) throws IOException {
        String fault = run(programs.listing().ownedBy(owner));
        // A command also fails if its rule has just gone with a reload of the firewall.
        if (!fault.isEmpty() && !programs.listing().ownedBy(owner).isEmpty()) {
            throw new IOException(fault);
        }
    }

    /** Runs all commands, and returns the last error message; empty if there was none. */
    private String run(List<List<String>> commands) {
        String last = "";
        for (List<String> command : commands) {
            String fault = programs.run(command);
            if (!fault.isEmpty()) {
                LOG.log(System.Logger.Level.DEBUG, "{0}: {1}", String.join(" ", command), fault);
                last = fault;
            }
        }
        return last;
    }

    /** See {@link Programs#hidesLegacyTables}. */
    public boolean hidesLegacyTables() {
        return programs.hidesLegacyTables();
    }

    /** The text of a file with rules for the boot. Null if there is none, empty if it cannot be read whole. */
    public static @Nullable String bootFile(Path file) {
        try {
            return Files.isRegularFile(file) && Files.size(file) <= BOOT_FILE_BYTES_MAX
                    ? Files.readString(file, StandardCharsets.ISO_8859_1)
                    : Files.exists(file) ? "" : null;
        } catch (IOException _) {
            return "";
        }
    }
}
