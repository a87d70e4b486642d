package io.meshd.testing;

import java.util.Arrays;
import java.util.SplittableRandom;

/** Checks a property with many random cases. {@link TestSeeds} says which. */
public final class Property {
    /** One check with its own random generator. It throws when the property does not hold. */
    @FunctionalInterface
    public interface Check {
        void with(SplittableRandom random) throws Exception;
    }

    private Property() {}

    /** Checks so many cases, each with a generator of its own. */
    public static void forAll(int runs, Check check) {
        long first = TestSeeds.varied(0);
        for (long seed = first; seed < first + runs; seed++) {
            try {
                check.with(new SplittableRandom(seed));
            } catch (SuccessRate.Missed e) {
                // Exploring counts all cases together as one run, and judges that by the promised rate.
                throw e;
            } catch (Exception | AssertionError e) {
                throw new AssertionError("with SplittableRandom(" + seed + "): " + e.getMessage(), e);
            }
        }
    }

    /** Random bytes with a length below {@code bound}. */
    public static byte[] bytes(SplittableRandom random, int bound) {
        byte[] bytes = new byte[random.nextInt(bound)];
        random.nextBytes(bytes);
        return bytes;
    }

    /**
     * A copy with one to four random changes: bytes are overwritten, cut off or inserted, as by a fuzzer without
     * coverage.
     */
    public static byte[] mutated(SplittableRandom random, byte[] original) {
        byte[] bytes = original.clone();
        for (int change = random.nextInt(4); change >= 0; change--) {
            int at = bytes.length == 0 ? 0 : random.nextInt(bytes.length);
            switch (random.nextInt(5)) {
                case 0 -> bytes = Arrays.copyOf(bytes, at);
                case 1 -> {
                    byte[] longer = Arrays.copyOf(bytes, bytes.length + 1);
                    System.arraycopy(bytes, at, longer, at + 1, bytes.length - at);
                    longer[at] = (byte) random.nextInt();
                    bytes = longer;
                }
                default -> {
                    if (bytes.length > 0) {
                        bytes[at] = random.nextBoolean()
                                ? (byte) random.nextInt()
                                : (byte) (bytes[at] ^ (1 << random.nextInt(8)));
                    }
                }
            }
        }
        return bytes;
    }
}
