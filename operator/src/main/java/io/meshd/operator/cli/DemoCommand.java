package io.meshd.operator.cli;

import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.daemon.DetachedDaemon;
import io.meshd.operator.demo.Demo;

/** Runs a demonstration mesh on this machine. */
final class DemoCommand implements Command {
    private static final String KEEP = "keep";
    private static final String USERSPACE = "userspace";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("demo", "Show a mesh on this machine.")
                .saying("Without root, three hosts in user space join by invitation and fetch a page from each other,",
                        "and one is removed.",
                        "",
                        "With root, four hosts run in network namespaces: a public relay, alpha behind a router that",
                        "maps its port, and beta and gamma behind NATs. The demo shows how they connect, and how many",
                        "packets are lost when a path is cut and restored. That takes about a minute.",
                        "",
                        "The demo removes everything at the end.")
                .with(CommandSpec.flag(KEEP, "keep the mesh running at the end"),
                        CommandSpec.flag(USERSPACE, "run the demo in user space, also as root"))
                .example("./meshd demo", "run the demo in user space")
                .example("sudo ./meshd demo", "run the demo with NATs")
                .example("sudo ./meshd demo --keep", "keep the hosts, to try commands on them");
    }

    @Override
    public int run(Invocation invocation) throws InterruptedException {
        return Demo.run(invocation.out(), invocation.isColoured(), invocation.has(KEEP), invocation.has(USERSPACE),
                DetachedDaemon.program());
    }
}
