package io.meshd.identity;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A range of addresses that a peer can own, as in {@code 10.42.1.0/24}. Host bits are always zero.
 *
 * @param address the first address of the range
 * @param length  number of fixed leading bits: 0 to 32, or 0 to 128
 */
public record Prefix(IpAddress address, int length) implements Comparable<Prefix> {
    public Prefix {
        if (length < 0 || length > address.bits()) {
            throw new IllegalArgumentException("a prefix length here is 0 to " + address.bits() + ", not " + length);
        }
        if (!address.masked(length).equals(address)) {
            throw new IllegalArgumentException(address + "/" + length + " has host bits set; the prefix is "
                    + address.masked(length) + "/" + length);
        }
    }

    /** 0.0.0.0/0 and ::/0. */
    public static final List<Prefix> DEFAULT_ROUTES = List.of(new Prefix(new IpAddress(false, 0, 0), 0),
            new Prefix(new IpAddress(true, 0, 0), 0));

    /** Separates the prefixes of a list. */
    private static final Pattern SEPARATORS = Pattern.compile("[\\s,;]+");
    private static final Pattern SLASH = Pattern.compile("\\s*/\\s*");
    private static final Pattern BRACKETS = Pattern
            .compile("\\[([0-9a-fA-F:.]+)\\](?=/)|\\[([0-9a-fA-F:.]+/[0-9]+)\\]");

    /** Reads one or more prefixes, separated by commas or blanks. */
    public static Parsed<List<Prefix>> parseList(String text) {
        List<Prefix> prefixes = new ArrayList<>();
        for (String part : SEPARATORS.split(SLASH.matcher(FileText.strip(text)).replaceAll("/"), -1)) {
            switch (parse(part)) {
                case Parsed.Valid(Prefix prefix) -> prefixes.add(prefix);
                case Parsed.Invalid<Prefix>(var faults) -> {
                    return new Parsed.Invalid<>(faults);
                }
            }
        }
        return Parsed.valid(List.copyOf(prefixes));
    }

    /** Reads {@code ADDRESS/LENGTH}, or for IPv4 {@code ADDRESS/NETMASK}. Host bits that are set are a fault. */
    public static Parsed<Prefix> parse(String typed) {
        // Removes brackets around an IPv6 address, as it is written in front of a port.
        String text = BRACKETS.matcher(typed).replaceAll("$1$2");
        int slash = text.indexOf('/');
        if (slash < 0) {
            return switch (IpAddress.parse(text)) {
                case Parsed.Valid(var alone) ->
                    Parsed.invalid("\"" + text + "\" is not a prefix; for a single address write " + host(alone));
                case Parsed.Invalid<IpAddress> _ ->
                    Parsed.invalid("\"" + text + "\" is not a prefix ADDRESS/LENGTH, such as 10.42.1.0/24");
            };
        }
        return switch (IpAddress.parse(text.substring(0, slash))) {
            case Parsed.Valid(var address) -> parse(text, address, text.substring(slash + 1));
            case Parsed.Invalid<IpAddress>(var faults) -> new Parsed.Invalid<>(faults);
        };
    }

    private static Parsed<Prefix> parse(String text, IpAddress address, String lengthText) {
        int length = lengthText.indexOf('.') < 0 ? Decimal.parse(lengthText, 3) : ofNetmask(lengthText);
        if (length < 0 || length > address.bits()) {
            return Parsed.invalid("\"" + text + "\": the prefix length must be from 0 to " + address.bits());
        }
        Prefix prefix = around(address, length);
        return prefix.address.equals(address)
                ? Parsed.valid(prefix)
                : Parsed.invalid("\"" + text + "\" has host bits set; the prefix is " + prefix);
    }

    /** The prefix length of a netmask such as 255.255.255.0, or -1. */
    private static int ofNetmask(String text) {
        IpAddress mask = IpAddress.parse(text).orNull();
        int length = mask == null || mask.isV6() ? -1 : Long.bitCount(mask.low());
        return mask != null && length >= 0 && new IpAddress(false, 0, 0xffff_ffffL).masked(length).equals(mask)
                ? length
                : -1;
    }

    /** The prefix of this length that contains {@code address}. */
    public static Prefix around(IpAddress address, int length) {
        return new Prefix(address.masked(length), length);
    }

    /** The prefix of a single address: /32 or /128. */
    public static Prefix host(IpAddress address) {
        return new Prefix(address, address.bits());
    }

    /** The last address of the range. */
    public IpAddress last() {
        if (!address.isV6()) {
            return new IpAddress(false, 0, address.low() | ones(Integer.SIZE - length));
        }
        int hostBits = 2 * Long.SIZE - length;
        return new IpAddress(true, address.high() | ones(Math.max(0, hostBits - Long.SIZE)),
                address.low() | ones(Math.min(hostBits, Long.SIZE)));
    }

    private static long ones(int count) {
        return count == Long.SIZE ? -1L : (1L << count) - 1;
    }

    /** Whether the address lies in this range. */
    public boolean contains(IpAddress candidate) {
        return candidate.isV6() == address.isV6() && candidate.masked(length).equals(address);
    }

    /** Whether some address lies in both ranges; of two such prefixes one contains the other. */
    public boolean overlaps(Prefix other) {
        return length <= other.length ? contains(other.address) : other.contains(address);
    }

    /** The addresses of this prefix that are in none of the others, as few prefixes in order. */
    public List<Prefix> without(List<Prefix> others) {
        List<Prefix> overlapping = others.stream().filter(this::overlaps).toList();
        if (overlapping.isEmpty() || overlapping.stream().anyMatch(other -> other.length <= length)) {
            return overlapping.isEmpty() ? List.of(this) : List.of();
        }
        return Stream.of(new Prefix(address, length + 1), around(last(), length + 1))
                .flatMap(half -> half.without(overlapping).stream()).toList();
    }

    /** Whether this is 0.0.0.0/0 or ::/0. */
    public boolean isDefaultRoute() {
        return length == 0;
    }

    @Override
    public int compareTo(Prefix other) {
        int byAddress = address.compareTo(other.address);
        return byAddress != 0 ? byAddress : Integer.compare(length, other.length);
    }

    @Override
    public String toString() {
        return address + "/" + length;
    }
}
