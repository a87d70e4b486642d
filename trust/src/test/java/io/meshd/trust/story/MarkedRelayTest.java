package io.meshd.trust.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.trust.HostCommands;
import io.meshd.trust.LocalTrust;
import io.meshd.trust.model.Facts;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A host learns from the log whether it is a marked relay. */
class MarkedRelayTest {
    private final SimulatedHosts hosts = new SimulatedHosts(new Story(1, 5, List.of()));
    private final StoryMachine alpha = hosts.network.hosts.get(0);
    private final StoryMachine beta = hosts.network.hosts.get(1);
    private final StoryMachine gamma = hosts.network.hosts.get(2);

    private void markGamma(StoryMachine host) throws Exception {
        LocalTrust local = host.daemon.look();
        Facts facts = Facts.of(local.entry(gamma.key()));
        new HostCommands(host.daemon.keeper, local)
                .change(new Facts(facts.key(), facts.name(), facts.prefixes(), true, null).entry(), false);
        host.daemon.settle();
        hosts.settle(() -> true);
    }

    @Test
    void onlyAnAdministratorMarksARelay() throws Exception {
        for (StoryMachine guest : List.of(beta, gamma)) {
            for (Step.Kind kind : List.of(Step.Kind.INVITE, Step.Kind.JOIN)) {
                hosts.play(new Step(kind, alpha.number, guest.number, 0));
                hosts.settle(() -> true);
            }
        }
        assertThat(alpha.daemon.state.map().isMarkedRelay()).isTrue();

        markGamma(beta);
        assertThat(gamma.daemon.state.map().isMarkedRelay()).isFalse();

        markGamma(alpha);
        assertThat(gamma.daemon.state.map().isMarkedRelay()).isTrue();
    }
}
