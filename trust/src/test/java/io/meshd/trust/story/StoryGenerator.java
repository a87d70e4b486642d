package io.meshd.trust.story;

import io.meshd.trust.story.ModelMesh.Act;
import io.meshd.trust.story.ModelMesh.Decided;
import io.meshd.trust.story.Step.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tells a random story of 3 to 12 hosts. It asks the model which steps have a certain outcome, and ends with any steps.
 * A negative seed tells of an office, which has fleets, groups and devices, and no earlier versions.
 */
public final class StoryGenerator {
    private static final int HOSTS_MIN = 3;
    private static final int STEPS_MIN = 15;
    private static final int STEPS_MAX = 45;
    private static final int TRIES_MAX = 2_000;
    /** These stand in the lottery three times, so that every story has some of them. */
    private static final Set<Kind> FREQUENT = Set.of(Kind.INVITE, Kind.UNTRUST, Kind.TRUST, Kind.ADMIN_ADD,
            Kind.PARTITION);
    private static final List<Kind> OF_FLEETS = List.of(Kind.INVITE_MANY, Kind.INVITE_MANY, Kind.JOIN_MANY,
            Kind.JOIN_MANY, Kind.JOIN_MANY, Kind.JOIN_MANY, Kind.JOIN_MANY, Kind.CANCEL_MANY, Kind.REMOVE_MANY,
            Kind.REMOVE_MANY);
    private static final int OPEN_STEPS = 25;

    private final SplittableRandom random;
    /** For the rules, so that a story is the same without them. */
    private final SplittableRandom ruleRandom;
    private final Set<Kind> leftOut;
    private final int size;
    private final boolean isOffice;
    private final ModelScope scope;
    private final StoryModel model;
    private final List<Step> steps = new ArrayList<>();
    private boolean isOpen;

    private StoryGenerator(long seed, int hostsMax, Set<Kind> leftOut) {
        this.random = new SplittableRandom(seed);
        this.ruleRandom = new SplittableRandom(~seed);
        this.leftOut = leftOut;
        this.isOffice = seed < 0;
        // Steps meet each other more often in a small mesh.
        this.size = random.nextInt(HOSTS_MIN, (random.nextInt(3) == 0 ? hostsMax : Math.min(hostsMax, 6)) + 1);
        this.scope = new ModelScope(size);
        this.model = scope.model;
    }

    public static Story story(long seed) {
        return story(seed, Step.NAMES.size(), Set.of());
    }

    /** A story with at most so many hosts, and without some kinds of step. */
    public static Story story(long seed, int hostsMax, Set<Kind> leftOut) {
        StoryGenerator generator = new StoryGenerator(seed, hostsMax, leftOut);
        generator.tell();
        return new Story(seed, generator.size, generator.steps);
    }

    private void tell() {
        boolean hasEarlier = !isOffice && random.nextInt(4) == 0;
        if (hasEarlier && random.nextBoolean()) {
            add(Kind.INSTALL_EARLIER, 0, 0, random.nextInt(1, 3));
        }
        for (int host = 1,
                founded = isOffice ? size / 2 + 1 : random.nextInt(size / 2 + 1, size + 1); host < founded; host++) {
            if (hasEarlier && random.nextBoolean()) {
                add(Kind.INSTALL_EARLIER, host, host, random.nextInt(1, 3));
            }
            int inviter = administrator();
            add(Kind.INVITE, inviter, host, 0);
            add(Kind.JOIN, inviter, host, 0);
            if (random.nextInt(3) == 0 || (isOffice && host == 1)) {
                add(Kind.ADMIN_ADD, inviter, host, scope.whole().administrators.size() > 1 ? Step.RECOVERY : 0);
            }
        }
        if (hasEarlier && random.nextBoolean()) {
            propose(Kind.BACKUP);
        }
        // Each story has its own mixture, so that rare kinds of step meet each other.
        List<Kind> lottery = Stream.of(Kind.values())
                .filter(kind -> kind != Kind.OPEN_END && kind != Kind.ALLOW && kind != Kind.DISALLOW
                        && !OF_FLEETS.contains(kind) && (hasEarlier || kind != Kind.INSTALL_EARLIER))
                .flatMap(kind -> Collections.nCopies(FREQUENT.contains(kind) ? 3 : random.nextInt(3), kind).stream())
                .collect(Collectors.toCollection(ArrayList::new));
        lottery.addAll(List.of(Kind.UPGRADE, Kind.START));
        if (isOffice) {
            lottery.addAll(OF_FLEETS);
            propose(Kind.INVITE_MANY);
        }
        tell(lottery, random.nextInt(STEPS_MIN, STEPS_MAX));
        if (leftOut.contains(Kind.OPEN_END) || random.nextBoolean()) {
            reunite();
        }
        if (!leftOut.contains(Kind.OPEN_END)) {
            steps.add(new Step(Kind.OPEN_END, 0, 0, 0));
            isOpen = true;
            tell(lottery, OPEN_STEPS);
            reunite();
        }
    }

    private void tell(List<Kind> lottery, int more) {
        int length = steps.size() + more;
        for (int tries = 0; steps.size() < length && tries < TRIES_MAX; tries++) {
            propose(pick(lottery));
        }
    }

    private void reunite() {
        add(Kind.PARTITION, 0, 0, 0);
        for (Kind kind : List.of(Kind.START, Kind.UPGRADE)) {
            IntStream.range(0, size).forEach(host -> add(kind, host, host, 0));
        }
    }

    private <T> T pick(Collection<T> some) {
        return List.copyOf(some).get(random.nextInt(some.size()));
    }

    private int administrator() {
        return pick(scope.whole().administrators);
    }

    private void propose(Kind kind) {
        propose(kind, switch (random.nextInt(6)) {
            case 0, 1 -> random.nextInt(size);
            case 2 -> model.thief < 0 ? administrator() : model.thief;
            default -> administrator();
        });
    }

    private void propose(Kind kind, int host) {
        int any = random.nextInt(size);
        int subject = random.nextInt(size);
        int recovery = random.nextBoolean() ? Step.RECOVERY : 0;
        switch (kind) {
            case INVITE -> {
                if (add(kind, host, subject, random.nextInt(4) == 0 ? 1 : 0) && random.nextInt(4) > 0) {
                    mayKill(host);
                    add(Kind.JOIN, host, subject, 0);
                }
            }
            case JOIN, CANCEL -> {
                Step invite = pick(steps.stream().filter(step -> step.kind() == Kind.INVITE).toList());
                add(kind, invite.host(), invite.subject(), 0);
            }
            case UNTRUST -> untrust(host, subject, recovery);
            case TRUST, CONFIRM -> IntStream.range(0, size).map(one -> (subject + one) % size)
                    .filter(one -> (isOpen && random.nextBoolean()) || scope.predicts(new Step(kind, host, one, 0)))
                    .findFirst().ifPresent(one -> {
                        if (add(kind, host, one, 0)) {
                            mayKill(any);
                        }
                    });
            case RENAME -> add(kind, host, subject, random.nextBoolean() ? Step.SHARED_NAME : steps.size());
            case RENAME_TO_TAKEN -> add(kind, host, subject, any);
            case APPROVE -> add(kind, host, subject, 1);
            case EXPIRE -> add(kind, host, subject, pick(List.of(0, 1, 50)));
            case ADMIN_ADD, ADMIN_REMOVE ->
                vote(kind, host, kind == Kind.ADMIN_ADD ? subject : administrator(), recovery);
            case NEW_RECOVERY -> add(kind, host, 0, recovery);
            case RENEW -> {
                if (random.nextInt(3) == 0 && scope.predicts(new Step(kind, host, host, recovery))) {
                    add(Kind.KILL, host, host, random.nextInt(4));
                }
                add(kind, host, host, recovery);
            }
            case SEED, DELETE_FILE -> add(kind, host, subject, 0);
            case EMPTY_DIRECTORY -> add(kind, host, host, random.nextBoolean() ? 3 : 8);
            case PARTITION -> add(kind, 0, 0, model.partition != 0 && random.nextBoolean()
                    ? 0
                    : random.nextBoolean() ? 1 << host : random.nextInt(1 << size));
            case KILL -> add(kind, host, host, random.nextInt(4));
            case BACKUP -> add(kind, host, host, steps.size());
            case RESTORE -> {
                List<Step> backups = steps.stream().filter(step -> step.kind() == Kind.BACKUP).toList();
                Step backup = backups.isEmpty() ? new Step(kind, host, host, steps.size()) : pick(backups);
                add(backups.isEmpty() ? Kind.BACKUP : kind, backup.host(), backup.host(), backup.number());
            }
            case CLOCK -> add(kind, host, host, 3 * random.nextInt(-1, 2));
            case INSTALL_EARLIER -> add(kind, any, any, random.nextInt(1, 3));
            case START, UPGRADE, LEAVE -> add(kind, any, any, 0);
            case INVITE_MANY -> add(kind, host, host, steps.size());
            case JOIN_MANY, CANCEL_MANY, REMOVE_MANY -> useFleet(kind, host);
            case THEFT -> theft(host, recovery);
            case WITHDRAW, STOP, OPEN_END, ALLOW, DISALLOW -> add(kind, host, host, 0);
        }
    }

    /** Often an administrator cancels while it is cut off, and another one goes on admitting. */
    private void useFleet(Kind kind, int host) {
        List<Integer> made = model.decided.stream().filter(one -> one.act() == Act.INVITE)
                .map(one -> one.step().number()).toList();
        if (made.isEmpty()) {
            return;
        }
        int fleet = random.nextBoolean() ? made.getLast() : pick(made);
        if (kind != Kind.JOIN_MANY) {
            if (random.nextBoolean()) {
                add(Kind.PARTITION, 0, 0, 1 << host);
            }
            mayKill(host);
            add(kind, host, host, fleet);
        }
        int answering = kind == Kind.JOIN_MANY ? host : administrator();
        List<Integer> newcomers = scope.hosts()
                .filter(one -> isOpen || scope.predicts(new Step(Kind.JOIN_MANY, answering, one, fleet))).boxed()
                .toList();
        if (!newcomers.isEmpty()) {
            mayKill(answering);
            add(Kind.JOIN_MANY, answering, pick(newcomers), fleet);
        }
    }

    /** Often the thief acts at once, and the owners after it. */
    private void theft(int thief, int recovery) {
        if (!add(Kind.THEFT, thief, thief, 0) || random.nextInt(3) == 0) {
            return;
        }
        for (int deeds = random.nextInt(1, 5); deeds > 0; deeds--) {
            propose(pick(List.of(Kind.INVITE, Kind.UNTRUST, Kind.RENAME, Kind.APPROVE, Kind.EXPIRE, Kind.CLOCK,
                    Kind.PARTITION)),
                    thief);
        }
        if (isOffice) {
            propose(pick(OF_FLEETS), thief);
            propose(Kind.INVITE_MANY, thief);
            propose(Kind.JOIN_MANY);
        }
        int since = random.nextInt(4) == 0 ? 0 : Step.SINCE;
        for (int owner : List.copyOf(scope.whole().administrators)) {
            if (scope.whole().administrators.contains(thief)) {
                add(Kind.UNTRUST, owner, thief, since | recovery);
            }
        }
        propose(Kind.CONFIRM);
    }

    private void mayKill(int host) {
        if (random.nextInt(8) == 0) {
            add(Kind.KILL, host, host, random.nextInt(4));
        }
    }

    private void untrust(int host, int subject, int recovery) {
        int target = model.thief >= 0 && random.nextInt(3) == 0 ? model.thief : subject;
        if (scope.whole().administrators.contains(target) && scope.whole().administrators.contains(host)) {
            vote(Kind.UNTRUST, host, target,
                    recovery | (target == model.thief && random.nextInt(3) > 0 ? Step.SINCE : 0)
                            | (random.nextInt(4) == 0 ? Step.KEEP << random.nextInt(size) : 0));
            if (random.nextBoolean()) {
                propose(Kind.CONFIRM);
            }
        } else if (!scope.whole().administrators.contains(target) || random.nextInt(3) == 0) {
            mayKill(host);
            add(Kind.UNTRUST, host, target, 0);
        }
    }

    /** Often seconds a vote that waits. */
    private void vote(Kind kind, int host, int subject, int number) {
        List<Decided> pending = scope.whole().pending;
        Decided first = pending.isEmpty() || random.nextBoolean() ? null : pick(pending);
        if (first == null) {
            add(kind, host, subject, number);
        } else if (first.act() == Act.THEFT) {
            add(Kind.UNTRUST, host, first.subject(), number & Step.SINCE);
        } else if (first.act() == Act.NEW_LINE) {
            add(Kind.NEW_RECOVERY, host, 0, 0);
        } else {
            add(first.act() == Act.ADD ? Kind.ADMIN_ADD : Kind.ADMIN_REMOVE, host, first.subject(), 0);
        }
    }

    private boolean add(Kind kind, int host, int subject, int number) {
        Step step = new Step(kind, host, subject, number);
        boolean isPredicted = !leftOut.contains(kind) && scope.predicts(step);
        // After its end the model only guesses who is what, so that most steps still make sense.
        boolean isAdded = isPredicted || (isOpen && !leftOut.contains(kind));
        if (isPredicted) {
            scope.play(step);
        }
        if (isAdded) {
            steps.add(step);
            mayChangeRule(step);
        }
        return isAdded;
    }

    /** Often about the same host as the step before, or by the same one. */
    private void mayChangeRule(Step before) {
        if (before.kind() != Kind.KILL && ruleRandom.nextInt(4) == 0) {
            int host = ruleRandom.nextBoolean() ? before.host() : ruleRandom.nextInt(size);
            int subject = ruleRandom.nextBoolean() ? before.subject() : ruleRandom.nextInt(size);
            int statement = isOffice ? ruleRandom.nextInt(Step.STATEMENTS.size()) : 0;
            if ((isOpen && ruleRandom.nextBoolean()) || !add(Kind.DISALLOW, host, subject, statement)) {
                add(Kind.ALLOW, host, subject, statement);
            }
        }
    }
}
