package io.meshd.config;

import io.meshd.config.files.Access;
import io.meshd.config.files.ArgumentFile;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.FileMode;
import io.meshd.config.files.StrictModes;
import io.meshd.identity.Fault;
import io.meshd.identity.FileText;
import io.meshd.identity.Identity;
import io.meshd.identity.IdentityFile;
import io.meshd.identity.Parsed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and creates the file of the node's identity. */
public final class IdentityStore {
    // Far more than an identity file has, so that a wrong path cannot fill the memory.
    private static final int CONTENT_MAX_BYTES = 64 * 1024;

    private IdentityStore() {}

    /**
     * Reads the identity from a file.
     *
     * @throws FileException if the file does not exist or others can read it
     * @throws ConfigException if the content is not an identity, with each fault and its line
     */
    public static Identity load(Path file) throws IOException, ConfigException {
        try {
            FileMode.requireSecret(file, "identity");
            StrictModes.requireFile(file, "identity");
        } catch (NoSuchFileException e) {
            throw (IOException) new FileException(Files.isSymbolicLink(file)
                    ? "identity " + file + " is a link to a file that does not exist: mount its disk or restore it"
                    : "there is no identity at " + file + ": create one with `meshd identity init`").initCause(e);
        }
        byte[] content = ArgumentFile.read(file, CONTENT_MAX_BYTES);
        if (content.length == 0) {
            throw new ConfigException(List.of(Problem.of(file, "the file is empty, so this host's key is lost: run "
                    + "`meshd restore FILE` with a backup. Without one, delete the file, and join again")));
        }
        byte[] text = null;
        try {
            text = valid(file, FileText.utf8(content));
            return valid(file, IdentityFile.parse(text));
        } finally {
            Arrays.fill(content, (byte) 0);
            if (text != null) {
                Arrays.fill(text, (byte) 0);
            }
        }
    }

    /**
     * Reads the identity from a file, or creates one if there is no file. A link whose target is missing, for example
     * on a disk that is not mounted yet, is an error: with a new identity, this host would be another node.
     */
    public static Identity loadOrCreate(Path file) throws IOException, ConfigException {
        return isThere(file) ? load(file) : create(file);
    }

    /** Reads the identity from a file; null if there is no file. */
    public static @Nullable Identity loadIfThere(Path file) throws IOException, ConfigException {
        return isThere(file) ? load(file) : null;
    }

    /** The file with the key that a host will have, while {@code meshd identity renew} tells the others. */
    public static Path next(Path file) throws IOException {
        Path present = file.toRealPath();
        return present.resolveSibling(present.getFileName() + ".next");
    }

    /** Whether there is a file, or a link even if its target is missing. */
    static boolean isThere(Path file) {
        return Files.exists(file, LinkOption.NOFOLLOW_LINKS);
    }

    private static <T> T valid(Path file, Parsed<T> parsed) throws ConfigException {
        return switch (parsed) {
            case Parsed.Valid<T>(T value) -> value;
            case Parsed.Invalid<T>(List<Fault> faults) -> throw new ConfigException(faults.stream()
                    .map(fault -> new Problem(file, fault.line(), "", fault.message())).toList());
        };
    }

    /** Creates a new identity and writes it to a file, which is replaced if it exists. */
    public static Identity create(Path file) throws IOException {
        Identity identity = Identity.generate(new SecureRandom());
        byte[] content = IdentityFile.write(identity);
        try {
            AtomicFile.write(file, content, Access.SECRET);
        } finally {
            Arrays.fill(content, (byte) 0);
        }
        return identity;
    }
}
