package io.meshd.node.core;

import io.meshd.nat.search.LocalSockets;
import io.meshd.node.NodeEnvironment;
import java.net.InetSocketAddress;

/** Opens and closes the extra local sockets of this node through its environment. Node thread. */
record ExtraSocketNumbers(NodeEnvironment environment) implements LocalSockets {
    @Override
    public void open(int number) {
        environment.openSocket(number);
    }

    @Override
    public void open(int number, int port) {
        environment.openSocket(number, port);
    }

    @Override
    public void openNat(int number, InetSocketAddress towards, int routers) {
        environment.openNat(number, towards, routers);
    }

    @Override
    public void close(int number) {
        environment.closeSocket(number);
    }
}
