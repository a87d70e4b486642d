package io.meshd.protocol;

import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads and writes lists of hosts with ports: count u8; family u8, address, port u16, or 0, name, port u16. */
public final class HostPortCodec {
    private HostPortCodec() {}

    public static void write(List<HostPort> hostPorts, WireWriter writer) {
        writer.u8(hostPorts.size());
        for (HostPort hostPort : hostPorts) {
            IpAddress address = hostPort.address();
            if (address == null) {
                writer.u8(WireFormat.FAMILY_NONE).shortText(hostPort.host());
            } else {
                writer.address(address);
            }
            writer.u16(hostPort.port());
        }
    }

    /**
     * Reads a list with at most {@code most} entries. The reader becomes faulty when there are more, or an entry is not
     * in the form that {@link #write} produces.
     */
    public static List<HostPort> read(WireReader reader, int most) {
        int count = reader.u8();
        if (count > most) {
            reader.fail();
        }
        List<HostPort> hostPorts = new ArrayList<>();
        for (int i = 0; i < count && !reader.isFaulty(); i++) {
            HostPort hostPort = readOne(reader);
            if (hostPort == null) {
                reader.fail();
            } else {
                hostPorts.add(hostPort);
            }
        }
        return hostPorts;
    }

    private static @Nullable HostPort readOne(WireReader reader) {
        int family = reader.u8();
        String host;
        if (family == WireFormat.FAMILY_NONE) {
            host = reader.shortText();
        } else {
            IpAddress address = reader.address(family);
            host = address == null ? "" : JoinCodec.host(address);
        }
        HostPort read = HostPort.parse(host + ":" + reader.u16()).orNull();
        boolean isOneForm = read != null && (family == WireFormat.FAMILY_NONE) == (read.address() == null)
                && (family != WireFormat.FAMILY_NONE || read.host().equals(host));
        return isOneForm ? read : null;
    }
}
