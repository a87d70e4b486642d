package io.meshd.operator.cli.report;

import io.meshd.config.Config;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.Json;
import io.meshd.control.LogLine;
import io.meshd.control.LogReport;
import io.meshd.control.LogRequest;
import io.meshd.operator.cli.common.Colour;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Predicate;
import org.apache.commons.cli.Option;
import tools.jackson.databind.JsonNode;

/** Shows the last lines of the daemon's log, and follows it on request. */
public final class LogCommand implements Command {
    private static final String FOLLOW = "follow";
    private static final String LINES = "lines";
    private static final String LEVEL = "level";
    private static final int LINES_DEFAULT = 100;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("log", "Show the last log lines of the running daemon, or follow its log.")
                .saying("The daemon keeps its last " + LogRequest.LINES_MAX
                        + " lines of info and above, and as many of lower",
                        "levels, whatever log.level is. With -f the command also shows new lines, until you press Ctrl-C or",
                        "the daemon ends; JSON then has one object a line.")
                .reporting()
                .with(Option.builder("f").longOpt(FOLLOW).desc("also show new lines as they come").get(),
                        CommandSpec.value("n", LINES, "N", "number of lines; default: " + LINES_DEFAULT),
                        CommandSpec.value(LEVEL, "debug|info|warn|error", "lowest level to show; default: info"))
                .example("meshd log -n 20", "the last 20 lines")
                .example("meshd log -f --level debug", "all new lines, as they come");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        LogRequest request = new LogRequest(invocation.number(LINES, LINES_DEFAULT, 0, LogRequest.LINES_MAX),
                level(invocation), invocation.has(FOLLOW));
        if (request.follow()) {
            follow(invocation, request, asJson);
            return ExitStatus.DONE;
        }
        JsonNode report = invocation.daemon().report(request);
        if (asJson) {
            invocation.json(report);
        } else {
            ControlClient.read(report, LogReport.class).lines()
                    .forEach(line -> invocation.verbatim(text(line, invocation) + "\n"));
        }
        return ExitStatus.DONE;
    }

    private static Config.Level level(Invocation invocation) throws CommandException {
        String name = invocation.has(LEVEL) ? invocation.word(LEVEL, "") : null;
        try {
            return name == null ? Config.Level.INFO : Config.Level.of(name);
        } catch (IllegalArgumentException _) {
            throw invocation.malformed(LEVEL, String.valueOf(name), "debug, info, warn or error");
        }
    }

    private static void follow(Invocation invocation, LogRequest request, boolean asJson)
            throws CommandException, ControlException, IOException {
        Predicate<JsonNode> shown = document -> {
            invocation.verbatim((asJson ? Json.line(document) : text(line(document), invocation)) + "\n");
            // The reader, such as head(1), may have closed the pipe.
            return invocation.hasReader();
        };
        try {
            invocation.daemon().follow(request, shown);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        if (invocation.hasReader()) {
            invocation.note("meshd has stopped");
        }
    }

    private static LogLine line(JsonNode document) {
        try {
            return ControlClient.read(document, LogLine.class);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String text(LogLine line, Invocation invocation) {
        return switch (line.level()) {
            case ERROR -> invocation.coloured(Colour.RED, line.text());
            case WARN -> invocation.coloured(Colour.YELLOW, line.text());
            case INFO -> line.text();
            case DEBUG, TRACE -> invocation.coloured(Colour.FAINT, line.text());
        };
    }
}
