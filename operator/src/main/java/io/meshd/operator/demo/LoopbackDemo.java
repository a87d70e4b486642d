package io.meshd.operator.demo;

import io.meshd.config.files.ShellText;
import io.meshd.control.ControlException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The demo without root: hosts in user space join, fetch pages from each other, and one is removed. */
final class LoopbackDemo {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** A removed host gets no answer at all. */
    private static final Duration SILENCE = Duration.ofSeconds(5);
    private static final long LOOK_MILLIS = 100;
    private static final String REQUEST = "GET / HTTP/1.0\r\n\r\n";

    private final DemoScreen screen;
    private final LoopbackHosts hosts;

    private LoopbackDemo(DemoScreen screen, LoopbackHosts hosts) {
        this.screen = screen;
        this.hosts = hosts;
    }

    /** Returns whether every step worked. */
    static boolean run(DemoScreen screen, List<String> program, boolean keep) throws InterruptedException {
        screen.print(
                "Three hosts in user space, on loopback. As root on Linux, the demo shows NATs and relays instead.");
        try (LoopbackHosts hosts = new LoopbackHosts(program);
                DemoPage beta = new DemoPage("beta");
                DemoPage gamma = new DemoPage("gamma")) {
            LoopbackDemo demo = new LoopbackDemo(screen, hosts);
            demo.join();
            demo.share(beta, gamma);
            demo.removeGamma(beta);
            if (keep) {
                demo.keep();
            }
            screen.print("");
            return true;
        } catch (IOException | ControlException | IllegalStateException e) {
            screen.abort(e);
            return false;
        }
    }

    private void join() throws IOException, ControlException, InterruptedException {
        screen.heading("1. alpha invites beta and gamma");
        screen.say(hosts.up("alpha", shown("alpha", "up", "--userspace")));
        type("alpha", "invite", "--endpoint", endpoint("alpha"), "--out", "beta.token");
        screen.say(hosts.up("beta", shown("beta", "up", "--userspace", "--join", "beta.token")));
        type("alpha", "invite", "--endpoint", endpoint("alpha"), "--out", "gamma.token");
        screen.say(hosts.up("gamma",
                shown("gamma", "up", "--userspace", "--join", "gamma.token", "--seed", "beta@" + endpoint("beta"))));
        screen.say("Only loopback needs --endpoint and --seed: hosts tell each other all other addresses.");
        awaitRoute("beta", "gamma", true);
        awaitRoute("gamma", "beta", true);
        screen.verdict(true, "beta and gamma trust each other, and are connected");
    }

    private String endpoint(String host) throws IOException, ControlException {
        return "127.0.0.1:" + hosts.report(host, "status").required("listen_port").asInt();
    }

    private void share(DemoPage beta, DemoPage gamma) throws IOException, InterruptedException {
        screen.heading("2. Each has a web server, which peers reach once it is exposed");
        fetch("gamma", beta, false);
        type("beta", "expose", beta.port());
        fetch("gamma", beta, true);
        type("gamma", "expose", gamma.port());
        fetch("beta", gamma, true);
    }

    private void removeGamma(DemoPage beta) throws IOException, ControlException, InterruptedException {
        screen.heading("3. alpha removes gamma from the whole mesh");
        type("alpha", "untrust", "gamma");
        awaitRoute("beta", "gamma", false);
        fetch("gamma", beta, false);
        fetch("alpha", beta, true);
    }

    private void keep() {
        hosts.keep();
        screen.heading("The hosts keep running, without their web servers");
        for (String host : List.of("alpha", "beta", "gamma")) {
            screen.say(hosts.command(host, "status").stream().map(ShellText::word).collect(Collectors.joining(" ")));
        }
        screen.say("To remove them, run these commands with down instead of status, and delete " + hosts.folder());
    }

    private void fetch(String host, DemoPage page, boolean isAllowed) throws IOException, InterruptedException {
        SystemCommands.Result result = hosts.run(host, REQUEST, isAllowed ? PATIENCE : SILENCE,
                shown(host, "connect", page.host() + ".mesh", page.port()));
        if (result.out().endsWith(page.text()) != isAllowed) {
            throw new IOException(host + (isAllowed ? " should" : " should not") + " get the page: " + result);
        }
        screen.verdict(true, host + (isAllowed ? " gets \"" + page.text() + "\"" : " gets no page"));
    }

    private void awaitRoute(String host, String peer, boolean isActive)
            throws IOException, ControlException, InterruptedException {
        long begunNanos = System.nanoTime();
        while (hosts.report(host, "routes").path("routes").valueStream().anyMatch(
                route -> route.path("peer").asString().equals(peer) && !route.hasNonNull("reason")
                        && !route.required("path_class").asString().equals("none")) != isActive) {
            if (System.nanoTime() - begunNanos > PATIENCE.toNanos()) {
                throw new IOException(host + (isActive ? " has no route to " : " still has a route to ") + peer);
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    private void type(String host, String... arguments) throws IOException, InterruptedException {
        hosts.run(host, "", PATIENCE, shown(host, arguments)).orThrow();
    }

    private String[] shown(String host, String... arguments) {
        screen.say(screen.paint(DemoScreen.Ink.FAINT, host + "$ meshd " + String.join(" ", arguments)));
        return arguments;
    }
}
