package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatObject;

import io.meshd.daemon.lab.LabHost;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Drives a headless Chromium on a host of the lab by the DevTools protocol. The protocol runs over pipes, because the
 * browser's loopback is in another network namespace than the test.
 */
@Needs("chromium")
final class Chromium implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final Path PICTURES = Path.of("target", "pictures");
    private static final String NOTHING_STICKS_OUT = """
            [...document.querySelectorAll('html, #views, .card, dialog')]
              .every(one => one.scrollWidth <= one.clientWidth)""";
    private static final String NO_NODES_OVERLAP = """
            [...document.querySelectorAll('.node')].map(one => one.getBoundingClientRect())
              .every((a, i, all) => all.slice(i + 1)
                .every(b => a.right <= b.left || b.right <= a.left || a.bottom <= b.top || b.bottom <= a.top))""";
    private static final long ANSWER_SECONDS = 120;

    private final Process process;
    private final Map<Integer, CompletableFuture<JsonNode>> asked = new ConcurrentHashMap<>();
    private final List<JsonNode> events = new CopyOnWriteArrayList<>();
    private int lastId;

    Chromium(LabHost host, Path folder, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", host.namespace(), "sh", "-c",
                "exec chromium \"$@\" 3<&0 4>&1 </dev/null >&2", "sh", "--headless", "--remote-debugging-pipe",
                // The lab needs root, and Chromium has no sandbox for root.
                "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                "--disable-component-update", "--disable-sync", "--no-proxy-server", "--disable-dev-shm-usage",
                "--user-data-dir=" + Files.createTempDirectory(folder, "chromium")));
        command.addAll(List.of(options));
        process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
        Thread.ofPlatform().daemon(true).start(this::read);
    }

    private void read() {
        try (Scanner messages = new Scanner(process.getInputStream(), StandardCharsets.UTF_8).useDelimiter("\0")) {
            while (messages.hasNext()) {
                JsonNode message = JSON.readTree(messages.next());
                if (message.has("id")) {
                    asked.remove(message.get("id").asInt()).complete(message);
                } else {
                    events.add(message);
                }
            }
        } catch (JacksonException _) {
            // The browser has ended within a message.
        }
    }

    private synchronized JsonNode call(String session, String method, Map<String, ?> parameters) {
        CompletableFuture<JsonNode> answer = new CompletableFuture<>();
        asked.put(++lastId, answer);
        Map<String, Object> message = new HashMap<>(Map.of("id", lastId, "method", method, "params", parameters));
        if (!session.isEmpty()) {
            message.put("sessionId", session);
        }
        try {
            process.getOutputStream().write((JSON.writeValueAsString(message) + "\0").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
        } catch (IOException e) {
            throw new UncheckedIOException("chromium has ended, or is not installed", e);
        }
        return answer.orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS).join();
    }

    /** Opens an address in a new window. */
    Tab open(String address) {
        String target = call("", "Target.createTarget", Map.of("url", "about:blank", "newWindow", true))
                .at("/result/targetId").asString();
        Tab tab = new Tab(call("", "Target.attachToTarget", Map.of("targetId", target, "flatten", true))
                .at("/result/sessionId").asString());
        tab.send("Runtime.enable", Map.of());
        tab.send("Log.enable", Map.of());
        tab.send("Emulation.setFocusEmulationEnabled", Map.of("enabled", true));
        tab.screen(1_440, 900, false).send("Page.navigate", Map.of("url", address));
        return tab;
    }

    @Override
    public void close() {
        List<ProcessHandle> all = Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
        all.forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
    }

    /** One page. Its methods do what a user would, by events of mouse and keyboard. */
    final class Tab implements AutoCloseable {
        private final String session;

        private Tab(String session) {
            this.session = session;
        }

        JsonNode send(String method, Map<String, ?> parameters) {
            return call(session, method, parameters).path("result");
        }

        Tab screen(int width, int height, boolean isDark) {
            send("Emulation.setDeviceMetricsOverride",
                    Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
            send("Emulation.setEmulatedMedia",
                    Map.of("features",
                            List.of(Map.of("name", "prefers-color-scheme", "value", isDark ? "dark" : "light"))));
            return this;
        }

        /** Returns the value of an expression, in which %s stands for each argument; a missing node if it fails. */
        JsonNode evaluate(String expression, String... arguments) {
            String text = expression.formatted(Stream.of(arguments).map(JSON::valueToTree).toArray());
            return send("Runtime.evaluate", Map.of("expression", text, "awaitPromise", true, "returnByValue", true))
                    .at("/result/value");
        }

        /** The visible text of all elements that match. */
        String text(String selector) {
            return evaluate("[...document.querySelectorAll(%s)].filter(one => one.checkVisibility())"
                    + ".map(one => one.innerText).join('\\n')", selector).asString();
        }

        Tab awaitText(String selector, String text) {
            await(SOON, () -> "%s, on a page with %s and %s".formatted(selector, text("dialog, #problem, #details"),
                    errors()), () -> assertThat(text(selector)).contains(text));
            return this;
        }

        Tab awaitTrue(String expression, String... arguments) {
            await(SOON,
                    () -> "%s %s, on a page with %s and %s".formatted(expression, List.of(arguments),
                            text("dialog, #problem, #details"), errors()),
                    () -> assertThatObject(evaluate(expression, arguments)).matches(JsonNode::asBoolean, "true"));
            return this;
        }

        /** Clicks the first element that matches and whose text begins so. */
        Tab click(String selector, String text) {
            // Reports move elements while the mouse is on its way, so a click that hits another one is held back.
            String aim = """
                    (() => {
                      const one = [...document.querySelectorAll(%s)]
                        .find(each => each.checkVisibility() && each.innerText.startsWith(%s));
                      one.scrollIntoView({ block: 'nearest' });
                      window.isHit = false;
                      window.guard && removeEventListener('click', guard, true);
                      window.guard = event => {
                        isHit = one.contains(event.target);
                        isHit || (event.stopPropagation(), event.preventDefault());
                      };
                      addEventListener('click', guard, { capture: true, once: true });
                      return one.getBoundingClientRect().toJSON();
                    })()""";
            await(SOON,
                    () -> "%s in %s, on a page with %s".formatted(text, selector, text("dialog, #problem, #details")),
                    () -> {
                        JsonNode place = evaluate(aim, selector, text);
                        double x = place.path("x").asDouble() + place.path("width").asDouble() / 2;
                        double y = place.path("y").asDouble() + place.path("height").asDouble() / 2;
                        assertThatObject(place).matches(box -> box.has("x"), "the place of an element");
                        assertThatObject(mouse("mousePressed", x, y).mouse("mouseReleased", x, y).evaluate("isHit"))
                                .as("the click at %s", place).matches(JsonNode::asBoolean, "a hit");
                    });
            return this;
        }

        Tab mouse(String type, double x, double y) {
            send("Input.dispatchMouseEvent", Map.of("type", type, "x", x, "y", y, "button", "left", "clickCount", 1));
            return this;
        }

        Tab type(String text) {
            send("Input.insertText", Map.of("text", text));
            return this;
        }

        /** Replaces the text of a field, in the dialog if one is open. */
        Tab fill(String name, String text) {
            click(":is(dialog, body:not(:has(dialog[open]))) input[name=" + name + "]", "")
                    .evaluate("document.activeElement.select()");
            return type(text);
        }

        Tab press(String key) {
            int code = Map.of("Tab", 9, "Enter", 13, "Escape", 27, "ArrowLeft", 37, "ArrowRight", 39).get(key);
            for (String type : List.of("keyDown", "keyUp")) {
                send("Input.dispatchKeyEvent", Map.of("type", type, "key", key, "windowsVirtualKeyCode", code, "text",
                        key.equals("Enter") ? "\r" : ""));
            }
            return this;
        }

        /** Takes pictures in light and dark, on a phone and a desktop. Nothing may overlap or stick out in any. */
        Tab look(String name) throws IOException {
            for (int width : List.of(390, 1_440)) {
                for (boolean isDark : List.of(false, true)) {
                    Files.write(
                            Files.createDirectories(PICTURES)
                                    .resolve(name + "-" + width + (isDark ? "-dark" : "") + ".png"),
                            screen(width, width < 1_000 ? 844 : 1_000, isDark).picture());
                    awaitTrue(NOTHING_STICKS_OUT).awaitTrue(NO_NODES_OVERLAP);
                }
            }
            return screen(1_440, 900, false);
        }

        byte[] picture() {
            evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))");
            return Base64.getDecoder().decode(send("Page.captureScreenshot", Map.of()).get("data").asString());
        }

        /** Exceptions that no script has caught, and what the content security policy has refused. */
        List<String> errors() {
            return events.stream().filter(event -> event.path("sessionId").asString().equals(session))
                    .filter(event -> event.get("method").asString().equals("Runtime.exceptionThrown")
                            || event.at("/params/entry/source").asString().equals("security"))
                    .map(JsonNode::toString).toList();
        }

        @Override
        public void close() {
            send("Page.close", Map.of());
        }
    }
}
