package io.meshd.protocol;

import io.meshd.identity.Bytes;
import io.meshd.identity.Identity;
import io.meshd.identity.PublicKey;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Says which nodes are the administrators of a mesh, with the votes for it.
 *
 * <p>Two administrators together decide who is one, or somebody with the recovery key, whose secret is on paper. So the
 * thief of one administrator can neither remove the others nor stay.
 *
 * @param number   greater than that of the list before
 * @param keys     the administrators, in order; 1 to {@link #KEYS_MAX}
 * @param recovery the public half of the recovery key
 * @param votes    one for each key, in the order of the keys; not verified in a received list
 */
public record AdministratorList(String networkId, int number, List<PublicKey> keys, PublicKey recovery,
        List<Vote> votes) {
    /** Most administrators of a mesh. */
    public static final int KEYS_MAX = 8;
    /** Most votes: of all administrators, old and new, and their recovery keys. */
    public static final int VOTES_MAX = 2 * KEYS_MAX;

    private static final byte[] DOMAIN = "meshd administrators v1".getBytes(StandardCharsets.US_ASCII);
    private static final int TYPICAL_BYTES = 512;
    private static final int VOTES_MIN = 2;

    /**
     * A signature under a list.
     *
     * @param by     an administrator or a recovery key
     * @param millis when it was given, in milliseconds since 1970; the last vote of a key counts
     */
    public record Vote(PublicKey by, long millis, Bytes signature) {}

    /**
     * A received list.
     *
     * @throws IllegalArgumentException when a field breaks its rule; decoders check before
     */
    public AdministratorList {
        keys = List.copyOf(keys);
        votes = List.copyOf(votes);
        if (!NetworkId.isValid(networkId) || number < 0 || keys.isEmpty() || keys.size() > KEYS_MAX
                || votes.size() > VOTES_MAX || !isOrdered(keys)
                || !isOrdered(votes.stream().map(Vote::by).toList())
                || votes.stream().anyMatch(vote -> vote.millis < 0
                        || vote.signature.length() != Identity.SIGNATURE_BYTES)) {
            throw new IllegalArgumentException("list of administrators: a field breaks its rule");
        }
    }

    static boolean isOrdered(List<PublicKey> keys) {
        for (int i = 1; i < keys.size(); i++) {
            if (keys.get(i - 1).compareTo(keys.get(i)) >= 0) {
                return false;
            }
        }
        return true;
    }

    /** A list for which nobody has voted yet. */
    public static AdministratorList of(String networkId, int number, Collection<PublicKey> keys, PublicKey recovery) {
        return new AdministratorList(networkId, number, keys.stream().distinct().sorted().toList(), recovery,
                List.of());
    }

    /** This list with the vote of another key. */
    public AdministratorList votedBy(Identity voter, long millis) {
        return withVotes(List.of(new Vote(voter.publicKey(), millis, voter.sign(message(millis)))));
    }

    /** This list with more votes. Of two votes of one key the later stays. */
    public AdministratorList withVotes(List<Vote> others) {
        Map<PublicKey, Vote> all = new TreeMap<>();
        votes.forEach(vote -> all.put(vote.by, vote));
        others.forEach(vote -> all.merge(vote.by, vote, (a, b) -> b.millis > a.millis ? b : a));
        return withOnly(all.values().stream().limit(VOTES_MAX).toList());
    }

    private AdministratorList withOnly(List<Vote> some) {
        return new AdministratorList(networkId, number, keys, recovery, some);
    }

    /** This list with only the votes whose signatures are valid. Costs a curve operation for each. */
    public AdministratorList verified() {
        return withOnly(votes.stream().filter(vote -> vote.by.verifies(message(vote.millis), vote.signature)).toList());
    }

    private byte[] message(long millis) {
        WireWriter writer = new WireWriter(TYPICAL_BYTES).array(DOMAIN);
        DecisionCodec.writeContent(this, writer);
        return writer.i64(millis).toArray();
    }

    /** The vote of this key, or null. */
    public @Nullable Vote voteOf(PublicKey key) {
        return votes.stream().filter(vote -> vote.by.equals(key)).findFirst().orElse(null);
    }

    /** Whether both name the same administrators, whoever voted for them. */
    public boolean saysSameAs(AdministratorList other) {
        return withOnly(List.of()).equals(other.withOnly(List.of()));
    }

    /**
     * Whether those who decide by an earlier list have decided for this one. Its votes must be
     * {@linkplain #verified verified}.
     */
    public boolean succeeds(AdministratorList before) {
        return number > before.number && networkId.equals(before.networkId)
                && (voteOf(before.recovery) != null
                        || before.keys.stream().filter(key -> voteOf(key) != null).count() >= VOTES_MIN);
    }
}
