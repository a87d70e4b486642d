package io.meshd.daemon.host.dns;

import static io.meshd.daemon.model.LinuxModel.address;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.model.HostStory;
import io.meshd.daemon.model.LinuxModel;
import io.meshd.identity.IpAddress;
import io.meshd.identity.NameService;
import io.meshd.netio.dns.DnsServer;
import io.meshd.netio.dns.ForwardedDomains;
import io.meshd.netio.dns.HostsFile;
import io.meshd.netio.dns.MeshZone;
import io.meshd.netio.dns.ResolverProgram;
import io.meshd.testing.TestSeeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The DNS server, the redirection of port 53, and the host's resolver. */
@Tag("slow")
final class DnsStoriesTest {
    private static final IpAddress OWN = address("10.99.0.1");
    private static final IpAddress PHONE = address("10.99.0.9");
    private static final String OTHERS_LINE = "127.0.0.1 localhost\n";
    private static final InetSocketAddress OWN_PORT = DnsListeners.at(OWN, DnsServer.OWN_PORT);
    private static final InetSocketAddress EXIT_PORT = DnsListeners.at(OWN, DnsServer.EXIT_PORT);

    static LongStream seeds() {
        return TestSeeds.of(40);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void namesConvergeAndLeaveOtherEntriesAlone(long seed, @TempDir Path directory) throws IOException {
        new Story(seed, directory).run();
    }

    @Test
    void theRulesForDevicesReturnWithoutACheckOfTheNetwork(@TempDir Path directory) throws IOException {
        Story story = new Story(1, directory);
        story.hasDevice = true;

        story.quietly(story::assertThatFlushedRulesReturn);
    }

    @Test
    void theUnitForTheHostsFileIsAwaitedAndNotAskedTooOften(@TempDir Path directory) throws IOException {
        Path hosts = Files.writeString(directory.resolve("hosts"), OTHERS_LINE);
        Path request = directory.resolve(LinuxModel.MESH);
        HostsEntries entries = new HostsEntries(new HostsFile(hosts), directory, false);
        List<String> lines = List.of("10.99.0.2 beta.mesh");
        List<Integer> requestSeconds = new ArrayList<>();
        for (int second = 0; second < 150; second += 10) {
            assertThat(entries.want(second * LinuxModel.SECOND, LinuxModel.MESH, lines).isEmpty())
                    .isEqualTo(second < 50);
            if (Files.deleteIfExists(request)) {
                requestSeconds.add(second);
            }
        }
        assertThat(requestSeconds).containsExactly(0, 10, 20, 30, 40, 90, 140);
        assertThat(entries.awaitsUnit()).isTrue();

        new HostsFile(hosts).write(LinuxModel.MESH, lines);
        assertThat(entries.awaitsUnit()).isFalse();
    }

    private static final class Story extends HostStory implements DnsListeners.Sockets {
        private final Path hosts;
        private final Set<InetSocketAddress> listening = new HashSet<>();
        private final Set<InetSocketAddress> takenByOthers = new HashSet<>();
        /** What systemd-resolved knows of each interface, by "NUMBER SETTING". */
        private final Map<String, String> resolved = new HashMap<>();
        private ResolverProgram resolver = ResolverProgram.FILES;
        private boolean forwardsDomain;
        private @Nullable DnsService service;

        private boolean hasNames = true;
        private int peer = 2;
        private boolean hasDevice;
        private boolean isExitNode;
        private boolean hasDomain;

        Story(long seed, Path directory) throws IOException {
            super(seed, directory);
            this.hosts = Files.writeString(directory.resolve("hosts"), OTHERS_LINE);
        }

        @Override
        public Runnable listen(InetSocketAddress address, DnsServer.Answers answers) throws IOException {
            host.before();
            if (takenByOthers.contains(address) || !listening.add(address)) {
                throw new BindException("Address already in use");
            }
            host.changed();
            return () -> listening.remove(address);
        }

        private String resolvectl(List<String> command, String input) {
            return host.program("resolvectl", () -> {
                if (command.get(1).equals("revert")) {
                    resolved.keySet().removeIf(setting -> setting.startsWith(command.get(2) + " "));
                } else {
                    resolved.put(command.get(2) + " " + command.get(1), command.subList(3, command.size()) + input);
                }
                host.changed();
                return "";
            });
        }

        @Override
        protected void start(DaemonRun run) {
            DnsService made = new DnsService(run.runners(), new DnsService.Host(host, host.nftables, this,
                    new ResolverRegistration(() -> resolver, this::resolvectl,
                            new HostsEntries(new HostsFile(hosts), null, false)),
                    (domain, _) -> host.program(domain, () -> "").isEmpty() && forwardsDomain), run.tun());
            service = made;
            run.cleanup().add(made::stop);
            tell();
            made.start();
        }

        private void tell() {
            ForwardedDomains domains = hasDomain
                    ? new ForwardedDomains(Map.of("corp.example", List.of(DnsListeners.at(address("172.20.0.1"), 53))),
                            Set.of())
                    : ForwardedDomains.NONE;
            MeshZone zone = new MeshZone("mesh", new MeshZone.Host("alpha", List.of(OWN)),
                    List.of(new MeshZone.Host("beta", List.of(address("10.99.0." + peer)))), List.of(), List.of(),
                    domains);
            if (isRunning()) {
                Objects.requireNonNull(service).want(new DnsSettings(hasNames ? zone : null,
                        hasDevice ? new NameService(List.of(OWN), Set.of(PHONE)) : NameService.NONE,
                        isExitNode ? List.of(OWN) : List.of(), Set.of(), Set.of()));
            }
        }

        void assertThatFlushedRulesReturn() {
            converge();
            host.nftables.bodies.keySet().removeAll(ownTables());
            host.nftables.changed();

            host.asDaemon(() -> process().runners().run(2 * LinuxModel.SECOND));

            assertThat(ownTables()).contains("inet " + DevicePort.table(LinuxModel.MESH));
        }

        @Override
        protected void check() {
            Objects.requireNonNull(service).check();
        }

        @Override
        protected void changeWanted() {
            hasNames = host.chance(0.8);
            peer = 2 + host.random.nextInt(3);
            hasDevice = host.chance(0.5);
            isExitNode = host.chance(0.5);
            hasDomain = host.chance(0.5);
            events.add("want names %s, peer %d, device %s, exit %s, domain %s".formatted(hasNames, peer, hasDevice,
                    isExitNode, hasDomain));
            tell();
        }

        @Override
        protected void disturb() {
            switch (host.random.nextInt(6)) {
                case 0 -> flushTables();
                case 1 -> {
                    events.add("the hosts file is written anew");
                    try {
                        Files.writeString(hosts, OTHERS_LINE);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
                case 2 -> {
                    resolver = host.any(List.of(ResolverProgram.FILES, ResolverProgram.RESOLVED));
                    events.add("the resolver is " + resolver);
                }
                case 3 -> forwardsDomain = !forwardsDomain;
                case 4 -> {
                    takenByOthers.clear();
                    takenByOthers.addAll(host.some(List.of(OWN_PORT, EXIT_PORT)));
                    takenByOthers.removeAll(listening);
                    events.add("others have " + takenByOthers);
                }
                default -> {
                    if (isRunning()) {
                        events.add("the interface is removed");
                        process().tun().recreate();
                        Objects.requireNonNull(service).reset();
                    }
                }
            }
        }

        @Override
        protected void wantNothingLasting() {
            takenByOthers.clear();
        }

        @Override
        protected void ended() {
            assertThat(host.isKilled() || listening.isEmpty()).as("all sockets are closed").isTrue();
            listening.clear();
        }

        @Override
        protected void assertAfterChange() {
            assertThat(hosts).content().startsWith(OTHERS_LINE);
        }

        @Override
        protected void assertWantedState() {
            boolean isServerWanted = hasNames || hasDevice;
            assertThat(listening.contains(OWN_PORT)).isEqualTo(isServerWanted && !takenByOthers.contains(OWN_PORT));
            assertThat(listening.contains(EXIT_PORT)).isEqualTo(isExitNode && !takenByOthers.contains(EXIT_PORT));
            assertThat(listening).as("port 53 is free for others")
                    .noneMatch(place -> place.getPort() == DnsServer.PORT);
            assertThat(ownTables().contains("netdev " + NamePort.table(LinuxModel.MESH))).isEqualTo(hasNames);
            assertThat(ownTables().contains("inet " + DevicePort.table(LinuxModel.MESH))).isEqualTo(hasDevice);

            boolean isByFile = resolver == ResolverProgram.FILES;
            if (hasNames && isByFile) {
                assertThat(hosts).content().containsOnlyOnce("beta.mesh").contains("10.99.0." + peer + " beta.mesh");
            } else {
                assertThat(hosts).hasContent(OTHERS_LINE);
            }
            if (!isByFile) {
                assertThat(resolved.containsKey(process().tun().index() + " dns"))
                        .isEqualTo(hasNames && listening.contains(OWN_PORT));
            }
            assertThat(warnings()).hasSize((int) Stream.of(isServerWanted && takenByOthers.contains(OWN_PORT),
                    isExitNode && takenByOthers.contains(EXIT_PORT),
                    hasNames && hasDomain && isByFile && !forwardsDomain)
                    .filter(Boolean::booleanValue).count());
            assertThat(Objects.requireNonNull(service).status().isAnnounced()).isTrue();
        }

        @Override
        protected void assertUndone() {
            assertThat(hosts).hasContent(OTHERS_LINE);
        }
    }
}
