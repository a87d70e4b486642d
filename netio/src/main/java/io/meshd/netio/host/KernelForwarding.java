package io.meshd.netio.host;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the kernel forward packets between some interfaces, and takes exactly that back.
 *
 * <p>For IPv4, the kernel asks the interface on which a packet arrives. So {@code ip_forward}, which Docker and others
 * use for the whole host, stays as it is, and another program that turns it on is noticed. For IPv6, Linux 6.17 has
 * {@code force_forwarding} for the same. Earlier kernels ask only the setting for all interfaces (ip-sysctl). The setting
 * {@code forwarding} of a single interface decides whether it accepts router advertisements, and stays as it is.
 *
 * <p>The caller must restrict what the interfaces in {@link Changed} forward. One thread at a time.
 */
public final class KernelForwarding {
    private static final String FORWARD_V4 = "ipv4/ip_forward";
    private static final String ALL = "all";
    private static final String DEFAULT = "default";
    private static final int ON = 1;
    private static final int UNLESS_FORWARDING = 1;
    private static final int ALWAYS = 2;

    private final Sysctls settings;

    public KernelForwarding(Sysctls settings) {
        this.settings = settings;
    }

    /**
     * What meshd has turned on.
     *
     * @param wasOn        {@code ip_forward} at that time; after a change by others, this is no longer meshd's doing
     * @param devices      the interfaces that forward IPv4 packets only because of meshd
     * @param devices6     the same for IPv6
     * @param v6           whether all interfaces forward IPv6 packets only because of meshd
     * @param wasDefaultOn the IPv6 setting for new interfaces, which others change with that for all
     */
    public record Changed(boolean wasOn, Set<String> devices, Set<String> devices6, boolean v6, boolean wasDefaultOn) {
        public static final Changed NOTHING = new Changed(false, Set.of(), Set.of(), false, false);

        public Changed {
            devices = Set.copyOf(devices);
            devices6 = Set.copyOf(devices6);
        }

        public boolean isNothing() {
            return devices.isEmpty() && devices6.isEmpty() && !v6;
        }

        /**
         * Returns a change that includes this one and the next, for the time between them. It leaves out the settings
         * that another program has taken over meanwhile.
         */
        public Changed with(Changed next) {
            return new Changed(next.wasOn, wasOn == next.wasOn ? both(devices, next.devices) : next.devices,
                    both(devices6, next.devices6), next.v6 || (v6 && wasDefaultOn == next.wasDefaultOn),
                    next.wasDefaultOn);
        }

        private static Set<String> both(Set<String> some, Set<String> others) {
            return Stream.concat(some.stream(), others.stream()).collect(Collectors.toSet());
        }

        /** Returns the same, but leaves the IPv6 setting for all interfaces to another program. */
        public Changed withoutV6() {
            return new Changed(wasOn, devices, devices6, false, wasDefaultOn);
        }

        /** Returns the same with the new names of interfaces, which keep their settings when they are renamed. */
        public Changed renamed(Map<String, String> newNames) {
            return new Changed(wasOn, renamed(devices, newNames), renamed(devices6, newNames), v6, wasDefaultOn);
        }

        private static Set<String> renamed(Set<String> names, Map<String, String> newNames) {
            return names.stream().map(name -> newNames.getOrDefault(name, name)).collect(Collectors.toSet());
        }

        /** One line for each family, for {@link #parse}. */
        public String text() {
            return "ipv4 " + wasOn + " " + String.join(" ", new TreeSet<>(devices)) + "\nipv6 " + wasDefaultOn + " "
                    + v6 + " " + String.join(" ", new TreeSet<>(devices6)) + "\n";
        }

        /** Reads what {@link #text} has written. Ignores everything else. */
        public static Changed parse(String text) {
            Changed read = NOTHING;
            for (String line : text.lines().toList()) {
                List<String> words = List.of(line.strip().split(" +", -1));
                if (words.size() > 2 && words.getFirst().equals("ipv4")) {
                    read = new Changed(Boolean.parseBoolean(words.get(1)),
                            new TreeSet<>(words.subList(2, words.size())), read.devices6, read.v6, read.wasDefaultOn);
                } else if (words.size() > 2 && words.getFirst().equals("ipv6")) {
                    read = new Changed(read.wasOn, read.devices, new TreeSet<>(words.subList(3, words.size())),
                            Boolean.parseBoolean(words.get(2)),
                            Boolean.parseBoolean(words.get(1)));
                }
            }
            return read;
        }
    }

    private static String v4(String device) {
        return "ipv4/conf/" + device + "/forwarding";
    }

    private static String v6(String device) {
        return "ipv6/conf/" + device + "/forwarding";
    }

    private static String forced(String device) {
        return "ipv6/conf/" + device + "/force_forwarding";
    }

    private static String acceptRa(String device) {
        return "ipv6/conf/" + device + "/accept_ra";
    }

    private boolean isOn(String path) {
        return settings.read(path) == ON;
    }

    /**
     * Returns what meshd has to turn on, and what it has turned on already. Changes nothing.
     *
     * @param before  what it has turned on so far
     * @param devices the interfaces that must forward IPv4 packets
     * @param devices6 the same for IPv6
     */
    public Changed next(Changed before, Set<String> devices, Set<String> devices6) {
        Set<String> own = new TreeSet<>();
        for (String device : devices) {
            int value = settings.read(v4(device));
            if (value == 0 || (value == ON && isOwn(before, device))) {
                own.add(device);
            }
        }
        boolean isOwnV6 = isOwnV6(before);
        boolean isMissing = !devices6.isEmpty() && (isOwnV6 || settings.read(v6(ALL)) == 0);
        boolean isSingle = !isOwnV6 && settings.read(forced(ALL)) >= 0;
        Set<String> own6 = new TreeSet<>();
        for (String device : isMissing && isSingle ? devices6 : Set.<String>of()) {
            int value = settings.read(forced(device));
            if (value == 0 || (value == ON && before.devices6.contains(device))) {
                own6.add(device);
            }
        }
        return new Changed(isOn(FORWARD_V4), own, own6, isMissing && !isSingle,
                isOwnV6 ? before.wasDefaultOn : isOn(v6(DEFAULT)));
    }

    private boolean isOwn(Changed before, String device) {
        return before.devices.contains(device) && before.wasOn == isOn(FORWARD_V4);
    }

    private boolean isOwnV6(Changed before) {
        return before.v6 && isOn(v6(ALL)) && before.wasDefaultOn == isOn(v6(DEFAULT));
    }

    /** Turns off what is in {@code before} and not in {@code next}, unless others have changed it meanwhile. */
    public void turnOff(Changed before, Changed next) throws IOException {
        for (String device : before.devices) {
            if (!next.devices.contains(device) && isOwn(before, device) && isOn(v4(device))) {
                settings.write(v4(device), 0);
            }
        }
        for (String device : before.devices6) {
            if (!next.devices6.contains(device)) {
                restore(forced(device), 0);
            }
        }
        if (!next.v6 && isOwnV6(before)) {
            switchV6(0);
        }
    }

    /** Turns on what is in {@code next}, as far as it is off. */
    public void turnOn(Changed next) throws IOException {
        for (String device : next.devices) {
            if (settings.read(v4(device)) == 0) {
                settings.write(v4(device), ON);
            }
        }
        for (String device : next.devices6) {
            restore(forced(device), ON);
        }
        if (switchesV6(next)) {
            switchV6(ON);
        }
    }

    /**
     * Whether {@link #turnOn} changes the IPv6 setting for all interfaces. That takes several steps, between which the
     * settings look as if another program had turned it on. If they are interrupted, {@link #finishSwitch} must follow.
     */
    public boolean switchesV6(Changed next) {
        return next.v6 && settings.read(v6(ALL)) == 0;
    }

    /** Takes back what the kernel has turned on together with the IPv6 setting for all interfaces. */
    public void finishSwitch(Changed next) throws IOException {
        if (next.v6 && !next.wasDefaultOn && isOn(v6(ALL)) && isOn(v6(DEFAULT))) {
            for (String device : settings.devices()) {
                restore(v6(device), 0);
            }
            restore(v6(DEFAULT), 0);
        }
    }

    /**
     * Sets the value for all interfaces. The kernel then gives it to each of them. Whenever one is turned on, it removes
     * the default routes that routers have advertised, except on interfaces that always accept advertisements. So both
     * settings of each interface change for a moment.
     */
    private void switchV6(int value) throws IOException {
        List<String> others = new ArrayList<>(settings.devices());
        others.add(DEFAULT);
        List<String> listening = new ArrayList<>();
        List<String> changed = others.stream().filter(device -> settings.read(v6(device)) == 1 - value).toList();
        try {
            for (String device : others) {
                if (settings.read(acceptRa(device)) == UNLESS_FORWARDING) {
                    listening.add(device);
                    settings.write(acceptRa(device), ALWAYS);
                }
            }
            settings.write(v6(ALL), value);
        } finally {
            for (String device : changed) {
                restore(v6(device), 1 - value);
            }
            for (String device : listening) {
                restore(acceptRa(device), UNLESS_FORWARDING);
            }
        }
    }

    /** An interface may have gone meanwhile. */
    private void restore(String path, int value) throws IOException {
        if (settings.read(path) >= 0 && settings.read(path) != value) {
            settings.write(path, value);
        }
    }
}
