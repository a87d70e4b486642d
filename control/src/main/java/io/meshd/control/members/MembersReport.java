package io.meshd.control.members;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.control.PeersReport.Path;
import io.meshd.protocol.status.WarningCode;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All hosts and devices of the mesh, and the peers that only this host trusts.
 *
 * @param administrator whether this host is one, so that members tell it their health
 * @param members       in natural order of their names, each host followed by its devices
 */
public record MembersReport(boolean administrator, List<Member> members) {

    public MembersReport {
        members = List.copyOf(members);
    }

    /**
     * One host or device.
     *
     * @param peer     its name on this host; null for this host itself, and if it is no peer
     * @param via      the name of a device's host; null for a host
     * @param member   false for a peer that only this host trusts
     * @param networks those behind it, without the addresses of devices
     * @param expires  null if never; for an invited host, the end of its invitation
     * @param system   such as "Linux arm64"; null if it is not known
     * @param version  null for a device, and if it is not known
     * @param outdated whether its version is older than this host's
     * @param path     from this host; null if there is none
     * @param lastSeen null if not since the start of this daemon; for a device, since that of its host
     * @param health   null for a device, and if the members were not asked
     */
    public record Member(String name, Kind kind, @Nullable String peer, @Nullable String via, boolean member,
            @JsonProperty("is_this_host") boolean isThisHost, boolean administrator, boolean ephemeral,
            List<String> addresses, List<String> networks, List<String> groups, @Nullable Instant expires,
            @Nullable String system, @Nullable String version, boolean outdated, State state,
            @Nullable Path path, @Nullable Instant lastSeen, @Nullable MemberHealth health) {

        public Member {
            addresses = List.copyOf(addresses);
            networks = List.copyOf(networks);
            groups = List.copyOf(groups);
        }
    }

    /** What a member is. */
    public enum Kind {
        HOST,
        DEVICE,
        /** The host that will use an open invitation. */
        INVITED
    }

    /** Whether a member is there. */
    public enum State {
        ONLINE,
        OFFLINE,
        /** Of the device of another host that has not said, and of an invited host. */
        UNKNOWN,
        /** Its access has expired, or is on hold. */
        EXPIRED
    }

    /** What a host has answered, or why it has not. */
    public record MemberHealth(Answer answer, List<Problem> warnings) {

        public MemberHealth {
            warnings = List.copyOf(warnings);
        }
    }

    /** Only {@link #OK} means that a host is healthy. */
    public enum Answer {
        OK, WARNINGS, OFFLINE, EARLIER_VERSION, TURNED_OFF, REFUSED, NO_ANSWER
    }

    /**
     * The warnings of one code on a host. All texts are this host's own.
     *
     * @param advice  what to do on that host
     * @param command to run on that host
     */
    public record Problem(WarningCode code, int count, String problem, String advice, String command) {}
}
