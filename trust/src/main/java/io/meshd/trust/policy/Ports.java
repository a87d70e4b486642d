package io.meshd.trust.policy;

import io.meshd.identity.FileText;
import io.meshd.identity.Parsed;
import io.meshd.identity.ServiceRules;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A set of TCP and UDP ports, with ICMP and all other protocols as one element each. Immutable.
 *
 * <p>Each element has a number: first the ports of TCP, then those of UDP, then ICMP, then the other protocols.
 */
public final class Ports {

    private static final int PORTS = 1 << 16;
    private static final int UDP = PORTS;
    private static final int ICMP = 2 * PORTS;
    private static final int OTHER = ICMP + 1;
    private static final int END = OTHER + 1;

    public static final Ports NONE = new Ports();
    public static final Ports ALL = new Ports(0, END);
    public static final Ports DNS = ofBoth(53);

    /** The first number inside, the first one outside again, and so on. */
    private final int[] borders;

    private Ports(int... borders) {
        this.borders = borders;
    }

    public static Ports ofTcp(int port) {
        return new Ports(port, port + 1);
    }

    /** This port of TCP and of UDP. */
    public static Ports ofBoth(int port) {
        return new Ports(port, port + 1, UDP + port, UDP + port + 1);
    }

    /** The numbers from the first up to the one before {@code end}; null if there are no such numbers. */
    static @Nullable Ports range(int first, int end) {
        return first >= 0 && first < end && end <= END ? new Ports(first, end) : null;
    }

    /** The number of a port. The port is ignored for protocols without ports. */
    public static int number(ServiceRules.Protocol protocol, int port) {
        return switch (protocol) {
            case TCP -> port;
            case UDP -> UDP + port;
            case ICMP -> ICMP;
            case ALL -> OTHER;
        };
    }

    /** Reads a list with commas, such as {@code tcp/22,udp/5000-5010,icmp}. */
    public static Parsed<Ports> parse(String text) {
        Ports all = NONE;
        for (String part : FileText.strip(text).toLowerCase(Locale.ROOT).split("\\s*,\\s*", -1)) {
            ServiceRules.Rule rule = ServiceRules.rule(part.replace(':', '/'));
            if (part.equals("other")) {
                all = all.or(new Ports(OTHER, END));
            } else if (rule == null || !rule.allows()) {
                return Parsed.invalid(part.matches("[0-9]{1,5}(-[0-9]{1,5})?")
                        ? "\"" + part + "\" needs a protocol: write tcp/" + part + " or udp/" + part
                        : "\"" + part + "\" is not a port such as tcp/443, udp/5000-5010, icmp or all");
            } else {
                all = all.or(of(rule));
            }
        }
        return Parsed.valid(all.canonical());
    }

    /** What port rules allow. */
    public static Ports of(ServiceRules rules) {
        Ports open = rules.allows(ServiceRules.Protocol.ALL, 0) ? ALL : NONE;
        for (ServiceRules.Rule rule : rules.rules()) {
            open = rule.allows() ? open.or(of(rule)) : open.minus(of(rule));
        }
        return open.canonical();
    }

    private static Ports of(ServiceRules.Rule rule) {
        return rule.protocol() == ServiceRules.Protocol.ALL
                ? ALL
                : new Ports(number(rule.protocol(), rule.first()), number(rule.protocol(), rule.last()) + 1);
    }

    /** The same with port 0 wherever port 1 is. Port 0 has no word, so two sets with the same words are then equal. */
    public Ports canonical() {
        Ports ports = this;
        for (int zero : new int[]{0, UDP}) {
            if (contains(zero) != contains(zero + 1)) {
                Ports alone = new Ports(zero, zero + 1);
                ports = contains(zero) ? ports.minus(alone) : ports.or(alone);
            }
        }
        return ports;
    }

    public boolean contains(int number) {
        int found = Arrays.binarySearch(borders, number);
        return (found < 0 ? -found - 1 : found + 1) % 2 != 0;
    }

    public boolean containsAll(Ports other) {
        return other.minus(this).isEmpty();
    }

    public boolean intersects(Ports other) {
        return !and(other).isEmpty();
    }

    public boolean isEmpty() {
        return borders.length == 0;
    }

    public Ports or(Ports other) {
        return isEmpty() ? other : combine(other, (here, there) -> here || there);
    }

    public Ports and(Ports other) {
        return combine(other, (here, there) -> here && there);
    }

    public Ports minus(Ports other) {
        return combine(other, (here, there) -> here && !there);
    }

    private Ports combine(Ports other, BiPredicate<Boolean, Boolean> isIn) {
        int[] all = Arrays.copyOf(borders, borders.length + other.borders.length);
        System.arraycopy(other.borders, 0, all, borders.length, other.borders.length);
        Arrays.sort(all);
        int count = 0;
        for (int border : all) {
            if (isIn.test(contains(border), other.contains(border)) != (count % 2 != 0)) {
                all[count++] = border;
            }
        }
        return new Ports(Arrays.copyOf(all, count));
    }

    /** The same ports as ranges of one protocol each; all ports are one range. A statement has one range. */
    public List<Ports> ranges() {
        if (equals(ALL)) {
            return List.of(ALL);
        }
        List<Ports> ranges = new ArrayList<>();
        for (int i = 0; i < borders.length; i += 2) {
            for (int first = borders[i]; first < borders[i + 1];) {
                int end = Math.min(borders[i + 1], first < ICMP ? (first / PORTS + 1) * PORTS : first + 1);
                ranges.add(new Ports(first, end));
                first = end;
            }
        }
        return List.copyOf(ranges);
    }

    int first() {
        return borders[0];
    }

    int end() {
        return borders[borders.length - 1];
    }

    /** The words that {@link #parse} reads. Port 0 does not exist, and has no word. */
    public List<String> words() {
        return ranges().stream().filter(range -> range.end() != 1 && range.end() != UDP + 1).map(Ports::word).toList();
    }

    private String word() {
        if (equals(ALL) || first() >= ICMP) {
            return equals(ALL) ? "all" : first() == ICMP ? "icmp" : "other";
        }
        int low = first() % PORTS;
        int high = (end() - 1) % PORTS;
        return new ServiceRules.Rule(true, first() < UDP ? ServiceRules.Protocol.TCP : ServiceRules.Protocol.UDP,
                high == PORTS - 1 ? low : Math.max(1, low), high).toString();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Ports same && Arrays.equals(borders, same.borders);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(borders);
    }

    /** For people: what is missing, if that is shorter. */
    @Override
    public String toString() {
        List<String> words = words();
        List<String> missing = ALL.minus(this).words();
        return words.isEmpty()
                ? "none"
                : !missing.isEmpty() && missing.size() < words.size()
                        ? "all but " + String.join(",", missing)
                        : String.join(",", words);
    }
}
