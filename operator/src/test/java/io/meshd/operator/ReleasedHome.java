package io.meshd.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.config.files.Home;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * The files of a host as the first released version left them, and what its commands printed about them. See the README
 * in their folder.
 */
public final class ReleasedHome {
    /** A time after all files were written, at which the invitation for one day was still valid. */
    public static final Instant NOW = Instant.parse("2026-12-18T04:05:00Z");

    /** The original path of the home. */
    private static final String WAS_AT = "/srv/alpha";
    private static final Set<PosixFilePermission> FOLDER = PosixFilePermissions.fromString("rwx------");
    private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");

    private ReleasedHome() {}

    /** Copies the files there, readable only for their owner, because git does not keep such modes. */
    public static Home copyTo(Path home) {
        return copy(stored("home"), home);
    }

    /** A file or a host's folder of the mesh that the last version without a log left. */
    public static Path ofMesh(String name) {
        return Checkout.find("operator/src/test/resources/io/meshd/operator/released-administrators/" + name);
    }

    /** Copies the stored files of a host, with the same modes as {@link #copyTo}. */
    public static Home copy(Path stored, Path home) {
        try (Stream<Path> all = Files.walk(stored)) {
            for (Path from : all.toList()) {
                Path to = home.resolve(stored.relativize(from).toString());
                if (Files.isDirectory(from)) {
                    Files.createDirectories(to);
                    Files.setPosixFilePermissions(to, FOLDER);
                } else {
                    Files.copy(from, to);
                    Files.setPosixFilePermissions(to, FILE);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Home.at(home);
    }

    /** What a command of that version printed, with the path of this home in place of the original one. */
    public static String printed(String file, Home home) {
        try {
            return Files.readString(stored("printed").resolve(file)).replace(WAS_AT,
                    Objects.requireNonNull(home.directory()).toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path stored(String folder) {
        return Checkout.find("operator/src/test/resources/io/meshd/operator/released/" + folder);
    }

    /** Fails unless a document contains everything that an earlier one did. It may have more fields. */
    public static void requireAllOf(String earlier, String now) throws IOException {
        ObjectMapper mapper = new ObjectMapper();
        requireAllOf(mapper.readTree(earlier), mapper.readTree(now), "");
    }

    private static void requireAllOf(JsonNode earlier, JsonNode now, String at) {
        if (earlier.isObject()) {
            earlier.properties().forEach(field -> {
                assertThat(now.has(field.getKey())).as("%s has %s: %s", at, field.getKey(), now).isTrue();
                requireAllOf(field.getValue(), now.get(field.getKey()), at + "/" + field.getKey());
            });
        } else if (earlier.isArray()) {
            assertThat(now).as(at).hasSameSizeAs(earlier);
            for (int i = 0; i < earlier.size(); i++) {
                requireAllOf(earlier.get(i), now.get(i), at + "/" + i);
            }
        } else {
            assertThat(now).as(at).isEqualTo(earlier);
        }
    }
}
