package io.meshd.netio.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.netio.host.KernelForwarding.Changed;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class KernelForwardingTest {
    private static final Set<String> WANTED = Set.of("mesh0", "lan0");

    private final Kernel kernel = new Kernel();
    private final KernelForwarding forwarding = new KernelForwarding(kernel);
    private Changed changed = Changed.NOTHING;

    /** A host with three interfaces, which changes other settings with those for all as Linux does. */
    private static final class Kernel implements Sysctls {
        final Map<String, Integer> values = new TreeMap<>();
        boolean hasRouter = true;

        Kernel() {
            for (String device : List.of("all", "default", "eth0", "lan0", "mesh0")) {
                values.put("ipv4/conf/" + device + "/forwarding", 0);
                values.put("ipv6/conf/" + device + "/forwarding", 0);
                values.put("ipv6/conf/" + device + "/accept_ra", 1);
            }
            values.put("ipv4/ip_forward", 0);
        }

        @Override
        public int read(String path) {
            return values.getOrDefault(path, -1);
        }

        @Override
        public void write(String path, int value) throws IOException {
            if (!values.containsKey(path)) {
                throw new IOException(path + " is missing");
            }
            if (path.matches("ipv6/conf/(?!default).*/forwarding") && value == 1) {
                hasRouter &= values.get("ipv6/conf/eth0/accept_ra") == 2;
            }
            boolean isForAll = path.equals("ipv4/ip_forward") || path.equals("ipv6/conf/all/forwarding");
            if (isForAll) {
                values.replaceAll((other, before) -> other.startsWith(path.substring(0, 5)) && other
                        .endsWith("/forwarding") ? Integer.valueOf(value) : before);
            }
            values.put(path, value);
        }

        @Override
        public List<String> devices() {
            return List.of("eth0", "lan0", "mesh0");
        }
    }

    private void follow(Set<String> devices, boolean v6) throws IOException {
        Changed next = forwarding.next(changed, devices, v6 ? devices : Set.of());
        forwarding.turnOff(changed, next);
        forwarding.turnOn(next);
        // Each step begins with what an earlier run has saved.
        changed = Changed.parse(next.text());
    }

    @Test
    void anInterruptedChangeDoesNotTakeBackWhatOthersHaveTurnedOn() throws IOException {
        follow(WANTED, true);
        kernel.write("ipv4/ip_forward", 1);
        kernel.write("ipv6/conf/all/forwarding", 1);
        Map<String, Integer> ofOthers = Map.copyOf(kernel.values);

        forwarding.turnOff(changed.with(forwarding.next(changed, WANTED, WANTED)), Changed.NOTHING);

        assertThat(kernel.values).isEqualTo(ofOthers);
    }

    @Test
    void onlyTheNamedInterfacesForwardAndAllIsRestored() throws IOException {
        Map<String, Integer> before = Map.copyOf(kernel.values);

        follow(WANTED, true);

        assertThat(kernel.values).containsEntry("ipv4/ip_forward", 0).containsEntry("ipv4/conf/lan0/forwarding", 1)
                .containsEntry("ipv4/conf/mesh0/forwarding", 1).containsEntry("ipv4/conf/eth0/forwarding", 0)
                .containsEntry("ipv6/conf/all/forwarding", 1).containsEntry("ipv6/conf/eth0/forwarding", 0)
                .containsEntry("ipv6/conf/eth0/accept_ra", 1);
        assertThat(kernel.hasRouter).as("the default route from router advertisements").isTrue();
        assertThat(changed.devices()).isEqualTo(WANTED);

        follow(WANTED, true);
        follow(Set.of(), false);

        assertThat(kernel.values).isEqualTo(before);
        assertThat(changed.isNothing()).isTrue();
    }

    @Test
    void whatWasOnStaysOn() throws IOException {
        kernel.write("ipv4/ip_forward", 1);
        kernel.write("ipv6/conf/all/forwarding", 1);
        Map<String, Integer> before = Map.copyOf(kernel.values);

        follow(WANTED, true);
        assertThat(changed.isNothing()).isTrue();
        follow(Set.of(), false);

        assertThat(kernel.values).isEqualTo(before);
    }

    @Test
    void whatAnotherProgramTurnsOnMeanwhileStaysOn() throws IOException {
        follow(WANTED, true);
        kernel.write("ipv4/ip_forward", 1);
        // Docker changes this, and then finds the setting for all interfaces as it needs it.
        kernel.write("ipv6/conf/default/forwarding", 1);

        follow(WANTED, true);
        assertThat(changed.isNothing()).as("the rest of the host is no longer restricted").isTrue();
        follow(Set.of(), false);

        assertThat(kernel.values).containsEntry("ipv4/conf/lan0/forwarding", 1)
                .containsEntry("ipv4/conf/eth0/forwarding", 1).containsEntry("ipv6/conf/all/forwarding", 1);
    }

    @Test
    void whatAnotherProgramTurnsOffIsTurnedOnAgain() throws IOException {
        follow(WANTED, true);
        kernel.write("ipv4/ip_forward", 0);
        kernel.write("ipv6/conf/all/forwarding", 0);

        follow(WANTED, true);

        assertThat(kernel.values).containsEntry("ipv4/conf/lan0/forwarding", 1)
                .containsEntry("ipv6/conf/all/forwarding", 1);
        follow(Set.of("mesh0"), false);
        assertThat(kernel.values).containsEntry("ipv4/conf/lan0/forwarding", 0)
                .containsEntry("ipv4/conf/mesh0/forwarding", 1).containsEntry("ipv6/conf/all/forwarding", 0);
    }

    @Test
    void interfaceThatIsGoneIsForgotten() throws IOException {
        follow(WANTED, false);
        kernel.values.keySet().removeIf(path -> path.contains("lan0"));

        follow(WANTED, false);

        assertThat(changed.devices()).containsExactly("mesh0");
        follow(Set.of(), false);
        assertThat(Changed.parse("ipv4 nonsense\n\nipv6").isNothing()).isTrue();
    }

    @Test
    void advertisedRouteStaysWhenAnInterfaceGetsItsOwnSettingBack() throws IOException {
        kernel.values.put("ipv6/conf/lan0/forwarding", 1);
        Map<String, Integer> before = Map.copyOf(kernel.values);

        follow(WANTED, true);
        follow(Set.of(), false);

        assertThat(kernel.hasRouter).isTrue();
        assertThat(kernel.values).isEqualTo(before);
    }

    @Test
    void newerKernelForwardsIpv6OnSingleInterfaces() throws IOException {
        Stream.of("all", "eth0", "lan0", "mesh0")
                .forEach(device -> kernel.values.put("ipv6/conf/" + device + "/force_forwarding", 0));

        follow(WANTED, true);
        assertThat(kernel.values).containsEntry("ipv6/conf/all/forwarding", 0)
                .containsEntry("ipv6/conf/lan0/force_forwarding", 1)
                .containsEntry("ipv6/conf/eth0/force_forwarding", 0);
        assertThat(changed.devices6()).isEqualTo(WANTED);

        // Podman starts a container.
        kernel.write("ipv6/conf/all/forwarding", 1);
        follow(WANTED, true);
        assertThat(changed.devices6()).isEmpty();
        follow(Set.of(), false);
        assertThat(kernel.values).containsEntry("ipv6/conf/all/forwarding", 1)
                .containsEntry("ipv6/conf/lan0/force_forwarding", 0);
    }
}
