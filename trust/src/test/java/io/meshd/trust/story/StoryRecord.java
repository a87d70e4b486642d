package io.meshd.trust.story;

import io.meshd.trust.story.Step.Answer;
import io.meshd.trust.story.Step.Kind;
import io.meshd.trust.story.StoryHosts.Decision;
import io.meshd.trust.story.StoryHosts.Knowledge;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What was typed in a story, what each command signed, and what it knew. It predicts nothing. */
final class StoryRecord {
    /**
     * A command that was not refused.
     *
     * @param knew           the decisions of its host before; for a join, those at the time of the invitation
     * @param made           empty if it was typed where no daemon of this version ran
     * @param administrators as its host saw them before
     */
    record Event(Step step, Answer answer, Set<Decision> knew, Set<Decision> made, Set<Integer> administrators,
            boolean isByThief) {
        boolean is(Kind kind, int subject) {
            return step.kind() == kind && step.subject() == subject;
        }

        boolean knew(Event other) {
            return !other.made.isEmpty() && knew.containsAll(other.made);
        }

        boolean isVote() {
            return !made.isEmpty() && switch (step.kind()) {
                case ADMIN_ADD, ADMIN_REMOVE, NEW_RECOVERY -> true;
                case UNTRUST, RENEW -> administrators.contains(step.subject());
                default -> false;
            };
        }

        /** Whether it is a vote that needs no second one. */
        boolean carries() {
            return isVote() && answer != Answer.INTERRUPTED && (step.has(Step.RECOVERY) || administrators.size() == 1);
        }
    }

    /** What the operator of a host has said for that host alone. A backup has a copy. */
    record LocalWords(BitSet trusted, BitSet untrusted, BitSet changed) {
        LocalWords() {
            this(new BitSet(), new BitSet(), new BitSet());
        }

        LocalWords copy() {
            return new LocalWords((BitSet) trusted.clone(), (BitSet) untrusted.clone(), (BitSet) changed.clone());
        }

        boolean mention(int peer) {
            return trusted.get(peer) || untrusted.get(peer) || changed.get(peer);
        }
    }

    final List<Event> events = new ArrayList<>();
    final LocalWords[] words;
    final Map<List<Integer>, LocalWords> backups = new HashMap<>();
    /** What each host knew when it last invited each guest. */
    final Map<List<Integer>, Set<Decision>> invitations = new HashMap<>();
    final BitSet stopped = new BitSet();
    final BitSet earlier = new BitSet();
    /** The hosts that have had an earlier version, or were invited by one. */
    final BitSet upgraded = new BitSet();
    final int[] clocks;
    int partition;
    int thief = -1;
    private final StoryHosts hosts;
    private final Set<Decision> signed = new HashSet<>();

    StoryRecord(int size, StoryHosts hosts) {
        this.hosts = hosts;
        this.words = Stream.generate(LocalWords::new).limit(size).toArray(LocalWords[]::new);
        this.clocks = new int[size];
    }

    IntStream hosts() {
        return IntStream.range(0, words.length);
    }

    boolean isConnected(int one, int other) {
        return one != other && !stopped.get(one) && !stopped.get(other)
                && (partition >> one & 1) == (partition >> other & 1);
    }

    Set<Decision> decisions(int host) {
        return hosts.knowledge(host).map(Knowledge::decisions).orElse(Set.of());
    }

    Set<Long> logs(int host) {
        return decisions(host).stream().map(Decision::log).collect(Collectors.toSet());
    }

    boolean trustsPresentKey(int host, int peer) {
        StoryHosts.Trusted entry = hosts.trusted(host).get(peer);
        return entry != null && hosts.knowledge(peer).filter(there -> there.key() == entry.key()).isPresent();
    }

    /** Plays a step. The event of a refused command, or of a step that is none, is not kept. */
    Event play(Step step) {
        int host = step.host();
        hosts().forEach(one -> signed.addAll(decisions(one)));
        Set<Decision> knew = decisions(host);
        Set<Integer> administrators = hosts.knowledge(host).map(Knowledge::administrators).orElse(Set.of());
        // Who joins a stranger with --merge trusts it by its own word.
        boolean merges = (step.kind() == Kind.JOIN || step.kind() == Kind.JOIN_MANY)
                && !decisions(step.subject()).isEmpty()
                && (!logs(host).containsAll(logs(step.subject())) || !trustsPresentKey(step.subject(), host));
        Answer answer = hosts.play(step);
        List<Integer> pair = List.of(host, step.subject());
        Event event = new Event(step, answer, step.kind() == Kind.JOIN ? invitations.get(pair) : knew,
                decisions(host).stream().filter(one -> one.author() == host && !signed.contains(one))
                        .collect(Collectors.toSet()),
                administrators, host == thief);
        if (answer != Answer.REFUSED) {
            follow(event, merges);
            if (step.kind().compareTo(Kind.DELETE_FILE) <= 0) {
                events.add(event);
            }
        }
        return event;
    }

    private void follow(Event event, boolean merges) {
        Step step = event.step;
        int host = step.host();
        int subject = step.subject();
        boolean isLocal = event.answer != Answer.FOR_MESH;
        switch (step.kind()) {
            case INVITE -> invitations.put(List.of(host, subject), event.knew);
            case JOIN, JOIN_MANY -> {
                upgraded.set(subject, upgraded.get(subject) || earlier.get(host));
                trust(host, subject, isLocal);
                trust(subject, host, isLocal || earlier.get(subject) || merges);
            }
            case TRUST, CONFIRM -> trust(host, subject, isLocal);
            case UNTRUST, DELETE_FILE -> {
                words[host].trusted.clear(subject);
                words[host].untrusted.set(subject, isLocal || event.administrators.contains(subject));
            }
            case RENAME, RENAME_TO_TAKEN, APPROVE, EXPIRE ->
                words[host].changed.set(subject, isLocal || words[host].changed.get(subject));
            case LEAVE -> words[host] = new LocalWords();
            case PARTITION -> partition = step.number();
            case STOP, START -> stopped.flip(host);
            case BACKUP -> backups.put(List.of(host, step.number()), words[host].copy());
            case RESTORE -> {
                words[host] = backups.get(List.of(host, step.number())).copy();
                stopped.clear(host);
            }
            case CLOCK -> clocks[host] = step.number();
            case THEFT -> thief = host;
            case INSTALL_EARLIER, UPGRADE -> {
                earlier.flip(host);
                upgraded.set(host);
            }
            default -> {}
        }
    }

    private void trust(int host, int peer, boolean isLocal) {
        words[host].untrusted.clear(peer);
        words[host].trusted.set(peer, isLocal || words[host].trusted.get(peer));
    }
}
