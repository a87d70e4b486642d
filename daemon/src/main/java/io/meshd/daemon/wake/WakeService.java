package io.meshd.daemon.wake;

import io.meshd.control.ControlException;
import io.meshd.control.services.WakeReport;
import io.meshd.daemon.core.DaemonContext;
import io.meshd.daemon.core.Part;
import io.meshd.daemon.core.PartThread;
import io.meshd.daemon.core.PeerLookup;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.PublicKey;
import io.meshd.nat.mapping.Gateway;
import io.meshd.netio.host.WakeOnLan;
import io.meshd.netio.netlink.HostAddress;
import io.meshd.node.NeighbourView;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Warning;
import io.meshd.protocol.services.WakeTarget;
import io.meshd.protocol.status.WarningCode;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tells the members how to wake this host, and wakes others. Thread-safe: its own thread does the work. */
public final class WakeService implements Part {
    private final DaemonContext context;
    private final Supplier<Snapshot> snapshot;
    private final PartThread thread;
    private final WakeLinks links = new WakeLinks();
    private final Waker waker;
    private @Nullable Warning unarmed;

    public WakeService(DaemonContext context, Supplier<Snapshot> snapshot) {
        this.context = context;
        this.snapshot = snapshot;
        this.thread = new PartThread("meshd-wake", "waking was handled", context.faults());
        this.waker = new Waker(snapshot, context.node(), links, context.log());
    }

    @Override
    public void configure(Snapshot now) {
        thread.later(links, this::advertise);
    }

    /** A busy thread is no reason to fail a reload. */
    @Override
    public void awaitReload() throws InterruptedException {
        CountDownLatch done = new CountDownLatch(1);
        thread.later(done, done::countDown);
        boolean _ = done.await(1, TimeUnit.SECONDS);
    }

    /** The kernel does not tell when an interface is set to wake. */
    @Override
    public void tick(boolean retries) {
        if (retries) {
            thread.later(links, this::advertise);
        }
    }

    @Override
    public void attached(List<HostAddress> addresses, List<Gateway> routers) {
        thread.later(new Object(), () -> {
            links.attached(addresses, routers);
            advertise();
        });
    }

    private void advertise() {
        WakeLinks.Way way = context.isEmbedded() ? null : links.own(snapshot.get().config().services().wake());
        WakeTarget own = way == null ? null : way.target();
        Warning problem = way != null && way.target().isByConnection() && way.target().isUnarmed()
                ? Warning.about(WarningCode.WAKE, Warning.WAKE_UNARMED, advice(way.card()))
                : null;
        context.log().exchange(unarmed, problem);
        unarmed = problem;
        context.node().host(host -> host.withServices(host.services().withWake(own)));
    }

    private static String advice(WakeOnLan.Card card) {
        return "the network card " + card.name() + " is not set to wake this host: "
                + (card.arming() == WakeOnLan.Arming.OFF
                        ? WakeReport.ARMING.replace("INTERFACE", card.name())
                        : "its driver offers no Wake-on-LAN. Turn that on in the firmware, or use another card");
    }

    public void received(PublicKey peer, Frame.WakeAsked asked) {
        thread.later(List.of(peer, asked), () -> waker.answer(peer, asked));
    }

    public void received(PublicKey peer, Frame.WakeTold told) {
        thread.later(List.of(peer, told), () -> waker.take(peer, told));
    }

    /** A connection of this host waits for a peer that is offline. */
    public void called(Frame.WakeAsked connection) {
        thread.later(connection, () -> {
            if (!waker.called(context.bootClock().bootNanos(), connection)) {
                context.node().offer((node, now) -> node.notWoken(now, connection));
            }
        });
    }

    public WakeReport wake(String typed) throws ControlException, InterruptedException {
        PeerLookup lookup = new PeerLookup(snapshot, context.node());
        NeighbourView peer = lookup.find(context.node().peers(), lookup.resolved(typed));
        PublicKey sleeper = peer == null ? null : peer.grant().key();
        if (sleeper == null) {
            throw lookup.noPeer(typed);
        }
        return thread.ask(() -> waker.wake(context.bootClock().bootNanos(), sleeper));
    }

    @Override
    public void close() {
        thread.close();
    }
}
