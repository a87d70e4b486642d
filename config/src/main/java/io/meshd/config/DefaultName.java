package io.meshd.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.meshd.config.files.Home;
import io.meshd.config.files.StrictModes;
import io.meshd.config.files.SystemName;
import io.meshd.identity.Identity;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import java.nio.file.Path;
import io.meshd.trust.KeySuccession;
import io.meshd.trust.TrustMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the name of a host whose configuration has no {@code node.name}. A host in a mesh keeps the name with which its
 * daemon last ran, because an administrator host would otherwise announce each new hostname to all members.
 */
public final class DefaultName {
    /** The names stand before the logs, and those of the largest mesh fit into this part of the file. */
    private static final int BEGINNING_BYTES = 4 << 20;

    private DefaultName() {}

    /** Returns the name in the mesh, else the hostname. A clone with a key of its own also gets its hostname. */
    public static String of(Home home, Path identityFile) {
        String name;
        try {
            name = inMesh(home, identityFile);
        } catch (ConfigException | IOException _) {
            // This user has read-only access, or a file is damaged, which those who need it report.
            name = null;
        }
        return name == null ? NodeName.fit(SystemName.read()) : name;
    }

    private static @Nullable String inMesh(Home home, Path identityFile) throws ConfigException, IOException {
        if (!Files.isRegularFile(home.decisions()) || !Files.isRegularFile(identityFile)) {
            return null;
        }
        StrictModes.requireFile(home.decisions(), "state file");
        Map<PublicKey, String> names = TrustMemory
                .seenNames(new String(StrictModes.read(home.decisions(), BEGINNING_BYTES), UTF_8));
        if (names.size() < 2 && !isKnownToOthers(home)) {
            return null;
        }
        Identity identity = IdentityStore.load(identityFile);
        PublicKey self = identity.publicKey();
        identity.destroy();
        KeySuccession keys = RenewedKeys.of(home).read();
        return names.entrySet().stream().filter(one -> keys.present(one.getKey()).equals(keys.present(self)))
                .map(Map.Entry::getValue).findFirst().orElse(null);
    }

    /** Whether invitations, devices or the newcomers of an open host may use the name. */
    private static boolean isKnownToOthers(Home home) {
        return Files.exists(home.invitations()) || Files.exists(home.knownPeers()) || Files.exists(home.tickets())
                || home.trustDirectories().stream().anyMatch(one -> !TrustStore.files(one, _ -> true).isEmpty());
    }
}
