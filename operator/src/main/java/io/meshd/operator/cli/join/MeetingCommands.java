package io.meshd.operator.cli.join;

import io.meshd.config.ConfigException;
import io.meshd.control.AdmitReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.MeetReport;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.invitation.MeetingAnswer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects an inviter and a newcomer that cannot reach each other, see {@link Meeting}.
 *
 * <p>The newcomer applies the invitation and prints a line. The operator types this line on the inviter, which then
 * admits the newcomer. After that, both daemons contact each other through their NATs.
 */
final class MeetingCommands {
    /** Leaves time to carry a line to the other host by hand. */
    static final Duration TIME_MAX = Duration.ofMinutes(10);
    /** Between two Linux routers, tries are up to 20 s apart, and a busy host misses some. */
    private static final Duration CALL_MAX = Duration.ofMinutes(2);
    /** The lines of one paste follow each other faster. */
    private static final long PASTE_PAUSE_MILLIS = 100;
    /** How much of an unfinished answer is kept: enough for its quote marks and line ends. */
    private static final int BEGUN_MAX = 4 * MeetingAnswer.LENGTH_MAX;

    private final Invocation invocation;

    MeetingCommands(Invocation invocation) {
        this.invocation = invocation;
    }

    // The inviter's side.

    /** Waits until the operator types the newcomer's line. After a line that is refused, it waits for another. */
    void awaitAnswer()
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        invocation.note("the other host then prints a line " + MeetingAnswer.SCHEME + "…; type it here:");
        InputStream in = invocation.environment().in();
        boolean isRefused = false;
        String begun = "";
        for (String pasted = pasted(in); pasted != null; pasted = pasted(in)) {
            // The lines of a wrapped answer can also come one by one.
            String text = MeetingAnswer.isIn(pasted) ? pasted : begun + pasted;
            List<MeetingAnswer> answers = answers(text);
            begun = answers.isEmpty() ? text.substring(Math.max(0, text.length() - BEGUN_MAX)) : "";
            for (MeetingAnswer answer : answers) {
                try {
                    admit(answer);
                    return;
                } catch (ControlException e) {
                    isRefused = true;
                    invocation.complain(e.getMessage() + "; type the right line here:");
                }
            }
            if (answers.isEmpty() && !pasted.isBlank()) {
                invocation.note(fault(text) + "; type it here:");
            }
        }
        if (isRefused) {
            throw CommandException
                    .failed("no host has joined: when you have the right line, run `meshd join LINE` here");
        }
        invocation.note("the input has ended: when you have the line, run `meshd join LINE` here");
    }

    /** The answers to try in turn: that of a mail, or the bare lines that a script has written at once. */
    private List<MeetingAnswer> answers(String text) {
        boolean isScript = !invocation.environment().isInteractive()
                && text.lines().allMatch(line -> line.startsWith(MeetingAnswer.SCHEME));
        return (isScript ? text.lines() : Stream.of(text)).flatMap(one -> Stream.ofNullable(MeetingAnswer.read(one)))
                .toList();
    }

    /**
     * Reads a line, and those that were pasted with it, which the shell would otherwise run when this command ends.
     * Null at the end of the input.
     */
    private static @Nullable String pasted(InputStream in) throws IOException, InterruptedException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0; next = in.read()) {
            text.write(next);
            if (next == '\n' && in.available() == 0) {
                TimeUnit.MILLISECONDS.sleep(PASTE_PAUSE_MILLIS);
            }
            if ((next == '\n' && in.available() == 0) || text.size() == InvitationToken.TEXT_MAX) {
                break;
            }
        }
        return text.size() == 0 ? null : text.toString(StandardCharsets.UTF_8);
    }

    /** Says why a text has no usable answer. */
    static String fault(String text) {
        return MeetingAnswer.areSeveralIn(text)
                ? "this text contains several different answers: copy only the line that the other host printed last"
                : "this line is incomplete or damaged: copy the whole line " + MeetingAnswer.SCHEME + "… again";
    }

    /** Lets the daemon admit the newcomer that printed this line, and waits until both are connected. */
    void admit(MeetingAnswer answer)
            throws CommandException, ControlException, IOException, InterruptedException {
        AdmitReport admitted = invocation.daemon().ask(new ControlRequest.Admit(answer.text()), AdmitReport.class);
        PublicKey newcomer = Objects.requireNonNull(PublicKey.ofPeerId(admitted.peerId()));
        List<String> _ = new JoinedDaemon(invocation).awaitAnswer(newcomer, admitted.name(),
                "the invitation was accepted", System.nanoTime() + CALL_MAX.toNanos(), Duration.ZERO);
        invocation.line("connected to " + admitted.name());
    }

    // The newcomer's side.

    /**
     * Returns the answer that the inviter will give, as the invitation says, because the inviter cannot send it yet.
     */
    static JoinAnswer.Welcome welcome(Invitation invitation, HostPort inviter, String name) {
        return new JoinAnswer.Welcome(new Frame.Welcome(invitation.name().isEmpty() ? name : invitation.name(),
                invitation.prefixes(), invitation.relay()), inviter);
    }

    /** Prints the line for the inviter. Fails if the NATs of both hosts make a connection impossible. */
    void answer(Joining joining, InvitationToken token, Frame.Join question, Meeting theirs)
            throws CommandException, ConfigException, ControlException, IOException {
        String inviter = joining.inviterName();
        MeetReport here = invocation.daemon().ask(new ControlRequest.Meet(theirs.servers()), MeetReport.class);
        if (here.hard() && theirs.isHard()) {
            throw CommandException.failed("this host and " + inviter
                    + " cannot meet: both NATs use another port for each destination. Forward the UDP port of meshd on "
                    + "one of the routers, or invite both hosts from a host that they can reach");
        }
        Meeting ours = new Meeting(here.places().stream().map(place -> HostPort.parse(place).orThrow()).toList(),
                here.hard(), List.of());
        HostPort place = theirs.placeFor(ours);
        if (!place.equals(theirs.places().getFirst())) {
            joining.moveInviter(place);
        }
        invocation.line(token.answer(question, ours).text());
        invocation.note(
                "type this line on " + inviter + ", where `meshd invite` waits for it");
    }
}
