package io.meshd.netio;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * Calls OpenSSL 3 of the host. If the host has no libcrypto.so.3, or one that lacks a function, this class does not
 * initialise.
 *
 * <p>It uses the JDK's foreign functions, which are faster than JNA. Pointers are passed as numbers: each
 * {@link MemorySegment} in a call is checked by much code, which only the optimising compiler removes.
 *
 * <p>All functions are called with one signature, because each further one
 * costs 15 ms at the start. This is possible because x86_64 and aarch64 pass six arguments in registers, an int in the
 * low half of one, and a function with fewer parameters ignores the other registers.
 */
@SuppressWarnings("restricted") // the launcher allows native access
final class OpenSsl {
    private static final String NAME = "libcrypto.so.3";
    private static final MethodHandle CALL = Linker.nativeLinker().downcallHandle(FunctionDescriptor.of(
            ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG), Linker.Option.critical(false));
    private static final SymbolLookup LIBRARY = SymbolLookup.libraryLookup(NAME, Arena.global());
    private static final int TEXT_BYTES_MAX = 256;

    private static final MemorySegment VERSION = find("OpenSSL_version");
    private static final MemorySegment PROVIDER_CONTEXT = find("OSSL_PROVIDER_get0_provider_ctx");
    private static final MemorySegment QUERY = find("OSSL_PROVIDER_query_operation");

    private OpenSsl() {}

    private static MemorySegment find(String function) {
        return LIBRARY.find(function).orElseThrow(() -> new UnsatisfiedLinkError(NAME + " has no " + function));
    }

    private static long call(MemorySegment function, long first, long second, long third, long fourth,
            long fifth, long sixth) {
        try {
            return (long) CALL.invokeExact(function, first, second, third, fourth, fifth, sixth);
        } catch (Throwable e) {
            // A foreign function throws nothing, but a call with wrong arguments does.
            throw e instanceof RuntimeException wrong ? wrong : new IllegalStateException("a call into " + NAME, e);
        }
    }

    private static long call(MemorySegment function, long first, long second) {
        return call(function, first, second, 0, 0, 0, 0);
    }

    private static MemorySegment memory(long address, long bytes) {
        return MemorySegment.ofAddress(address).reinterpret(bytes);
    }

    /** The name and version that the library reports. */
    static String version() {
        return memory(call(VERSION, 0, 0), TEXT_BYTES_MAX).getString(0);
    }

    /** The functions return an int; the upper half of its register may contain anything. */
    private static boolean isDone(long result) {
        return (int) result > 0;
    }

    /**
     * The functions of one algorithm, called as the library itself calls them (provider(7)). Its own interface for
     * programs, EVP, would add 0.1 µs for each packet, because it looks parameters up by name. Their numbers are those
     * of openssl/core_dispatch.h.
     */
    private static final class Algorithm {
        private static final int NEW_CONTEXT = 1;
        private static final int ALGORITHMS_MAX = 1_000;
        private static final int ALGORITHM_BYTES = 32;
        private static final int IMPLEMENTATION_AT = 16;
        private static final int FUNCTIONS_MAX = 100;
        private static final int FUNCTION_BYTES = 16;
        private static final int FUNCTION_AT = 8;

        private final String name;
        private final long provider;
        private final MemorySegment functions;

        /** {@code kind} is the part of the names of EVP's functions, and {@code operation} its number. */
        Algorithm(String kind, int operation, String name) {
            this.name = name;
            long fetched;
            try (Arena arena = Arena.ofConfined()) {
                // Never freed, so that the functions remain.
                fetched = call(find("EVP_" + kind + "_fetch"), 0, arena.allocateFrom(name).address());
            }
            provider = fetched == 0 ? 0 : call(find("EVP_" + kind + "_get0_provider"), fetched, 0);
            functions = provider == 0 ? MemorySegment.NULL : functions(provider, operation, name);
        }

        /** The OSSL_DISPATCH table of an algorithm; NULL if the provider does not have it. */
        private static MemorySegment functions(long provider, int operation, String algorithm) {
            try (Arena arena = Arena.ofConfined()) {
                long all = call(QUERY, provider, operation, arena.allocate(Integer.BYTES).address(), 0, 0, 0);
                for (int i = 0; all != 0 && i < ALGORITHMS_MAX; i++) {
                    MemorySegment next = memory(all + (long) i * ALGORITHM_BYTES, ALGORITHM_BYTES);
                    long names = next.get(ValueLayout.JAVA_LONG, 0);
                    if (names == 0) {
                        break;
                    }
                    // Several names, separated by colons.
                    if ((":" + memory(names, TEXT_BYTES_MAX).getString(0) + ":").contains(":" + algorithm + ":")) {
                        return memory(next.get(ValueLayout.JAVA_LONG, IMPLEMENTATION_AT),
                                (long) FUNCTIONS_MAX * FUNCTION_BYTES);
                    }
                }
            }
            return MemorySegment.NULL;
        }

        /** @throws IllegalArgumentException if the library does not have it */
        MemorySegment function(int wanted) {
            for (long at = 0; at < functions.byteSize(); at += FUNCTION_BYTES) {
                int number = functions.get(ValueLayout.JAVA_INT, at);
                if (number == wanted) {
                    return MemorySegment.ofAddress(functions.get(ValueLayout.JAVA_LONG, at + FUNCTION_AT));
                }
                if (number == 0) {
                    break;
                }
            }
            throw new IllegalArgumentException("no " + name + " in " + version());
        }

        /** Creates a context, which the function of this number frees when it is no longer reachable. */
        MemorySegment newContext(int freeing) {
            MemorySegment free = function(freeing);
            return memory(call(function(NEW_CONTEXT), call(PROVIDER_CONTEXT, provider, 0), 0), 1)
                    .reinterpret(Arena.ofAuto(), context -> call(free, context.address(), 0));
        }
    }

    /** A message authentication code with one context; see provider-mac(7). */
    static final class Mac {
        private static final int OSSL_OP_MAC = 3;
        private static final int FREE_CONTEXT = 3;
        private static final int INIT = 4;
        private static final int UPDATE = 5;
        private static final int FINAL = 6;

        private final MemorySegment init;
        private final MemorySegment update;
        private final MemorySegment finish;
        private final MemorySegment context;

        Mac(String name) {
            Algorithm algorithm = new Algorithm("MAC", OSSL_OP_MAC, name);
            init = algorithm.function(INIT);
            update = algorithm.function(UPDATE);
            finish = algorithm.function(FINAL);
            context = algorithm.newContext(FREE_CONTEXT);
        }

        /** The function writes the length of the tag to the long at {@code done}. */
        boolean compute(long key, long keyBytes, long in, long length, long tag, long tagBytes, long done) {
            long at = context.address();
            return isDone(call(init, at, key, keyBytes, 0, 0, 0)) && isDone(call(update, at, in, length, 0, 0, 0))
                    && isDone(call(finish, at, tag, done, tagBytes, 0, 0));
        }
    }

    /** A cipher; see provider-cipher(7). */
    static final class Cipher {
        private static final int OSSL_OP_CIPHER = 2;
        private static final int ENCRYPT_INIT = 2;
        private static final int DECRYPT_INIT = 3;
        private static final int UPDATE = 4;
        private static final int FINAL = 5;
        private static final int FREE_CONTEXT = 7;
        private static final int GET_PARAMETERS = 10;
        private static final int SET_PARAMETERS = 11;

        private final Algorithm algorithm;
        private final MemorySegment encryptInit;
        private final MemorySegment decryptInit;
        private final MemorySegment update;
        private final MemorySegment finish;
        private final MemorySegment getParameters;
        private final MemorySegment setParameters;

        Cipher(String name) {
            algorithm = new Algorithm("CIPHER", OSSL_OP_CIPHER, name);
            encryptInit = algorithm.function(ENCRYPT_INIT);
            decryptInit = algorithm.function(DECRYPT_INIT);
            update = algorithm.function(UPDATE);
            finish = algorithm.function(FINAL);
            getParameters = algorithm.function(GET_PARAMETERS);
            setParameters = algorithm.function(SET_PARAMETERS);
        }

        MemorySegment newContext() {
            return algorithm.newContext(FREE_CONTEXT);
        }

        /** Sets the nonce and the key. If the key is a null pointer, the previous one remains. */
        boolean init(boolean sealing, long context, long key, long keyBytes, long nonce, long nonceBytes) {
            return isDone(call(sealing ? encryptInit : decryptInit, context, key, keyBytes, nonce, nonceBytes, 0));
        }

        /** Encrypts or decrypts bytes; the function writes their number to the long at {@code done}. */
        boolean update(long context, long in, long out, long length, long done) {
            return isDone(call(update, context, out, done, length, in, length));
        }

        /** Ends a message. Returns false if a decrypted one does not have the tag that was set. */
        boolean finish(long context, long out, long room, long done) {
            return isDone(call(finish, context, out, done, room, 0, 0));
        }

        /** Reads the parameters that an array of OSSL_PARAM names. */
        boolean get(long context, long parameters) {
            return isDone(call(getParameters, context, parameters));
        }

        /** Sets the parameters in an array of OSSL_PARAM. */
        boolean set(long context, long parameters) {
            return isDone(call(setParameters, context, parameters));
        }
    }
}
