package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.Home;
import io.meshd.control.history.HistoryFile;
import io.meshd.identity.NodeName;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The place of a file in a backup. A backup has the paths of the system's daemon, whichever home it comes from.
 *
 * @param network the name of an additional network; empty for the first
 * @param isState whether the file is below {@code var/lib/meshd}, and not below {@code etc/meshd}
 * @param name    its path below the directory of the network
 */
record BackupPath(String network, boolean isState, String name) implements Comparable<BackupPath> {
    static final String ETC = "etc/meshd";
    static final String LIB = "var/lib/meshd";
    static final String TRUST = "authorized_keys";
    static final String NETWORKS = "networks";
    static final String IDENTITY = "identity";
    static final String DECISIONS = "decisions";
    static final List<String> KEYS = List.of(IDENTITY, "identity.next");
    /** Where a home in one directory has the operator's other files from {@code /etc/meshd}. */
    static final String EXTRA = "extra";

    private static final String CONFIG = "meshd.toml";
    private static final Pattern PATH = Pattern.compile("(" + ETC + "|" + LIB + ")/(?:networks/([^/]+)/)?(.+)");
    /** Logs, and what describes the machine, a restore on it, or a mesh that it has left. */
    private static final Pattern OF_MACHINE = Pattern.compile("meshd\\.log.*|.*\\.log|routes|forwarding|reserve"
            + "|trusted_roots|restoring.*|replaced|" + LeftMeshes.DIRECTORY);
    private static final Pattern LITTER = Pattern
            .compile("\\._.*|\\.DS_Store|__MACOSX|\\.AppleDouble|@eaDir|\\.@__thumb"
                    + "|#recycle|@Recycle|(?i:Thumbs\\.db|desktop\\.ini)|.*:Zone\\.Identifier|lost\\+found");
    private static final Set<String> ESSENTIAL = Set.of(CONFIG, TRUST, NETWORKS, IDENTITY, DECISIONS,
            "decisions.unsaved", "revoked", "renewed_keys", "invitations.json", "has_rules", "limits");
    /** Leaves room for the name of a temporary file within the 255 bytes of file systems. */
    private static final int NAME_BYTES_MAX = 220;
    /** Also ends a loop of links. */
    private static final int DEPTH_MAX = 8;

    static BackupPath config(String network) {
        return new BackupPath(network, false, CONFIG);
    }

    static BackupPath state(String network, String name) {
        return new BackupPath(network, true, name);
    }

    /** Reads a path without a leading slash; null if it is outside the two directories. */
    static @Nullable BackupPath parse(String path) {
        Matcher parts = PATH.matcher(path);
        if (!parts.matches() || Stream.of(path.split("[/\\\\]", -1)).anyMatch(Set.of("", ".", "..")::contains)) {
            return null;
        }
        String network = parts.group(2);
        return network != null && !NodeName.isValid(network)
                ? new BackupPath("", path.startsWith(LIB), NETWORKS + "/" + network + "/" + parts.group(3))
                : new BackupPath(Objects.requireNonNullElse(network, ""), path.startsWith(LIB), parts.group(3));
    }

    static Home home(Home first, String network) {
        return network.isEmpty() ? first : first.network(network);
    }

    private List<String> parts() {
        return List.of(name.split("/", -1));
    }

    /** Whether a backup leaves this file out, and a restore leaves it alone. Hidden files are locks and temporary ones. */
    boolean isLeftOut() {
        return parts().stream().anyMatch(part -> part.startsWith(".") || isLitter(part))
                || (isState && OF_MACHINE.matcher(parts().getFirst()).matches());
    }

    /** Whether a file or directory is one that file systems, file managers and NAS add beside others. */
    static boolean isLitter(String name) {
        return LITTER.matcher(name).matches();
    }

    /** Whether the name can be written, and stays inside its directory on Windows too. */
    boolean isPortable() {
        return parts().size() <= DEPTH_MAX && !name.startsWith(":", 1)
                && name.chars().noneMatch(c -> Character.isISOControl(c) || c == '\\')
                && parts().stream().allMatch(part -> part.getBytes(UTF_8).length <= NAME_BYTES_MAX);
    }

    /** Whether the host would have another key, configuration or trust without this file. */
    boolean isEssential() {
        return ESSENTIAL.contains(name) || isTrustFile() || name.matches(NETWORKS + "/[^/]+|" + TRUST + "/.*\\.psk");
    }

    boolean isHistory() {
        return isState && name.equals(HistoryFile.NAME);
    }

    boolean isConfig() {
        return equals(config(network));
    }

    boolean isInTrustDirectory() {
        return parts().getFirst().equals(TRUST);
    }

    boolean isTrustFile() {
        return isInTrustDirectory() && parts().size() == 2 && name.toLowerCase(Locale.ROOT).endsWith(".pub");
    }

    /** Whether the operator keeps this file beside the configuration, such as a policy file. */
    boolean isExtra() {
        return !isState && !isConfig() && !isInTrustDirectory();
    }

    /** Where a home has this file. {@code config} is the configuration file of its first network. */
    Path in(Home first, Path config) {
        Home home = home(first, network);
        if (isConfig()) {
            return network.isEmpty() ? config : home.config();
        }
        if (isInTrustDirectory()) {
            return (isState ? home.admittedTrust() : home.operatorTrust()).resolveSibling(name);
        }
        if (isState) {
            return KEYS.contains(name) ? home.identity().resolveSibling(name) : home.state().resolve(name);
        }
        return home.config().resolveSibling(home.directory() == null ? name : EXTRA + "/" + name);
    }

    @Override
    public int compareTo(BackupPath other) {
        return toString().compareTo(other.toString());
    }

    @Override
    public String toString() {
        return (isState ? LIB : ETC) + (network.isEmpty() ? "" : "/" + NETWORKS + "/" + network) + "/" + name;
    }
}
