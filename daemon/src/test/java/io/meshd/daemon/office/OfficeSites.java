package io.meshd.daemon.office;

import io.meshd.trust.model.DecisionRefused;
import java.util.List;

/** The reverse proxies of an office, and what hq says about them. */
public interface OfficeSites {
    /** Whether a request passes both the packet filter and the proxy. */
    boolean opens(String from, OfficeModel.Site site);

    /** Whether a test about {@link OfficeModel#HTTPS} would pass. */
    boolean passesTest(String from, String to, boolean isAllowed) throws DecisionRefused;

    /** The ports in the web UI's table. */
    List<String> cell(String from, String to) throws DecisionRefused;
}
