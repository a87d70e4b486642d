package io.meshd.operator.doctor;

import io.meshd.operator.doctor.FirewallExceptions.Passage;
import io.meshd.operator.doctor.Ruleset.Chain;
import io.meshd.operator.doctor.Ruleset.Place;
import io.meshd.operator.doctor.Ruleset.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * A rule that accepts forwarded packets in a chain of another firewall.
 *
 * @param before the handle of the rule before which it belongs; -1: after all rules of the chain
 */
record ExceptionRule(Chain chain, long before, Passage passage) {
    Place place() {
        return new Place(chain.path(), before);
    }

    /** Returns the command that adds it with this comment. */
    List<String> command(String owner) {
        return chain.program() == Program.NFT ? nft(owner) : iptables(owner);
    }

    private List<String> nft(String owner) {
        List<String> words = new ArrayList<>(List.of("nft", before < 0 ? "add" : "insert", "rule",
                chain.family(), chain.table(), chain.name()));
        if (before >= 0) {
            words.addAll(List.of("handle", Long.toString(before)));
        }
        words.addAll(List.of("iifname", quoted(passage.in()), "oifname", quoted(passage.out())));
        String ip = passage.isV6() ? "ip6" : "ip";
        if (passage.from() != null) {
            words.addAll(List.of(ip, "saddr", passage.from().toString()));
        }
        if (passage.to() != null) {
            words.addAll(List.of(ip, "daddr", passage.to().toString()));
        }
        if (passage.isReply()) {
            words.addAll(List.of("ct", "state", "established,related"));
        }
        words.addAll(List.of("accept", "comment", quoted(owner)));
        return List.copyOf(words);
    }

    private static String quoted(String text) {
        return '"' + text + '"';
    }

    private List<String> iptables(String owner) {
        List<String> words = new ArrayList<>(List.of(passage.isV6() ? "ip6tables" : "iptables", "-w", "2", "-t",
                chain.table()));
        if (before < 0) {
            words.addAll(List.of("-A", chain.name()));
        } else {
            words.addAll(List.of("-I", chain.name(), Long.toString(before)));
        }
        words.addAll(List.of("-i", passage.in(), "-o", passage.out()));
        if (passage.from() != null) {
            words.addAll(List.of("-s", passage.from().toString()));
        }
        if (passage.to() != null) {
            words.addAll(List.of("-d", passage.to().toString()));
        }
        if (passage.isReply()) {
            words.addAll(List.of("-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED"));
        }
        words.addAll(List.of("-m", "comment", "--comment", owner, "-j", "ACCEPT"));
        return List.copyOf(words);
    }
}
