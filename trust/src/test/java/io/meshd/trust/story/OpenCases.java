package io.meshd.trust.story;

import io.meshd.trust.story.ModelMesh.Act;
import io.meshd.trust.story.ModelMesh.Decided;
import io.meshd.trust.story.ModelMesh.Member;
import io.meshd.trust.story.ModelMesh.Standing;
import io.meshd.trust.story.Step.Kind;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Keeps steps out of a story that cannot be typed, or whose outcome the rules leave open. */
final class OpenCases {
    /** What happens while the first administrator has an earlier version. */
    private static final Set<Kind> OF_EARLIER_VERSIONS = Set.of(Kind.INVITE, Kind.JOIN, Kind.UNTRUST,
            Kind.INSTALL_EARLIER, Kind.UPGRADE, Kind.KILL);

    final StoryModel model;
    /** The hosts that have had an own file on some host. */
    final Set<Integer> everOwn = new HashSet<>();
    /** The last invitation of each host for each guest. */
    private final Map<List<Integer>, ModelHost.Invited> invitations = new HashMap<>();
    private final Set<List<Integer>> spent = new HashSet<>();
    private final Set<Integer> movedClocks = new HashSet<>();
    /** The hosts that the first administrator removed before it had a log. */
    private final Set<Integer> removedEarlier = new HashSet<>();
    /** Invitations of an earlier version do not say which removals they knew. */
    private final Set<List<Integer>> invitedEarlier = new HashSet<>();
    private int killed = -1;
    private int played;

    OpenCases(int size) {
        model = new StoryModel(size);
    }

    /** Lets the model follow a step that this {@link #allows}. */
    Step.Answer play(Step step) {
        Step.Answer answer = model.play(step);
        List<Integer> pair = List.of(step.host(), step.subject());
        switch (step.kind()) {
            case INVITE -> {
                invitations.put(pair, model.hosts[step.host()].invitations.get(step.subject()));
                spent.remove(pair);
                invitedEarlier.remove(pair);
                if (model.hosts[0].version != 0) {
                    invitedEarlier.add(pair);
                }
            }
            case JOIN, CANCEL -> spent.add(pair);
            case CLOCK -> movedClocks.add(step.host());
            case UNTRUST -> {
                if (model.hosts[0].version != 0) {
                    removedEarlier.add(step.subject());
                }
            }
            default -> {}
        }
        everOwn.addAll(model.hosts[step.host()].own);
        killed = step.kind() == Kind.KILL ? step.host() : -1;
        played++;
        return answer;
    }

    /** The mesh of all decisions, also those that no host has any more. */
    ModelMesh whole() {
        BitSet all = new BitSet();
        all.set(0, model.decided.size());
        return model.mesh(all);
    }

    private Stream<Decided> all(Act act, int subject) {
        return model.decided.stream().filter(one -> one.act() == act && one.subject() == subject);
    }

    int lastKey(int host) {
        return (int) all(Act.RENEW, host).count();
    }

    private boolean wasAdministrator(int host) {
        return host == 0 || whole().last(Act.ADD, host) >= 0;
    }

    private boolean isCertain(int host, int subject) {
        return model.views(host).stream().map(mesh -> List.of(mesh.carried, mesh.pending, mesh.members,
                mesh.removals(subject))).distinct().count() == 1;
    }

    /** Whether a host of an earlier version hears an inviter that has always been in office and knows everything. */
    boolean isInStep(int host) {
        int inviter = model.hosts[host].inviter;
        // There the latest time wins, and each administrator repeats the mesh as it sees it.
        boolean hasOneVoice = IntStream.range(0, model.hosts.length).filter(this::wasAdministrator).allMatch(
                one -> model.hosts[one].untrusted.isEmpty() && (one == inviter || !movedClocks.contains(one)));
        boolean mayHaveMissedVotes = all(Act.REMOVE, host).findAny().isPresent()
                && whole().carried.stream().anyMatch(vote -> vote.act() != Act.ADD);
        return inviter >= 0 && hasOneVoice && !mayHaveMissedVotes && model.isLinked(host, inviter, true)
                && model.hosts[inviter].sure.cardinality() == model.decided.size()
                && Stream.of(Act.END, Act.THEFT, Act.NEW_KEY).allMatch(act -> whole().last(act, inviter) < 0);
    }

    boolean allows(Step step) {
        int host = step.host();
        ModelHost at = model.hosts[host];
        boolean runs = !model.stopped.get(host);
        boolean isMember = at.inviter >= 0 && !at.isGuest && at.version == 0;
        if (model.hosts[0].version != 0 && (!OF_EARLIER_VERSIONS.contains(step.kind())
                || (step.kind().compareTo(Kind.LEAVE) < 0 && (host != 0 || step.number() != 0)))) {
            return false;
        }
        return switch (step.kind()) {
            case PARTITION -> step.number() != model.partition;
            case STOP -> runs && at.inviter >= 0;
            case START -> !runs;
            case KILL -> runs && killed < 0 && at.version == 0;
            case BACKUP -> runs && isMember && at.sure.equals(at.maybe)
                    && !model.backups.containsKey(List.of(host, step.number()));
            case RESTORE -> runs && at.version == 0 && model.backups.containsKey(List.of(host, step.number()));
            case CLOCK -> step.number() != model.clocks[host];
            case THEFT -> model.thief < 0 && whole().administrators.size() > 1
                    && whole().administrators.contains(host) && IntStream.range(0, model.hosts.length).allMatch(
                            one -> whole().standing(one) == Standing.OUT || isCertain(one, one));
            case INSTALL_EARLIER -> at.version == 0
                    && (host == 0 ? played == 0 : at.inviter < 0 && all(Act.ADMIT, host).findAny().isEmpty());
            case UPGRADE -> runs && at.version != 0 && (host == 0 ? model.decided.size() > 1 : isInStep(host));
            case EMPTY_DIRECTORY -> runs && isMember && !removedEarlier.contains(host);
            default -> (runs || step.kind() == Kind.UNTRUST) && (isMember || host == 0) && at.key == lastKey(host)
                    && isCertain(host, step.subject()) && allowsCommand(step, at, model.mesh(at.sure));
        };
    }

    private boolean allowsCommand(Step step, ModelHost at, ModelMesh mesh) {
        int host = step.host();
        int subject = step.subject();
        boolean decides = mesh.administrators.contains(host);
        boolean isAdministrator = mesh.administrators.contains(subject);
        boolean isOneOfSeveral = decides && mesh.administrators.size() > 1;
        boolean isUntrusted = at.untrusted.containsKey(subject);
        boolean isOwn = at.own.contains(subject);
        boolean hasFile = host != subject && mesh.standing(subject) == Standing.IN && !isUntrusted && !isOwn;
        if (at.untrusted.keySet().containsAll(mesh.administrators)) {
            return step.kind() == Kind.TRUST && isAdministrator;
        }
        Member member = mesh.members.get(subject);
        return switch (step.kind()) {
            case INVITE -> host != subject && !model.hosts[subject].isGuest
                    && (step.number() == 0 || (decides && step.number() > model.clocks[host]));
            case CANCEL -> at.invitations.containsKey(subject)
                    && at.invitations.get(subject).equals(invitations.get(List.of(host, subject)));
            case JOIN -> allowsJoin(step, at, mesh);
            case UNTRUST -> model.stopped.get(host)
                    ? hasFile && step.number() == 0
                    : (decides && isAdministrator)
                            ? host != subject && allowsTheft(step, mesh)
                            : step.number() == 0 && host != subject
                                    && (isOwn || (!isUntrusted && mesh.standing(subject) != Standing.OUT));
            case DELETE_FILE -> hasFile && killed != host && mesh.members.keySet().stream()
                    .anyMatch(other -> other != host
                            && other != subject && model.accepts(host, other, Standing.IN, true));
            // Only its inviter can name the log to a host that was out when the log began.
            case TRUST -> host != subject && member != null && !hasFile && !isOwn
                    && (mesh.standing(subject) == Standing.IN ? allowsWithdrawal(host, mesh) : mayReturn(subject, mesh))
                    && (!removedEarlier.contains(subject) || (host == 0 && at.key == 0 && decides
                            && model.isConnected(host, subject)));
            case RENAME, APPROVE -> hasFile && !(decides && isAdministrator);
            case SEED -> hasFile;
            case EXPIRE -> hasFile && decides && !isAdministrator && step.number() > model.clocks[host]
                    && !member.expiries().contains(step.number());
            case ADMIN_ADD -> member != null && !isAdministrator && ((!decides || member.standing() != Standing.IN)
                    ? step.number() == 0
                    : hasFile && model.accepts(host, subject, Standing.IN, true) && member.key() == lastKey(subject)
                            && model.hosts[subject].version == 0 && model.hosts[subject].inviter >= 0
                            && mesh.administrators.size() < 5 && allowsVote(step, Act.ADD, mesh));
            case ADMIN_REMOVE -> isAdministrator && !isUntrusted
                    && (isOneOfSeveral ? allowsVote(step, Act.END, mesh) : step.number() == 0);
            case NEW_RECOVERY -> isOneOfSeveral
                    ? step.has(Step.RECOVERY) && allowsVote(step, Act.NEW_LINE, mesh)
                    : step.number() == 0;
            case WITHDRAW -> !decides || (allowsWithdrawal(host, mesh) && own(host, mesh).findAny().isPresent());
            case RENEW -> allowsRenewal(step, mesh);
            case LEAVE -> !wasAdministrator(host) && all(Act.ADD, host).findAny().isEmpty() && killed != host;
            default -> false;
        };
    }

    private static Stream<Decided> own(int host, ModelMesh mesh) {
        return mesh.pending.stream().filter(vote -> vote.author() == host);
    }

    /** A withdrawal may or may not be in time for a second vote elsewhere. */
    private boolean allowsWithdrawal(int host, ModelMesh mesh) {
        return own(host, mesh).findAny().isEmpty() || mesh.carried.size() == whole().carried.size();
    }

    /** It is open with which key a host returns that renewed it while it was removed or lost its admission. */
    private boolean mayReturn(int subject, ModelMesh mesh) {
        Member member = mesh.members.get(subject);
        return member == null
                ? lastKey(subject) == 0
                : !member.names().isEmpty() && !member.expiries().isEmpty() && member.key() == lastKey(subject)
                        && all(Act.RENEW, subject).allMatch(renewal -> Stream
                                .concat(all(Act.REMOVE, subject), model.decided.stream().filter(
                                        one -> one.act() == Act.THEFT))
                                .allMatch(removal -> removal.id() < renewal.id()
                                        ? renewal.saw().get(removal.id())
                                        : removal.saw().get(renewal.id())));
    }

    private boolean allowsJoin(Step step, ModelHost at, ModelMesh mesh) {
        int subject = step.subject();
        List<Integer> pair = List.of(step.host(), subject);
        ModelHost guest = model.hosts[subject];
        ModelHost.Invited invited = at.invitations.get(subject);
        if (!invitations.containsKey(pair) || !model.isConnected(step.host(), subject) || guest.isGuest
                || guest.key != lastKey(subject) || !guest.untrusted.isEmpty() || guest.own.contains(step.host())
                || at.own.contains(subject) || at.untrusted.containsKey(subject) || killed == subject
                || (guest.version != 0 && guest.inviter >= 0)) {
            return false;
        }
        // Administrators repeat their changes for earlier versions only while such a host is in the mesh.
        if (guest.version != 0 && whole().carried.stream().anyMatch(vote -> vote.act() != Act.ADD)) {
            return false;
        }
        if (invited == null) {
            return mesh.standing(subject) != Standing.IN;
        }
        if (!invited.equals(invitations.get(pair))
                || invited.isForMesh() != mesh.administrators.contains(step.host())) {
            return false;
        }
        if (invited.isForMesh() && mesh.standing(subject) == Standing.OUT
                && mesh.removals(subject).stream().anyMatch(removal -> !invited.saw().get(removal.id()))) {
            return true;
        }
        if (spent.contains(pair)
                || (at.version == 0 && invitedEarlier.contains(pair) && mesh.members.containsKey(subject))
                || (invited.expiry() != 0 && invited.expiry() <= model.clocks[step.host()])) {
            return false;
        }
        if (!invited.isForMesh()) {
            return guest.version == 0 && all(Act.ADMIT, subject).findAny().isEmpty();
        }
        ModelMesh then = model.mesh(invited.saw());
        if (mesh.standing(subject) == Standing.IN) {
            return guest.inviter < 0 && invited.expiry() == 0 && mesh.members.get(subject).key() == guest.key
                    && mesh.members.get(subject).expiries().equals(Set.of(0))
                    && mesh.removals(subject).equals(then.removals(subject));
        }
        return mayReturn(subject, mesh) && (!mesh.members.containsKey(subject) || (mesh.carried.equals(then.carried)
                && at.maybe.stream().allMatch(id -> invited.saw().get(id) || model.decided.get(id)
                        .subject() != subject)));
    }

    private boolean allowsTheft(Step step, ModelMesh mesh) {
        return allowsVote(step, Act.THEFT, mesh)
                && (!step.has(Step.SINCE) || (step.subject() == model.thief && !movedClocks.contains(step.host())))
                && step.kept().stream().allMatch(kept -> mesh.standing(kept) == Standing.IN
                        && !mesh.administrators.contains(kept) && mayReturn(kept, mesh));
    }

    /** Of two concurrent changes of the administrators, each may take away the right to the other. */
    private boolean allowsVote(Step step, Act act, ModelMesh mesh) {
        boolean hasRecovery = step.has(Step.RECOVERY);
        int round = mesh.carried.size();
        List<Decided> same = all(act, step.subject()).filter(vote -> vote.round() == round).toList();
        if (hasRecovery ? mesh.administrators.size() == 1 : own(step.host(), mesh).anyMatch(same::contains)) {
            return false;
        }
        return round == whole().carried.size()
                ? model.decided.stream().noneMatch(one -> one.act() == Act.WITHDRAW && one.round() == round
                        && !model.hosts[step.host()].sure.get(one.id()))
                : !hasRecovery && mesh.administrators.size() > 1 && same.isEmpty();
    }

    /** An administrator must hear of a new key while the host still has the former one. */
    private boolean allowsRenewal(Step step, ModelMesh mesh) {
        int host = step.host();
        boolean decides = mesh.administrators.contains(host);
        if (killed >= 0 || (decides && host == model.thief) || mesh.standing(host) != Standing.IN
                || mesh.carried.size() != whole().carried.size()
                || whole().pending.stream().anyMatch(vote -> vote.subject() == host)) {
            return false;
        }
        return decides
                ? allowsVote(step, Act.NEW_KEY, mesh) && IntStream.range(0, model.hosts.length)
                        .anyMatch(peer -> model.hosts[peer].version == 0 && model.isLinked(host, peer, true))
                : step.number() == 0 && mesh.administrators.stream().anyMatch(peer -> model.isLinked(host, peer, true)
                        && model.accepts(/* host= */ peer, /* peer= */ host, Standing.IN, true));
    }
}
