package io.meshd.daemon.trust;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.StateFileReader;
import io.meshd.identity.Bytes;
import io.meshd.protocol.Frame;
import io.meshd.trust.ephemeral.Ticket;
import io.meshd.trust.ephemeral.Tickets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the tickets of the present ephemeral hosts over a restart, one in each line. Without it, they would lose a mesh
 * whose only lasting member restarts. The file is deleted with its last ticket. One thread at a time.
 */
final class TicketFile {
    private static final System.Logger LOG = System.getLogger("io.meshd.node");
    private static final int BYTES_MAX = 2 * Ticket.BYTES_MAX * Frame.TicketsHeld.IDS_MAX;

    private final Path file;
    /** Null until the file was read. */
    private @Nullable List<String> lines;

    TicketFile(Home home) {
        this.file = home.tickets();
    }

    /** Adds the saved tickets that are valid. Returns whether there was a file. */
    boolean restore(Tickets tickets) {
        lines = List.of();
        try {
            lines = StateFileReader.lines(file, BYTES_MAX);
            lines.stream().map(line -> Ticket.decode(Bytes.copyOf(Base64.getDecoder().decode(line.strip()))))
                    .filter(Objects::nonNull).forEach(tickets::restore);
        } catch (IOException | IllegalArgumentException e) {
            LOG.log(System.Logger.Level.INFO, "cannot read {0}, so members must name the ephemeral hosts: {1}", file,
                    e.getMessage());
        }
        return Files.exists(file);
    }

    void save(Tickets tickets) {
        List<String> now = tickets.current().stream()
                .map(ticket -> Base64.getEncoder().encodeToString(ticket.bytes().toArray())).toList();
        if (lines == null || now.equals(lines)) {
            return;
        }
        try {
            if (now.isEmpty()) {
                boolean _ = AtomicFile.delete(file);
            } else {
                AtomicFile.writeWithoutReserve(file, (String.join("\n", now) + "\n").getBytes(US_ASCII), Access.SECRET);
            }
            lines = now;
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "cannot save the ephemeral hosts: {0}", FileException.line(e));
        }
    }
}
