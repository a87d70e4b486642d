package io.meshd.daemon.core;

import io.meshd.config.files.StateJson;
import io.meshd.identity.HostPort;
import io.meshd.identity.PublicKey;
import io.meshd.nat.rendezvous.DhtMemory;
import io.meshd.protocol.Endpoint;
import io.meshd.protocol.SlotSecret;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Converts a {@link DhtMemory} to the JSON in {@code state/dht.json} and back. What cannot be understood is left out. */
final class DhtMemoryText {

    private static final ObjectMapper JSON = StateJson.MAPPER;

    private DhtMemoryText() {}

    static String text(DhtMemory memory) {
        ObjectNode document = JSON.createObjectNode().put("inbox", text(memory.inbox()));
        ArrayNode nodes = document.putArray("nodes");
        memory.nodes().forEach(node -> nodes.add(new Endpoint.Direct(node).toString()));
        ArrayNode peers = document.putArray("peers");
        for (DhtMemory.Partner peer : memory.peers()) {
            ObjectNode entry = peers.addObject().put("peer_id", peer.key().peerId()).put("inbox", text(peer.inbox()))
                    .put("exposed", peer.isExposed()).put("seen", peer.seenSeconds());
            ArrayNode former = entry.putArray("former_inboxes");
            peer.former().forEach(secret -> former.add(text(secret)));
            ArrayNode pairs = entry.putArray("pairs");
            peer.pairs().forEach(
                    pair -> pairs.addObject().put("own", pair.own().peerId()).put("secret", text(pair.secret())));
        }
        return document.toPrettyString() + "\n";
    }

    private static @Nullable String text(@Nullable SlotSecret secret) {
        return secret == null ? null : Base64.getEncoder().encodeToString(secret.copyOfBytes());
    }

    static DhtMemory parse(String text) {
        JsonNode document;
        try {
            document = JSON.readTree(text);
        } catch (JacksonException _) {
            return DhtMemory.EMPTY;
        }
        List<DhtMemory.Partner> peers = elements(document.path("peers"), DhtMemoryText::peer);
        // Without the list of those who know the inbox, a removed host might go on using it.
        boolean isWhole = document.path("peers").isArray() && peers.size() == document.path("peers").size();
        return new DhtMemory(elements(document.path("nodes"), node -> HostPort.parseEndpoint(node.asString(""))),
                isWhole ? secret(document.path("inbox")) : null, peers);
    }

    private static <T> List<T> elements(JsonNode array, Function<JsonNode, @Nullable T> reader) {
        List<T> elements = new ArrayList<>();
        for (JsonNode node : array) {
            T element = reader.apply(node);
            if (element != null) {
                elements.add(element);
            }
        }
        return elements;
    }

    private static DhtMemory.@Nullable Partner peer(JsonNode entry) {
        PublicKey key = PublicKey.ofPeerId(entry.path("peer_id").asString(""));
        return key == null
                ? null
                : new DhtMemory.Partner(key, elements(entry.path("pairs"), DhtMemoryText::pair),
                        secret(entry.path("inbox")),
                        entry.path("exposed").asBoolean(true),
                        elements(entry.path("former_inboxes"), DhtMemoryText::secret),
                        Math.max(0, entry.path("seen").asLong(0)));
    }

    private static DhtMemory.@Nullable Pair pair(JsonNode entry) {
        PublicKey own = PublicKey.ofPeerId(entry.path("own").asString(""));
        SlotSecret secret = secret(entry.path("secret"));
        return own == null || secret == null ? null : new DhtMemory.Pair(own, secret);
    }

    private static @Nullable SlotSecret secret(JsonNode text) {
        try {
            return SlotSecret.of(Base64.getDecoder().decode(text.asString("")));
        } catch (IllegalArgumentException _) {
            return null;
        }
    }
}
