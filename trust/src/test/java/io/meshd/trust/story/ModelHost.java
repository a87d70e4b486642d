package io.meshd.trust.story;

import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** What the model keeps of a host's disk. A backup is a copy of it. */
final class ModelHost {
    /** The decisions that it must have, and those that it may have. */
    final BitSet sure = new BitSet();
    final BitSet maybe = new BitSet();
    /** What it had received before the theft. */
    final BitSet early = new BitSet();
    /** The hosts that its operator has untrusted, each with the decisions that it had then. */
    final Map<Integer, BitSet> untrusted = new HashMap<>();
    /** The hosts that its operator trusts, whatever the mesh says. */
    final Set<Integer> own = new HashSet<>();
    final Map<Integer, String> names = new HashMap<>();
    /** Its open invitations by guest, each with the decisions that it had then. */
    final Map<Integer, Invited> invitations = new HashMap<>();
    int key;
    /** 0 for the present one. */
    int version;
    int inviter = -1;
    boolean isGuest;

    record Invited(BitSet saw, int expiry, boolean isForMesh) {}

    ModelHost(int key) {
        this.key = key;
    }

    ModelHost copy() {
        ModelHost copy = new ModelHost(key);
        copy.sure.or(sure);
        copy.maybe.or(maybe);
        copy.early.or(early);
        copy.untrusted.putAll(untrusted);
        copy.own.addAll(own);
        copy.names.putAll(names);
        copy.invitations.putAll(invitations);
        copy.version = version;
        copy.inviter = inviter;
        copy.isGuest = isGuest;
        return copy;
    }
}
