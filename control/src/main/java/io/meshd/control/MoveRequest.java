package io.meshd.control;

import io.meshd.identity.HostPort;
import io.meshd.identity.KeyCheck;
import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.replay.LogPrefix;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Asks this host to follow the administrator that has taken over its mesh; for a {@code MoveReport}.
 *
 * @param inviter   the host that offers the log
 * @param endpoints where that host may be
 * @param basis     that of the answer which the operator has confirmed; null for all decisions that have arrived
 * @param isSecondQuestion whether to move even if that returns access which later decisions have ended
 */
public record MoveRequest(Action action, PublicKey inviter, Founders log, List<HostPort> endpoints,
        @Nullable LogPrefix basis, boolean isSecondQuestion)
        implements
            ControlRequest {
    /** How long the daemon waits for a member to send the log. */
    public static final Duration FETCH_MAX = Duration.ofSeconds(30);
    static final String COMMAND = "move";

    /** What to do. */
    public enum Action {
        /** Fetches and compares the log, and changes nothing. */
        PREVIEW,
        /** Also moves, unless the log lacks decisions that this host has. */
        MOVE,
        /** Moves even then. */
        FORCE
    }

    public MoveRequest {
        endpoints = List.copyOf(endpoints);
    }

    @Override
    public String command() {
        return COMMAND;
    }

    @Override
    public Map<String, Object> arguments() {
        return Arguments.with(Map.of("action", Arguments.word(action), "inviter", inviter.peerId(), "log",
                TrustText.encode(log.encode()), "endpoints", Arguments.texts(endpoints), "second_question",
                isSecondQuestion), basis);
    }

    @Override
    public Duration ownTime() {
        return FETCH_MAX.multipliedBy(2);
    }

    static MoveRequest read(Arguments arguments) {
        PublicKey inviter = PublicKey.ofPeerId(arguments.text("inviter"));
        Founders log = Founders.decode(TrustText.decode(arguments.text("log")));
        if (inviter == null || log == null || KeyCheck.weakness(inviter) != null) {
            throw new IllegalArgumentException("\"inviter\" must be a peer_id, and \"log\" the founders of a log");
        }
        return new MoveRequest(arguments.choice("action", Action.class), inviter, log, arguments.places("endpoints"),
                arguments.basis(), arguments.flag("second_question"));
    }
}
