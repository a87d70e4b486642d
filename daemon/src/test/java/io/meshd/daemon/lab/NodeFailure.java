package io.meshd.daemon.lab;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.tools.attach.VirtualMachine;
import java.io.InputStream;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** A Java agent that makes the node of a running daemon fail, as a defect would. The product has no such switch. */
public final class NodeFailure {
    private NodeFailure() {}

    /** Returns when the daemon has replaced its node. */
    public static void cause(MeshdHost host) throws Exception {
        Path jar = host.host().home().resolve("agent.jar");
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Agent-Class", Agent.class.getName());
        String file = Agent.class.getName().replace('.', '/') + ".class";
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                InputStream in = Objects.requireNonNull(Agent.class.getResourceAsStream("/" + file))) {
            out.putNextEntry(new JarEntry(file));
            in.transferTo(out);
        }
        VirtualMachine daemon = VirtualMachine.attach(host.json("status").get("pid").asString());
        try {
            daemon.loadAgent(jar.toString());
        } finally {
            daemon.detach();
        }
        Waits.await(Duration.ofSeconds(10),
                () -> assertThat(host.host().log("state/meshd.log")).contains("has recovered from a failure"));
    }

    /** Runs in the daemon. */
    public static final class Agent {
        private Agent() {}

        public static void agentmain(String options, Instrumentation jvm) throws ReflectiveOperationException {
            jvm.redefineModule(Thread.class.getModule(), Set.of(), Map.of(),
                    Map.of("java.lang", Set.of(Agent.class.getModule())), Set.of(), Map.of());
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().equals("meshd-node")) {
                    Object found = thread;
                    // From the thread by its task, a method reference, to the NodeThread and its node.
                    for (String name : List.of("holder", "task", "arg$1", "node")) {
                        found = field(found, name).get(found);
                    }
                    field(found, "failed").setBoolean(found, true);
                }
            }
        }

        private static Field field(Object owner, String name) throws NoSuchFieldException {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field;
        }
    }
}
