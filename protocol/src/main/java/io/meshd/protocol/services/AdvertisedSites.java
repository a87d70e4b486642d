package io.meshd.protocol.services;

import io.meshd.identity.Bytes;
import io.meshd.identity.Digests;
import io.meshd.protocol.NodeRecord;
import io.meshd.protocol.RecordExtension;
import io.meshd.protocol.WireReader;
import io.meshd.protocol.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The names that a host serves by HTTPS. A record has room only for their hashes. */
public record AdvertisedSites(List<Site> all) {
    public static final AdvertisedSites NONE = new AdvertisedSites(List.of());
    /** So many fit into a record beside its other fields. Each has one bit in the field of those that fail. */
    public static final int MAX = Integer.SIZE;

    /** {@code isFailing} is whether it lacks its certificate, or its service does not work. */
    public record Site(int hash, int port, boolean isFailing) {}

    public AdvertisedSites {
        all = List.copyOf(all);
    }

    public static AdvertisedSites of(NodeRecord record) {
        WireReader sites = field(record, RecordExtension.SITES);
        WireReader bits = field(record, RecordExtension.FAILING_SITES);
        int failing = bits.remaining() < Integer.BYTES ? 0 : bits.i32();
        List<Site> all = new ArrayList<>();
        while (sites.remaining() >= Integer.BYTES && all.size() < MAX) {
            all.add(new Site(sites.u16(), sites.u16(), ((failing >>> all.size()) & 1) != 0));
        }
        return new AdvertisedSites(all);
    }

    private static WireReader field(NodeRecord record, int type) {
        byte[] value = Objects.requireNonNullElse(RecordExtension.field(record, type), new byte[0]);
        return new WireReader(value, 0, value.length);
    }

    Bytes after(Bytes fields) {
        WireWriter sites = new WireWriter(MAX * Integer.BYTES);
        int failing = 0;
        for (int i = 0; i < all.size(); i++) {
            sites.u16(all.get(i).hash).u16(all.get(i).port);
            failing |= all.get(i).isFailing ? 1 << i : 0;
        }
        Bytes listed = all.isEmpty() ? fields : RecordExtension.with(fields, RecordExtension.SITES, sites.toArray());
        return failing == 0
                ? listed
                : RecordExtension.with(listed, RecordExtension.FAILING_SITES,
                        new WireWriter(Integer.BYTES).i32(failing).toArray());
    }

    public @Nullable Site named(String name) {
        int wanted = hash(name);
        return all.stream().filter(site -> site.hash == wanted).findFirst().orElse(null);
    }

    public static int hash(String name) {
        return new WireReader(Digests.sha256(name.getBytes(StandardCharsets.US_ASCII)), 0, Short.BYTES).u16();
    }
}
