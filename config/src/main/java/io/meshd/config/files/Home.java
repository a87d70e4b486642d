package io.meshd.config.files;

import io.meshd.identity.NodeName;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The paths of all files of one network: those of the system, or all under one directory. Further networks of the same
 * daemon have theirs in {@code networks/NAME} below those of the first network.
 *
 * @param directory        the directory that {@code --home} or {@code MESHD_HOME} names; null for the system's paths
 * @param network          the network that {@code --network} names; null for the first network
 * @param config           the configuration file, which need not exist
 * @param trustDirectories directories with {@code *.pub} files; the first is the operator's, the last the daemon's own
 * @param identity         the secret key, unless the configuration names another file
 * @param state            what the daemon remembers between runs
 * @param run              files that exist only while the daemon runs: socket and pid file
 */
public record Home(@Nullable Path directory, @Nullable String network, Path config, List<Path> trustDirectories,
        Path identity, Path state, Path run) {
    /** The environment variable that can replace {@code --home}. */
    public static final String VARIABLE = "MESHD_HOME";

    private static final String NETWORKS = "networks";
    private static final Path ETC = Path.of("/etc/meshd");
    private static final Path LIB = Path.of("/var/lib/meshd");

    public Home {
        trustDirectories = List.copyOf(trustDirectories);
    }

    /** The paths of the system's daemon. */
    public static Home system() {
        return system(null, ETC, LIB, Path.of("/run/meshd"));
    }

    private static Home system(@Nullable String network, Path etc, Path lib, Path run) {
        return new Home(null, network, etc.resolve("meshd.toml"),
                List.of(etc.resolve("authorized_keys"), lib.resolve("authorized_keys")), lib.resolve("identity"), lib,
                run);
    }

    /**
     * All paths under one directory.
     *
     * @param directory an absolute path, which need not exist
     */
    public static Home at(Path directory) {
        if (!directory.isAbsolute()) {
            throw new IllegalArgumentException(directory + " is no absolute path");
        }
        Path home = directory.normalize();
        return under(home, null, home);
    }

    private static Home under(Path directory, @Nullable String network, Path files) {
        return new Home(directory, network, files.resolve("meshd.toml"), List.of(files.resolve("authorized_keys")),
                files.resolve("identity"), files.resolve("state"), files.resolve("run"));
    }

    /** The paths of an additional network of the same daemon. */
    public Home network(String name) {
        if (network != null || !NodeName.isValid(name)) {
            throw new IllegalArgumentException("no additional network: " + name);
        }
        return directory == null
                ? system(name, ETC.resolve(NETWORKS).resolve(name), LIB.resolve(NETWORKS).resolve(name),
                        run.resolve(NETWORKS).resolve(name))
                : under(directory, name, directory.resolve(NETWORKS).resolve(name));
    }

    /** The paths of the daemon's first network. */
    public Home first() {
        return network == null ? this : directory == null ? system() : at(directory);
    }

    /** The names of the additional networks that have a configuration. */
    public List<String> networks() throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(config.resolveSibling(NETWORKS))) {
            for (Path found : directories) {
                String name = found.getFileName().toString();
                if (NodeName.isValid(name) && Files.exists(found.resolve(config.getFileName()))) {
                    names.add(name);
                }
            }
        } catch (NoSuchFileException | NotDirectoryException _) {
            return List.of();
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        Collections.sort(names);
        return List.copyOf(names);
    }

    /** The beginning of every command for this home, quoted for a shell. */
    public String program() {
        return "meshd" + (directory == null ? "" : " --home " + ShellText.word(directory.toString()))
                + (network == null ? "" : " --network " + network);
    }

    /** The directory to which {@code meshd trust} writes. */
    public Path operatorTrust() {
        return trustDirectories.getFirst();
    }

    /** The directory to which the daemon writes trust files of peers that it admits by itself. */
    public Path admittedTrust() {
        return trustDirectories.getLast();
    }

    public Path socket() {
        return run.resolve("meshd.sock");
    }

    /** The password of the proxy of a host in user space. */
    public Path proxyPassword() {
        return state.resolve("proxy_password");
    }

    /** The pid file, locked while the daemon runs. */
    public Path pidFile() {
        return run.resolve("meshd.pid");
    }

    /** The log of a daemon that was started with {@code --detach}. */
    public Path log() {
        return state.resolve("meshd.log");
    }

    /** The file with the keys that the operator no longer trusts. */
    public Path revoked() {
        return state.resolve("revoked");
    }

    /** The file with the decisions of administrators, and what the daemon saw last of the trust files. */
    public Path decisions() {
        return state.resolve("decisions");
    }

    /** Exists while the mesh has rules, so that a host without its {@link #decisions} stays closed. */
    public Path hasRules() {
        return state.resolve("has_rules");
    }

    /** The peers that are or were under the rules or the expiry of a mesh. */
    public Path limits() {
        return state.resolve("limits");
    }

    /** The file with the new keys of hosts. */
    public Path renewedKeys() {
        return state.resolve("renewed_keys");
    }

    /** Exists while {@code meshd leave} removes the trust files, which is no decision about their hosts. */
    public Path leaving() {
        return state.resolve("leaving");
    }

    /** The file with the newcomers that an open node has admitted. */
    public Path knownPeers() {
        return state.resolve("known_peers");
    }

    /**
     * The access for new directories of this home. A directory named by {@code --home} contains the secret key itself.
     */
    public Access access() {
        return directory == null ? Access.PUBLIC : Access.SECRET;
    }

    /** The directory with the certificates of this host's names, and their keys. */
    public Path certificates() {
        return state.resolve("certs");
    }

    /** The file with the invitations of this host. */
    public Path invitations() {
        return state.resolve("invitations.json");
    }

    /** The file with the ephemeral hosts, while there are any. */
    public Path tickets() {
        return state.resolve("tickets");
    }

    /** Exists while {@code meshd restore} replaces the files of all networks. */
    public Path restoring() {
        return first().state.resolve("restoring");
    }

    /** Refuses files that may be partly those of a backup. A daemon would take the missing ones for removed hosts. */
    public void requireNoRestore() throws FileException {
        if (Files.exists(restoring())) {
            throw new FileException("a restore of this host has not finished: if it was interrupted, run "
                    + "`meshd restore FILE` again");
        }
    }
}
