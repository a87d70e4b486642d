package io.meshd.operator.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.meshd.config.files.FileException;
import io.meshd.testing.TestSeeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipArchiveOutputStream;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A host's files restore in the forms in which people have them, or the message names cause and remedy. */
final class RepackedBackupTest {

    private static final Map<String, String> HOST = new TreeMap<>(Map.of("etc/meshd/meshd.toml", "[node]",
            "etc/meshd/authorized_keys/beta.pub", "key", "var/lib/meshd/identity", "secret", "var/lib/meshd/decisions",
            "log\n", "etc/meshd/networks/work/meshd.toml", "", "var/lib/meshd/networks/work/revoked", "ended"));
    private static final List<String> LITTER = List.of("._etc", "etc/._meshd", "etc/.DS_Store", "__MACOSX/etc/._meshd",
            "var/lib/meshd/._identity", "etc/meshd/@eaDir/meshd.toml@SynoEAStream", "@eaDir/x", "Thumbs.db",
            "etc/meshd/authorized_keys/desktop.ini");

    @TempDir
    private Path directory;

    private static Map<String, byte[]> files(UnaryOperator<String> place, List<String> more) {
        Map<String, byte[]> files = new LinkedHashMap<>();
        more.forEach(name -> files.put(name, new byte[]{0, 5, 22, 7}));
        HOST.forEach((name, text) -> files.put(place.apply(name), text.getBytes(UTF_8)));
        return files;
    }

    private static Map<String, byte[]> plain() {
        return files(name -> name, List.of());
    }

    private static String inHome(String name) {
        return "my home/" + name.replace("etc/meshd/", "").replace("var/lib/meshd/identity", "identity")
                .replaceFirst("var/lib/meshd/(networks/work/)?", "$1state/");
    }

    private static byte[] tar(Map<String, byte[]> files) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                TarArchiveEntry entry = new TarArchiveEntry(file.getKey());
                entry.setSize(file.getValue().length);
                tar.putArchiveEntry(entry);
                tar.write(file.getValue());
                tar.closeArchiveEntry();
            }
        }
        return bytes.toByteArray();
    }

    private static byte[] zip(Map<String, byte[]> files) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                zip.putNextEntry(new ZipEntry(file.getKey()));
                zip.write(file.getValue());
            }
        }
        return bytes.toByteArray();
    }

    private static byte[] compressed(byte[] content, boolean isGzip) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = isGzip ? new GZIPOutputStream(bytes) : new BZip2CompressorOutputStream(bytes)) {
            out.write(content);
        }
        return bytes.toByteArray();
    }

    private static byte[] gzip(byte[] content) throws IOException {
        return compressed(content, true);
    }

    private static HostFiles read(byte[] archive) throws IOException {
        return BackupArchive.read(new ByteArrayInputStream(archive), "it");
    }

    private static void assertWhole(HostFiles host) {
        Map<String, String> found = new TreeMap<>();
        host.files.forEach((path, file) -> found.put(path.toString(), new String(file.content(), UTF_8)));
        assertThat(found).isEqualTo(HOST);
    }

    private static void assertRefused(byte[] archive, String... parts) {
        assertThatThrownBy(() -> read(archive).requireComplete()).isInstanceOf(FileException.class)
                .hasMessageContainingAll(parts);
    }

    private Path unpacked(Map<String, byte[]> files) throws IOException {
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            Files.createDirectories(directory.resolve(file.getKey()).getParent());
            Files.write(directory.resolve(file.getKey()), file.getValue());
        }
        return directory;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "./", "alpha/", "volume1/Backup 2026/alpha/"})
    void eachArchiveGivesTheSameFiles(String folder) throws IOException {
        Map<String, byte[]> files = files(name -> folder + name, LITTER.stream().map(name -> folder + name).toList());
        byte[] tar = tar(files);
        for (byte[] archive : List.of(tar, gzip(tar), gzip(gzip(tar)), compressed(tar, false), zip(files),
                zip(Map.of(folder + "alpha.tar.gz", gzip(tar), "__MACOSX/._alpha.tar.gz", tar)),
                gzip(tar(Map.of("alpha.zip", zip(files)))))) {
            assertWhole(read(archive));
        }
        assertWhole(BackupArchive.read(unpacked(files)));
    }

    @Test
    void aZipFileOfWindowsHasBackslashes() throws IOException {
        assertWhole(read(zip(files(name -> name.replace('/', '\\'), List.of()))));
    }

    @Test
    void aHomeInOneDirectoryIsReadToo() throws IOException {
        Map<String, byte[]> files = files(RepackedBackupTest::inHome,
                List.of("my home/run/meshd.pid", "my home/state/meshd.log", "my home/.lock"));

        assertWhole(read(zip(files)));
        assertWhole(BackupArchive.read(unpacked(files)));
        assertWhole(BackupArchive.read(directory.resolve("my home")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"etc", "etc/meshd", "var/lib/meshd"})
    void oneDirectoryOfAnOldDiskLeadsToTheOther(String named) throws IOException {
        assertWhole(BackupArchive.read(unpacked(plain()).resolve(named)));
    }

    @ParameterizedTest
    @CsvSource({"usb/etc-meshd, usb/lib-meshd", "usb/meshd, usb/meshd"})
    void theTwoDirectoriesMayHaveOtherNamesOrBeMerged(String etc, String lib) throws IOException {
        assertWhole(BackupArchive.read(
                unpacked(files(name -> name.replace(BackupPath.ETC, etc).replace(BackupPath.LIB, lib), List.of()))));
    }

    @Test
    void directoriesThatCouldMeanSomethingElseAreRefused() throws IOException {
        Map<String, byte[]> two = files(name -> "two/a/" + name, List.of("flat/identity", "mail/alpha.tar.gz"));
        two.putAll(files(name -> "two/b/" + name, List.of()));
        unpacked(two);

        Map.of("two", "several hosts", "flat", "into DIR/var/lib/meshd", "mail", "name the backup in it")
                .forEach((name, cause) -> assertThatThrownBy(() -> BackupArchive.read(directory.resolve(name)))
                        .hasMessageContaining(cause));
        two.keySet().removeIf(name -> !name.startsWith("two/"));
        assertRefused(tar(two), "two places");
    }

    @ParameterizedTest
    @ValueSource(strings = {"../etc/meshd/x", "a/../../etc/meshd/x", "etc/passwd", "etc/meshd/../../x", "other.tar.gz"})
    void aZipFileHasTheSameLimitsOnPaths(String path) throws IOException {
        Map<String, byte[]> files = plain();
        files.put(path, gzip(tar(plain())));

        assertRefused(zip(files), "is outside");
    }

    @Test
    void linksAndLargeContentOfAZipFileAreRefused() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipArchiveOutputStream zip = new ZipArchiveOutputStream(bytes)) {
            ZipArchiveEntry link = new ZipArchiveEntry("var/lib/meshd/identity");
            link.setUnixMode(0120777);
            zip.putArchiveEntry(link);
            zip.write("/mnt/key".getBytes(UTF_8));
            zip.closeArchiveEntry();
        }
        assertRefused(bytes.toByteArray(), "not a regular file");
        assertRefused(zip(Map.of("var/lib/meshd/identity", new byte[SavedFile.BYTES_MAX + 1])), "larger than");
        byte[] deep = tar(plain());
        for (int i = 0; i < 9; i++) {
            deep = gzip(deep);
        }
        assertRefused(deep, "too many archives");
    }

    @ParameterizedTest
    @CsvSource({"fd377a585a00, xz -dc", "28b52ffd, zstd -dc", "377abcaf271c, 7-Zip", "526172211a07, RAR",
            "8c0d04090302, gpg -d"})
    void otherFormatsAreNamed(String first, String remedy) {
        assertRefused(HexFormat.of().parseHex(first), remedy);
    }

    @Test
    void copiesThatPassedThroughTextAreNamed() throws IOException {
        byte[] backup = gzip(tar(plain()));
        String encoded = Base64.getMimeEncoder().encodeToString(backup);

        assertRefused(encoded.getBytes(UTF_8), "base64 -di");
        assertRefused(("From: a\r\nMIME-Version: 1.0\r\n\r\n" + encoded).getBytes(UTF_8), "save the attachment");
        assertRefused(("\ufeff" + new String(backup, ISO_8859_1)).getBytes(UTF_16LE), "PowerShell");
        assertRefused(new String(backup, UTF_8).getBytes(UTF_8), "saved it as text");
    }

    @Test
    void aNearMissIsPointedOut() throws IOException {
        HostFiles host = read(zip(files(name -> name.replace("meshd/meshd.toml", "meshd/meshd.toml.txt")
                .replace("identity", "identity.txt"), List.of())));

        assertThat(host.requireComplete()).singleElement().asString().contains("etc/meshd/meshd.toml.txt");
        assertThatThrownBy(host::requireUsable).hasMessageContaining("identity.txt");
    }

    @Test
    void aDamagedZipFileIsRefusedOrKeepsItsContent() throws IOException {
        SplittableRandom random = TestSeeds.random(1);
        byte[] whole = zip(plain());
        for (int round = 0; round < 2_000; round++) {
            byte[] bytes = round % 4 == 0 ? Arrays.copyOf(whole, random.nextInt(1, whole.length)) : whole.clone();
            random.ints(random.nextInt(3), 0, bytes.length).forEach(at -> bytes[at] = (byte) random.nextInt());
            try {
                HostFiles host = read(bytes);
                // A zip file has no checksum of its names.
                assertThat(host.files.values()).allMatch(file -> HOST.containsValue(new String(file.content(), UTF_8)));
            } catch (FileException e) {
                assertThat(e.getMessage()).as("round %d", round).matches("it (is|cannot) \\P{Cc}+");
            }
        }
    }
}
