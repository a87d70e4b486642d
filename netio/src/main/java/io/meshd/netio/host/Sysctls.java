package io.meshd.netio.host;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Reads and changes the kernel's network settings that are small numbers. Paths begin below {@code /proc/sys/net}. */
public interface Sysctls {
    /** Returns -1 for a setting that does not exist. */
    int read(String path);

    void write(String path, int value) throws IOException;

    /** The interfaces that have settings for IPv6. */
    List<String> devices();

    /** The settings of the network namespace of this process. */
    static Sysctls ofThisHost() {
        return new InProc(Path.of("/proc/sys/net"));
    }

    /** The settings as the kernel shows them in files. */
    record InProc(Path root) implements Sysctls {
        private static final int DIGITS_MAX = 9;

        @Override
        public int read(String path) {
            // A single read: after the first one, the kernel reports the end of the file (proc_dointvec).
            try (InputStream in = Files.newInputStream(root.resolve(path))) {
                byte[] text = new byte[DIGITS_MAX + 1];
                String number = new String(text, 0, Math.max(0, in.read(text)), US_ASCII).strip();
                return number.matches("\\d{1," + DIGITS_MAX + "}") ? Integer.parseInt(number) : -1;
            } catch (IOException _) {
                return -1;
            }
        }

        @Override
        public void write(String path, int value) throws IOException {
            Files.write(root.resolve(path), Integer.toString(value).getBytes(US_ASCII));
        }

        @Override
        public List<String> devices() {
            try (Stream<Path> all = Files.list(root.resolve("ipv6/conf"))) {
                return all.map(device -> device.getFileName().toString())
                        .filter(name -> !name.equals("all") && !name.equals("default")).toList();
            } catch (IOException _) {
                return List.of();
            }
        }
    }
}
