package io.meshd.operator.cli.userspace;

import io.meshd.config.UserspaceConfig;
import io.meshd.config.ports.ProxyPassword;
import io.meshd.identity.HostPort;
import io.meshd.identity.Parsed;
import io.meshd.netio.HttpHead;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.control.ControlException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Connects standard input and output to a port, through the daemon's proxy. */
final class ConnectCommand implements Command {

    private static final int PIECE_BYTES = 64 << 10;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("connect", "Connect input and output to a port, in user space.")
                .taking("PEER PORT", 2, 2)
                .saying("PEER can be any name or address that the proxy reaches. The command ends when the other side",
                        "has closed and the input is sent; on a terminal it does not wait for the input.",
                        "For ssh, write into ~/.ssh/config: ProxyCommand meshd connect %h %p")
                .example("meshd connect beta 22", "talk to the ssh server of beta")
                .example("meshd connect 192.168.1.9 9100", "send standard input to a printer behind a gateway");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException, InterruptedException {
        String host = invocation.peer();
        HostPort target = switch (HostPort.parse((host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host)
                + ":" + invocation.argument(1))) {
            case Parsed.Valid(HostPort valid) -> valid;
            case Parsed.Invalid<HostPort> invalid -> throw invocation.usage(invalid.message());
        };
        try (Socket socket = new Socket(UserspaceConfig.LOOPBACK, ProxyCommand.port(invocation))) {
            socket.setTcpNoDelay(true);
            String credentials = Base64.getEncoder().encodeToString(
                    ProxyPassword.read(invocation.home()).credentials().getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().write(new HttpHead("CONNECT " + target + " HTTP/1.1",
                    List.of("Proxy-Authorization: Basic " + credentials)).bytes());
            InputStream in = new BufferedInputStream(socket.getInputStream());
            if (!HttpHead.read(in).word(1).equals("200")) {
                throw CommandException.failed(new String(in.readNBytes(PIECE_BYTES), StandardCharsets.UTF_8).strip());
            }
            FutureTask<Boolean> sending = new FutureTask<>(() -> send(invocation.environment().in(), socket));
            Thread.ofPlatform().daemon().start(sending);
            byte[] piece = new byte[PIECE_BYTES];
            for (int count; invocation.hasReader() && (count = in.read(piece)) >= 0;) {
                invocation.out().write(piece, 0, count);
            }
            if (invocation.hasReader() && !invocation.environment().isInteractive()) {
                // The other side may still read. ssh ends its input when it sees this end.
                invocation.out().close();
                boolean _ = sending.get();
            }
        } catch (SocketException e) {
            throw broken(target, e);
        } catch (ExecutionException e) {
            throw broken(target, Objects.requireNonNull(e.getCause()));
        }
        return ExitStatus.DONE;
    }

    private static CommandException broken(HostPort target, Throwable cause) {
        return CommandException.failed("the connection to " + target + " broke: " + cause.getMessage());
    }

    private static boolean send(InputStream in, Socket socket) throws IOException {
        in.transferTo(socket.getOutputStream());
        socket.shutdownOutput();
        return true;
    }
}
