package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.testing.TestSeeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class BackupArchiveTest {
    private static final String KEY = "var/lib/meshd/identity";

    private static byte[] tar(TarArchiveEntry... entries) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
            tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
            for (TarArchiveEntry entry : entries) {
                entry.setModTime(0);
                tar.putArchiveEntry(entry);
                tar.write("x".repeat((int) entry.getSize()).getBytes(UTF_8));
                tar.closeArchiveEntry();
            }
        }
        return bytes.toByteArray();
    }

    private static TarArchiveEntry file(String name, int size) {
        TarArchiveEntry entry = new TarArchiveEntry(name, true);
        entry.setSize(size);
        return entry;
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(content);
        }
        return bytes.toByteArray();
    }

    private static HostFiles read(byte[] archive) throws IOException {
        return BackupArchive.read(new ByteArrayInputStream(archive), "it");
    }

    private static void assertRefused(byte[] archive, String cause) {
        assertThatThrownBy(() -> read(archive).requireComplete()).isInstanceOf(FileException.class)
                .hasMessageContaining(cause);
    }

    private static byte[] sample() throws IOException {
        return tar(file(KEY, 100), file("etc/meshd/" + "long".repeat(40), 512), file("etc/meshd/meshd.toml", 7));
    }

    @Test
    void otherFilesAreNoBackup() throws IOException {
        for (byte[] other : List.of(new byte[0], "text".getBytes(UTF_8), gzip("text".getBytes(UTF_8)),
                gzip("text".repeat(999).getBytes(UTF_8)), gzip(tar()))) {
            assertRefused(other, "not a backup of meshd");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"etc/passwd", "/root/x", "../x", "etc/meshd/../x", "etc/meshd//x", "etc/meshdx/x",
            "var/lib/meshd/networks/../identity", "etc/meshd/..\\x"})
    void pathsOutsideAreRefused(String path) throws IOException {
        assertRefused(gzip(tar(file(KEY, 1), file(path, 1))), "is outside");
    }

    @Test
    void linksRepetitionsAndLargeContentAreRefused() throws IOException {
        TarArchiveEntry link = new TarArchiveEntry(KEY, TarConstants.LF_SYMLINK);
        link.setLinkName("/mnt/key");

        assertRefused(gzip(tar(link)), "only a link to /mnt/key");
        assertRefused(gzip(tar(new TarArchiveEntry(KEY, TarConstants.LF_FIFO))), "not a regular file");
        assertRefused(gzip(tar(file(KEY, 1), file(KEY, 2))), "occurs twice");
        assertRefused(gzip(tar(file(KEY, SavedFile.BYTES_MAX + 1))), "larger than");
        TarArchiveEntry wordy = file(KEY, 1);
        wordy.addPaxHeader("comment", "x".repeat(100_000));
        assertRefused(gzip(tar(wordy)), "unpacks to more");
        assertRefused(gzip(tar(IntStream.rangeClosed(0, HostFiles.FILES_MAX).mapToObj(i -> file(KEY + i, 0))
                .toArray(TarArchiveEntry[]::new))), "at most");
    }

    @Test
    void everyTruncationIsFoundAlsoBeforeTheCompression() throws IOException {
        byte[] tar = sample();
        byte[] whole = gzip(tar);
        for (int length = 2; length < whole.length; length++) {
            assertRefused(Arrays.copyOf(whole, length), "truncated");
        }
        for (int length = 0; length < tar.length - 1_024; length += 64) {
            byte[] cut = gzip(Arrays.copyOf(tar, length));
            assertThatThrownBy(() -> read(cut)).as("%d bytes", length).isInstanceOf(FileException.class);
        }
    }

    @Test
    void randomDamageIsRefusedOrHarmless() throws IOException {
        SplittableRandom random = TestSeeds.random(1);
        byte[] tar = sample();
        byte[] expected = BackupArchive.write(read(gzip(tar)));
        Home home = Home.at(Path.of("home").toAbsolutePath());
        for (int round = 0; round < 4_000; round++) {
            boolean isPacked = round % 2 == 0;
            byte[] bytes = isPacked ? gzip(tar) : tar.clone();
            random.ints(random.nextInt(1, 4), 0, bytes.length).forEach(at -> bytes[at] = (byte) random.nextInt());
            try {
                HostFiles host = read(isPacked ? bytes : gzip(bytes));
                assertThat(host.files.keySet()).allMatch(
                        path -> path.in(home, home.config()).normalize().startsWith(home.config().resolveSibling("")));
                if (isPacked) {
                    assertThat(BackupArchive.write(host)).as("round %d", round).isEqualTo(expected);
                }
            } catch (FileException e) {
                assertThat(e.getMessage()).as("round %d", round).matches("it (is|cannot) \\P{Cc}+");
            }
        }
    }
}
