package io.meshd.netio.host;

import io.meshd.netio.netlink.NftSets;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The nftables of this host. Reads by netlink, which it opens at the first use, and writes with the program nft. */
public final class HostNftables implements Nftables, AutoCloseable {
    private @Nullable NftSets sets;
    private boolean isClosed;

    @Override
    public String load(String rules) {
        return HostProgram.run(List.of("nft", "-f", "-"), rules);
    }

    @Override
    public synchronized Set<String> tables() {
        try {
            return sets().tables();
        } catch (IOException _) {
            return Set.of();
        }
    }

    @Override
    public synchronized boolean hasElements(String family, String table, String set) throws IOException {
        return sets().hasElements(family, table, set);
    }

    @Override
    public synchronized int rules(String family, String table) throws IOException {
        return sets().rules(family, table);
    }

    @Override
    public synchronized Map<String, Long> counters(String table) throws IOException {
        return sets().counters(table);
    }

    @Override
    public synchronized int generation() throws IOException {
        return sets().generation();
    }

    private NftSets sets() throws IOException {
        if (isClosed) {
            throw new ClosedChannelException();
        }
        if (sets == null) {
            sets = NftSets.open();
        }
        return sets;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (sets != null) {
            sets.close();
        }
    }
}
