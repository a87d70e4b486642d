package io.meshd.daemon.trust;

import io.meshd.config.Invited;
import io.meshd.control.InvitationsReport;
import io.meshd.control.InviteRequest;
import io.meshd.daemon.core.Snapshot;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.invitation.Reuse;
import io.meshd.trust.FleetCommands;
import io.meshd.trust.HostCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.TrustKeeper;
import io.meshd.trust.log.Change;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.model.TakenNames;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.replay.Fleet;
import io.meshd.trust.replay.Mesh;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link InvitationHandler} for reusable invitations, which are in the log. An instance serves one command. */
final class FleetHandler {
    private final TrustKeeper keeper;
    private final LocalTrust local;
    private final FleetCommands commands;

    FleetHandler(TrustKeeper keeper, LocalTrust local) {
        this.keeper = keeper;
        this.local = local;
        this.commands = new FleetCommands(keeper, local);
    }

    /** Makes the token, and signs the invitation into the log. {@code members} are those that newcomers may call. */
    InvitationToken invite(Snapshot now, InviteRequest request, Invitation invitation, Identity guest,
            List<Contact> members, List<String> groups, @Nullable DhtHint dht) throws DecisionRefused {
        Mesh home = keeper.meshes().home();
        List<Contact> others = members.stream()
                .filter(one -> home != null && home.roster().administrators().contains(one.key()))
                .limit(Reuse.OTHERS_MAX)
                .toList();
        InvitationToken token = InvitationToken
                .issue(now.identity(), guest, invitation, new Reuse(request.isEphemeral(), others), dht)
                .through(now.identity(),
                        members.stream().filter(one -> !others.contains(one)).limit(Contact.CONTACTS_MAX).toList());
        commands.invite(new Change.InviteMany(guest.publicKey(), Instant.ofEpochSecond(invitation.expiresSeconds()),
                request.uses(), request.isEphemeral(), request.relay(), request.trustSeconds(), groups,
                token.byInviter().stream().map(Invitation::inviter).toList(), dht != null));
        return token;
    }

    /** The invitations whose guest's peer_id begins so. */
    List<Fleet> find(String id) {
        return commands.all().stream().filter(fleet -> fleet.terms().guest().peerId().startsWith(id)).toList();
    }

    /** Returns the answer to a newcomer; null if there is no such invitation. */
    @Nullable
    Frame admit(PublicKey guest, Frame.Join join, TakenNames names) throws DecisionRefused, IOException {
        List<Fleet> found = find(guest.peerId());
        return found.isEmpty() ? null : commands.admit(found.getFirst(), join, names);
    }

    /** Cancels an invitation. The result has the hosts that this has removed, else those that stay. */
    InvitationsReport.Entry cancel(Fleet fleet, boolean removesHosts) throws DecisionRefused {
        InvitationsReport.Entry entry = entry(fleet, Invited.State.CANCELLED, commands.hosts(fleet).stream()
                .filter(key -> !removesHosts || !keeper.meshes().isAdministrator(key)).toList());
        commands.cancel(fleet, removesHosts);
        return entry;
    }

    List<InvitationsReport.Entry> entries() {
        return commands.all().stream().map(fleet -> entry(fleet, switch (commands.end(fleet)) {
            case null -> Invited.State.OPEN;
            case USED -> Invited.State.USED;
            case EXPIRED -> Invited.State.EXPIRED;
            default -> Invited.State.CANCELLED;
        }, commands.hosts(fleet))).toList();
    }

    private InvitationsReport.Entry entry(Fleet fleet, Invited.State state, List<PublicKey> hosts) {
        Change.InviteMany terms = fleet.terms();
        return new InvitationsReport.Entry(TrustText.shortName(terms.guest()), state, null, List.of(), terms.relay(),
                fleet.created().truncatedTo(ChronoUnit.SECONDS), terms.expires(), null, null, null, null,
                terms.uses() == Change.InviteMany.ANY ? null : terms.uses(), commands.used(fleet),
                hosts.stream().map(new HostCommands(keeper, local)::name).toList(), terms.groups(),
                terms.isEphemeral(), terms.trustSeconds());
    }
}
