package io.meshd.daemon.host.exit;

import io.meshd.daemon.core.MachineRunner;
import io.meshd.daemon.core.StateFiles;
import io.meshd.netio.dns.NameServerCheck;
import io.meshd.netio.host.Nftables;
import io.meshd.netio.system.HostSystem;
import java.net.InetSocketAddress;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs {@link ExitFirewall} and {@link ExitProbe}, and passes questions and answers between them. Thread-safe. */
public final class ExitService {
    private static final long STOP_MILLIS = 6_000;

    private final MachineRunner<ExitFirewall> firewall;
    private final MachineRunner<ExitProbe> probe;

    /** {@code ask} sends a query to a name server, as {@link NameServerCheck#of} does. */
    public ExitService(MachineRunner.Factory runners, HostSystem system, Nftables nftables,
            Function<InetSocketAddress, NameServerCheck.Result> ask, StateFiles state, SavedGrant saved) {
        this.firewall = runners.create("meshd-exit", "the firewall for the exit node",
                new ExitFirewall(system, nftables, state, saved));
        this.probe = runners.create("meshd-exit-dns", "the check of the exit node's name servers", new ExitProbe(ask));
    }

    public void start() {
        firewall.start(machine -> {
            ExitProbe.Question question = machine.queries().takeQuestion();
            if (question != null) {
                probe.tell(ExitProbe.Question.class, asking -> asking.want(question));
            }
        });
        probe.start(machine -> {
            ExitProbe.Answer answer = machine.takeAnswer();
            if (answer != null) {
                firewall.tell(ExitProbe.Answer.class, waiting -> waiting.queries().answered(answer));
            }
        });
    }

    /** Sets the exit node, or null for none, and checks the rules. */
    public void want(ExitFirewall.@Nullable Wanted wanted) {
        firewall.tell(ExitFirewall.Wanted.class, machine -> machine.want(wanted));
    }

    /** For {@link MachineRunner#settle}. */
    public MachineRunner<?> runner() {
        return firewall;
    }

    /**
     * Must be called before the node stops. A probe would then get no answer, and the rules for DNS would be removed as
     * if the exit node forwarded no queries.
     */
    public void stopProbing() {
        probe.stopLater();
    }

    /** Removes the rules unless an exit node is granted. */
    public void stop() throws InterruptedException {
        stopProbing();
        boolean _ = firewall.stop(STOP_MILLIS);
    }
}
