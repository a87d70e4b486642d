package io.meshd.trust.story;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.Meshes;
import io.meshd.trust.TrustFile;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.DecisionRefused;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;

/** Simulated machines by their names, for stories that other modules tell. */
public final class NamedMachines {
    private final StoryNetwork network;
    private final Map<String, StoryMachine> machines = new HashMap<>();
    private final Map<String, Instant> expiryChecks = new HashMap<>();
    private final Map<String, MemoryDisk> backups = new HashMap<>();

    /** What a daemon does for a command. */
    public interface Command<T> {
        T run(TrustKeeper keeper, LocalTrust local) throws DecisionRefused, IOException;
    }

    public NamedMachines(long seed) {
        network = new StoryNetwork(seed, 0);
    }

    public RandomGenerator random() {
        return network.random;
    }

    /** Starts a machine with a new key. A former one with that name is thrown away. */
    public PublicKey install(String name) {
        StoryMachine former = machines.get(name);
        StoryMachine machine = new StoryMachine(former == null ? machines.size() : former.number, name, network);
        if (former == null) {
            network.hosts.add(machine);
        } else {
            former.stop();
            network.hosts.set(former.number, machine);
        }
        machines.put(name, machine);
        machine.start();
        return machine.key();
    }

    public Identity identity(String name) {
        return machines.get(name).disk.identity;
    }

    public Instant now() {
        return network.hosts.getFirst().now();
    }

    /** The network for which the daemons admit hosts. */
    public String networkId() {
        return StoryDaemon.NETWORK;
    }

    public TrustKeeper.State state(String name) {
        return machines.get(name).daemon.state;
    }

    /** The entries of all trust files. */
    public List<TrustEntry> entries(String name) {
        return machines.get(name).disk.list().files().stream().map(TrustFile::entry).toList();
    }

    public OperatorFiles files(String name) {
        return new OperatorFiles(machines.get(name), network);
    }

    public Meshes meshes(String name) {
        return machines.get(name).daemon.keeper.meshes();
    }

    public void passDay() {
        network.hosts.forEach(host -> host.hoursAhead += 24);
    }

    /** Lets a daemon end what has expired, as its timer and the watcher of its files would. */
    public void expire(String name) {
        StoryMachine machine = machines.get(name);
        Instant before = Objects.requireNonNullElse(expiryChecks.put(name, machine.now()), machine.now());
        if (machine.daemon.state.map().isOutdated(machine.now())
                || entries(name).stream()
                        .anyMatch(entry -> entry.isExpired(machine.now()) && !entry.isExpired(before))) {
            machine.survives(machine.daemon::settle);
        }
    }

    /** The prefixes in the configuration. */
    public List<Prefix> prefixes(String name) {
        return machines.get(name).disk.addresses;
    }

    public void configure(String name, List<Prefix> prefixes) {
        machines.get(name).disk.addresses = prefixes;
        machines.get(name).daemon.logChanged();
    }

    public void write(String name, AuthorizedKey entry) {
        machines.get(name).disk.write(new TrustFile(new TrustEntry(entry, ""), null, null), null);
        machines.get(name).daemon.logChanged();
    }

    /** Answers a question. */
    public <T> T ask(String name, Command<T> question) throws DecisionRefused {
        StoryDaemon daemon = machines.get(name).daemon;
        try {
            return question.run(daemon.keeper, daemon.look());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Carries out a command, and applies what it has decided. */
    public <T> T type(String name, Command<T> command) throws DecisionRefused {
        try {
            return ask(name, command);
        } finally {
            machines.get(name).survives(machines.get(name).daemon::settle);
        }
    }

    /** Writes what a newcomer learns from its inviter. */
    public void welcome(String inviter, String newcomer, Founders founders) {
        SimulatedHosts.welcome(machines.get(inviter), machines.get(newcomer), founders);
    }

    /** Cuts one machine off from the others, or ends that. */
    public void cut(String name, boolean isCut) {
        network.partition = isCut ? 1 << machines.get(name).number : 0;
        network.hasChanged = true;
    }

    public void fillDisk(String name, boolean isFull) {
        machines.get(name).disk.isFull = isFull;
    }

    public void stop(String name) {
        machines.get(name).stop();
    }

    public void restart(String name) {
        machines.get(name).start();
    }

    public void backUp(String name) {
        backups.put(name, machines.get(name).disk.copy());
    }

    public void restore(String name) {
        machines.get(name).disk = backups.get(name).copy();
        restart(name);
    }

    /** Lets two seconds pass, and then all that is under way. */
    public void settle() {
        network.pass(Duration.ofSeconds(2));
        network.hosts.forEach(StoryMachine::readTrust);
        if (network.hosts.stream().anyMatch(host -> host.disk.isFull)) {
            // Such a host tries again each second.
            network.pass(Duration.ofSeconds(30));
        } else {
            network.runUntilQuiet();
        }
    }
}
