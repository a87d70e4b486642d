package io.meshd.operator.cli.join;

import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.trust.GrantLimits;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Recognises invitations that only work in the inviter's own local network, because they have no other address. */
final class LocalInvitation {
    private LocalInvitation() {}

    /** Returns the addresses in a token if all are of local networks; else null. */
    static @Nullable String places(String text) {
        return read(text,
                token -> token.contacts().isEmpty() && token.dht() == null ? places(token.invitation()) : null);
    }

    static boolean isByDht(String text) {
        return read(text, InvitationToken::dht) != null;
    }

    /** Returns the names of the contacts in a token; null if it has none. */
    static @Nullable String contacts(String text) {
        return read(text, LocalInvitation::contacts);
    }

    static @Nullable String contacts(InvitationToken token) {
        return token.contacts().isEmpty()
                ? null
                : token.contacts().stream().map(Contact::name).collect(Collectors.joining(" or "));
    }

    /** Returns the names of the administrators in a token; none unless it is reusable. */
    static List<String> inviters(String text) {
        return Objects.requireNonNullElse(LocalInvitation.<List<String>>read(text, token -> token.reuse() == null
                ? null
                : token.byInviter().stream().map(Invitation::inviterName).toList()), List.of());
    }

    private static <T> @Nullable T read(String text, Function<InvitationToken, @Nullable T> part) {
        if (!(InvitationToken.read(text) instanceof InvitationToken.Genuine(InvitationToken token))) {
            return null;
        }
        try {
            return part.apply(token);
        } finally {
            token.destroy();
        }
    }

    /** Returns the addresses in an invitation if all are of local networks; else null. */
    static @Nullable String places(Invitation invitation) {
        boolean isLocal = invitation.meeting() == null && !invitation.endpoints().isEmpty()
                && invitation.endpoints().stream().allMatch(place -> {
                    IpAddress address = IpAddress.parse(place.host()).orNull();
                    return address != null && GrantLimits.isNearPrivate(Prefix.host(address));
                });
        return isLocal
                ? invitation.endpoints().stream().map(Object::toString).collect(Collectors.joining(", "))
                : null;
    }
}
