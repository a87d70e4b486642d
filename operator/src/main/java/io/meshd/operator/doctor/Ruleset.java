package io.meshd.operator.doctor;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules of the host's packet filter. Finds out whether they drop a packet.
 *
 * <p>A rule with a condition that cannot be decided counts as not matching. Limits count as not reached. For forwarded
 * packets, a jump to a chain that only logs and drops counts as the rule that drops: an exception inside that chain would
 * undo all other rules that use it.
 */
final class Ruleset {
    private static final int DEPTH_MAX = 16;

    private final List<Chain> chains;

    private Ruleset(List<Chain> chains) {
        this.chains = chains;
    }

    /**
     * A chain with its rules, in order.
     *
     * @param program  the program that changes it
     * @param family   "ip", "ip6" or "inet"
     * @param hook     where packets enter it: "input", "forward", "output"; empty if only other chains lead there
     * @param priority lower ones are evaluated first
     * @param isClosed whether its policy drops packets that no rule decides
     */
    record Chain(Program program, String family, String table, String name, String hook, int priority, boolean isClosed,
            List<Rule> rules) {
        String path() {
            return family + " " + table + " " + name;
        }

        boolean isIn(Chain other) {
            return program == other.program && family.equals(other.family) && table.equals(other.table);
        }

        boolean sees(InspectedPacket packet) {
            return !family.equals(packet.isV6() ? "ip" : "ip6");
        }
    }

    /** The program that lists a table, and can therefore change it. */
    enum Program {
        /** {@code nft}. */
        NFT,
        /** {@code iptables} and {@code ip6tables}, whatever they are based on. */
        IPTABLES
    }

    /**
     * One rule.
     *
     * @param handle  identifies the rule for its program; for iptables, the position in the chain, from 1
     * @param mayMatch whether a packet meets all conditions that can be decided
     * @param verdict what it does if a packet meets them; null if it has no verdict, or a map of them
     * @param isPlain whether it only logs or counts, or drops with no other condition than a protocol
     */
    record Rule(long handle, Judge judge, Predicate<InspectedPacket> mayMatch, @Nullable Verdict verdict,
            boolean isPlain, String comment) {}

    /** The conditions and the verdict of a rule. */
    interface Judge {
        /** Returns what the rule does with a packet; null if the next rule decides. */
        @Nullable
        Verdict of(InspectedPacket packet);
    }

    /** What a rule does with a packet. */
    sealed interface Verdict {
        /** Verdicts that lead to no other chain. */
        enum Simple implements Verdict {
            /** The packet passes this base chain. */
            ACCEPT,
            /** The packet is dropped or rejected. */
            STOP,
            /** Evaluation continues where this chain was called. */
            RETURN
        }

        /**
         * Evaluation continues in another chain of the same table and, if {@code comesBack}, afterwards in this one.
         */
        record Jump(String chain, boolean comesBack) implements Verdict {}
    }

    /** A rule of the chain with this path; -1 stands for its end. */
    record Place(String chain, long handle) {}

    /**
     * Where a packet is dropped, and where a new rule can accept it before that.
     *
     * @param chain    the chain that drops it
     * @param isPolicy whether the policy of the chain drops it, and not a rule
     * @param handle   the rule before which a new rule must stand to accept the packet; -1: after all rules of the
     *                 chain
     * @param seenBy   the chains that were evaluated, in order
     */
    record Stop(Chain chain, boolean isPolicy, long handle, List<String> seenBy) {
        Stop {
            seenBy = List.copyOf(seenBy);
        }

        /** Returns the stops of two kinds of packets. A chain that drops the first needs only one rule for both. */
        static List<Stop> merged(List<Stop> some, List<Stop> others) {
            List<Stop> all = new ArrayList<>(some);
            others.stream().filter(other -> some.stream().noneMatch(one -> one.chain().isIn(other.chain())))
                    .forEach(all::add);
            return all;
        }

        Place place() {
            return new Place(chain.path(), handle);
        }

        String where() {
            String name = chain.program == Program.IPTABLES
                    ? chain.name + " of " + (chain.family.equals("ip6") ? "ip6tables" : "iptables")
                    : chain.path();
            if (isPolicy) {
                return "the policy of chain " + name;
            }
            return chain.program == Program.IPTABLES
                    ? "rule " + handle + " of chain " + name
                    : "a rule of chain " + name + " (handle " + handle + ")";
        }
    }

    /**
     * Parses the rules. A text in another format gives no rules.
     *
     * @param nft     the output of {@code nft -j list ruleset}
     * @param tables  the output of {@code iptables-save}
     * @param tables6 the output of {@code ip6tables-save}
     */
    static Ruleset parse(String nft, String tables, String tables6) {
        List<Chain> own = Stream.concat(IptablesRules.parse("ip", tables).stream(),
                IptablesRules.parse("ip6", tables6).stream()).toList();
        // Newer versions of iptables store their rules in nftables. nft then lists the same tables, but not all of
        // their conditions.
        boolean isSame = IptablesRules.areInNftables(tables) || IptablesRules.areInNftables(tables6);
        List<Chain> all = new ArrayList<>(own);
        NftRules.parse(nft).stream().filter(chain -> !isSame || own.stream().noneMatch(
                other -> other.family.equals(chain.family) && other.table.equals(chain.table))).forEach(all::add);
        return new Ruleset(List.copyOf(all));
    }

    /**
     * Returns where a packet is dropped at a hook. It must pass every base chain, whatever the others accept, so the
     * result contains each chain that drops it.
     */
    List<Stop> stops(String hook, InspectedPacket packet) {
        return stops(hook, packet, _ -> true);
    }

    /** Does the same as if there were only those dropping rules and policies that count. */
    List<Stop> stops(String hook, InspectedPacket packet, Predicate<Stop> counts) {
        return chains.stream().filter(chain -> chain.hook.equals(hook) && chain.sees(packet))
                .sorted(Comparator.comparingInt(Chain::priority)).map(chain -> new Walk(chain, packet, counts).stop())
                .filter(stop -> stop != null).toList();
    }

    /** Returns the chains in the table of this one. */
    Stream<Chain> tableOf(Chain chain) {
        return chains.stream().filter(chain::isIn);
    }

    /**
     * Returns the rules that may drop a packet if the conditions that cannot be decided hold, in the order of
     * evaluation. It examines these rules of a chain and the chains that they lead to, as if no rule accepted the packet.
     */
    List<Stop> possibleStops(Chain chain, List<Rule> rules, InspectedPacket packet) {
        List<Stop> found = new ArrayList<>();
        addPossibleStops(chain, rules, packet, new HashSet<>(), 0, found);
        return found;
    }

    private void addPossibleStops(Chain chain, List<Rule> rules, InspectedPacket packet, Set<String> seen, int depth,
            List<Stop> found) {
        for (Rule rule : rules) {
            Verdict verdict = rule.judge.of(packet);
            if (verdict == null && rule.mayMatch.test(packet)) {
                verdict = rule.verdict;
            }
            Chain target = verdict instanceof Verdict.Jump jump ? chain(chain, jump.chain) : null;
            if (verdict == Verdict.Simple.STOP || (target != null && onlyDrops(target, packet))) {
                found.add(new Stop(chain, false, rule.handle, List.of()));
            } else if (target != null && depth < DEPTH_MAX && seen.add(target.name)) {
                addPossibleStops(target, target.rules, packet, seen, depth + 1, found);
            }
        }
    }

    private static boolean onlyDrops(Chain chain, InspectedPacket packet) {
        return chain.rules.stream().allMatch(Rule::isPlain)
                && chain.rules.stream().anyMatch(rule -> rule.judge.of(packet) == Verdict.Simple.STOP);
    }

    /**
     * Returns where the rules with this comment stand: each before the next rule that does not accept. Positions count as
     * if they were not there.
     */
    List<Place> placesOf(String comment) {
        List<Place> places = new ArrayList<>();
        for (Chain chain : chains) {
            int own = 0;
            int placed = 0;
            for (Rule rule : chain.rules) {
                if (rule.comment.equals(comment)) {
                    own++;
                } else if (rule.verdict != Verdict.Simple.ACCEPT) {
                    long handle = chain.program == Program.IPTABLES ? rule.handle - own : rule.handle;
                    places.addAll(Collections.nCopies(own - placed, new Place(chain.path(), handle)));
                    placed = own;
                }
            }
            places.addAll(Collections.nCopies(own - placed, new Place(chain.path(), -1)));
        }
        return places;
    }

    /** Evaluates one base chain for a packet. */
    private final class Walk {
        private final Chain base;
        private final InspectedPacket packet;
        private final Predicate<Stop> counts;
        private final List<String> seenBy = new ArrayList<>();
        /** The rule of the base chain that ended its evaluation before the last rule. */
        private long endedBy = -1;

        Walk(Chain base, InspectedPacket packet, Predicate<Stop> counts) {
            this.counts = counts;
            this.base = base;
            this.packet = packet;
        }

        @Nullable
        Stop stop() {
            Outcome outcome = through(base, 0);
            if (outcome != null) {
                return outcome.stop;
            }
            Stop byPolicy = new Stop(base, true, endedBy, seenBy);
            return base.isClosed && counts.test(byPolicy) ? byPolicy : null;
        }

        /** Null if the chain does not decide. */
        private @Nullable Outcome through(Chain chain, int depth) {
            seenBy.add(chain.name);
            for (Rule rule : chain.rules) {
                switch (verdict(chain, rule)) {
                    case null -> {}
                    case Verdict.Simple.ACCEPT -> {
                        return new Outcome(null);
                    }
                    case Verdict.Simple.STOP -> {
                        Stop stop = new Stop(chain, false, rule.handle, seenBy);
                        if (counts.test(stop)) {
                            return new Outcome(stop);
                        }
                    }
                    case Verdict.Simple.RETURN -> {
                        endedBy = depth == 0 ? rule.handle : endedBy;
                        return null;
                    }
                    case Verdict.Jump(String name, boolean comesBack) -> {
                        Chain target = depth == DEPTH_MAX ? null : chain(chain, name);
                        Outcome outcome = target == null ? null : through(target, depth + 1);
                        if (outcome != null) {
                            return outcome;
                        }
                        if (target != null && !comesBack) {
                            endedBy = depth == 0 ? rule.handle : endedBy;
                            return null;
                        }
                    }
                }
            }
            return null;
        }

        private @Nullable Verdict verdict(Chain chain, Rule rule) {
            Verdict verdict = rule.judge.of(packet);
            Chain target = verdict instanceof Verdict.Jump jump ? chain(chain, jump.chain) : null;
            if (target != null && base.hook.equals("forward") && onlyDrops(target, packet)) {
                seenBy.add(target.name);
                return Verdict.Simple.STOP;
            }
            return verdict;
        }
    }

    /** The decision of a chain: where it has dropped the packet, or null if it has accepted it. */
    private record Outcome(@Nullable Stop stop) {}

    private @Nullable Chain chain(Chain from, String name) {
        return chains.stream().filter(chain -> chain.isIn(from) && chain.name.equals(name)).findFirst().orElse(null);
    }
}
