package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import java.util.Set;
import java.util.stream.Collectors;

/** Tells which members the administrators let relay as a last resort. */
public final class FallbackRelays {
    private FallbackRelays() {}

    public static boolean areOn(Replay replay) {
        MeshSwitch decided = MeshSwitch.of(replay, new Change.UseFallbackRelays(true),
                new Change.UseFallbackRelays(false));
        return decided.turnedOff() == 0 || decided.isTurnedOn();
    }

    /** All members, except guests with an expiry and hosts that only an administrator's hand-written file admits. */
    public static Set<PublicKey> of(Replay replay) {
        return !areOn(replay)
                ? Set.of()
                : replay.roster().hosts().stream()
                        .filter(host -> host.isIn() && host.admitted().expires() == null && !host.forInvited())
                        .map(Roster.Host::key).collect(Collectors.toUnmodifiableSet());
    }
}
