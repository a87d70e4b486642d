package io.meshd.netio.host;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * Notices that another program has removed rules from a table of nftables. {@code nft flush table} and {@code nft flush
 * chain} leave the table and its sets in place. One thread at a time.
 */
public final class RuleCounts {
    private final Nftables nftables;
    /** By family and name of the table. */
    private final Map<String, Count> counts = new HashMap<>();

    private record Count(int generation, int rules) {}

    public RuleCounts(Nftables nftables) {
        this.nftables = nftables;
    }

    /** Remembers how many rules a table has that was just loaded. */
    public void loaded(String family, String table) {
        try {
            counts.put(family + " " + table, new Count(nftables.generation(), nftables.rules(family, table)));
        } catch (IOException _) {
            counts.remove(family + " " + table);
        }
    }

    /**
     * Whether a table still has as many rules as it was loaded with. One that an earlier daemon has loaded must not be
     * empty. Cheap while no rule of the host changes.
     */
    public boolean isComplete(String family, String table) throws IOException {
        Count known = counts.get(family + " " + table);
        int generation = nftables.generation();
        if (known != null && generation != 0 && generation == known.generation) {
            return true;
        }
        int rules = nftables.rules(family, table);
        if (rules < (known == null ? 1 : known.rules)) {
            return false;
        }
        counts.put(family + " " + table, new Count(generation, known == null ? rules : known.rules));
        return true;
    }
}
