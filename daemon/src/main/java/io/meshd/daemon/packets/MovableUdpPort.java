package io.meshd.daemon.packets;

import io.meshd.netio.UdpPort;
import io.meshd.netio.UdpSettings;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The main UDP port, which a reload may move to another number while packets flow.
 *
 * <p>The new port is open before the old one is closed. For a while both receive, and each packet is sent from both,
 * from the new one first. A peer accepts the first copy and so learns the new port. A peer behind a NAT or firewall
 * that lets only the old port in continues to receive from that, until it has sent something to the new one itself. The
 * replay window of each session drops the second copy. Thread-safe.
 */
public final class MovableUdpPort implements AutoCloseable {
    /** Several times as long as a peer needs to try the new port once it has learned of it. */
    private static final long BOTH_MILLIS = 5_000;

    private final EventLoopGroup group;
    private final int mark;
    private volatile Ports ports;
    private Consumer<UdpPort> reader = _ -> {};
    private boolean closed;

    /**
     * The open ports; replaced by another object whenever they change.
     *
     * @param port   where peers are told to send to
     * @param former the previous port, to which some peers still send; null once all have had enough time
     */
    public record Ports(UdpPort port, @Nullable UdpPort former) {}

    private MovableUdpPort(EventLoopGroup group, int mark, UdpPort port) {
        this.group = group;
        this.mark = mark;
        this.ports = new Ports(port, null);
    }

    /** Opens the port with this number; 0 picks a free one. {@code mark} is the firewall mark of all that is sent. */
    public static MovableUdpPort open(int number, int mark, EventLoopGroup group) throws IOException {
        return new MovableUdpPort(group, mark, open(group, mark, number));
    }

    private static UdpPort open(EventLoopGroup group, int mark, int number) throws IOException {
        return UdpPort.open(UdpSettings.onPort(number).withMark(mark), group);
    }

    /** The number that peers are told. */
    int number() {
        return ports.port.port();
    }

    public Ports ports() {
        return ports;
    }

    /** Whether this is the number of the former port, which is still open. */
    public boolean isFormer(int number) {
        UdpPort former = ports.former;
        return former != null && former.port() == number;
    }

    /** Sets the reader for the present port and for every port that is opened later. */
    synchronized void readBy(Consumer<UdpPort> newReader) {
        reader = newReader;
        newReader.accept(ports.port);
    }

    /**
     * Moves to another port number. The present port is closed when peers have had time to learn the new one. If the
     * new number is that of the former port and this is still open, it is used again.
     *
     * @throws IOException if that port cannot be opened; nothing has changed then
     */
    synchronized void moveTo(int number) throws IOException {
        if (closed) {
            throw new ClosedChannelException();
        }
        Ports before = ports;
        UdpPort former = before.former;
        UdpPort port;
        if (former != null && former.port() == number) {
            port = former;
        } else {
            port = open(group, mark, number);
            reader.accept(port);
            if (former != null) {
                former.close();
            }
        }
        Ports now = new Ports(port, before.port);
        ports = now;
        var _ = group.next().schedule(() -> retire(now), BOTH_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Closes the former port, unless the port has moved again since. */
    @SuppressWarnings("ReferenceEquality")
    private synchronized void retire(Ports then) {
        if (ports == then && then.former != null) {
            ports = new Ports(then.port, null);
            then.former.close();
        }
    }

    /**
     * A sender for the calling thread's use.
     *
     * @param patienceMillis how long a send waits when the send buffer is full; 0 drops at once
     */
    public PortSender newSender(int patienceMillis) {
        return new PortSender(this, patienceMillis);
    }

    /** Ends the readers and frees the port. */
    @Override
    public synchronized void close() {
        closed = true;
        Ports now = ports;
        now.port.close();
        if (now.former != null) {
            now.former.close();
        }
    }
}
