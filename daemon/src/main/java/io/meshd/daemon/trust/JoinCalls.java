package io.meshd.daemon.trust;

import io.meshd.config.ProxySetting;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.control.trust.JoinSettings;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.DhtHint;
import io.meshd.protocol.invitation.InvitationToken;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Asks an inviter directly, through each of its contacts and through the DHT, by one socket and thread for each. */
public final class JoinCalls {
    /** An inviter that can be reached answers first, so that the newcomer learns its address and needs no contact. */
    private static final Duration CONTACTS_AFTER = Duration.ofMillis(500);

    private JoinCalls() {}

    /** Returns the first answer, or else the silence of the DHT if that was asked, or that of the inviter. */
    public static JoinAnswer call(InvitationToken token, Frame.Join question, JoinSettings settings)
            throws IOException, InterruptedException {
        ProxySetting proxy = settings.proxy();
        Duration patience = settings.patience();
        DhtHint hint = settings.dhtPatience().isZero() ? null : token.dht();

        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            try {
                CompletionService<JoinAnswer> calls = new ExecutorCompletionService<>(threads);
                Future<JoinAnswer> direct = calls.submit(() -> call(token, null, question, proxy, patience));
                for (Contact contact : token.contacts()) {
                    var _ = calls.submit(() -> {
                        TimeUnit.MILLISECONDS.sleep(CONTACTS_AFTER.toMillis());
                        return call(token, contact, question, proxy, patience.minus(CONTACTS_AFTER));
                    });
                }
                Future<JoinAnswer> last = hint == null ? direct : calls.submit(() -> {
                    TimeUnit.MILLISECONDS.sleep(CONTACTS_AFTER.toMillis());
                    try (DhtJoinSocket socket = new DhtJoinSocket(token, hint, question, settings.dhtBootstrap(),
                            InstantSource.system())) {
                        return socket.call(settings.dhtPatience());
                    }
                });
                for (int i = 0; i <= token.contacts().size() + (hint == null ? 0 : 1); i++) {
                    JoinAnswer answer = calls.take().get();
                    if (answer instanceof JoinAnswer.Welcome || answer instanceof JoinAnswer.Refused) {
                        return answer;
                    }
                }
                return last.get();
            } catch (ExecutionException e) {
                if (e.getCause() instanceof IOException cause) {
                    throw cause;
                }
                throw new IllegalStateException(e);
            } finally {
                var _ = threads.shutdownNow();
            }
        }
    }

    private static JoinAnswer call(InvitationToken token, @Nullable Contact contact, Frame.Join question,
            @Nullable ProxySetting proxy, Duration patience) throws IOException, InterruptedException {
        try (JoinSocket socket = new JoinSocket(token, contact, question, proxy, InstantSource.system())) {
            return socket.call(patience);
        }
    }
}
