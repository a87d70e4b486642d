package io.meshd.daemon.host.exit;

import io.meshd.config.ExitGrants;
import io.meshd.daemon.core.StateFiles;
import io.meshd.identity.Prefix;

/**
 * The state file that says that an exit node is granted, and so blocks internet traffic at boot. It is written before
 * the first route. It is deleted once the routes are removed and the removal of the nftables rules was attempted,
 * which different threads do. So the next start removes what a killed daemon has left. Thread-safe.
 */
public final class SavedGrant {
    private final StateFiles state;
    private final boolean mayBeLeft;
    private boolean isSaved;
    private boolean isGranted;
    private boolean hasRoutes = true;
    private boolean hasRules = true;

    public SavedGrant(StateFiles state) {
        this.state = state;
        this.isSaved = state.hadExits();
        this.isGranted = isSaved;
        this.mayBeLeft = isSaved || state.routes().stream().anyMatch(Prefix::isDefaultRoute);
    }

    /** Whether an earlier daemon may have left default routes and rules. */
    boolean mayBeLeft() {
        return mayBeLeft;
    }

    synchronized void follow(ExitSettings settings) {
        isGranted = settings.isGranted();
        if (isGranted) {
            isSaved = true;
            hasRoutes = true;
            hasRules = true;
            state.writeExits(settings.grants());
        }
    }

    synchronized boolean isGranted() {
        return isGranted;
    }

    synchronized void routesRemoved() {
        hasRoutes = false;
        deleteIfUnused();
    }

    /** Notes whether there may be rules. */
    synchronized void rules(boolean mayExist) {
        hasRules = mayExist;
        deleteIfUnused();
    }

    private void deleteIfUnused() {
        if (isSaved && !isGranted && !hasRoutes && !hasRules) {
            isSaved = false;
            state.writeExits(ExitGrants.NONE);
        }
    }
}
