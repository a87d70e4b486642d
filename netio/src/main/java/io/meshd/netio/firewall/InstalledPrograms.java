package io.meshd.netio.firewall;

import io.meshd.netio.host.HostProgram;
import io.meshd.netio.host.ProgramOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The firewall programs that are installed on this host. They need {@code CAP_NET_ADMIN}. */
final class InstalledPrograms implements HostFirewall.Programs {
    private static final String NFT = "nft";
    private static final String IPTABLES = "iptables-save";

    @Override
    public String run(List<String> command) {
        return HostProgram.run(command, "");
    }

    @Override
    public FirewallListing listing() throws IOException {
        if (!ProgramOutput.isInstalled(NFT) && !ProgramOutput.isInstalled(IPTABLES) && hasFilter()) {
            // A container may share the network of a host that has these programs.
            throw new IOException("neither nft nor iptables is installed");
        }
        return new FirewallListing(ProgramOutput.of(NFT, "-j", "list", "ruleset"), tables(IPTABLES),
                tables("ip6tables-save"));
    }

    @Override
    public boolean hidesLegacyTables() {
        Path names = Path.of("/proc/net/ip_tables_names");
        try {
            return Files.exists(names) && !Files.isReadable(names)
                    && ProgramOutput.of("iptables", "--version").contains("legacy");
        } catch (IOException _) {
            return false;
        }
    }

    /** Whether the kernel has loaded a packet filter. False for one that is built in, because it may be unused. */
    private static boolean hasFilter() {
        try {
            return Files.readAllLines(Path.of("/proc/modules")).stream()
                    .anyMatch(line -> line.startsWith("nf_tables ") || line.startsWith("ip_tables "));
        } catch (IOException _) {
            return false;
        }
    }

    /**
     * Returns the output of iptables-save or ip6tables-save. Empty if the kernel lacks the family or a module that the
     * program needs.
     */
    private static String tables(String program) {
        try {
            return ProgramOutput.of(program);
        } catch (IOException _) {
            return "";
        }
    }
}
