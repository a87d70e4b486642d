package io.meshd.operator.backup;

import io.meshd.config.files.EditLock;
import io.meshd.config.files.Home;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Keeps other commands from editing the files of any network of a host. */
public final class HostLock implements AutoCloseable {
    private final List<EditLock> locks = new ArrayList<>();

    public HostLock(Home first) throws IOException, InterruptedException {
        try {
            for (Home home : Stream.concat(Stream.of(first), first.networks().stream().map(first::network)).toList()) {
                Optional.ofNullable(EditLock.acquire(home, EditLock.PATIENCE)).ifPresent(locks::add);
            }
        } catch (IOException | InterruptedException e) {
            close();
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        for (EditLock lock : locks) {
            lock.close();
        }
    }
}
