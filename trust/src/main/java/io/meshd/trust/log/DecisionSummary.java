package io.meshd.trust.log;

import io.meshd.identity.Bytes;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.protocol.KeyRenewal;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TrustText;
import io.meshd.trust.policy.Party;
import io.meshd.trust.policy.PolicyWords;
import io.meshd.trust.policy.Statement;
import io.meshd.trust.policy.Subject;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A decision in words.
 *
 * @param kind one word for programs
 * @param host the host that it concerns, or null
 */
public record DecisionSummary(String kind, @Nullable PublicKey host, String text) {
    private static final int STATEMENTS_TOLD = 4;

    /** The characters of the guest's peer_id that identify an invitation. */
    private static String invitation(PublicKey guest) {
        return "the invitation " + TrustText.shortName(guest);
    }

    public static DecisionSummary of(Change change, Function<PublicKey, String> names) {
        return switch (change) {
            case Change.Begin _ -> new DecisionSummary("begin", null, "began the log");
            case Change.Admit(Facts facts, var _, var _, var guest) -> new DecisionSummary("admit", facts.key(),
                    "admitted " + facts.name()
                            + (facts.prefixes().isEmpty() ? "" : " with " + TrustText.join(facts.prefixes(), ", "))
                            + (facts.relay() ? " as a relay" : "")
                            + (facts.expires() == null ? "" : " until " + facts.expires())
                            + (guest == null ? "" : " by " + invitation(guest)));
            case Change.Remove(PublicKey host) -> new DecisionSummary("remove", host, "removed " + names.apply(host));
            case Change.Rename(PublicKey host, String name) ->
                new DecisionSummary("rename", host, "renamed " + names.apply(host) + " to " + name);
            case Change.Grant(PublicKey host, List<Prefix> prefixes, boolean relay) -> new DecisionSummary("grant",
                    host, "granted " + names.apply(host) + " "
                            + TrustText.granted(prefixes)
                            + (relay ? ", as a relay" : ""));
            case Change.Expire(PublicKey host, var at) -> new DecisionSummary("expire", host,
                    "let " + names.apply(host) + (at == null ? " stay without an end" : " stay until " + at));
            case Change.Renew(KeyRenewal statement) -> new DecisionSummary("renew", statement.former(),
                    "passed on the new key of " + names.apply(statement.next()));
            case Change.Invite invite -> new DecisionSummary("invite", null, "made " + invitation(invite.guest()));
            case Change.Cancel(PublicKey guest) ->
                new DecisionSummary("cancel", null, "cancelled " + invitation(guest));
            case Change.Vote(Change.Proposal proposal, var _, Bytes proof) -> new DecisionSummary("vote",
                    proposal.end() != null ? proposal.end() : proposal.add(),
                    "voted to " + text(proposal, names) + (proof.length() > 0 ? ", with the recovery key" : ""));
            case Change.InviteMany invite -> new DecisionSummary("invite", null, "made " + invitation(invite.guest())
                    + " for " + uses(invite.uses(), invite.isEphemeral())
                    + (invite.groups().isEmpty() ? "" : " in " + String.join(", ", invite.groups())));
            case Change.CancelMany(PublicKey guest, boolean removesHosts) -> new DecisionSummary("cancel", null,
                    "cancelled " + invitation(guest) + (removesHosts ? ", and removed its hosts" : ""));
            case Change.UseDht(boolean isOn) ->
                new DecisionSummary("dht", null, "turned the DHT " + (isOn ? "on" : "off"));
            case Change.UseFallbackRelays(boolean isOn) ->
                new DecisionSummary("fallback_relays", null, "turned fallback relays " + (isOn ? "on" : "off"));
            case Change.NewRoot(MeshRoot root) ->
                new DecisionSummary("root", null,
                        "made the root certificate " + root.idText() + " for " + root.domain());
            case Change.IssuerKey key ->
                new DecisionSummary("issuer", null, "let " + names.apply(key.administrator()) + " issue certificates");
            case Change.TakeOver _ -> new DecisionSummary("takeover", null,
                    "copied the decisions above from the mesh of a lost administrator");
            case Change.Withdraw _ -> new DecisionSummary("withdraw", null, "withdrew its votes");
            case Change.Amend amend -> of(amend, names, STATEMENTS_TOLD);
            case Change.Succeed(PublicKey former, PublicKey next) -> new DecisionSummary("succeed", null,
                    "gave the groups, rules and names of " + names.apply(former) + " to its successor");
            case Change.Unknown(int kind, var _, var _) ->
                new DecisionSummary("unknown", null, "made a decision of a later version, kind " + kind);
        };
    }

    /** Adds the prefixes that a grant takes away from a host that had these. Other decisions stay as they are. */
    public DecisionSummary withWithdrawal(Change change, Function<PublicKey, List<Prefix>> before) {
        List<Prefix> withdrawn = change instanceof Change.Grant grant
                ? before.apply(grant.host()).stream().filter(prefix -> !grant.prefixes().contains(prefix)).toList()
                : List.of();
        return withdrawn.isEmpty()
                ? this
                : new DecisionSummary(kind, host, text + ", and withdrew " + TrustText.join(withdrawn, ", "));
    }

    /** The same as {@link #of} with all statements, for a decision that the operator confirms. */
    public static DecisionSummary inFull(Change change, Function<PublicKey, String> names) {
        return change instanceof Change.Amend amend ? of(amend, names, Integer.MAX_VALUE) : of(change, names);
    }

    private static DecisionSummary of(Change.Amend amend, Function<PublicKey, String> names, int told) {
        String text = Stream
                .of(text("added", amend.added(), names, told), text("removed", amend.removed(), names, told))
                .filter(part -> !part.isEmpty()).collect(Collectors.joining("; "));
        if (amend.form() == Change.Amend.Form.RESTATED) {
            return new DecisionSummary("restate", null, "restated the policy for hosts of 0.2.0: " + text);
        }
        return new DecisionSummary("policy", null,
                text.isEmpty() ? "applied a file that agrees with the policy" : "changed the policy: " + text);
    }

    private static String text(Change.Proposal proposal, Function<PublicKey, String> names) {
        PublicKey add = proposal.add();
        PublicKey end = proposal.end();
        if (end == null) {
            return add == null ? "replace the recovery key" : "make " + names.apply(add) + " an administrator";
        }
        return add != null
                ? "give the administrator " + names.apply(add) + " a new key"
                : proposal.isTheft()
                        ? "remove the stolen administrator " + names.apply(end)
                        : "make " + names.apply(end) + " an ordinary host";
    }

    private static String text(String verb, List<Statement> statements, Function<PublicKey, String> names, int told) {
        return statements.isEmpty() ? "" : verb + " " + text(statements, names, told);
    }

    /** The first of some statements, in quotation marks. */
    public static String text(List<Statement> statements, Function<PublicKey, String> names) {
        return text(statements, names, STATEMENTS_TOLD);
    }

    private static String text(List<Statement> statements, Function<PublicKey, String> names, int told) {
        Function<Subject, String> word = subject -> switch (subject) {
            case Subject.All _ -> "all";
            case Subject.Internet _ -> "internet";
            case Subject.Group(String name) -> name;
            case Subject.Name(String name) -> name;
            case Subject.Host(PublicKey key) -> names.apply(key);
            case Subject.Network(Prefix prefix) -> Party.text(prefix);
        };
        return statements.stream().limit(told).map(one -> '"' + PolicyWords.text(one, word) + '"')
                .collect(Collectors.joining(", ", "", statements.size() > told
                        ? " and " + (statements.size() - told) + " more"
                        : ""));
    }

    /** Whom a reusable invitation admits, such as "20 hosts". */
    public static String uses(int uses, boolean isEphemeral) {
        String hosts = (isEphemeral ? " ephemeral" : "") + (uses == 1 ? " host" : " hosts");
        return uses == Change.InviteMany.ANY
                ? "any number of" + hosts
                : uses + hosts + (isEphemeral ? " at a time" : "");
    }
}
