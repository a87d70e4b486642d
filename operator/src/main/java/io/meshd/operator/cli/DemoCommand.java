package io.meshd.operator.cli;

import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.demo.Demo;

/** Runs a demonstration mesh on this machine. */
final class DemoCommand implements Command {
    private static final String KEEP = "keep";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("demo", "Show a mesh of four hosts on this machine, in network namespaces.")
                .saying("The mesh has a public relay, alpha behind a router that maps its port, and beta and gamma",
                        "behind NATs. The demo shows how they connect, and how many packets are lost when a path is",
                        "cut and restored. It takes about a minute, needs root, and removes everything at the end.")
                .with(CommandSpec.flag(KEEP, "keep the mesh running at the end"))
                .example("sudo ./meshd demo", "run the demo")
                .example("sudo ./meshd demo --keep", "keep the hosts, to try commands on them");
    }

    @Override
    public int run(Invocation invocation) {
        return Demo.run(invocation.out(), invocation.isColoured(), invocation.has(KEEP));
    }
}
