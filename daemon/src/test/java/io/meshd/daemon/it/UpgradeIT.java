package io.meshd.daemon.it;

import static io.meshd.daemon.it.LabMesh.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.ReleasedMeshd;
import io.meshd.daemon.lab.ReleasedMeshd.Version;
import io.meshd.daemon.lab.Waits;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A mesh of an earlier version is upgraded one host at a time, while its administrators go on working. Nobody is lost,
 * and nobody returns.
 *
 * <p>{@code -Dmeshd.upgrade.orders} is the number of orders for each version, or {@code all}; the default is one.
 * {@code -Dmeshd.upgrade.seed} chooses the orders, the administrator of each step and the version of each newcomer.
 * It is the same in each run, because the earlier versions have faults of their own.
 * {@code -Dmeshd.upgrade.from} leaves out all versions but the one with this commit.
 */
@NeedsLab
@Order(4)
class UpgradeIT {
    private static final long SEED = Long.getLong("meshd.upgrade.seed", 1);
    private static final String ORDERS = System.getProperty("meshd.upgrade.orders", "1");
    private static final String FROM = System.getProperty("meshd.upgrade.from", "");
    private static final List<String> ALL_ORDERS = List.of("alpha beta gamma", "alpha gamma beta", "beta alpha gamma",
            "beta gamma alpha", "gamma alpha beta", "gamma beta alpha");

    @AutoClose
    private final LabMesh mesh = new LabMesh();
    /** The members, with their present names. */
    private final Map<MeshdHost, String> members = new LinkedHashMap<>();
    private final List<MeshdHost> administrators = new ArrayList<>();
    /** Their daemons go on running, and trying to connect. */
    private final List<MeshdHost> removed = new ArrayList<>();
    /** The hosts that run the earlier version. */
    private final Map<MeshdHost, ReleasedMeshd> earlier = new HashMap<>();
    private Version version;

    static Stream<Arguments> upgrades() {
        Random random = new Random(SEED);
        List<Arguments> upgrades = new ArrayList<>();
        // PolicyUpgradeIT has the versions with a log.
        for (Version version : EnumSet.range(Version.FIRST, Version.ADMINISTRATORS)) {
            List<String> orders = new ArrayList<>(ALL_ORDERS);
            Collections.shuffle(orders, random);
            if (version.commit().startsWith(FROM)) {
                orders.stream().limit(ORDERS.equals("all") ? orders.size() : Integer.parseInt(ORDERS))
                        .forEach(order -> upgrades.add(Arguments.of(version, order)));
            }
        }
        return upgrades.stream();
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource("upgrades")
    void nobodyIsLostAndNobodyReturns(Version from, String order) {
        assumeTrue(from.isThere(), ReleasedMeshd.MISSING);
        version = from;
        try {
            upgrade(List.of(order.split(" ", -1)), new Random(SEED + order.hashCode() + from.commit().hashCode()));
        } catch (AssertionError | IllegalStateException e) {
            throw new AssertionError(
                    """
                            The upgrade of %s in the order %s failed. To repeat it, run:
                            sudo build/earlier-versions.sh -Dmeshd.upgrade.from=%1$s \
                            -Dmeshd.upgrade.seed=%d -Dmeshd.upgrade.orders=%s
                            %s"""
                            .formatted(from.commit(), order, SEED, ORDERS, e.getMessage()),
                    e);
        }
    }

    private void upgrade(List<String> order, Random random) {
        MeshdHost alpha = install("alpha", true);
        meshd(alpha, "up", "--detach");
        members.put(mesh.add(alpha), "alpha");
        administrators.add(alpha);
        MeshdHost beta = admit(alpha, "beta", true);
        MeshdHost gamma = admit(alpha, "gamma", true);
        MeshdHost sold = admit(alpha, "sold", true);
        mesh.awaitTrust("before the upgrade", LIMIT, members());
        if (version == Version.ADMINISTRATORS) {
            meshd(alpha, "admin", "add", "beta");
            administrators.add(beta);
            mesh.await("beta is an administrator", LIMIT, () -> meshd(beta, "admin", "list"),
                    list -> list.contains("this host"));
        }
        remove(administrators.getLast(), sold);
        String open = invite(oneOf(administrators, random), "late");
        mesh.awaitMembers("before the upgrade", members());

        Map<String, MeshdHost> hosts = Map.of("alpha", alpha, "beta", beta, "gamma", gamma);
        List<MeshdHost> guests = new ArrayList<>();
        for (int step = 1; step <= order.size(); step++) {
            MeshdHost host = hosts.get(order.get(step - 1));
            meshd(host, "down");
            earlier.remove(host);
            host.up();
            String when = "after the upgrade of " + host.name();
            mesh.awaitMembers(when, members());
            awaitWarnings(when);

            // Each guest stays for the upgrade of one host. The first step has no such guest to remove.
            MeshdHost administrator = oneOf(administrators, random);
            when += " and the decisions of " + administrator.name();
            guests.add(admit(administrator, "guest" + step, random.nextBoolean()));
            mesh.awaitTrust(when, LIMIT, members());
            rename(administrator, gamma, "attic" + step);
            if (guests.size() > 1) {
                remove(administrator, guests.removeFirst());
            }
            check(when);
        }

        join(open, "late", false);
        mesh.awaitTrust("after the use of the old invitation", LIMIT, members());
        remove(oneOf(administrators, random), guests.removeFirst());
        check("in the end");
        mesh.awaitAdministrators(members(), administrators.toArray(MeshdHost[]::new));
        mesh.awaitName(gamma, members.get(gamma), members());
    }

    private static MeshdHost oneOf(List<MeshdHost> hosts, Random random) {
        return hosts.get(random.nextInt(hosts.size()));
    }

    private List<MeshdHost> members() {
        return List.copyOf(members.keySet());
    }

    private MeshdHost install(String name, boolean isEarlier) {
        if (!isEarlier) {
            return new MeshdHost(mesh.lab().host(name), "");
        }
        ReleasedMeshd released = new ReleasedMeshd(version, mesh.lab().host(name));
        earlier.put(released.host(), released);
        return released.host();
    }

    /** Runs a command of the version that the host has. */
    private String meshd(MeshdHost host, String... arguments) {
        ReleasedMeshd released = earlier.get(host);
        return released == null ? host.meshd(arguments).orThrow().out().strip() : released.meshd(arguments);
    }

    private String invite(MeshdHost administrator, String name) {
        return meshd(administrator, "invite", "--name", name);
    }

    /**
     * 3a20039 offers its decisions once in a session, and a newcomer on a busy machine may miss that. Between two hosts
     * of an earlier version, that is no fault of the upgrade, so the newcomer is restarted.
     */
    private MeshdHost admit(MeshdHost administrator, String name, boolean isEarlier) {
        MeshdHost host = join(invite(administrator, name), name, isEarlier);
        Waits.Check knowsAll = () -> assertThat(mesh.trustFiles(host)).hasSize(members.size() - 1);
        if (isEarlier && earlier.containsKey(administrator) && Waits.lastFailure(LIMIT, knowsAll).isPresent()) {
            meshd(host, "down");
            meshd(host, "up", "--detach");
        }
        return host;
    }

    private MeshdHost join(String invitation, String name, boolean isEarlier) {
        MeshdHost host = install(name, isEarlier);
        meshd(host, "join", invitation);
        members.put(mesh.add(host), name);
        return host;
    }

    private void remove(MeshdHost administrator, MeshdHost host) {
        meshd(administrator, "untrust", members.remove(host));
        removed.add(host);
    }

    /** Hosts of a version without {@code rename} may keep the former name, but they must keep the host. */
    private void rename(MeshdHost administrator, MeshdHost host, String name) {
        if (knowsRename(administrator)) {
            meshd(administrator, "rename", members.put(host, name), name);
            mesh.awaitName(host, name, members().stream().filter(this::knowsRename).toList());
        }
    }

    private boolean knowsRename(MeshdHost host) {
        return version == Version.ADMINISTRATORS || !earlier.containsKey(host);
    }

    private void check(String when) {
        mesh.awaitMembers(when, members());
        mesh.awaitOut(when, LIMIT, removed, members());
        awaitWarnings(when);
    }

    /** Waits until each upgraded administrator names the members with the earlier version, and no other host. */
    private void awaitWarnings(String when) {
        Set<String> expected = new TreeSet<>();
        members.keySet().stream().filter(earlier::containsKey).map(members::get).forEach(expected::add);
        List<String> names = Stream.concat(members.values().stream(), removed.stream().map(MeshdHost::name)).toList();
        for (MeshdHost administrator : administrators) {
            if (!earlier.containsKey(administrator)) {
                mesh.await(when + ", " + administrator.name() + " warns of an earlier version on exactly " + expected,
                        LIMIT, () -> LabMesh.warnings(administrator, "earlier version"),
                        warnings -> warnings.isEmpty() == expected.isEmpty() && names.stream()
                                .allMatch(name -> mentions(warnings, name) == expected.contains(name)));
            }
        }
    }

    private static boolean mentions(List<String> warnings, String name) {
        return warnings.stream().anyMatch(Pattern.compile("\\b" + name + "\\b").asPredicate());
    }
}
