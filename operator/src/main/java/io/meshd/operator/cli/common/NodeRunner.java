package io.meshd.operator.cli.common;

import io.meshd.config.ConfigException;
import io.meshd.config.ConfigLoader;
import io.meshd.config.files.Home;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.control.trust.JoinSettings;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.protocol.Frame;
import io.meshd.protocol.invitation.InvitationToken;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/** Runs a node in this process, for {@code up}. */
public interface NodeRunner {
    /**
     * Runs a node until a signal or {@code meshd down} stops it, and then undoes all its changes to the host.
     *
     * @param home   the locations of its files
     * @param config reads the configuration, now and at each reload
     * @param ready  gets one line with interface, addresses and port when the node is ready
     * @throws CommandException if the node cannot start; it has then undone all its changes
     * @throws ConfigException  if the configuration or the trust is invalid
     * @throws IOException      as {@link CommandException}, with the message of the file system
     */
    void run(Home home, ConfigLoader config, Consumer<String> ready)
            throws CommandException, ConfigException, IOException, InterruptedException;

    /**
     * Contacts the inviter as the guest of its invitation and asks it to admit a newcomer, for {@code join}. A runner
     * without a network gets no answer.
     *
     * @param question the request of the newcomer
     */
    default JoinAnswer call(InvitationToken token, Frame.Join question, JoinSettings settings)

            throws IOException, InterruptedException {
        return new JoinAnswer.Silence(false);
    }

    /**
     * Removes the kernel's WireGuard interfaces and the forwarding that a killed daemon of this home left. Does nothing
     * while a daemon runs.
     *
     * @param home its first network
     * @return their names
     */
    default List<String> removeRemains(Home home) throws IOException {
        return List.of();
    }

    /** Removes the routes and names that a killed daemon has left, for good. Returns whether there were any. */
    default boolean removeRoutesAndNames(Home home) throws IOException {
        return false;
    }

    /**
     * Returns the networks that this host itself needs, as far as they are known: those of its interfaces, routers and
     * name servers.
     *
     * @param own its addresses in the mesh, whose networks are left out
     */
    default List<Prefix> hostNetworks(Collection<IpAddress> own) {
        return List.of();
    }

    /** Lets this process continue when its terminal closes, as that of an ssh session through the mesh may. */
    default void ignoreHangup() {}

    /** If the shell has redirected the output of this process to a file, lets only the owner read that file. */
    default void protectOutput() throws IOException {}

    /** Whether a gateway of this home has changed the host's forwarding or firewall, and not yet restored them. */
    default boolean hasLeftForwarding(Home home) {
        return false;
    }
}
