package io.meshd.daemon.core;

import io.meshd.control.ControlException;
import io.meshd.identity.PublicKey;
import io.meshd.node.HostState;
import io.meshd.node.NeighbourView;
import io.meshd.node.NodePlan;
import io.meshd.node.PeerGrant;
import io.meshd.node.core.MeshNode;
import io.meshd.node.state.Admissions;
import io.meshd.node.state.NodeState;
import io.meshd.node.state.SharedDecisions;
import io.meshd.protocol.Capability;
import io.meshd.protocol.Frame;
import io.meshd.protocol.MemberState;
import io.meshd.protocol.NodeRecord;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The handle by which parts reach the node. It keeps the latest plan and state for a node that replaces a failed one.
 *
 * <p>Changes are never refused. They take effect in their order, before all other work of the node thread, which also
 * runs the functions that are passed here. Any thread may call, but the node thread must not wait for an answer.
 */
public final class NodeLink {
    public static final long PATIENCE_MILLIS = 3_000;

    private final Inbox inbox;
    private volatile @Nullable Supplier<NodePlan> plan;
    /** Used only by the node thread. */
    private NodeState state = NodeState.NONE;

    public NodeLink(Inbox inbox) {
        this.inbox = inbox;
    }

    /** Sets the operator's settings. They are computed when a node takes them, so that they omit all that is revoked. */
    public void plan(Supplier<NodePlan> newer) {
        plan = newer;
        inbox.change((node, now) -> node.apply(now, newer.get()));
    }

    /** Takes grants away at once, before the next plan is ready. */
    public void revoke(UnaryOperator<List<PeerGrant>> left) {
        inbox.change((node, now) -> node.apply(now, node.plan().withGrants(left.apply(node.plan().grants()))));
    }

    public void host(UnaryOperator<HostState> change) {
        update(all -> all.withHost(change));
    }

    public void admissions(UnaryOperator<Admissions> change) {
        update(all -> all.withAdmissions(change));
    }

    public void decisions(UnaryOperator<SharedDecisions> change) {
        update(all -> all.withDecisions(change));
    }

    private void update(UnaryOperator<NodeState> change) {
        inbox.change((node, now) -> {
            state = change.apply(node.state());
            node.follow(now, state);
        });
    }

    /** Runs a task as soon as the node has all earlier changes. */
    public void afterChanges(NodeTask task) {
        inbox.change(task);
    }

    /** Has a node made with the latest plan, starts it, and gives it the latest state. Node thread. */
    public MeshNode replace(Function<NodePlan, MeshNode> maker, LongSupplier clockNanos) {
        MeshNode next = maker.apply(Objects.requireNonNull(plan).get());
        try {
            next.start(clockNanos.getAsLong());
            next.follow(clockNanos.getAsLong(), state);
        } catch (RuntimeException | Error e) {
            next.shutdown();
            throw e;
        }
        return next;
    }

    /** Runs a task unless the node is too busy, for what may get lost like a packet. */
    public void offer(NodeTask task) {
        boolean _ = inbox.offer(task);
    }

    /** Sends a frame, which may get lost. */
    public void tell(PublicKey peer, Frame.ForHost frame) {
        offer((node, now) -> node.tell(now, peer, frame));
    }

    /** Runs a task, and waits for its end. */
    public void run(NodeTask task) throws ControlException, InterruptedException {
        boolean _ = ask((node, now) -> {
            task.run(node, now);
            return true;
        });
    }

    public <T> T ask(BiFunction<MeshNode, Long, T> question) throws ControlException, InterruptedException {
        return ask(question, PATIENCE_MILLIS);
    }

    /** Throws {@link #late} if the node is too busy. */
    public <T> T ask(BiFunction<MeshNode, Long, T> question, long patienceMillis)
            throws ControlException, InterruptedException {
        CompletableFuture<T> answer = new CompletableFuture<>();
        boolean isAdded = inbox.offer((node, now) -> {
            try {
                answer.complete(question.apply(node, now));
            } catch (RuntimeException | Error e) {
                answer.completeExceptionally(e);
                throw e;
            }
        });
        if (!isAdded) {
            throw late();
        }
        try {
            return answer.get(patienceMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            throw late();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the daemon failed", e.getCause());
        }
    }

    public static ControlException late() {
        return new ControlException(ControlException.Code.TIMEOUT, "the daemon did not answer in time: try again");
    }

    /** The peers as they are now; none if the node is too busy to tell. */
    public Collection<NeighbourView> peers() {
        try {
            return ask(MeshNode::neighbours);
        } catch (ControlException _) {
            return List.of();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return List.of();
        }
    }

    /** The records of the peers that are online and answer the frames of {@link #tell}. */
    public List<NodeRecord> helpers() {
        return peers().stream().filter(peer -> peer.state() == MemberState.ALIVE || peer.state() == MemberState.SUSPECT)
                .flatMap(peer -> Stream.ofNullable(peer.record()))
                .filter(record -> (record.capabilities() & Capability.SERVICES) != 0).toList();
    }
}
