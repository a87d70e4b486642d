package io.meshd.operator.cli.services;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.files.FileException;
import io.meshd.config.files.PidFile;
import io.meshd.config.ports.HttpsSite;
import io.meshd.config.ports.PortForward;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.StatusReport;
import io.meshd.identity.HostPort;
import io.meshd.identity.IpAddress;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.doctor.Processes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The checks of {@code meshd expose}. */
public final class Exposing {

    private static final int CONNECT_MILLIS = 200;

    private Exposing() {}

    /** Warns of what has changed since the ports were exposed. The daemon may not see the names of other programs. */
    public static void review(Invocation invocation, Config config)
            throws CommandException, ControlException, IOException {
        if (!config.services().https().isEmpty()) {
            SiteCommand.trials(invocation).forEach(site -> site.warnings().forEach(invocation::warn));
        }
        for (PortForward.Port port : ports(config)) {
            try {
                requireFree(invocation, config, port, "let it listen at other addresses, or expose another port");
            } catch (CommandException e) {
                invocation.warn(String.valueOf(e.getMessage()));
            }
        }
    }

    static List<PortForward.Port> ports(Config config) {
        return Stream.concat(config.userspace().expose().stream().map(PortForward::port),
                config.services().https().stream().flatMap(site -> site.ports().stream())).distinct().toList();
    }

    /** Fails unless this plain port can be exposed. */
    public static void check(Invocation invocation, Config config, PortForward given)
            throws CommandException, ConfigException, ControlException, IOException {
        for (HttpsSite site : config.services().https()) {
            if (given.port().number() == HttpsSite.HTTP_PORT && !site.has(HttpsSite.Option.REDIRECT)
                    && site.target().isTargetOf(given)) {
                invocation.note(
                        "to lead http:// to the site, run `" + site.with(HttpsSite.Option.REDIRECT).command() + "`");
            }
        }
        CertifiedNames.requirePossible(config.services().https(), List.of(), List.of(given));
        requireUnshared(invocation, given.target().toString(),
                other -> other.services().https().stream().anyMatch(site -> site.target().isTargetOf(given)));
        requireService(config, given);
        if (!given.isLocal()) {
            invocation
                    .note(given.target().host() + " takes each caller for this host, and gives it this host's rights");
        }
        requireFree(invocation, config, given.port(),
                "peers reach that program already. For another service, choose another PORT");
    }

    static void requireService(Config config, PortForward given) throws CommandException {
        IpAddress address = given.target().address();
        // Servers and `docker ps` print the address at which they listen.
        if (address != null && address.toInetAddress().isAnyLocalAddress()) {
            throw CommandException
                    .failed(address + " is no address to connect to: use localhost:" + given.target().port());
        }
        if (config.tun().mode().hasProxy() && !given.port().isUdp() && given.isLocal()
                && given.target().port() == config.userspace().proxyPort()) {
            throw CommandException
                    .failed(given.target().port() + " is the port of this host's proxy: choose another one");
        }
    }

    /** The members of another mesh could give themselves any name at a service that trusts the headers. */
    static void requireUnshared(Invocation invocation, String target, Predicate<Config> exposesIt)
            throws CommandException, ConfigException, IOException {
        for (Config other : CertifiedNames.otherNetworks(invocation)) {
            if (exposesIt.test(other)) {
                throw CommandException
                        .failed(other.file() + " exposes " + target + " to another mesh, so the members of "
                                + "one could forge names of the other there: remove that first");
            }
        }
    }

    static void requireFree(Invocation invocation, Config config, PortForward.Port port, String advice)
            throws CommandException, ControlException, IOException {

        if (!config.tun().mode().hasAddresses()) {
            throw CommandException
                    .failed("this host has no interface and is not in user space, so no connection reaches it");
        }
        boolean isOwn = ports(config).contains(port);
        String holder = holder(invocation, config, port);
        boolean isDaemon = holder != null && (holder.isEmpty()
                || PidFile.runningPid(invocation.home()).stream()
                        .anyMatch(pid -> holder.endsWith("(pid " + pid + ")")));
        if (holder != null && !(isOwn && isDaemon)) {
            HostPort at = config.relay().listenTcp();
            boolean isRelay = !port.isUdp() && at != null
                    && at.port() == port.number();
            throw CommandException.failed(port + " of this host's mesh addresses is taken by "
                    + (isRelay
                            ? "relay.listen_tcp"
                            : holder.isEmpty() ? "another program" : isDaemon ? "meshd itself" : holder)
                    + ": " + advice);
        }
        if (holder == null && !isOwn && !port.isUdp() && !config.tun().mode().hasProxy()
                && addresses(invocation).stream().anyMatch(address -> answers(address, port.number()))) {
            invocation.warn("a firewall rule redirects " + port
                    + " of this host's mesh addresses, as for a port that Docker or "
                    + "Kubernetes publishes. Peers will reach that instead: choose another port");
        }
    }

    private static boolean answers(String withLength, int port) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(InetAddress.ofLiteral(withLength.replaceFirst("/.*", "")), port),
                    CONNECT_MILLIS);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /** See {@link Processes#listener}. */
    private static @Nullable String holder(Invocation invocation, Config config, PortForward.Port port)
            throws CommandException, ControlException, IOException {
        List<String> own = addresses(invocation);
        return config.tun().mode().hasProxy()
                ? null
                : Processes.listener(port.isUdp(), port.number(),
                        at -> at.toInetAddress().isAnyLocalAddress()
                                || own.stream().anyMatch(one -> one.startsWith(at + "/")));
    }

    private static List<String> addresses(Invocation invocation)
            throws CommandException, ControlException, IOException {
        try {
            return invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).node().addresses();
        } catch (NotRunningException | FileException _) {
            // No daemon runs, or this user may not ask it.
            return List.of();
        }
    }
}
