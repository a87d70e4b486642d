package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.IpAddress;

/** Lets tests in other packages ask what the reverse proxy asks for each request. */
public final class ProxyCheck {
    private ProxyCheck() {}

    public static boolean allows(Snapshot host, IpAddress caller, String name) {
        return Callers.of(host).allows(caller, HttpsSite.parse(name + "=3000").orThrow());
    }
}
