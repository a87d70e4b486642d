package io.meshd.daemon.office;

import io.meshd.control.PolicyChangeReport;
import io.meshd.control.PolicyRequest;
import io.meshd.control.policy.AccessReport;
import io.meshd.control.policy.PolicyReport;
import io.meshd.trust.model.DecisionRefused;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The machines of an {@link OfficeStory}: simulated ones, or real daemons. Only hq runs at first. */
public interface OfficeHosts {
    /** Something that happens to a machine, or is typed about it. */
    enum Occurrence {
        INVITE,
        /** {@code invite --replace}. */
        REPLACE,
        /** A new machine uses the last invitation for its name. */
        JOIN,
        /** Makes a reusable invitation with the group ci. */
        INVITE_FLEET,
        JOIN_FLEET,
        ADD_DEVICE,
        MAKE_ADMINISTRATOR,
        /** Its trust ends in a moment. */
        EXPIRE,
        EXTEND,
        CLAIM_LAN,
        UNCLAIM_LAN,
        CUT_OFF,
        RECONNECT,
        BACK_UP,
        RESTORE,
        FILL_DISK,
        /** The daemon starts again, and then the disk gets room. */
        RESTART,
        STEAL,
        /** {@code untrust --since} the theft. */
        END_THEFT,
        /** {@code untrust} without a time. */
        END_UNDATED_THEFT,
        /** The machine stops without a word. */
        LOSE,
        /** A lost machine starts again. */
        RETURN,
        TAKE_OVER,
        /** {@code admin takeover --update}. */
        UPDATE_TAKEOVER,
        /** {@code join} with the invitation of the takeover. */
        MOVE
    }

    void play(Occurrence event, String machine) throws DecisionRefused;

    void untrust(String administrator, String member) throws DecisionRefused;

    /** Makes a change of the policy; for a file, the words are its name and its text. */
    PolicyChangeReport change(String administrator, PolicyRequest.Action action, List<String> words)
            throws DecisionRefused;

    PolicyReport show(String administrator) throws DecisionRefused;

    /** What hq says about all ports. */
    AccessReport why(String from, String to) throws DecisionRefused;

    List<String> warnings(String host);

    /** Waits until hosts that reach each other have the same decisions. */
    void settle();

    /** Asserts that packets from one place to others pass on these of the {@link OfficeModel#PORTS}, and on no others. */
    void assertOpen(String from, Map<String, Set<String>> ports);

    /** Empty unless the hosts serve the {@link OfficeModel#SITES}. */
    default Optional<OfficeSites> sites() {
        return Optional.empty();
    }
}
