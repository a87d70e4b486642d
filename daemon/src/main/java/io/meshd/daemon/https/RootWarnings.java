package io.meshd.daemon.https;

import io.meshd.config.files.TrustedRoots;
import io.meshd.trust.TrustMap;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.replay.RootChoice;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Says what is wrong with the mesh's root certificate, and with those that this machine trusts. */
final class RootWarnings {

    private static final Duration WARNED_BEFORE = Duration.ofDays(365);

    private RootWarnings() {}

    /** Null unless a former administrator can still issue certificates. */
    static @Nullable String ofIssuerKey(RootChoice choice) {
        return choice.otherIssuers().isEmpty()
                ? null
                : "the key that issues the mesh's certificates is still on hosts that are no administrators ("
                        + String.join(", ", choice.otherIssuers())
                        + "). Whoever has one can pose as any site of the mesh: "
                        + "run `meshd cert --new-root` on an administrator";
    }

    static List<String> of(TrustMap map, List<TrustedRoots.Entry> trusted, boolean hasCertificates, String domain,
            Instant now) {
        MeshRoot root = map.certificates().root();
        List<String> warnings = new ArrayList<>();
        boolean isKnown = map.admitted() != null && !map.policy().isAwaited();
        String command = "`meshd cert --trust" + (root == null ? " --remove" : "");
        for (TrustedRoots.Entry entry : trusted) {
            if (root == null ? isKnown : !root.idText().equals(entry.root())) {
                warnings.add(entry.user().equals(TrustedRoots.SYSTEM)
                        ? "this system still trusts a former mesh's root certificate: run " + command + " --system`"
                        : "the browsers of " + entry.user()
                                + " still trust a former root certificate: let that user run " + command + "`");
            }
        }
        if (root == null || (!map.isAdministrator() && !hasCertificates && trusted.isEmpty())) {
            return warnings;
        }
        Stream.ofNullable(ofIssuerKey(map.certificates())).forEach(warnings::add);
        if (!root.domain().equals(domain)) {
            warnings.add("the certificates of the mesh are for ." + root.domain() + ", but names end in ." + domain
                    + " here: set "
                    + "names.domain alike on all hosts, and unlike that of their other meshes. "
                    + "For a new domain, then run `meshd cert --new-root` "
                    + "on an administrator");
        }
        if (now.plus(WARNED_BEFORE).isAfter(root.expires()) || now.plus(MeshRoot.BACKDATED).isBefore(root.made())) {
            warnings.add(
                    "the mesh's root certificate is valid only from " + day(root.made()) + " to " + day(root.expires())
                            + ": if the clock of this host is right, run `meshd cert --new-root` on an administrator");
        }
        return warnings;
    }

    static LocalDate day(Instant time) {
        return LocalDate.ofInstant(time, ZoneOffset.UTC);
    }
}
