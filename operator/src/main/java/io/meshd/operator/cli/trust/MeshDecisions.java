package io.meshd.operator.cli.trust;

import io.meshd.control.ControlException;
import io.meshd.control.DecideReport;
import io.meshd.control.DecideRequest;
import io.meshd.control.Delivery;
import io.meshd.control.NotRunningException;
import io.meshd.control.Texts;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.NaturalOrder;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrustEntry;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * States the decisions of a command to the daemon, and tells the operator who has them. Without a daemon of this
 * version, a command only changes the files, in which the daemon later finds the edit.
 */
public final class MeshDecisions {
    private static final int NAMES_MAX = 12;

    private final Invocation invocation;

    public MeshDecisions(Invocation invocation) {
        this.invocation = invocation;
    }

    /** Returns the daemon's answer; null if there is no daemon to ask, or if it does not know the host. */
    @Nullable
    DecideReport ask(DecideRequest request) throws CommandException, IOException {
        try {
            return invocation.daemon().ask(request, DecideReport.class);
        } catch (ControlException e) {
            if (e.code() == ControlException.Code.FAILED || e.code() == ControlException.Code.INVALID_ARGUMENT) {
                throw CommandException.failed(String.valueOf(e.getMessage()));
            }
            return null;
        } catch (NotRunningException _) {
            return null;
        }
    }

    /**
     * Gives a trusted host another entry, here and, on an administrator, in the mesh.
     *
     * @param isForAll see {@link DecideRequest.Action#SHARE}
     * @return whether it is a decision for the mesh
     */
    boolean change(TrustFiles files, AuthorizedKey.Member entry, TrustEntry present, boolean isForAll)
            throws CommandException, IOException {
        files.checkChange(entry, present).forEach(note -> invocation.warn(note.toString()));
        DecideReport report = ask(
                DecideRequest.of(isForAll ? DecideRequest.Action.SHARE : DecideRequest.Action.CHANGE, entry));
        if (report == null || report.file() == null) {
            files.replace(entry, present);
        }
        return report != null && report.everywhere();
    }

    /** See {@link DecideRequest.Action#WITHDRAW}. Returns the networks; none if the daemon is of an earlier version. */
    List<String> withdraw(String host, List<Prefix> networks) throws CommandException, IOException {
        try {
            return invocation.daemon().ask(DecideRequest.withdrawing(host, networks), DecideReport.class).networks();
        } catch (ControlException e) {
            if (e.code() == ControlException.Code.FAILED || e.code() == ControlException.Code.TIMEOUT) {
                throw CommandException.failed(String.valueOf(e.getMessage()));
            }
            return List.of();
        }
    }

    /** Waits a moment for the members, and says who has this host's decisions. Null if the daemon does not say. */
    public @Nullable Delivery await() throws CommandException, IOException {
        DecideReport report = ask(DecideRequest.of(DecideRequest.Action.AWAIT, (String) null));
        Delivery delivery = report == null ? null : report.delivery();
        tell(delivery);
        return delivery;
    }

    /** Says who has a decision. */
    public void tell(@Nullable Delivery delivery) {
        if (delivery == null) {
            return;
        }
        if (!delivery.confirmed().isEmpty()) {
            invocation.note("the decision has reached " + names(delivery.confirmed()));
        }
        if (!delivery.unconfirmed().isEmpty()) {
            invocation.note("not confirmed yet by " + names(delivery.unconfirmed()) + ": a host gets the decision from "
                    + (delivery.confirmed().isEmpty() ? "this host, so keep it running" : "any host that has it"));
        }
        if (!delivery.notMoved().isEmpty()) {
            invocation.note("it does not apply yet on hosts that have not moved since the takeover: "
                    + names(delivery.notMoved()) + ". See `meshd admin takeover`");
        }
        if (!delivery.notFollowing().isEmpty()) {
            invocation.note("it does not apply on " + names(delivery.notFollowing())
                    + ", where no administrator of this mesh is followed: run the same command there");
        }
        if (!delivery.earlierVersion().isEmpty()) {
            invocation.note(names(delivery.earlierVersion()) + " cannot confirm it, because of an earlier version: see "
                    + "`meshd status`");
        }
    }

    /** Lists the first names, and counts the others. */
    public static String names(List<String> names) {
        return Texts.list(names.stream().sorted(NaturalOrder.INSTANCE).limit(NAMES_MAX).toList())
                + (names.size() > NAMES_MAX ? " and " + (names.size() - NAMES_MAX) + " more" : "");
    }
}
