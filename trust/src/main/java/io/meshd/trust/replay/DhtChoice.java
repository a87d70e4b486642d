package io.meshd.trust.replay;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Change;
import java.util.List;

/**
 * What the administrators have decided about the DHT.
 *
 * @param turnedOff how often they have turned it off
 * @param seniority the members in the order of their first admissions
 */
public record DhtChoice(boolean isOn, int turnedOff, List<PublicKey> seniority) {

    public static final DhtChoice NONE = new DhtChoice(false, 0, List.of());

    public DhtChoice {
        seniority = List.copyOf(seniority);
    }

    /** The DHT is on if somebody has turned it on who knew of all decisions to turn it off. */
    public static DhtChoice of(Replay replay) {
        MeshSwitch decided = MeshSwitch.of(replay, new Change.UseDht(true), new Change.UseDht(false));
        return new DhtChoice(decided.isTurnedOn(), decided.turnedOff(),
                replay.roster().hosts().stream().filter(Roster.Host::isIn).map(Roster.Host::key).toList());
    }
}
