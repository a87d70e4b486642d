package io.meshd.operator.cli.trust;

import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.PastTime;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.control.ControlException;
import io.meshd.operator.control.ControlRequest;
import io.meshd.operator.control.DecideRequest;
import io.meshd.operator.control.DecisionsReport;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Asks the operator what a stolen administrator has decided and shall stay. */
final class StolenAdministrator {
    static final String SINCE = "since";
    static final String KEEP = "keep";
    private static final String TIMES = "a duration such as 2h or 3d, or a time such as 03:00 or 2026-03-01";

    private StolenAdministrator() {}

    /**
     * The request that removes a host.
     *
     * @param name            of a present administrator that this host can vote against; else null
     * @param host            names the host for the daemon
     */
    static DecideRequest removal(Invocation invocation, @Nullable String name, String host)
            throws CommandException, IOException {
        String typed = invocation.value(SINCE);
        Instant since = typed == null ? null : time(invocation, typed);
        List<String> keep = new ArrayList<>(invocation.values(KEEP));
        if (typed == null ? !keep.isEmpty() : since == null) {
            throw typed == null
                    ? invocation.usage("option --keep needs --since")
                    : invocation.malformed(SINCE, typed, TIMES);
        }
        if (name != null && since == null && Prompt.isPossible(invocation)) {
            since = askSince(invocation, name);
        }
        if (name != null && since != null) {
            review(invocation, name, since, keep);
        }
        return new DecideRequest(DecideRequest.Action.REMOVE, host, null, since, keep,
                AdminCommand.recoveryLine(invocation));
    }

    private static @Nullable Instant time(Invocation invocation, String text) {
        ZonedDateTime now = invocation.environment().clock().instant().atZone(ZoneId.systemDefault());
        return PastTime.parse(text, now, now);
    }

    private static @Nullable Instant askSince(Invocation invocation, String name) throws CommandException, IOException {
        invocation.note(name + " is an administrator, so this treats it as stolen. If it is only lost or retired, run "
                + "`meshd admin remove " + name + "` first.");
        String answer = Prompt.ask(invocation, "Since when may somebody else have had " + name + "? (such as 2h, 3d, "
                + "2026-03-01 or now; Enter to stop)");
        Instant since = answer == null ? null : time(invocation, answer);
        if (answer != null && since == null) {
            throw CommandException.failed("nothing was changed" + (answer.isEmpty() ? "" : ": expected " + TIMES));
        }
        return since;
    }

    /** Shows what becomes void, and adds the hosts for which the operator keeps it. */
    private static void review(Invocation invocation, String name, Instant since, List<String> keep)
            throws CommandException, IOException {
        List<DecisionsReport.Decided> suspect;
        try {
            suspect = invocation.daemon().ask(new ControlRequest.DecisionLogs(null), DecisionsReport.class).decisions()
                    .stream().dropWhile(one -> one.received().isBefore(since))
                    .filter(one -> one.by().equals(name) && one.host() != null && !one.kind().equals("vote")).toList();
        } catch (ControlException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
        if (suspect.isEmpty()) {
            return;
        }
        invocation.note("this host has received these decisions of " + name + " since then. They become void, unless "
                + "you keep them:\n" + DecisionsCommand.table(suspect, 0).stripTrailing());
        Set<String> hosts = new LinkedHashSet<>(keep);
        for (DecisionsReport.Decided one : Prompt.isPossible(invocation)
                ? suspect
                : List.<DecisionsReport.Decided>of()) {
            String host = String.valueOf(one.host());
            if (!host.equals(name) && hosts.add(host)
                    && Prompt.confirms(invocation, "Keep what " + name + " decided about " + host + "?")) {
                keep.add(String.valueOf(one.peerId()));
            }
        }
    }
}
