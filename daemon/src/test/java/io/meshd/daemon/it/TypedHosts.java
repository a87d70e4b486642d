package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;

import io.meshd.config.files.Home;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.DecisionsReport;
import io.meshd.control.PeersReport;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.operator.demo.SystemCommands.Result;
import io.meshd.testing.RealTime;
import io.meshd.trust.story.Step;
import io.meshd.trust.story.Step.Answer;
import io.meshd.trust.story.Step.Kind;
import io.meshd.trust.story.StoryHosts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Plays a story on real daemons, by the commands that people type. A daemon first runs when its host joins. */
final class TypedHosts implements StoryHosts, AutoCloseable {
    private static final Pattern DELIVERY = Pattern.compile("the decision has reached|not confirmed yet by");
    /** The daemon takes a file for deleted after 5 s. */
    private static final Duration DELETION = Duration.ofSeconds(7);
    /** Hosts that have lost each other try again at growing intervals. */
    private static final Duration SETTLE_MAX = Duration.ofSeconds(15);
    /** A guest or a removed host never gets all decisions of a peer that trusts it. */
    private static final Duration EXCHANGE_MAX = Duration.ofSeconds(1);
    /** A kill during other steps could lose a recovery key, or meet a start of the daemon by the step itself. */
    private static final Set<Kind> INTERRUPTIBLE = Set.of(Kind.INVITE, Kind.CANCEL, Kind.JOIN, Kind.UNTRUST, Kind.TRUST,
            Kind.RENAME, Kind.APPROVE, Kind.SEED, Kind.EXPIRE, Kind.ADMIN_REMOVE, Kind.WITHDRAW);
    private static final int LOG_LINES = 15;

    private record Pair(int from, int to) {
        @Override
        public String toString() {
            return Step.NAMES.get(from) + " to " + Step.NAMES.get(to);
        }
    }

    private record Invitation(String token, Answer answer) {}

    private final Lab lab = Lab.open();
    private final List<TypedHost> hosts = new ArrayList<>();
    private final Instant beginning = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private final Map<Pair, Invitation> invitations = new HashMap<>();
    private final StringBuilder transcript = new StringBuilder();
    private String recovery = "";
    /** The line that `admin recovery` has shown, while it waits for a second vote. */
    private String proposedRecovery = "";
    private Instant theft = beginning;
    private int partition;
    /** The kill that waits for the next step. */
    private @Nullable Step kill;
    /** The pairs that had different decisions when the last step had settled. */
    private List<Pair> unequal = List.of();

    /** With {@code isPackage}, the hosts have the paths of the package, and the daemons cannot write /etc/meshd. */
    TypedHosts(int size, boolean isPackage) {
        Step.NAMES.subList(0, size).forEach(name -> hosts.add(new TypedHost(lab.host(name), isPackage)));
    }

    @Override
    public Answer play(Step step) {
        if (hosts.getFirst().keys.isEmpty()) {
            hosts.getFirst().start();
        }
        transcript.append("\n-- ").append(Instant.now()).append(' ').append(step);
        Step armed = kill;
        kill = null;
        try {
            return armed == null || !hosts.get(armed.host()).runs() ? happen(step) : happenWithKill(step, armed);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Answer happenWithKill(Step step, Step armed) throws IOException {
        TypedHost victim = hosts.get(armed.host());
        if (!INTERRUPTIBLE.contains(step.kind())) {
            victim.stop(true);
            victim.start();
            return happen(step);
        }
        CompletableFuture<Boolean> isKilled;
        Answer answer;
        try (WatchService writes = FileSystems.getDefault().newWatchService()) {
            for (Path directory : victim.written()) {
                directory.register(writes, ENTRY_CREATE, ENTRY_MODIFY, ENTRY_DELETE);
            }
            isKilled = CompletableFuture.supplyAsync(() -> killAfter(writes, armed.number(), victim),
                    Thread::startVirtualThread);
            answer = happen(step);
        }
        if (!isKilled.join()) {
            return answer;
        }
        transcript.append("\n").append(victim.meshd.name()).append(" was killed");
        if (armed.host() != step.host() || (answer == Answer.FOR_MESH && step.kind() == Kind.JOIN)) {
            return answer;
        }
        happen(step);
        return Answer.INTERRUPTED;
    }

    /** Kills a daemon when its files change once more than that, and starts it again as systemd does. */
    private static boolean killAfter(WatchService writes, int number, TypedHost victim) {
        try {
            for (int seen = 0; seen <= number; seen++) {
                WatchKey directory = writes.take();
                directory.pollEvents();
                directory.reset();
            }
        } catch (ClosedWatchServiceException | InterruptedException _) {
            return false;
        }
        victim.stop(true);
        victim.start();
        return true;
    }

    private Answer happen(Step step) throws IOException {
        TypedHost host = hosts.get(step.host());
        switch (step.kind()) {
            case LEAVE -> {
                type(step, "leave", "--yes").orThrow();
                host.followDaemon();
            }
            case DELETE_FILE -> {
                for (Path file : host.filesOf(hosts.get(step.subject()))) {
                    Files.delete(file);
                }
                RealTime.pass(DELETION);
            }
            case EMPTY_DIRECTORY -> host.emptyTrustFor(Duration.ofSeconds(step.number()));
            case PARTITION -> cut(step.number());
            case STOP -> host.stop(false);
            case START -> host.start();
            case KILL -> kill = step;
            case BACKUP -> host.backUp(step.number());
            case RESTORE -> host.restore(step.number());
            case CLOCK -> host.setClock(step.number());
            case THEFT -> {
                // People name whole seconds.
                theft = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
                RealTime.pass(Duration.between(Instant.now(), theft));
            }
            default -> {
                return command(step, host);
            }
        }
        return Answer.NONE;
    }

    private Answer command(Step step, TypedHost host) {
        Pair pair = new Pair(step.host(), step.subject());
        String name = name(host, step.subject());
        return switch (step.kind()) {
            case INVITE -> invite(step, pair);
            case CANCEL -> silent(type(step, "invite", "cancel", invitation(pair).token()));
            case JOIN -> join(hosts.get(step.subject()), invitation(pair));
            case UNTRUST -> untrust(step, host, name);
            case TRUST -> trust(step, name);
            case CONFIRM -> answer(type(step, "admin", "confirm", name));
            case RENAME, RENAME_TO_TAKEN -> rename(step, name);
            // `approve` needs an offer, which a host that is off cannot make. This command grants the same.
            case APPROVE -> answer(type(step, "trust", name, "--add", "--prefix", Step.prefix(step.subject())));
            case SEED -> silent(type(step, "trust", name, "--add", "--seed", hosts.get(step.subject()).meshd.seed()));
            case EXPIRE -> answer(type(step, "trust", name, "--add", "--expires",
                    step.number() == 0 ? "never" : beginning.plus(Duration.ofDays(365L * step.number())).toString()));
            case ADMIN_ADD -> voted(vote(step, "admin", "add", name));
            case ADMIN_REMOVE -> voted(vote(step, "admin", "remove", name));
            case NEW_RECOVERY -> voted(vote(step, "admin", "recovery"));
            case WITHDRAW -> voted(type(step, "admin", "withdraw"));
            case RENEW -> {
                Answer answer = silent(vote(step, "identity", "renew"));
                host.followDaemon();
                yield answer;
            }
            default -> throw new IllegalArgumentException("real hosts cannot play: " + step);
        };
    }

    /** What the operator of a host calls a peer: the name of its file, else that in {@code meshd decisions}. */
    private String name(TypedHost host, int subject) {
        TypedHost peer = hosts.get(subject);
        return host.fileName(peer).or(() -> decisions(host).reversed().stream()
                .filter(one -> peer.keys.contains(one.peerId()) && one.host() != null).findFirst()
                .map(DecisionsReport.Decided::host)).orElse(Step.NAMES.get(subject));
    }

    private Result type(TypedHost host, String line, List<String> words) {
        Result result = host.type(line, words);
        transcript.append("\n").append(host.meshd.name()).append("$ meshd ").append(String.join(" ", words))
                .append(" -> ").append(result.status()).append("\n").append((result.out() + result.err()).strip());
        return result;
    }

    private Result type(Step step, String... words) {
        return type(hosts.get(step.host()), "", List.of(words));
    }

    private Result vote(Step step, String... words) {
        Result result = step.has(Step.RECOVERY)
                ? type(hosts.get(step.host()), recovery,
                        Stream.concat(Stream.of(words), Stream.of("--recovery")).toList())
                : type(step, words);
        Matcher line = LabMesh.RECOVERY_LINE.matcher(result.out());
        boolean needsTwo = step.kind() == Kind.NEW_RECOVERY && !step.has(Step.RECOVERY);
        boolean isShown = line.find();
        if (isShown && needsTwo) {
            proposedRecovery = line.group();
        } else if (isShown) {
            recovery = line.group();
        } else if (needsTwo && result.status() == 0) {
            recovery = proposedRecovery;
        }
        return result;
    }

    private static Answer silent(Result result) {
        return result.status() == 0 ? Answer.NONE : Answer.REFUSED;
    }

    private static Answer voted(Result result) {
        return result.status() == 0 ? Answer.FOR_MESH : Answer.REFUSED;
    }

    private static Answer answer(Result result) {
        if (result.status() != 0) {
            return Answer.REFUSED;
        }
        return DELIVERY.matcher(result.err()).find() || result.err().contains("is removed from the mesh")
                ? Answer.FOR_MESH
                : Answer.ONLY_HERE;
    }

    private Invitation invitation(Pair pair) {
        return Objects.requireNonNull(invitations.get(pair));
    }

    private Answer invite(Step step, Pair pair) {
        String name = Step.NAMES.get(step.subject());
        Result result = step.number() == 0
                ? type(step, "invite", "--name", name)
                : type(step, "invite", "--name", name, "--for", 365 * step.number() + "d");
        invitations.put(pair, new Invitation(result.out().strip(),
                result.err().contains("this host is no administrator") ? Answer.ONLY_HERE : Answer.FOR_MESH));
        return silent(result);
    }

    private Answer join(TypedHost guest, Invitation invitation) {
        guest.prepareJoin();
        // The guest may not have heard that its inviter is an administrator now.
        Result result = type(guest, "", List.of("join", invitation.token(), "--yes"));
        guest.followDaemon();
        return result.status() == 0 ? invitation.answer() : Answer.REFUSED;
    }

    private Answer untrust(Step step, TypedHost host, String name) {
        List<String> words = new ArrayList<>(List.of("untrust", name));
        if (step.has(Step.SINCE)) {
            words.addAll(List.of("--since", theft.toString()));
        }
        step.kept().forEach(kept -> words.addAll(List.of("--keep", name(host, kept))));
        boolean runs = host.runs();
        Result result = vote(step, words.toArray(String[]::new));
        return runs ? answer(result) : silent(result);
    }

    /** A member calls an administrator otherwise only by {@code trust}. */
    private Answer rename(Step step, String name) {
        Result result = type(step, "rename", name, step.newName());
        return answer(step.kind() == Kind.RENAME && result.err().contains("is an administrator, which decides itself")
                ? type(step, "trust", name, "--add", "--name", step.newName())
                : result);
    }

    /** A member that wants a removed host for itself needs its key. */
    private Answer trust(Step step, String name) {
        Result result = type(step, "trust", name);
        return answer(result.status() != 0 && result.err().contains("run this command on an administrator")
                ? type(step, "trust", hosts.get(step.subject()).keys.getLast(), "--name", name)
                : result);
    }

    private boolean isSameSide(int one, int other) {
        return (partition >> one & 1) == (partition >> other & 1);
    }

    private void cut(int sides) {
        partition = sides;
        List<String> cards = hosts.stream()
                .map(host -> host.meshd.host().run("cat", "/sys/class/net/eth0/address").orThrow().out().strip())
                .toList();
        all().forEach(host -> hosts.get(host).meshd.host().nft("""
                table inet partition
                delete table inet partition
                table inet partition {
                chain input {
                type filter hook input priority 0
                %s
                }
                }
                """.formatted(all().filter(other -> !isSameSide(host, other))
                .mapToObj(other -> "ether saddr " + cards.get(other) + " drop").collect(Collectors.joining("\n")))));
    }

    private IntStream all() {
        return IntStream.range(0, hosts.size());
    }

    @Override
    public Map<Integer, Trusted> trusted(int host) {
        Map<Integer, Trusted> found = new TreeMap<>();
        if (hosts.get(host).runs()) {
            for (PeersReport.Peer peer : Objects.requireNonNull(hosts.get(host).meshd.look("peers", PeersReport.class),
                    "no answer from " + Step.NAMES.get(host)).peers()) {
                all().filter(one -> hosts.get(one).keys.contains(peer.peerId())).forEach(
                        one -> found.put(one, new Trusted(hosts.get(one).keys.indexOf(peer.peerId()), peer.name(),
                                peer.prefixes().contains(Step.prefix(one)))));
            }
        }
        return found;
    }

    /** Votes and expiry do not show in the trust, so this also waits for the sessions and for the decisions. */
    @Override
    public void settle(BooleanSupplier isAsExpected) {
        if (!LabHost.await(SETTLE_MAX, () -> isAsExpected.getAsBoolean() && links().stream().allMatch(this::echoes))) {
            if (isAsExpected.getAsBoolean()) {
                throw new IllegalStateException("no answer from " + links().stream().filter(link -> !echoes(link))
                        .toList() + ", though both trust each other");
            }
            return;
        }
        List<Pair> before = unequal;
        boolean _ = LabHost.await(EXCHANGE_MAX, () -> {
            List<Integer> counts = hosts.stream().map(host -> decisions(host).size()).toList();
            unequal = links().stream().filter(link -> !counts.get(link.from()).equals(counts.get(link.to()))).toList();
            return before.containsAll(unequal);
        });
        boolean _ = LabHost.await(SETTLE_MAX, isAsExpected);
    }

    private static ControlClient control(TypedHost host) {
        return new ControlClient(Home.at(host.meshd.host().home()).socket());
    }

    private static List<DecisionsReport.Decided> decisions(TypedHost host) {
        try {
            return control(host).ask(new ControlRequest.DecisionLogs(null), DecisionsReport.class).decisions();
        } catch (IOException | ControlException _) {
            // The daemon does not run.
            return List.of();
        }
    }

    private boolean echoes(Pair link) {
        try {
            return !control(hosts.get(link.from()))
                    .ask(new PingRequest(hosts.get(link.to()).key(), 1, 1_000, 1_000, 0), PingReport.class).replies()
                    .isEmpty();
        } catch (IOException | ControlException _) {
            return false;
        }
    }

    private Stream<Pair> runningPairs() {
        return all().boxed().flatMap(from -> all().filter(to -> to > from).mapToObj(to -> new Pair(from, to)))
                .filter(pair -> hosts.get(pair.from()).runs() && hosts.get(pair.to()).runs());
    }

    /** The pairs that the network connects, and of which each host trusts the present key of the other. */
    private List<Pair> links() {
        List<Map<Integer, Trusted>> seen = all().mapToObj(this::trusted).toList();
        return runningPairs().filter(pair -> isSameSide(pair.from(), pair.to())
                && isPresent(seen.get(pair.from()), pair.to()) && isPresent(seen.get(pair.to()), pair.from())).toList();
    }

    private boolean isPresent(Map<Integer, Trusted> seen, int peer) {
        Trusted entry = seen.get(peer);
        return entry != null && hosts.get(peer).keys.get(entry.key()).equals(hosts.get(peer).key());
    }

    /** Empty if the system's ping passes between exactly those hosts that trust each other. */
    Optional<String> wrongPings() {
        return LabHost.await(LIMIT, () -> pingAll().isEmpty())
                ? Optional.empty()
                : Optional.of("ping contradicts the trust from " + pingAll());
    }

    /** IPv6, because a granted prefix replaces the IPv4 address. All ping at once: a failure takes a second. */
    private List<Pair> pingAll() {
        List<Pair> links = links();
        Map<Pair, CompletableFuture<Boolean>> pings = runningPairs().collect(Collectors.toMap(pair -> pair,
                pair -> CompletableFuture.supplyAsync(
                        () -> hosts.get(pair.from()).meshd.pings(hosts.get(pair.to()).meshd.overlay(true)),
                        Thread::startVirtualThread)));
        return pings.entrySet().stream().filter(ping -> ping.getValue().join() != links.contains(ping.getKey()))
                .map(Map.Entry::getKey).toList();
    }

    /** All commands with their output, and the end of each daemon's log. */
    String transcript() {
        StringBuilder text = new StringBuilder(transcript);
        for (TypedHost host : hosts) {
            List<String> log = host.log();
            text.append("\n== ").append(host.meshd.name()).append("\n")
                    .append(String.join("\n", log.subList(Math.max(0, log.size() - LOG_LINES), log.size())));
        }
        return text.toString();
    }

    @Override
    public void close() {
        lab.close();
    }
}
