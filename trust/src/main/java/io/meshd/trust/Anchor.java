package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.TrustText;
import org.jspecify.annotations.Nullable;

/** The operator trusts {@code key} as an administrator, which has named this log as its own. */
public record Anchor(PublicKey key, Founders log) {

    String text() {
        return key.peerId() + " " + TrustText.encode(log.encode());
    }

    /** Reads a {@link #text}; null if it is invalid. */
    static @Nullable Anchor parse(String text) {
        String[] words = text.split(" ", 2);
        PublicKey key = PublicKey.ofPeerId(words[0]);
        Founders log = Founders.decode(TrustText.decode(words[words.length - 1]));
        return key == null || log == null ? null : new Anchor(key, log);
    }
}
