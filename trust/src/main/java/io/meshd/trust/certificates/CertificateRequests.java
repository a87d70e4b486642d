package io.meshd.trust.certificates;

import io.meshd.identity.Bytes;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.Frame;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gets and renews the certificates of one host. One thread at a time. */
public final class CertificateRequests {

    /** So all administrators can be off for this long. */
    private static final Duration RENEWED_BEFORE = Duration.ofDays(60);
    private static final Duration WARNED_BEFORE = Duration.ofDays(40);
    private static final long PAUSE_NANOS = 2_000_000_000L;
    /** The longest pause is about four minutes. */
    private static final int DOUBLINGS_MAX = 7;

    private final Store store;
    private final Map<String, Refusal> refusals = new HashMap<>();
    private Situation situation = new Situation(null, Set.of(), List.of());
    private int rounds;
    private long nextNanos;

    /** Keeps keys and certificates by their names. */
    public interface Store {
        /** The public key for a name, which is made when it is first needed, and anew for each root. */
        Bytes key(String name, @Nullable MeshRoot root);

        /** Whether the operator wants another key for a name. */
        default boolean isKeyOutdated(String name) {
            return false;
        }

        /** When the certificate ends; null if there is none of this root. */
        @Nullable
        Instant expires(String name, MeshRoot root);

        void save(String name, String chain) throws IOException;
    }

    /** {@code issuers} are the administrators that are on, in an order that all hosts share. */
    public record Situation(@Nullable MeshRoot root, Set<String> names, List<PublicKey> issuers) {}

    /** A frame for an administrator. */
    public record Request(PublicKey issuer, Frame.CertificateAsked frame) {}

    private record Refusal(PublicKey issuer, Frame.CertificateTold.Outcome outcome) {}

    public CertificateRequests(Store store) {
        this.store = store;
    }

    /** Returns what to send now. It asks one administrator at a time, so that only one makes the first root. */
    public List<Request> poll(long nowNanos, Instant now, Situation present) {
        List<String> due = present.names.stream().filter(name -> isDue(name, present.root, now)).sorted().toList();
        if (!present.equals(situation) || due.isEmpty()) {
            situation = present;
            rounds = 0;
            refusals.clear();
        }
        if (due.isEmpty() || present.issuers.isEmpty() || (rounds > 0 && nowNanos - nextNanos < 0)) {
            return List.of();
        }
        PublicKey issuer = present.issuers.get(rounds / 2 % present.issuers.size());
        nextNanos = nowNanos + (PAUSE_NANOS << Math.min(rounds++, DOUBLINGS_MAX));
        List<Request> requests = new ArrayList<>();
        for (String name : due) {
            requests.add(new Request(issuer, new Frame.CertificateAsked(name, store.key(name, present.root),
                    present.root == null ? 0 : present.root.id(), now.getEpochSecond())));
        }
        return List.copyOf(requests);
    }

    /** A certificate from the future is replaced too: both clocks were wrong when it was made. */
    public boolean isDue(String name, @Nullable MeshRoot root, Instant now) {
        Instant expires = root == null ? null : store.expires(name, root);
        return expires == null || store.isKeyOutdated(name) || now.plus(RENEWED_BEFORE).isAfter(expires)
                || now.plus(LeafCertificate.LIFETIME).plus(MeshRoot.BACKDATED).isBefore(expires);
    }

    /** Takes an answer. One of a root that this host does not know yet is asked for again. */
    public void handle(PublicKey issuer, Frame.CertificateTold told, Instant now) throws IOException {
        MeshRoot root = situation.root;
        if (!situation.issuers.contains(issuer) || !situation.names.contains(told.name())
                || !isDue(told.name(), root, now)) {
            return;
        }
        if (told.outcome() != Frame.CertificateTold.Outcome.ISSUED) {
            refusals.put(told.name(), new Refusal(issuer, told.outcome()));
        } else if (root != null) {
            String chain = new LeafCertificate(root, told.name(), store.key(told.name(), root),
                    Instant.ofEpochSecond(told.seconds()))
                    .chain(told.signature());
            if (chain != null) {
                store.save(told.name(), chain);
                refusals.remove(told.name());
            }
        }
    }

    /** Says why a name lacks its certificate, or will soon; else null. */
    public @Nullable String problem(String name, Instant now, Function<PublicKey, String> names) {
        Instant expires = situation.root == null ? null : store.expires(name, situation.root);
        if (expires != null && now.plus(WARNED_BEFORE).isBefore(expires)) {
            return null;
        }
        return (expires == null
                ? name + " has no certificate yet"
                : "the certificate of " + name + (now.isAfter(expires) ? " ended on " : " is valid only until ")
                        + LocalDate.ofInstant(expires, ZoneOffset.UTC))
                + ", because " + cause(refusals.get(name), names);
    }

    private String cause(@Nullable Refusal refusal, Function<PublicKey, String> names) {
        if (refusal == null) {
            return situation.issuers.isEmpty()
                    ? "no administrator with a version after 0.2.0 is reached: start or upgrade one"
                    : "no administrator has answered so far";
        }
        return names.apply(refusal.issuer) + switch (refusal.outcome) {
            case OTHER_OWNER -> " does not know the name as one of this host: see `meshd name list` there";
            case OTHER_ROOT -> " has other decisions than this host: see `meshd status` there";
            case OTHER_TIME -> " and this host disagree about the date: set their clocks";
            case NO_KEY -> " lacks the issuer's key: start another administrator, or run `meshd cert --new-root` there";
            case REFUSED, ISSUED -> " refuses it: see `meshd status` there";
        };
    }
}
