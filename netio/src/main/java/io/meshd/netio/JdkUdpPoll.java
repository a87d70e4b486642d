package io.meshd.netio;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Waits with a selector of the JDK. */
final class JdkUdpPoll implements UdpPoll {
    private final Selector selector;

    JdkUdpPoll() throws IOException {
        selector = Selector.open();
    }

    @Override
    public List<UdpSocket> await(List<UdpSocket> sockets, int timeoutMillis) throws IOException {
        List<UdpSocket> ready = new ArrayList<>();
        Consumer<SelectionKey> note = key -> ready.add((UdpSocket) key.attachment());
        try {
            for (UdpSocket socket : sockets) {
                ((JdkUdpSocket) socket).register(selector);
            }
            int _ = timeoutMillis == 0 ? selector.selectNow(note) : selector.select(note, Math.max(0, timeoutMillis));
            // A closed socket keeps its port while a selector has its key, and this wait may be the last one.
            selector.keys().forEach(SelectionKey::cancel);
            selector.selectNow();
        } catch (ClosedSelectorException e) {
            throw (IOException) new ClosedChannelException().initCause(e);
        }
        return ready;
    }

    @Override
    public void wakeup() {
        selector.wakeup();
    }

    @Override
    public void close() {
        try {
            selector.close();
        } catch (IOException _) {
            // Nothing was written.
        }
    }
}
