package io.meshd.daemon.runtime;

import java.lang.reflect.Proxy;

/**
 * Calls actions when the process receives signals.
 *
 * <p>The JDK offers this only in {@code sun.misc.Signal}, for which the compiler gives a warning that cannot be
 * switched off. So this class finds it by its name.
 */
final class Signals {
    private Signals() {}

    /**
     * Calls {@code action} on a thread of its own at each such signal. Does nothing if the system has no such signal.
     *
     * @param name without "SIG", as in "HUP"
     * @return whether this process was started with the signal ignored, as by {@code nohup}: the JVM then continues to
     *         ignore SIGHUP, SIGINT and SIGTERM, and {@code action} is never called
     */
    @SuppressWarnings("ReferenceEquality")
    static boolean on(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> listener = Class.forName("sun.misc.SignalHandler");
            Object called = Proxy.newProxyInstance(listener.getClassLoader(), new Class<?>[]{listener},
                    (self, method, arguments) -> switch (method.getName()) {
                        case "handle" -> {
                            action.run();
                            yield null;
                        }
                        case "equals" -> self == arguments[0];
                        case "hashCode" -> System.identityHashCode(self);
                        default -> "on SIG" + name;
                    });
            Object before = signal.getMethod("handle", signal, listener)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), called);
            return listener.getField("SIG_IGN").get(null) == before;
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof IllegalArgumentException || e instanceof ClassNotFoundException) {
                // Windows has only INT and TERM. Commands do the same as each signal.
                return false;
            }
            throw new IllegalStateException("cannot handle SIG" + name, e);
        }
    }
}
