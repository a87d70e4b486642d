package io.meshd.daemon.lab;

import static io.meshd.daemon.lab.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.testing.Needs;
import java.time.Duration;

/** A public STUN server with two addresses (RFC 5780): coturn on its own host. */
@Needs("turnserver")
public final class Coturn {
    private static final int PORT = 3478;

    private final LabHost host;
    private final String otherAddress;

    private Coturn(LabHost host, String otherAddress) {
        this.host = host;
        this.otherAddress = otherAddress;
    }

    /** Starts the server, and waits until it listens. */
    public static Coturn on(LabHost host) {
        String other = host.secondAddress();
        host.start("turnserver.log", "turnserver", "-n", "--stun-only", "--no-cli", "--no-tls", "--no-dtls",
                "--listening-ip", host.address(), "--listening-ip", other, "--listening-port", Integer.toString(PORT),
                "--alt-listening-port", Integer.toString(PORT + 1), "--log-file", "stdout", "--pidfile",
                host.home().resolve("turnserver.pid").toString(), "--userdb",
                host.home().resolve("turnserver.db").toString());
        String last = other + ":" + (PORT + 1);
        await(Duration.ofSeconds(10), () -> host.log("turnserver.log"),
                () -> assertThat(host.run("ss", "-uln").out()).contains(last));
        return new Coturn(host, other);
    }

    /** Its first address, with port. */
    public String place() {
        return host.address() + ":" + PORT;
    }

    /** Its second address, with port. */
    public String otherPlace() {
        return otherAddress + ":" + PORT;
    }
}
