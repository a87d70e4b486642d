package io.meshd.nat.observed;

import java.util.Locale;

/**
 * From which senders the NAT or firewall in front of this node lets packets in after this node has sent one (RFC 4787
 * section 5).
 */
public enum FilteringBehaviour {
    /** From any endpoint. */
    ENDPOINT_INDEPENDENT,
    /** From any port of an address to which this node has sent. */
    ADDRESS_DEPENDENT,
    /** Only from the exact endpoint to which this node has sent. */
    ADDRESS_AND_PORT_DEPENDENT,
    /** Not known yet. */
    UNKNOWN;

    /** Returns the name in lower case, as operators see it. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
