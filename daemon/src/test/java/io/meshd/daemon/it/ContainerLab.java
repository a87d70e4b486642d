package io.meshd.daemon.it;

import static io.meshd.daemon.lab.LabAssertions.assertSucceeds;
import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.ContainerImages;
import io.meshd.daemon.lab.DebianServer;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.operator.docs.Page;
import io.meshd.operator.docs.ShownOutput;
import io.meshd.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A Debian server with real container engines, the administrator and exit node alpha, and an internet. */
@Needs({"curl", "dnsmasq", "python3"})
abstract class ContainerLab {
    static final Duration SOON = Duration.ofSeconds(30);
    static final Page GUIDE = Page.guide("container");
    static final String WEB = "11.22.33.44";
    static final String NAME = "www.example.org";
    static final String ROUTER = "192.168.1.1";
    /** That of the guide. Here it is an address of the lab. */
    private static final String PUBLIC_DNS = "9.9.9.9";
    private static final Pattern TOKEN = Pattern.compile("meshd://[\\w-]+");

    final Lab lab = Lab.openPublic();
    final LabHost host = lab.host("server");
    final LabHost internet = lab.host("internet");
    final MeshdHost alpha = MeshdHost.onBareHost(lab.host("alpha"));
    /** What a reader puts in place of the words of a guide. */
    final Map<String, String> words = new LinkedHashMap<>();
    DebianServer server;

    @BeforeEach
    void begin() throws IOException {
        assumeTrue(ContainerImages.archive().isPresent(), "needs what `mvn package` leaves");
        server = DebianServer.boot(host);
        for (String address : List.of(WEB, PUBLIC_DNS, ROUTER)) {
            internet.run("ip", "address", "add", address + "/32", "dev", "lo").orThrow();
        }
        internet.start("dns.log", "dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--conf-file=/dev/null",
                "--log-queries", "--address=/example.org/example.com/" + WEB,
                "--address=/alpha.example.net/" + alpha.host().address(), "--local=/#/");
        internet.nft("""
                table ip seen {
                  counter direct {}
                  counter by_exit {}
                  chain input {
                    type filter hook input priority 0
                    ip daddr %1$s ip saddr %2$s counter name by_exit
                    ip daddr %1$s ip saddr != %2$s counter name direct
                  }
                }
                """.formatted(WEB, alpha.host().address()));
        alpha.host().makeOrdinary();
        alpha.host().resolvConf("nameserver " + PUBLIC_DNS + "\n");
        for (LabHost one : List.of(host, alpha.host())) {
            one.run("ip", "route", "replace", "default", "via", internet.address()).orThrow();
        }
        server.shell("hostname server; echo 127.0.1.1 server >>/etc/hosts; echo nameserver %s >/etc/resolv.conf"
                .formatted(ROUTER));
        Files.createDirectory(host.home().resolve("c"));
        alpha.configure("");
        alpha.meshd("up", "--detach").orThrow();
        alpha.meshd("claim", "0.0.0.0/0").orThrow();
        words.put("sudo meshd", alpha.line());
        words.put("sudo ", "");
        words.put("exit gate", "exit alpha");
    }

    @AfterEach
    void end() {
        lab.close();
    }

    /** Starts Docker with the image of a release. */
    ContainerImages startDocker() {
        server.startDocker();
        ContainerImages images = new ContainerImages(server, "docker");
        images.release("meshd");
        images.withoutCaches("meshd");
        images.nginx();
        return images;
    }

    /** Restarts Docker as systemd does with the guide's addition to its unit. */
    void restartDocker() {
        server.restartDocker();
        server.shell(GUIDE.snippets().stream().filter(line -> line.language().equals("ini")).map(Page.Snippet::text)
                .collect(Collectors.joining("\n")).replaceFirst("(?s).*ExecStartPost=-", ""));
    }

    /** Runs a line in the folder of the Compose project "c". */
    SystemCommands.Result run(String line) {
        return host.run("sh", "-c", "cd " + host.home().resolve("c") + " && " + line);
    }

    String shell(String line) {
        return run(line).orThrow().out();
    }

    /** Makes the invitation that the next commands of a guide use. */
    void invite(String... options) {
        remember(alpha.host().run("sh", "-c", alpha.line("invite") + " " + String.join(" ", options)).orThrow());
    }

    private void remember(SystemCommands.Result result) {
        Matcher token = TOKEN.matcher(result.out());
        if (token.find()) {
            words.put("meshd://…", token.group());
            words.put("TOKEN", token.group());
        }
    }

    String real(String text) {
        String real = text;
        for (Map.Entry<String, String> word : words.entrySet()) {
            real = real.replace(word.getKey(), word.getValue());
        }
        return real;
    }

    static List<Page.Command> commands(Page page, String heading) {
        List<Page.Command> commands = page.commands().stream().filter(one -> one.heading().equals(heading)).toList();
        assertThat(commands).as(heading).isNotEmpty();
        return commands;
    }

    /** Types the commands under a heading. Those that need a daemon or a path may have to wait for it. */
    void type(Page page, String heading) {
        for (Page.Command command : commands(page, heading)) {
            if (command.line().matches(".*\\b(doctor|ping|curl|exit|claim|approve)\\b.*")) {
                await(SOON, this::logs, () -> type(command));
            } else {
                assertThatCode(() -> type(command)).as(this::logs).doesNotThrowAnyException();
            }
        }
    }

    SystemCommands.Result type(Page.Command command) {
        String line = real(command.line());
        SystemCommands.Result result = command.host().equals("alpha")
                ? alpha.host().run("env", "no_proxy=*", "sh", "-c", line)
                : run(line);
        assertSucceeds(result);
        ShownOutput.assertPrinted(command, result.out() + result.err());
        assertThat(result.out()).as(command.toString()).doesNotContainPattern("(?m)^\\W*(WARN|FAIL) ");
        remember(result);
        return result;
    }

    /** Saves the YAML under a heading in the project's folder. */
    void save(Page page, String heading, String file) throws IOException {
        Files.writeString(host.home().resolve("c").resolve(file), real(page.snippets().stream()
                .filter(line -> line.heading().equals(heading) && line.language().equals("yaml"))
                .map(line -> line.text() + "\n").collect(Collectors.joining())));
    }

    String logs() {
        return run("for engine in docker podman; do $engine ps -a; for id in $($engine ps -aq); do "
                + "$engine logs --tail 30 $id; done; done 2>&1").out();
    }

    /** How many packets for {@link #WEB} have come "direct" or "by_exit". */
    long seen(String how) {
        return Long.parseLong(internet.run("nft", "list", "counter", "ip", "seen", how).orThrow().out()
                .replaceAll("(?s).*packets (\\d+).*", "$1"));
    }

    void assertAnswers(String service) {
        assertThat(alpha.host().run("curl", "-sS", "--noproxy", "*", "-m", "2", "http://" + service + ".mesh/").out())
                .as(service).isEqualTo("hello\n");
    }

    /** Kills the daemon of a container, as the kernel does for lack of memory. */
    void crash(String engine, String container) {
        shell("pkill -KILL -P $(%s inspect -f '{{.State.Pid}}' %s) java".formatted(engine, container));
    }
}
