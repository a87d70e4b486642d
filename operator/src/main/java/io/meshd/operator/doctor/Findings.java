package io.meshd.operator.doctor;

import io.meshd.config.Problem;
import io.meshd.config.files.Home;
import io.meshd.config.files.HomeCommands;
import io.meshd.config.files.ShellText;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Collects the results of checks. */
final class Findings {

    private static final String NOT_CHECKED = "not checked: ";

    private final HomeCommands commands;
    private final List<Check> checks = new ArrayList<>();
    private final Map<Role, List<Check>> byRole = new EnumMap<>(Role.class);

    /** What a fault means for others, where its topic does not say that. */
    enum Role {
        /** A firewall drops all datagrams of the mesh. */
        PORT_CLOSED,
        /** It drops those of peers that call first. */
        CALLS_DROPPED,
        /** The access of this host has expired. */
        EXPIRED,
        /** A peer says that it does not trust this host any more. */
        DISTRUSTED,
        /** A member says that the mesh has a new administrator. */
        TAKEOVER_CLAIMED,
        /** It follows from whatever keeps this host from its peers. */
        OF_SILENCE
    }

    /** Creates an empty collection for the daemon with this home and configuration. */
    Findings(Home home, Path config) {
        commands = new HomeCommands(home, config.equals(home.config()) ? null : config);
    }

    void pass(Topic topic, String message) {
        checks.add(new Check(topic, Check.Result.PASS, message, null));
    }

    void warn(Topic topic, String message, String remedy) {
        checks.add(new Check(topic, Check.Result.WARN, message, commands.in(remedy)));
    }

    void fail(Topic topic, String message, String remedy) {
        checks.add(new Check(topic, Check.Result.FAIL, message, commands.in(remedy)));
    }

    /** Adds a warning that only root can check something. */
    void unseen(Topic topic, String what) {
        unseen(topic, what, ShellText.forThisSystem("sudo meshd doctor"));
    }

    /** Adds a warning that something could not be checked, with the command that would check it. */
    void unseen(Topic topic, String what, String remedy) {
        checks.add(new Check(topic, Check.Result.WARN, NOT_CHECKED + what, commands.in(remedy)).unchecked());
    }

    /** Adds a check that could not look, and counts as passed. */
    void skip(Topic topic, String what) {
        checks.add(new Check(topic, Check.Result.PASS, NOT_CHECKED + what, null).unchecked());
    }

    /** Says of the passed checks of these topics that there was nothing to look at. They stay passed. */
    void blind(Set<Topic> topics, String reason) {
        checks.replaceAll(check -> topics.contains(check.topic()) && check.result() == Check.Result.PASS
                ? new Check(check.topic(), Check.Result.PASS, NOT_CHECKED + reason, null).unchecked()
                : check);
    }

    /** Adds a warning of the daemon, which follows from the fault that another check has found, if there is one. */
    void repeat(String message, String remedy, List<Topic> causes) {
        Check check = new Check(Topic.WARNINGS, Check.Result.WARN, message, commands.in(remedy));
        checks.add(causes.stream().flatMap(topic -> worst(topic).stream()).findFirst().map(check::following)
                .orElse(check));
    }

    /** Lets the faults of these topics follow from that of another one, if that has a fault. */
    void fold(Topic cause, Set<Topic> effects) {
        worst(cause).ifPresent(fault -> fold(fault, effects));
    }

    /** The same for the first fault with this role, if there is one. */
    void fold(Role cause, Set<Topic> effects) {
        with(cause).stream().findFirst().ifPresent(fault -> fold(fault, effects));
    }

    private void fold(Check cause, Set<Topic> effects) {
        List<Check> further = effects.contains(Topic.SEEDS) ? with(Role.OF_SILENCE) : List.of();
        checks.replaceAll(check -> check.isFault() && check.cause() == null
                && ((check.topic() != cause.topic() && effects.contains(check.topic())) || further.contains(check))
                        ? check.following(cause)
                        : check);
    }

    private Optional<Check> worst(Topic topic) {
        return checks.stream().filter(check -> check.topic() == topic && check.isFault())
                .max(Comparator.comparing(Check::result));
    }

    /** Gives a role to the fault that was added last. */
    void lastIs(Role role) {
        byRole.computeIfAbsent(role, _ -> new ArrayList<>()).add(checks.getLast());
    }

    private List<Check> with(Role role) {
        return byRole.getOrDefault(role, List.of());
    }

    boolean hasFault(Topic topic) {
        return checks.stream().anyMatch(check -> check.topic() == topic && check.isFault());
    }

    boolean hasPassed(Topic topic) {
        return hasFound(topic) && checks.stream().filter(check -> check.topic() == topic)
                .allMatch(check -> check.isChecked() && check.result() == Check.Result.PASS);
    }

    boolean hasFailed(Topic topic) {
        return checks.stream().anyMatch(check -> check.topic() == topic && check.result() == Check.Result.FAIL);
    }

    /** Replaces the faults of these topics by a warning that only root can check them. */
    void hide(Set<Topic> topics, String what) {
        for (Topic topic : topics) {
            if (checks.removeIf(check -> check.topic() == topic && check.result() != Check.Result.PASS)) {
                unseen(topic, what);
            }
        }
    }

    /**
     * Adds an error in what the operator wrote. The remedy is to change that line, unless the message contains a
     * command.
     */
    void fail(Topic topic, Problem problem, String then) {
        String text = problem.toString();
        String command = problem.command();
        if (command != null) {
            fail(topic, text.replace(": " + command, ""), command);
        } else if (problem.file() == null) {
            fail(topic, text, then);
        } else {
            fail(topic, text, "change " + problem.file() + (problem.line() > 0 ? ":" + problem.line() : "")
                    + ", then: " + then);
        }
    }

    /**
     * Adds the message of a {@link io.meshd.config.files.FileException}. The text after its last colon is the remedy.
     */
    void failWithCure(Topic topic, String line) {
        int colon = line.lastIndexOf(": ");
        if (colon < 0) {
            fail(topic, line, "correct that file");
        } else {
            fail(topic, line.substring(0, colon), line.substring(colon + 2));
        }
    }

    /** Appends a text to the passed checks of a topic, which say more than was seen. */
    void qualify(Topic topic, String text) {
        checks.replaceAll(check -> check.topic() == topic && check.result() == Check.Result.PASS
                ? new Check(topic, Check.Result.PASS, check.message() + text, null)
                : check);
    }

    /** Adds a passed check, unless there is already a result for the topic. */
    void passUnlessFound(Topic topic, String message) {
        if (!hasFound(topic)) {
            pass(topic, message);
        }
    }

    /** Returns the checks in the order of the topics. Those of one topic stay in the order in which they were added. */
    List<Check> inOrder() {
        return checks.stream().sorted((a, b) -> a.topic().compareTo(b.topic())).toList();
    }

    boolean hasFound(Topic topic) {
        return checks.stream().anyMatch(check -> check.topic() == topic);
    }
}
