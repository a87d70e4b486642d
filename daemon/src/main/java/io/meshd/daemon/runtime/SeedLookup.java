package io.meshd.daemon.runtime;

import io.meshd.daemon.core.Inbox;
import io.meshd.daemon.core.NodeTask;
import io.meshd.daemon.core.Part;
import io.meshd.netio.dns.HostResolver;
import io.meshd.node.core.MeshNode;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the names of seeds and STUN servers and the TXT records that list seeds, for as long as the daemon runs.
 *
 * <p>Called by the node thread each second; answers come back to it through the inbox.
 */
final class SeedLookup implements Part {
    private static final String TXT_PREFIX = "_meshd._udp.";

    private final HostResolver resolver;
    private final Inbox inbox;
    private final Set<String> underWay = ConcurrentHashMap.newKeySet();

    SeedLookup(HostResolver resolver, Inbox inbox) {
        this.resolver = resolver;
        this.inbox = inbox;
    }

    /** Starts the lookups that are due. Node thread. */
    @Override
    public void inspect(MeshNode node, long nowNanos) {
        for (String name : node.inspection().unresolvedNames()) {
            if (underWay.add(name)) {
                HostResolver.follow(resolver.addresses(name), (addresses, error) -> offer(name,
                        (owned, now) -> owned.resolved(now, name, addresses, errorText(name, error))));
            }
        }
        for (String domain : node.inspection().unresolvedDomains()) {
            String name = TXT_PREFIX + domain;
            if (underWay.add(name)) {
                HostResolver.follow(resolver.texts(name), (records, error) -> offer(name,
                        (owned, now) -> owned.domainResolved(now, domain, records, errorText(name, error))));
            }
        }
    }

    private static @Nullable String errorText(String name, @Nullable String error) {
        return error == null ? null : "cannot resolve " + name + ": " + error;
    }

    private void offer(String name, NodeTask answer) {
        boolean isAdded = inbox.offer((node, now) -> {
            underWay.remove(name);
            answer.run(node, now);
        });
        if (!isAdded) {
            // The node is too busy, and will ask for the name again.
            underWay.remove(name);
        }
    }

    @Override
    public void close() {
        resolver.close();
    }
}
