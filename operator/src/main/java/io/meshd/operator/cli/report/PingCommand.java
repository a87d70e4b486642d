package io.meshd.operator.cli.report;

import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.PingReport;
import io.meshd.control.PingRequest;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** Sends echo messages to a peer inside the session. Prints them as {@code ping} does, with the path of each reply. */
public final class PingCommand implements Command {
    private static final String COUNT = "count";
    private static final String INTERVAL = "interval";
    private static final String WAIT = "timeout";
    private static final int COUNT_DEFAULT = 4;
    private static final int COUNT_MAX = 1_000_000;
    private static final Pattern SHORT_COUNT = Pattern.compile("-c([0-9]+)");
    private static final Pattern SECONDS = Pattern.compile("[0-9]{1,5}(\\.[0-9]{1,9})?|\\.[0-9]{1,9}");

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("ping", "Test the connection to a peer with echo messages inside the tunnel.")
                .taking("TARGET", 1, 1)
                .saying("TARGET is a peer's name, its peer_id or a unique beginning of it, or an address in the mesh.",
                        "The exit status is 1 if no reply came.")
                .reporting()
                .with(CommandSpec.value(COUNT, "N", "number of messages (also -c N); default: " + COUNT_DEFAULT),
                        CommandSpec.value("i", INTERVAL, "SECONDS", "time between messages; default: 1"),
                        CommandSpec.value("W", WAIT, "SECONDS", "time to wait for each reply; default: 2"))
                .example("meshd ping beta", "four messages to beta")
                .example("meshd ping -c 1 -W 0.5 10.42.1.1 --json", "one message to the peer that owns the address");
    }

    @Override
    public List<String> rewrite(List<String> tokens) {
        List<String> rewritten = new ArrayList<>(tokens);
        for (int i = 0; i < rewritten.size() && !rewritten.get(i).equals("--"); i++) {
            String next = i + 1 < rewritten.size() ? rewritten.get(i + 1) : "";
            if (rewritten.get(i).equals("-c") && next.matches("-?[0-9]+")) {
                rewritten.set(i, "--" + COUNT);
            }
            rewritten.set(i, SHORT_COUNT.matcher(rewritten.get(i)).replaceFirst("--" + COUNT + "=$1"));
        }
        return rewritten;
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ControlException, IOException, InterruptedException {
        int count = invocation.number(COUNT, COUNT_DEFAULT, 1, COUNT_MAX);
        int intervalMs = milliseconds(invocation, INTERVAL, 1000, PingRequest.INTERVAL_MIN_MS);
        int waitMs = milliseconds(invocation, WAIT, 2000, 1);
        String target = invocation.peer();
        boolean asJson = invocation.isJson();
        ControlClient daemon = invocation.daemon();
        List<PingReport.Reply> replies = new ArrayList<>();
        String peer = "";
        for (int seq = 0; seq < count && invocation.hasReader(); seq++) {
            long begunNanos = System.nanoTime();
            PingReport one = daemon.ask(new PingRequest(target, 1, intervalMs, waitMs, seq), PingReport.class);
            replies.addAll(one.replies());
            peer = one.peer();
            if (!asJson) {
                show(invocation, one, seq);
            }
            long restNanos = TimeUnit.MILLISECONDS.toNanos(intervalMs) - (System.nanoTime() - begunNanos);
            if (seq < count - 1 && restNanos > 0) {
                TimeUnit.NANOSECONDS.sleep(restNanos);
            }
        }
        if (asJson) {
            invocation.json(new PingReport(target, peer, replies, count, replies.size()));
        } else {
            summarize(invocation, target, peer, replies, count);
        }
        return replies.isEmpty() ? ExitStatus.FAILED : ExitStatus.DONE;
    }

    private static void show(Invocation invocation, PingReport one, int seq) {
        if (seq == 0) {
            invocation.line("PING " + one.target() + " (" + one.peer() + ")");
        }
        for (PingReport.Reply reply : one.replies()) {
            invocation.line(String.format(Locale.ROOT, "reply from %s: seq=%d time=%.3f ms via %s", one.peer(),
                    reply.seq(), reply.rttMs(), Texts.path(reply.pathClass(), reply.endpoint(), reply.relay())));
        }
        if (one.replies().isEmpty()) {
            invocation.line("no reply from " + one.peer() + ": seq=" + seq);
        }
    }

    private static void summarize(Invocation invocation, String target, String peer, List<PingReport.Reply> replies,
            int count) {
        invocation.line("");
        invocation.line("--- " + target + " (" + peer + ") ---");
        invocation.line(String.format(Locale.ROOT, "%d sent, %d received, %.0f %% lost", count, replies.size(),
                100.0 * (count - replies.size()) / count));
        DoubleSummaryStatistics times = replies.stream().mapToDouble(PingReport.Reply::rttMs).summaryStatistics();
        if (times.getCount() > 0) {
            invocation.line(String.format(Locale.ROOT, "rtt min/avg/max = %.3f/%.3f/%.3f ms", times.getMin(),
                    times.getAverage(), times.getMax()));
        }
    }

    private static int milliseconds(Invocation invocation, String option, int otherwise, int least)
            throws CommandException {
        String text = invocation.value(option);
        if (text == null) {
            return otherwise;
        }
        if (SECONDS.matcher(text).matches()) {
            BigDecimal ms = new BigDecimal(text).movePointRight(3);
            if (ms.compareTo(BigDecimal.valueOf(least)) >= 0
                    && ms.compareTo(BigDecimal.valueOf(PingRequest.TIME_MAX_MS)) <= 0) {
                return ms.intValue();
            }
        }
        throw invocation.malformed(option, text,
                "seconds from " + least / 1000.0 + " to " + PingRequest.TIME_MAX_MS / 1000);
    }
}
