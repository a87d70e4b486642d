package io.meshd.operator.cli.daemon;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.Overrides;
import io.meshd.config.files.Home;
import io.meshd.netio.dns.HostsFile;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Copies the names that a daemon wants to the hosts file: {@code meshd __hosts}, which the unit {@code meshd-names} runs
 * as root. It trusts the daemon's files no more than the daemon's user, so only names in the domains that root has
 * configured get in. {@code meshd __hosts clear} removes all.
 */
public final class HostsCommand {
    /** The name of the command. No help shows it. */
    public static final String COMMAND = "__hosts";
    static final String CLEAR = "clear";
    private static final int REQUEST_BYTES_MAX = 1024 * 1024;
    private static final int DEVICES_MAX = 64;

    private HostsCommand() {}

    public static void run(Home home, HostsFile hosts, List<String> arguments) throws IOException {
        if (arguments.equals(List.of(CLEAR))) {
            hosts.clear();
            return;
        }
        List<String> domains = domains(home);
        try (DirectoryStream<Path> requests = Files.newDirectoryStream(home.run().resolve(HostsFile.REQUESTS),
                path -> path.getFileName().toString().matches("[A-Za-z0-9_.@-]{1,15}"))) {
            int count = 0;
            for (Path request : requests) {
                if (Files.isRegularFile(request, LinkOption.NOFOLLOW_LINKS) && count++ < DEVICES_MAX) {
                    hosts.write(request.getFileName().toString(), text(request).lines()
                            .filter(line -> HostsFile.isEntry(line, domains)).toList());
                }
            }
        } catch (NoSuchFileException _) {
            // No daemon has wanted anything since the boot.
        }
    }

    private static String text(Path request) throws IOException {
        try (var in = Channels.newInputStream(Files.newByteChannel(request,
                Set.of(StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)))) {
            return new String(in.readNBytes(REQUEST_BYTES_MAX), StandardCharsets.US_ASCII);
        }
    }

    private static List<String> domains(Home home) throws IOException {
        List<Home> all = new ArrayList<>(List.of(home));
        home.networks().forEach(name -> all.add(home.network(name)));
        List<String> domains = new ArrayList<>();
        for (Home one : all) {
            try {
                domains.add(new ConfigLoader(one, null, Overrides.NONE).load().names().domain());
            } catch (ConfigException _) {
                // The daemon does not start with it either, or goes on with the former one.
            }
        }
        return domains;
    }
}
