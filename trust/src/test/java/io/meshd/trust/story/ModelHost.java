package io.meshd.trust.story;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/** What the model keeps of a host's disk. A backup is a copy of it. */
final class ModelHost {
    /** The decisions that it must have, those that it may have, and those that it had before the theft. */
    final BitSet sure = new BitSet();
    final BitSet maybe = new BitSet();
    final BitSet early = new BitSet();
    /** The hosts that its operator has untrusted, each with what it knew then. */
    final Map<Integer, ModelMesh.Decided> untrusted = new HashMap<>();
    /** The hosts that its operator trusts, whatever the mesh says. */
    final BitSet own = new BitSet();
    final Map<Integer, Integer> names = new HashMap<>();
    /** Its open invitations by guest, as the admissions that they ask for. */
    final Map<Integer, ModelMesh.Decided> invitations = new HashMap<>();
    int key;
    int inviter = -1;

    ModelHost(int key) {
        this.key = key;
    }

    ModelHost copy() {
        ModelHost copy = new ModelHost(key);
        copy.inviter = inviter;
        copy.sure.or(sure);
        copy.maybe.or(maybe);
        copy.early.or(early);
        copy.untrusted.putAll(untrusted);
        copy.own.or(own);
        copy.names.putAll(names);
        copy.invitations.putAll(invitations);
        return copy;
    }
}
