package io.meshd.daemon.model;

import io.meshd.netio.host.Sysctls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The forwarding settings of a {@link LinuxModel}. As in Linux, a setting for all interfaces changes that of each. */
public final class ModelSysctls implements Sysctls {
    private static final List<String> DEVICES = List.of("eth0", "lan0", LinuxModel.MESH);

    public final Map<String, Integer> values = new TreeMap<>();
    private final LinuxModel host;

    ModelSysctls(LinuxModel host) {
        this.host = host;
        values.put("ipv4/ip_forward", 0);
        for (String device : Stream.concat(Stream.of("all", "default"), DEVICES.stream()).toList()) {
            values.put("ipv4/conf/" + device + "/forwarding", 0);
            values.put("ipv6/conf/" + device + "/forwarding", 0);
        }
    }

    @Override
    public int read(String path) {
        return values.getOrDefault(path, -1);
    }

    @Override
    public void write(String path, int value) throws IOException {
        host.before();
        if (host.refuses()) {
            throw new IOException(path + ": no memory");
        }
        set(path, value);
        host.changed();
    }

    /** Changes a setting as another program does. */
    public void set(String path, int value) {
        if (read(path) != value && (path.equals("ipv4/ip_forward") || path.equals("ipv6/conf/all/forwarding"))) {
            values.replaceAll((other, before) -> other.startsWith(path.substring(0, 5)) && other.endsWith("/forwarding")
                    ? Integer.valueOf(value)
                    : before);
        }
        values.put(path, value);
    }

    @Override
    public List<String> devices() {
        return DEVICES;
    }
}
