package io.meshd.trust.earlier;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.DecisionCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;

/**
 * The lists of administrators of one mesh: the present one, earlier ones, by which nodes that were away can follow, and
 * proposals that lack votes. One thread at a time.
 */
public final class AdministratorHistory {
    /** Most lists. The oldest go first, and a node that was away since then has to join again. */
    static final int LISTS_MAX = 256;

    private final List<AdministratorList> lists = new ArrayList<>();
    /** The last proposal of each administrator. */
    private final Map<PublicKey, AdministratorList> proposals = new HashMap<>();

    /**
     * Begins with a list that an administrator sent itself. Nothing proves it but the trust in that administrator.
     */
    public AdministratorHistory(AdministratorList first) {
        lists.add(first.verified());
    }

    public AdministratorList present() {
        return lists.getLast();
    }

    /** The earlier lists and the present one, oldest first. */
    public List<AdministratorList> lists() {
        return List.copyOf(lists);
    }

    /** The proposals for the next list that lack votes. */
    public Collection<AdministratorList> proposals() {
        return new LinkedHashSet<>(proposals.values());
    }

    /** The present list, later ones and proposals, as far as they have at least this number. */
    public List<AdministratorList> since(int number) {
        List<AdministratorList> since = new ArrayList<>(lists.stream().filter(list -> list.number() >= number)
                .toList());
        since.addAll(proposals());
        return since;
    }

    /** Adds a list or more votes for one. Returns whether anything has changed. */
    public boolean add(AdministratorList received) {
        AdministratorList list = received.verified();
        AdministratorList present = present();
        if (list.votes().isEmpty() || !list.networkId().equals(present.networkId())) {
            return false;
        }
        if (list.saysSameAs(present)) {
            AdministratorList more = present.withVotes(list.votes());
            lists.set(lists.size() - 1, more);
            return !more.equals(present);
        }
        for (AdministratorList proposal : proposals()) {
            if (proposal.saysSameAs(list)) {
                list = list.withVotes(proposal.votes());
            }
        }
        if (list.succeeds(present)) {
            lists.add(list);
            if (lists.size() > LISTS_MAX) {
                lists.removeFirst();
            }
        } else if (isBetterThanPresent(list)) {
            lists.set(lists.size() - 1, list);
        } else {
            return propose(list);
        }
        proposals.values().removeIf(proposal -> proposal.number() <= present().number());
        return true;
    }

    /**
     * Whether a list should replace the present one, because both were decided at the same time by different people. All
     * nodes must choose the same of the two.
     */
    private boolean isBetterThanPresent(AdministratorList list) {
        AdministratorList present = present();
        if (lists.size() < 2 || !list.succeeds(lists.get(lists.size() - 2))) {
            return false;
        }
        if (list.number() != present.number()) {
            return list.number() > present.number();
        }
        PublicKey recovery = lists.get(lists.size() - 2).recovery();
        boolean isRecovered = list.voteOf(recovery) != null;
        return isRecovered == (present.voteOf(recovery) != null)
                ? DecisionCodec.hash(list) < DecisionCodec.hash(present)
                : isRecovered;
    }

    private boolean propose(AdministratorList list) {
        boolean isNews = false;
        if (list.number() == present().number() + 1) {
            for (PublicKey administrator : present().keys()) {
                AdministratorList.Vote vote = list.voteOf(administrator);
                AdministratorList before = proposals.get(administrator);
                AdministratorList.Vote earlier = before == null ? null : before.voteOf(administrator);
                if (vote != null && (earlier == null || vote.millis() > earlier.millis())) {
                    proposals.put(administrator, list);
                    isNews = true;
                }
            }
        }
        return isNews;
    }

    /** Equal for two nodes that know the same present list, votes and proposals. */
    public long sum() {
        long sum = DecisionCodec.hashWithVotes(present());
        for (AdministratorList proposal : proposals()) {
            sum += DecisionCodec.hashWithVotes(proposal);
        }
        return sum;
    }
}
