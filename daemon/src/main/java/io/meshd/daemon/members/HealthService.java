package io.meshd.daemon.members;

import io.meshd.control.ControlException;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.PartThread;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Health;
import io.meshd.protocol.Warning;
import io.meshd.protocol.time.Deadlines;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tells administrators how this host is, and on an administrator asks the members. Thread-safe. */
public final class HealthService implements Part {

    /** Returns the warnings of {@code status}. */
    public interface Warnings {
        List<Warning> present() throws ControlException, InterruptedException;
    }

    private final DaemonContext context;
    private final Supplier<Snapshot> snapshot;
    private final Supplier<Set<PublicKey>> administrators;
    private final Warnings warnings;
    private final OwnHealth own;
    private final PartThread thread;

    /** The rounds that wait for answers, by their ids: one for each command. Guards itself and them. */
    private final Map<Integer, HealthPoll> polls = new HashMap<>();
    /** Used only by {@link #thread}. */
    private @Nullable Told last;

    private record Told(PublicKey peer, Frame.HealthTold frame) {}

    public HealthService(DaemonContext context, Supplier<Snapshot> snapshot, Supplier<Set<PublicKey>> administrators,
            Warnings warnings) {
        this.context = context;
        this.snapshot = snapshot;
        this.administrators = administrators;
        this.warnings = warnings;
        this.own = new OwnHealth(context);
        this.thread = new PartThread("meshd-health", "the health of this host was told", context.faults());
    }

    /** Node thread. */
    public void received(PublicKey peer, Frame.HealthAsked asked) {
        thread.later(List.of(peer, asked), () -> {
            try {
                // A slow host gets the same question again before it has answered.
                if (last == null || !last.peer.equals(peer) || last.frame.id() != asked.id()) {
                    last = new Told(peer, new Frame.HealthTold(asked.id(), answerTo(peer)));
                }
                context.node().tell(peer, last.frame);
            } catch (ControlException _) {
                // The node is too busy, and the administrator asks again.
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        });
    }

    private Health answerTo(PublicKey peer) throws ControlException, InterruptedException {
        if (!administrators.get().contains(peer)) {
            return Health.untold(Health.Outcome.REFUSED);
        }
        return snapshot.get().config().services().tellsHealth() ? find() : Health.untold(Health.Outcome.TURNED_OFF);
    }

    private Health find() throws ControlException, InterruptedException {
        return own.find(snapshot.get(), warnings.present(), context.node().peers());
    }

    /** Node thread. */
    public void received(PublicKey peer, Frame.HealthTold told) {
        synchronized (polls) {
            HealthPoll poll = polls.get(told.id());
            if (poll != null) {
                poll.answered(peer, told.id(), told.health(), context.clock().instant().getEpochSecond());
                polls.notifyAll();
            }
        }
    }

    /** Asks these members, and returns the answers that come in time, with that of this host. */
    Map<PublicKey, HealthPoll.Answer> ask(List<PublicKey> members) throws ControlException, InterruptedException {
        Health here = thread.ask(() -> {
            try {
                return find();
            } catch (ControlException _) {
                return Health.untold(Health.Outcome.REFUSED);
            }
        });
        HealthPoll poll = new HealthPoll(context.bootClock().bootNanos(), ThreadLocalRandom.current().nextInt(),
                members);
        Map<PublicKey, HealthPoll.Answer> answers = new HashMap<>();
        if (here.outcome() == Health.Outcome.TOLD) {
            answers.put(snapshot.get().identity().publicKey(), new HealthPoll.Answer(here, 0));
        }
        synchronized (polls) {
            polls.put(poll.id, poll);
            try {
                run(poll);
            } finally {
                polls.remove(poll.id);
            }
            answers.putAll(poll.answers());
        }
        return answers;
    }

    private void run(HealthPoll poll) throws InterruptedException {
        while (poll.nextDeadlineNanos() != Deadlines.NEVER) {
            TimeUnit.NANOSECONDS.timedWait(polls, poll.nextDeadlineNanos() - context.bootClock().bootNanos());
            List<PublicKey> due = poll.due(context.bootClock().bootNanos());
            if (!due.isEmpty()) {
                context.node().offer((node, now) -> due.forEach(member -> {
                    // A command waits, so a missing session must not count as background work.
                    node.connect(now, member);
                    node.tell(now, member, new Frame.HealthAsked(poll.id));
                }));
            }
        }
    }

    @Override
    public void close() {
        thread.close();
    }
}
