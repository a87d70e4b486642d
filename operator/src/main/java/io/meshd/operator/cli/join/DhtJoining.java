package io.meshd.operator.cli.join;

import io.meshd.config.Config;
import io.meshd.config.files.DhtHintFile;
import io.meshd.config.files.Home;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.invitation.InvitationToken;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/** The parts of {@code meshd join} that concern an invitation through the DHT. */
final class DhtJoining {

    /** Time for both daemons to find each other, with a second try. */
    static final Duration MEETING_MAX = Duration.ofSeconds(150);

    /** Time for the slots of five days, because one of the clocks may be wrong. */
    private static final Duration FRESH_PATIENCE = Duration.ofMinutes(2);

    /** An administrator looks at its older invitations by turns, and a fleet may have to queue. */
    private static final Duration LONG_PATIENCE = Duration.ofMinutes(10);

    private static final Duration FRESH = Duration.ofHours(1);

    private DhtJoining() {}

    /** How long to ask through the DHT; zero if that is not possible. Tells the operator what happens. */
    static Duration patience(Invocation invocation, InvitationToken token, Config config) {
        DhtHint hint = token.dht();
        if (hint == null) {
            return Duration.ZERO;
        }
        if (config.dhtRefusal() != null) {
            invocation.warn(
                    "this invitation needs the DHT unless the inviter can be reached, and " + config.dhtRefusal());
            return Duration.ZERO;
        }
        boolean isOld = Instant.ofEpochSecond(hint.madeSeconds()).plus(FRESH)
                .isBefore(invocation.environment().clock().instant());
        invocation.note("asking " + inviters(token) + " through BitTorrent's DHT"
                + (isOld ? ". The invitation is older than an hour, so this can take some minutes" : "")
                + (isOld || token.reuse() != null
                        ? ". If no administrator host is online, this command waits for ten minutes"
                        : ""));
        return isOld || token.reuse() != null ? LONG_PATIENCE : FRESH_PATIENCE;
    }

    /** Has the daemon use the DHT, with the nodes of the token and those that have answered since. */
    static void remember(Home home, InvitationToken token, JoinAnswer.Welcome answer) throws IOException {
        DhtHint hint = token.dht();
        if (hint != null) {
            DhtHintFile.write(home,
                    answer.nodes().isEmpty()
                            ? hint
                            : new DhtHint(hint.madeSeconds(), hint.turnedOff(), answer.nodes()),
                    answer.welcome().firstPeers());
        }
    }

    static CommandException failure(InvitationToken token, JoinAnswer.DhtSilence silence) {
        String inviters = inviters(token);
        return CommandException.failed(!silence.isReached()
                ? "no node of the DHT answers, nor does " + inviters
                        + ". If this network blocks UDP or BitTorrent, only a "
                        + "relay helps. Otherwise check this host's internet access, and nat.dht_bootstrap"
                : "the DHT is reached, but " + inviters
                        + (silence.isWrittenTo() ? " no longer answers" : " does not answer")
                        + " there: check that meshd runs on that host, that `meshd status` there shows the DHT "
                        + "as reached and "
                        + "`meshd invite list` there the invitation, and that both clocks are right to a day");
    }

    private static String inviters(InvitationToken token) {
        return String.join(" or ", token.byInviter().stream().map(Invitation::inviterName).toList());
    }
}
