package io.meshd.trust.earlier;

import io.meshd.identity.PublicKey;
import io.meshd.protocol.AdministratorList;
import io.meshd.protocol.DecisionCodec;
import io.meshd.protocol.MemberDecision;
import io.meshd.trust.model.TrustText;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The lines of {@code state/decisions} in the format of the version before the log. Lines that cannot be read are left
 * out.
 *
 * @param followed  the administrators that the operator trusts, also those whom others have voted out since
 * @param decisions all decisions and lists
 */
public record DecisionText(Set<PublicKey> followed, DecisionStore.View decisions) {
    private static final String FOLLOW = "follow";
    private static final String LISTS = "administrators";
    private static final String DECISION = "decision";

    public static DecisionText read(String text) {
        Set<PublicKey> followed = new LinkedHashSet<>();
        Map<PublicKey, List<AdministratorList>> lists = new LinkedHashMap<>();
        List<MemberDecision> decisions = new ArrayList<>();

        text.lines().filter(line -> !line.startsWith("entry ")).map(line -> line.strip().split(" ", -1))
                .filter(words -> words.length > 1).forEach(words -> {
                    PublicKey key = PublicKey.ofPeerId(words[1]);
                    if (words[0].equals(FOLLOW) && key != null) {
                        followed.add(key);

                    } else if (words[0].equals(LISTS) && key != null) {
                        lists.put(key, Stream.of(words).skip(2).map(word -> DecisionCodec.decodeList(bytes(word)))
                                .filter(Objects::nonNull).toList());
                    } else if (words[0].equals(DECISION)) {
                        MemberDecision decision = DecisionCodec.decodeDecision(bytes(words[1]));
                        if (decision != null) {
                            decisions.add(decision);
                        }
                    }
                });
        return new DecisionText(followed, new DecisionStore.View(List.of(), decisions, lists, Set.of()));
    }

    private static byte[] bytes(String word) {
        return TrustText.decode(word).toArray();
    }

    public String text() {
        StringBuilder text = new StringBuilder();
        followed.forEach(key -> text.append(FOLLOW).append(' ').append(key.peerId()).append('\n'));
        decisions.lists().forEach((key, lists) -> text.append(LISTS).append(' ').append(key.peerId())
                .append(base64(lists.stream().map(DecisionCodec::encode).toList())).append('\n'));
        decisions.decisions().forEach(decision -> text.append(DECISION)
                .append(base64(List.of(DecisionCodec.encode(decision)))).append('\n'));
        return text.toString();
    }

    private static String base64(Collection<byte[]> all) {
        return all.stream().map(bytes -> " " + Base64.getEncoder().encodeToString(bytes)).collect(Collectors.joining());
    }
}
