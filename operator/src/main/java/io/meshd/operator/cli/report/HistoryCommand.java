package io.meshd.operator.cli.report;

import io.meshd.config.ConfigException;
import io.meshd.control.ControlException;
import io.meshd.control.HistoryReport;
import io.meshd.control.HistoryRequest;
import io.meshd.control.NotRunningException;
import io.meshd.control.history.HistoryFile;
import io.meshd.control.history.SeriesId;
import io.meshd.control.history.Timeline;
import io.meshd.identity.TrustEntry;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandEnvironment;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.PastTime;
import io.meshd.operator.cli.trust.TrustFiles;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;

/** Shows the past of the path to a peer beside that of this host's uplink. */
public final class HistoryCommand implements Command {
    private static final String SINCE = "since";
    private static final String UNTIL = "until";
    private static final int COLUMNS_DEFAULT = 100;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("history", "Show round trip, loss, paths and traffic of the last hours or weeks.")
                .taking("[PEER]", 0, 1)
                .saying("The command plots the path to PEER above this host's own uplink, and lists each outage with its",
                        "cause. Without PEER it shows only the uplink. It also works while no daemon runs.",
                        "",
                        "TIME is a duration before now such as 90m, 24h or 7d, or a local time such as 03:00,",
                        "2026-03-01 or \"2026-03-01 03:00\".")
                .reporting()
                .with(CommandSpec.value(SINCE, "TIME", "the beginning; default: 24h"),
                        CommandSpec.value(UNTIL, "TIME", "the end; default: now"))
                .example("meshd history beta", "the last day")
                .example("meshd history beta --since 02:30 --until 03:30", "last night, minute by minute")
                .example("meshd history beta --since 30d --json", "a month, for a script");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ConfigException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        CommandEnvironment environment = invocation.environment();
        ZonedDateTime now = environment.clock().instant().atZone(ZoneId.systemDefault());
        int until = seconds(invocation, UNTIL, now, now, 0);
        ZonedDateTime end = now.minusSeconds(until);
        int since = seconds(invocation, SINCE, now, end, until + HistoryRequest.SINCE_SECONDS_DEFAULT);
        int columns = invocation.columns() == 0 ? COLUMNS_DEFAULT : invocation.columns();
        HistoryRequest request;
        try {
            request = new HistoryRequest(invocation.argument(0) == null ? null : invocation.peer(), since, until,
                    asJson ? HistoryRequest.POINTS_MAX : HistoryText.points(columns));
        } catch (IllegalArgumentException e) {
            throw invocation.usage(String.valueOf(e.getMessage()));
        }
        HistoryReport report = report(invocation, request);
        if (asJson) {
            invocation.json(report);
        } else {
            invocation.text(
                    new HistoryText(report, invocation::coloured, TopCommand.isUnicode(environment), now.getZone())
                            .text());
        }
        return ExitStatus.DONE;
    }

    private static HistoryReport report(Invocation invocation, HistoryRequest request)
            throws CommandException, ConfigException, ControlException, IOException {
        try {
            return invocation.daemon().ask(request, HistoryReport.class);
        } catch (NotRunningException _) {
            return stored(invocation, request);
        } catch (ControlException e) {
            if (e.code() == ControlException.Code.UNKNOWN_COMMAND) {
                throw CommandException.failed(HistoryRequest.OLD_DAEMON);
            }
            throw e;
        }
    }

    private static HistoryReport stored(Invocation invocation, HistoryRequest request)
            throws CommandException, ConfigException, IOException {
        String name = request.target();
        List<TrustEntry> entries = name == null ? List.of() : TrustFiles.of(invocation).find(name).entries();
        SeriesId id = name == null ? SeriesId.LINE : SeriesId.of(null, name);
        if (!entries.isEmpty()) {
            name = entries.getFirst().key().name();
            id = SeriesId.of(entries.getFirst().key().tunnelKey(), name);
        }
        Instant now = invocation.environment().clock().instant();
        HistoryFile.Content content = new HistoryFile(invocation.home().state()).read(id,
                now.minusSeconds(request.sinceSeconds()));
        if (name != null && entries.isEmpty() && !Timeline.knows(content, id)) {
            throw CommandException.failed("there is no peer " + name + ": see `meshd trust list`");
        }
        return Timeline.report(content, name, id, request, now, false);
    }

    /** Returns how long ago the time of an option is. A time of day is the last one before {@code latest}. */
    private static int seconds(Invocation invocation, String option, ZonedDateTime now, ZonedDateTime latest,
            int otherwise) throws CommandException {
        String text = invocation.value(option);
        if (text == null) {
            return otherwise;
        }
        Instant time = PastTime.parse(text, now, latest);
        if (time == null) {
            throw invocation.malformed(option, text, "a duration such as 24h, or a time such as 03:00 or 2026-03-01");
        }
        return Math.clamp(now.toEpochSecond() - time.getEpochSecond(), 0, HistoryRequest.SINCE_SECONDS_MAX + 1);
    }
}
