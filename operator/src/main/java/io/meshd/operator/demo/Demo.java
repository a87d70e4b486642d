package io.meshd.operator.demo;

import io.meshd.config.files.ShellText;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the network of {@code docs/examples/multi-host} on this machine and shows what happens.
 *
 * <p>It uses real namespaces, NATs, TUN devices and sockets, and controls the program through its command line. Each
 * step prints the expected and the actual result. If one step fails, the demo fails.
 */
public final class Demo {
    private final DemoScreen screen;
    private final Namespaces namespaces;

    private Demo(DemoScreen screen, Namespaces namespaces) {
        this.screen = screen;
        this.namespaces = namespaces;
    }

    /**
     * Runs the demo.
     *
     * @param isTerminal whether {@code out} is a terminal
     * @param keep       whether the mesh keeps running afterwards, for experiments
     * @param userspace  whether root, too, gets the demo in user space
     * @param program    the command that starts meshd
     * @return 0 if every step worked, else 1
     */
    public static int run(PrintStream out, boolean isTerminal, boolean keep, boolean userspace, List<String> program)
            throws InterruptedException {
        long begunNanos = System.nanoTime();
        DemoScreen screen = new DemoScreen(out, isTerminal);
        Namespaces namespaces = userspace ? null : namespaces();
        boolean worked;
        try (namespaces) {
            worked = namespaces == null
                    ? LoopbackDemo.run(screen, program, keep)
                    : new Demo(screen, namespaces).run(keep);
        }
        if (worked) {
            screen.say("%s (%.0f s)".formatted(screen.paint(DemoScreen.Ink.GOOD, "Everything above worked."),
                    (System.nanoTime() - begunNanos) / 1e9));
            return 0;
        }
        screen.failure().ifPresent(failure -> {
            screen.print(screen.paint(DemoScreen.Ink.BAD, "error: the demo failed in " + failure));
            if (namespaces != null) {
                screen.print("A smaller demo needs neither root nor other programs: "
                        + ShellText.word(System.getProperty("meshd.launcher", "meshd")) + " demo --userspace");
            }
        });
        return 1;
    }

    /** Null without root, and for root in a container that lacks the right or the program ip. */
    private static @Nullable Namespaces namespaces() {
        try {
            return Namespaces.arePossible() ? new Namespaces() : null;
        } catch (IllegalStateException | UncheckedIOException _) {
            return null;
        }
    }

    private boolean run(boolean keep) {
        DemoScript demoScript = null;
        boolean worked = false;
        try {
            demoScript = new DemoScript(screen, new DemoNetwork(namespaces));
            worked = demoScript.play();
            if (!keep) {
                worked &= demoScript.leave();
            }
        } catch (IllegalStateException | UncheckedIOException e) {
            worked = false;
            // If a signal ends the demo, its network is removed and all commands fail.
            if (!namespaces.isClosed()) {
                screen.abort(e);
            }
        }
        if (namespaces.isClosed()) {
            screen.settle();
            screen.print("Interrupted. The demo removes all that it has set up.");
            return false;
        }
        summary(demoScript);
        if (keep && demoScript != null) {
            explainKeeping(demoScript.network(), namespaces.keep());
        }
        return worked;
    }

    private void summary(@Nullable DemoScript demoScript) {
        if (demoScript != null) {
            screen.heading("Summary");
            demoScript.summary().forEach(screen::say);
            screen.print("");
        }
    }

    private void explainKeeping(DemoNetwork network, String removal) {
        screen.say("The hosts keep running. To see the sessions of a host, run as root:");
        for (DemoHost host : network.hosts()) {
            screen.say(host.command("sessions").stream().map(ShellText::word).collect(Collectors.joining(" ")));
        }
        screen.say("Instead of sessions, try why beta, netcheck, status, peers, routes or help.");
        screen.say("To remove all hosts, run as root:");
        screen.say(removal);
        screen.print("");
    }
}
