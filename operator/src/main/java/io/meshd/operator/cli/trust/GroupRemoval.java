package io.meshd.operator.cli.trust;

import io.meshd.config.Invited;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.Delivery;
import io.meshd.control.InvitationsReport;
import io.meshd.control.PolicyChangeReport;
import io.meshd.control.PolicyRequest;
import io.meshd.control.Texts;
import io.meshd.control.policy.PolicyReport;
import io.meshd.identity.Suggestion;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Finds all that belongs to a group, such as the machines of one person. */
final class GroupRemoval {
    static final String GROUP = "group";

    /**
     * @param machines    the hosts and devices of the group, also expired ones
     * @param isWayInLeft whether an invitation of another administrator still admits one
     */
    record Begun(List<String> machines, boolean isWayInLeft) {}

    private GroupRemoval() {}

    /** Asks the operator, and cancels the invitations of the group. */
    static Begun begin(Invocation invocation, String typed) throws CommandException, IOException {
        String group = typed.toLowerCase(Locale.ROOT);
        try {
            PolicyReport policy = invocation.daemon().ask(PolicyRequest.SHOW, PolicyReport.class);
            List<String> groups = policy.groups().stream().map(PolicyReport.Named::name).toList();
            if (!policy.administrator() || !groups.contains(group)) {
                throw CommandException.failed(policy.administrator()
                        ? "there is no group " + group + Suggestion.hint(group, groups) + ": see `meshd group list`"
                        : "only an administrator removes a group's machines: see `meshd admin list`");
            }
            List<InvitationsReport.Entry> invitations = invocation.daemon()
                    .ask(ControlRequest.Simple.INVITATIONS, InvitationsReport.class).invitations().stream()
                    .filter(one -> one.state() == Invited.State.OPEN && one.groups().contains(group)).toList();
            confirm(invocation, group, members(policy, group), invitations);
            for (InvitationsReport.Entry one : invitations) {
                InvitationsReport _ = invocation.daemon().ask(new ControlRequest.CancelInvitation(one.id(), false),
                        InvitationsReport.class);
                invocation.note("cancelled the invitation " + one.id());
            }
            // A host may have joined meanwhile.
            List<PolicyReport.Member> members = members(invocation.daemon().ask(PolicyRequest.SHOW, PolicyReport.class),
                    group);
            boolean isWayInLeft = false;
            for (PolicyReport.Member invited : members.stream().filter(one -> one.kind().equals("invited")).toList()) {
                isWayInLeft |= !endInvitation(invocation, group, invited);
            }
            // A device goes with its host. Two hosts can have one name if one has expired.
            return new Begun(members.stream().filter(one -> !one.kind().equals("invited"))
                    .sorted(Comparator.comparing(PolicyReport.Member::kind))
                    .map(one -> one.kind().equals("host") && policy.ended().contains(one)
                            ? String.valueOf(one.key())
                            : one.name())
                    .toList(), isWayInLeft);
        } catch (ControlException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Also removes the hosts that another administrator admits by the group's reusable invitations before it hears of
     * their end. An invitation whose hosts stay, because they have left the group, is left alone.
     *
     * @param isUntold whether no removal has said yet who has the decisions
     */
    static void finish(Invocation invocation, String typed, boolean isUntold) throws CommandException, IOException {
        try {
            for (InvitationsReport.Entry one : invocation.daemon()
                    .ask(ControlRequest.Simple.INVITATIONS, InvitationsReport.class).invitations()) {
                if (one.admitsSeveral() && one.hosts().isEmpty()
                        && one.groups().contains(typed.toLowerCase(Locale.ROOT))) {
                    InvitationsReport _ = invocation.daemon().ask(new ControlRequest.CancelInvitation(one.id(), true),
                            InvitationsReport.class);
                }
            }
        } catch (ControlException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
        if (isUntold) {
            Delivery _ = new MeshDecisions(invocation).await();
        }
    }

    private static List<PolicyReport.Member> members(PolicyReport policy, String group) {
        return Stream.concat(policy.members().stream(), policy.ended().stream())
                .filter(one -> one.groups().contains(group)).toList();
    }

    private static void confirm(Invocation invocation, String group, List<PolicyReport.Member> members,
            List<InvitationsReport.Entry> invitations) throws CommandException, IOException {
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        for (PolicyReport.Member member : members) {
            if (administrators != null
                    && administrators.administrators().stream().anyMatch(one -> one.peerId().equals(member.key()))) {
                throw CommandException
                        .failed("nothing has changed, because " + member.name() + " is an administrator: first run "
                                + "`meshd admin remove " + member.name() + "`");
            }
        }
        List<String> names = members.stream().map(PolicyReport.Member::name).toList();
        List<String> devices = new DeviceMembership(invocation).at(names).stream().filter(one -> !names.contains(one))
                .toList();
        invocation.note(members.isEmpty()
                ? group + " has no hosts or devices"
                : "this removes from the mesh: "
                        + Texts.list(names)
                        + (devices.isEmpty() ? "" : ", and with their hosts " + Texts.list(devices)));
        invitations.forEach(one -> invocation.note("it cancels the invitation " + one.id() + ", for "
                + Texts.list(one.groups())));
        if (!(members.isEmpty() && invitations.isEmpty()) && Prompt.isPossible(invocation)
                && !Prompt.confirms(invocation, "Remove them, and cancel the open invitations of " + group + "?")) {
            throw CommandException.failed("nothing has changed");
        }
    }

    /**
     * Only its author can cancel an invitation for one host. Each administrator can take its groups and rules.
     *
     * @return whether it admits nobody now
     */
    private static boolean endInvitation(Invocation invocation, String group, PolicyReport.Member invited)
            throws CommandException, ControlException, IOException {
        PolicyRequest request = new PolicyRequest(PolicyRequest.Action.FORGET, List.of(String.valueOf(invited.key())),
                null, null);
        PolicyChangeReport _ = invocation.daemon().ask(
                request.confirming(invocation.daemon().ask(request, PolicyChangeReport.class)),
                PolicyChangeReport.class);
        if (invited.expires() != null && invited.expires().isAfter(invocation.environment().clock().instant())) {
            invocation.complain("another administrator has invited " + invited.name() + ", which is out of " + group
                    + " now, but can still join: run `meshd invite cancel "
                    + invited.name().replaceFirst("^invitation-", "") + "` there");
            return false;
        }
        return true;
    }
}
