package io.meshd.trust.preview;

import io.meshd.identity.PublicKey;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Ports;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * How a command changes the access on this host.
 *
 * @param losses  the names of the hosts and devices that lose all access
 * @param limited the names of those that were outside the mesh's rules, and come under them
 */
public record AccessDifference(List<Gain> gains, List<String> losses, List<String> limited) {
    public static final AccessDifference NONE = new AccessDifference(List.of(), List.of(), List.of());

    /**
     * One thing that a host or device gains.
     *
     * @param name  that of the peer, or of a network behind it
     * @param what  in words
     * @param ports those that open; none for other gains
     */
    public record Gain(PublicKey peer, String name, String what, Ports ports) {

        private List<Object> topic() {
            return List.of(peer, name, what);
        }
    }

    public AccessDifference {
        gains = List.copyOf(gains);
        losses = losses.stream().sorted().toList();
        limited = limited.stream().sorted().toList();
    }

    /** The gains in words, one line for all peers that gain the same. No name is left out. */
    public List<String> lines() {
        Map<String, Set<String>> names = new LinkedHashMap<>();
        gains.forEach(gain -> names
                .computeIfAbsent(gain.what + (gain.ports.isEmpty() ? "" : " on " + gain.ports), _ -> new TreeSet<>())
                .add(gain.name));
        return names.entrySet().stream().map(one -> TrustText.join(one.getValue(), ", ") + ": " + one.getKey())
                .toList();
    }

    /** The gains that another difference does not include. */
    public AccessDifference beyond(AccessDifference other) {
        Map<List<Object>, Ports> included = new HashMap<>();
        other.gains.forEach(gain -> included.merge(gain.topic(), gain.ports, Ports::or));
        List<Gain> further = new ArrayList<>();
        for (Gain gain : gains) {
            Ports ports = included.get(gain.topic());
            if (ports == null) {
                further.add(gain);
            } else if (!ports.containsAll(gain.ports)) {
                further.add(new Gain(gain.peer, gain.name, gain.what, gain.ports.minus(ports)));
            }
        }
        return new AccessDifference(further, List.of(), List.of());
    }
}
