package io.meshd.config;

import io.meshd.config.files.Home;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.PublicKey;
import io.meshd.identity.ServiceRules;
import io.meshd.identity.Trust;
import io.meshd.trust.ThisHost;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** Keeps the trust files of a home as a daemon does that has just started. */
final class KeptTrust {
    private final Identity identity = Identity.generate(new SplittableRandom(99));
    private final Trust.Self self = new Trust.Self(identity.publicKey(), List.of(), OverlayAddresses.DEFAULT);
    private final StoredTrust disk;
    private final TrustKeeper keeper;
    private Instant now = Instant.EPOCH;

    KeptTrust(Home home) throws IOException {
        TrustStore store = new TrustStore(home.trustDirectories(), List.of(), ServiceRules.ALL, self)
                .following(RenewedKeys.of(home));
        this.disk = new StoredTrust(home, store, () -> now);
        this.keeper = new TrustKeeper(identity, disk);
    }

    /** Looks at the files, and returns when the trust in each untrusted key ended. */
    Map<PublicKey, Instant> settle(Instant at) throws IOException {
        now = at;
        TrustKeeper.State _ = keeper.settle(new ThisHost(new Facts(self.key(), "alpha", List.of(), false, null),
                "default", "mesh", self, List::of, ServiceRules.ALL, Map.of(), Set.of(), Set.of()), at);
        return disk.ends();
    }
}
