package io.meshd.protocol.services;

import io.meshd.identity.Bytes;
import io.meshd.identity.IpAddress;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a host's record says about its services.
 *
 * @param addresses those of its interface in the mesh; empty if they are derived from its key, and null if it does not
 *                  tell them
 */
public record Advertisement(@Nullable WakeTarget wake, @Nullable List<IpAddress> addresses, AdvertisedSites sites) {
    public static final Advertisement NONE = new Advertisement(null, null, AdvertisedSites.NONE);

    public Advertisement withWake(@Nullable WakeTarget now) {
        return new Advertisement(now, addresses, sites);
    }

    public Advertisement withAddresses(List<IpAddress> now) {
        return new Advertisement(wake, List.copyOf(now), sites);
    }

    public Advertisement withSites(AdvertisedSites now) {
        return new Advertisement(wake, addresses, now);
    }

    /** These fields of a record, and then its own, as far as they fit. */
    public Bytes after(Bytes fields) {
        Bytes first = fields;
        if (addresses != null) {
            WireWriter list = new WireWriter(Long.BYTES);
            addresses.forEach(list::address);
            first = RecordExtension.with(fields, RecordExtension.ADDRESSES, list.toArray());
        }
        return sites.after(wake == null ? first : RecordExtension.with(first, RecordExtension.WAKE, wake.encode()));
    }

    /** The {@link #addresses} in a record. */
    public static @Nullable List<IpAddress> addressesIn(NodeRecord record) {
        byte[] value = RecordExtension.field(record, RecordExtension.ADDRESSES);
        if (value == null) {
            return null;
        }
        WireReader reader = new WireReader(value, 0, value.length);
        List<IpAddress> addresses = new ArrayList<>();
        while (reader.remaining() > 0) {
            IpAddress address = reader.address();
            if (address == null || reader.isFaulty() || addresses.size() == NodeRecord.PREFIXES_MAX) {
                return null;
            }
            addresses.add(address);
        }
        return List.copyOf(addresses);
    }
}
