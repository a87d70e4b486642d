package io.meshd.daemon.host.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.netio.dns.HostsFile;
import io.meshd.netio.dns.ResolverProgram;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ResolverRegistrationTest {
    private static final List<InetSocketAddress> SERVERS = List.of(at("10.99.0.1"), at("fd99:6d67::1"));
    private static final String OTHERS = "127.0.0.1 localhost\n";
    private static final String ENTRY = "10.99.0.2 beta.mesh";

    private final List<String> commands = new ArrayList<>();
    private final Path file;
    private final ResolverRegistration resolver;
    private String refused = "nothing";
    private ResolverProgram program = ResolverProgram.RESOLVED;

    ResolverRegistrationTest(@TempDir Path folder) throws IOException {
        this.file = Files.writeString(folder.resolve("hosts"), OTHERS);
        this.resolver = new ResolverRegistration(() -> program, (command, _) -> {
            String line = String.join(" ", command);
            commands.add(line);
            return line.contains(refused) ? "refused" : "";
        }, new HostsEntries(new HostsFile(file), null, false));
    }

    private static InetSocketAddress at(String address) {
        return new InetSocketAddress(InetAddress.ofLiteral(address), 21_854);
    }

    private static ResolverRegistration.Registration wanted(List<InetSocketAddress> servers) {
        return new ResolverRegistration.Registration("mesh0", 7, servers, true, List.of("mesh", "99.10.in-addr.arpa"));
    }

    private String hosts() throws IOException {
        return Files.readString(file);
    }

    @Test
    void resolvedAsksTheMeshForItsDomainsOnly() throws IOException {
        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();

        assertThat(commands).containsExactly("resolvectl domain 7 ~mesh ~99.10.in-addr.arpa",
                "resolvectl default-route 7 no", "resolvectl dnssec 7 no", "resolvectl dnsovertls 7 no",
                "resolvectl dns 7 10.99.0.1:21854 [fd99:6d67::1]:21854");
        assertThat(hosts()).isEqualTo(OTHERS);
    }

    @Test
    void whatIsToldIsNotToldAgainUntilItIsForgotten() {
        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        commands.clear();

        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        assertThat(commands).isEmpty();
        resolver.forget();
        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        assertThat(commands).hasSize(5);
    }

    @Test
    void withoutTheRightToTellResolvedTheNamesAreInTheHostsFile() throws IOException {
        refused = "domain";

        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        assertThat(hosts()).isEqualTo(OTHERS + ENTRY + " # meshd mesh0\n");

        refused = "nothing";
        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        assertThat(hosts()).isEqualTo(OTHERS);
    }

    @Test
    void settingThatAnEarlierVersionLacksDoesNotMatter() {
        refused = "dnsovertls";

        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        assertThat(commands).last().asString().startsWith("resolvectl dns 7");
    }

    @Test
    void earlierVersionWithoutPortsAsksAtPort53() {
        refused = ":21854";

        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        assertThat(commands).last().isEqualTo("resolvectl dns 7 10.99.0.1 fd99:6d67::1");
    }

    @Test
    void withoutNamesNothingIsLeft() {
        assertThat(resolver.want(0, wanted(List.of()), List.of())).isEmpty();
        assertThat(commands).as("nothing was told").isEmpty();
        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        commands.clear();

        assertThat(resolver.want(0, wanted(List.of()), List.of())).isEmpty();

        assertThat(commands).containsExactly("resolvectl revert 7");
    }

    @Test
    void otherResolversHaveTheNamesInTheHostsFileUntilTheEnd() throws IOException {
        program = ResolverProgram.FILES;

        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();
        assertThat(hosts()).isEqualTo(OTHERS + ENTRY + " # meshd mesh0\n");
        resolver.end();

        assertThat(hosts()).isEqualTo(OTHERS);
        assertThat(commands).isEmpty();
    }

    @Test
    void resolverThatComesLaterIsTold() throws IOException {
        program = ResolverProgram.FILES;
        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();

        program = ResolverProgram.RESOLVED;
        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).isEmpty();

        assertThat(commands).startsWith("resolvectl domain 7 ~mesh ~99.10.in-addr.arpa");
        assertThat(hosts()).isEqualTo(OTHERS);
    }

    @Test
    void fileThatCannotBeWrittenIsNamed() throws IOException {
        program = ResolverProgram.FILES;
        Files.delete(file);
        Files.delete(file.getParent());

        assertThat(resolver.want(0, wanted(SERVERS), List.of(ENTRY))).contains(file.toString());
    }
}
