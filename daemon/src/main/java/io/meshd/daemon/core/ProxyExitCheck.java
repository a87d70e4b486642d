package io.meshd.daemon.core;

import io.meshd.config.Config;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustedPeer;
import io.meshd.protocol.Warning;
import io.meshd.protocol.status.WarningCode;
import io.meshd.trust.TrustMap;
import java.util.List;

/** Warns a host in user space whose exit node is gone. On other hosts, the keeper of the default routes does that. */
final class ProxyExitCheck {
    private ProxyExitCheck() {}

    static List<Warning> warnings(Config config, Trust trust, TrustMap map) {
        PublicKey exit = trust.self().exit();
        if (!config.tun().mode().hasProxy() || exit == null || trust.peer(exit.tunnelKey()) != null) {
            return List.of();
        }
        PublicKey next = map.successors().get(exit);
        TrustedPeer successor = next == null ? null : trust.peer(next.tunnelKey());
        return List.of(Warning.of(WarningCode.EXIT_NODE, "the proxy does not reach the internet, because the exit node "
                + (successor == null
                        ? "is no longer trusted: choose another one with `meshd exit`"
                        : "was replaced by a new machine: to use that one, run `meshd exit " + successor.name()
                                + "`")));
    }
}
