package io.meshd.daemon.proxy;

import io.meshd.config.ports.ProxyPassword;
import io.meshd.identity.HostPort;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Answers CONNECT of SOCKS5 (RFC 1928), with a password where needed (RFC 1929). */
final class SocksRequest {

    static final byte VERSION = 5;

    private static final byte NO_AUTHENTICATION = 0;
    private static final byte PASSWORD = 2;
    private static final byte NO_METHOD = -1;
    private static final byte CONNECT = 1;
    private static final byte IPV4 = 1;
    private static final byte NAME = 3;
    private static final byte IPV6 = 4;
    private static final byte SUCCEEDED = 0;
    private static final byte HOST_UNREACHABLE = 4;
    private static final byte REFUSED = 5;
    private static final byte UNKNOWN_COMMAND = 7;
    private static final byte UNKNOWN_ADDRESS_TYPE = 8;

    private final DataInputStream in;
    private final OutputStream out;

    /** The first byte has been read. */
    SocksRequest(Socket client) throws IOException {
        this.in = new DataInputStream(client.getInputStream());
        this.out = client.getOutputStream();
    }

    /** {@code password} is null for a client that needs none. */
    Splicer.@Nullable Target answer(@Nullable ProxyPassword password, Dialer dialer) throws IOException {
        if (!authenticate(password) || in.readByte() != VERSION) {
            return null;
        }
        byte command = in.readByte();
        in.skipNBytes(1);
        String host = switch (in.readByte()) {
            case IPV4 -> InetAddress.getByAddress(in.readNBytes(4)).getHostAddress();
            case IPV6 -> InetAddress.getByAddress(in.readNBytes(16)).getHostAddress();
            case NAME -> new String(counted(), StandardCharsets.US_ASCII);
            default -> null;
        };
        if (host == null) {
            out.write(reply(UNKNOWN_ADDRESS_TYPE));
            return null;
        }
        HostPort target = HostPort.parse((host.contains(":") ? "[" + host + "]" : host) + ":" + in.readUnsignedShort())
                .orNull();
        if (command != CONNECT || target == null) {
            out.write(reply(command == CONNECT ? HOST_UNREACHABLE : UNKNOWN_COMMAND));
            return null;
        }
        try {
            return new Splicer.Target(dialer.tunnel(target), Splicer.Opening.none(),
                    (_, client) -> client.write(reply(SUCCEEDED)));
        } catch (IOException e) {
            out.write(reply(e instanceof ConnectException ? REFUSED : HOST_UNREACHABLE));
            return null;
        }
    }

    private boolean authenticate(@Nullable ProxyPassword password) throws IOException {
        byte method = NO_METHOD;
        for (byte offered : counted()) {
            if ((offered == NO_AUTHENTICATION && password == null) || (offered == PASSWORD && method == NO_METHOD)) {
                method = offered;
            }
        }
        out.write(new byte[]{VERSION, method});
        if (method != PASSWORD) {
            return method == NO_AUTHENTICATION;
        }
        // The version of this exchange, and the user.
        in.skipNBytes(1);
        in.skipNBytes(in.readUnsignedByte());
        byte[] shown = counted();
        boolean isRight = password == null || password.matches(shown);
        out.write(new byte[]{1, (byte) (isRight ? 0 : 1)});
        return isRight;
    }

    private byte[] counted() throws IOException {
        return in.readNBytes(in.readUnsignedByte());
    }

    private static byte[] reply(byte code) {
        return new byte[]{VERSION, code, 0, IPV4, 0, 0, 0, 0, 0, 0};
    }
}
