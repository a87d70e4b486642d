package io.meshd.operator.cli.trust;

import io.meshd.control.ControlException;
import io.meshd.control.DecideReport;
import io.meshd.control.DecideRequest;
import io.meshd.control.Delivery;
import io.meshd.control.Texts;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Admits hosts that are on hold. */
public final class ConfirmCommand implements Command {
    private static final String ALL = "all";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("admin confirm", "Admit hosts that are on hold.")
                .taking("[NAME…]", 0, Integer.MAX_VALUE)
                .saying("A host is on hold if a former administrator admitted it, and that may have been a thief. It",
                        "exchanges decisions, but no packets. `meshd status` names these hosts, and `meshd decisions`",
                        "shows when each was admitted. Run this on an administrator.")
                .with(CommandSpec.flag(ALL, "all hosts on hold"))
                .reporting()
                .example("sudo meshd admin confirm gamma delta", "these two are yours")
                .example("sudo meshd admin confirm --all", "all are yours");
    }

    /** The answer for scripts. */
    record Confirmed(List<String> confirmed, @Nullable Delivery delivery) {}

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        if (invocation.has(ALL) != invocation.arguments().isEmpty()) {
            throw invocation.usage("expected either names or --all");
        }
        List<String> confirmed = new ArrayList<>();
        for (String name : invocation.has(ALL)
                ? Collections.<@Nullable String>singletonList(null)
                : invocation.peers()) {
            confirmed.addAll(invocation.daemon()
                    .ask(DecideRequest.of(DecideRequest.Action.CONFIRM, name), DecideReport.class).hosts());
        }
        if (!asJson) {
            invocation.line(confirmed.isEmpty() ? "no host is on hold" : "in the mesh: " + Texts.list(confirmed));
        }
        Delivery delivery = confirmed.isEmpty() ? null : new MeshDecisions(invocation).await();
        if (asJson) {
            invocation.json(new Confirmed(confirmed, delivery));
        }
        AdminCommand.warnOfHold(invocation);
        return ExitStatus.DONE;
    }
}
