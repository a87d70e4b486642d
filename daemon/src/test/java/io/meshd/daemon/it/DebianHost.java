package io.meshd.daemon.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.daemon.lab.Lab;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MinimalDebian;
import io.meshd.operator.demo.SystemCommands;
import java.util.ArrayList;
import java.util.List;

/** A lab host with its own small system. */
record DebianHost(LabHost host, MinimalDebian tree) {
    static DebianHost make(Lab lab, String name) {
        LabHost host = lab.host(name);
        return new DebianHost(host, MinimalDebian.make(host.home().resolve("tree")));
    }

    SystemCommands.Result run(String... command) {
        return host.run(tree.enter(command));
    }

    SystemCommands.Result shell(String script) {
        return run("sh", "-ec", script);
    }

    Process start(List<String> as, String... command) {
        List<String> words = new ArrayList<>(as);
        words.addAll(List.of(command));
        return host.start("daemon.log", tree.enter(words.toArray(String[]::new)));
    }

    void assertReady() {
        assertThat(host.log("daemon.log")).contains("meshd is ready");
    }

    SystemCommands.Result ping(String address) {
        return host.ping(address);
    }
}
