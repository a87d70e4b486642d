package io.meshd.protocol;

import io.meshd.identity.HostPort;
import io.meshd.identity.NodeName;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member that forwards a newcomer's request to an inviter that the newcomer cannot reach.
 *
 * @param name      its name on the inviter
 * @param prefixes  those that it owns
 * @param relay     whether the inviter trusts it as a relay
 * @param endpoints where strangers can reach it, best first
 */
public record Contact(PublicKey key, String name, List<Prefix> prefixes, boolean relay, List<HostPort> endpoints) {
    /** Most contacts in an invitation. Each makes its line about 100 characters longer. */
    public static final int CONTACTS_MAX = 3;
    /** One for each address family, one for TCP, and a spare. */
    public static final int ENDPOINTS_MAX = 4;

    public Contact {
        prefixes = List.copyOf(prefixes);
        endpoints = List.copyOf(endpoints);
        if (!NodeName.isValid(name) || prefixes.size() > Invitation.PREFIXES_MAX || endpoints.isEmpty()
                || endpoints.size() > ENDPOINTS_MAX) {
            throw new IllegalArgumentException("no contact: " + name + " with " + prefixes + " at " + endpoints);
        }
    }

    public void write(WireWriter writer) {
        writer.array(key.bytes()).shortText(name).u8(relay ? 1 : 0);
        NodeRecordCodec.writePrefixes(prefixes, writer);
        HostPortCodec.write(endpoints, writer);
    }

    public static @Nullable Contact read(WireReader reader) {
        byte[] key = reader.array(PublicKey.BYTES);
        String name = reader.shortText();
        boolean relay = (reader.u8() & 1) != 0;
        List<Prefix> prefixes = NodeRecordCodec.readPrefixes(reader, Invitation.PREFIXES_MAX);
        List<HostPort> endpoints = HostPortCodec.read(reader, ENDPOINTS_MAX);
        return reader.isFaulty() || !NodeName.isValid(name) || endpoints.isEmpty()
                ? null
                : new Contact(PublicKey.of(key), name, prefixes, relay, endpoints);
    }
}
