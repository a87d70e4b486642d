package io.meshd.discovery;

import io.scalecube.cluster.membership.MembershipProtocol;
import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Defines a copy of scalecube's {@code MembershipProtocolImpl} that does not resolve the name of this host.
 *
 * <p>The original's constructor calls {@code InetAddress.getLocalHost()}, only to remove that address from a list of
 * seeds, which is empty here. Where the name is unknown, as in many containers, it waits for a DNS server and fails. The
 * library has no option for this, and an own resolver would be that of the whole JVM. The copy has another name and
 * calls {@code getLoopbackAddress()}, so other users of the library get the original.
 */
final class ScalecubeMembership {

    private static final String ORIGINAL = "MembershipProtocolImpl";
    /** As long as the original, because it is part of longer constants. */
    private static final String COPY = "MembershipProtocolCopy";

    private ScalecubeMembership() {}

    /** Must be called only once. */
    static Class<?> define() {
        try (InputStream in = Objects
                .requireNonNull(MembershipProtocol.class.getResourceAsStream(ORIGINAL + ".class"))) {
            // Nested classes keep their names, and serve both.
            String renamed = replaced(new String(in.readAllBytes(), StandardCharsets.ISO_8859_1),
                    ORIGINAL + "(?!\\$|\\.java)", COPY);
            String copy = replaced(renamed, Pattern.quote(constant("getLocalHost")), constant("getLoopbackAddress"));
            return MethodHandles.privateLookupIn(MembershipProtocol.class, MethodHandles.lookup())
                    .defineClass(copy.getBytes(StandardCharsets.ISO_8859_1));
        } catch (IOException | IllegalAccessException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    /** Fails if another version of the library lacks the pattern. */
    static String replaced(String classFile, String pattern, String replacement) {
        Matcher found = Pattern.compile(pattern).matcher(classFile);
        if (!found.find()) {
            throw new IllegalStateException("this version of scalecube-cluster has no " + pattern + " in " + ORIGINAL);
        }
        return found.replaceAll(Matcher.quoteReplacement(replacement));
    }

    /** A short name in the constant pool: tag, length and text (JVMS 4.4.7). */
    private static String constant(String name) {
        return "\1\0" + (char) name.length() + name;
    }
}
