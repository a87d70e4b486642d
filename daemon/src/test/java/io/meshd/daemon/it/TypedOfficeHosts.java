package io.meshd.daemon.it;

import static io.meshd.daemon.lab.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.meshd.control.Json;
import io.meshd.control.PolicyChangeReport;
import io.meshd.control.PolicyRequest;
import io.meshd.control.StatusReport;
import io.meshd.control.policy.AccessReport;
import io.meshd.control.policy.PolicyReport;
import io.meshd.daemon.lab.LabHost;
import io.meshd.daemon.lab.MeshdHost;
import io.meshd.daemon.lab.NetworkImpairment;
import io.meshd.daemon.lab.PortScan;
import io.meshd.daemon.lab.StockWireGuard;
import io.meshd.daemon.office.OfficeHosts;
import io.meshd.daemon.office.OfficeModel;
import io.meshd.operator.demo.SystemCommands;
import io.meshd.trust.model.DecisionRefused;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Types an office into real daemons. The judge of packets is a port scan. */
final class TypedOfficeHosts implements OfficeHosts {
    private final LabOffice office;
    private final MeshdHost hq;
    private final Map<String, MeshdHost> hosts = new HashMap<>();
    private final Map<String, LabHost> machines = new HashMap<>();
    private final Map<String, String> addresses = new HashMap<>();
    private final Map<String, String> tokens = new HashMap<>();
    private int made;
    private boolean isTogether;
    private String recovery;
    private Instant theft;
    private String takeover;

    TypedOfficeHosts(LabOffice office) {
        this.office = office;
        this.hq = office.hq;
        for (String address : OfficeModel.IN_LAN) {
            machines.put(address, office.inLan(address));
            addresses.put(address, address);
        }
        hq.up();
        add(OfficeModel.HQ, hq);
    }

    private void add(String name, MeshdHost host) {
        hosts.put(name, host);
        machines.put(name, host.host());
        addresses.put(name, host.overlay(false));
    }

    @Override
    public void play(Occurrence event, String machine) throws DecisionRefused {
        MeshdHost host = hosts.get(machine);
        switch (event) {
            case INVITE -> tokens.put(machine, office.invite("--name " + machine));
            case REPLACE -> tokens.put(machine, office.invite("--replace " + machine + " --yes"));
            case INVITE_FLEET -> tokens.put(OfficeModel.JOB, office.invite("--uses any --group ci"));
            case JOIN, JOIN_FLEET -> {
                if (host != null) {
                    host.kill9();
                }
                MeshdHost newcomer = office.machine(machine + ++made);
                LabOffice.type(newcomer, "join --name " + machine + " " + tokens.get(machine));
                add(machine, newcomer);
            }
            case ADD_DEVICE -> {
                machines.put(machine, office.machine(machine + ++made).host());
                // The command must see the LAN of hq, or it gives the device an address from there.
                addresses.put(machine, StockWireGuard.importing(machines.get(machine),
                        hq.host().run("sh", "-c", hq.line("peer", "add", machine, "--group", "staff")).orThrow().out()
                                .replaceFirst("AllowedIPs = .*", "AllowedIPs = 10.99.0.0/16," + OfficeModel.LAN))
                        .getFirst());
            }
            case MAKE_ADMINISTRATOR -> {
                recovery = office.addAdministrator(host, machine);
                isTogether = true;
            }
            case EXPIRE -> {
                LabOffice.type(hq, "trust " + machine + " --add --expires 3s");
                await(LabOffice.LIMIT,
                        () -> assertThat(show(OfficeModel.HQ).ended()).anyMatch(one -> one.name().equals(machine)));
            }
            case EXTEND -> LabOffice.type(hq, "trust " + machine + " --add --expires never");
            case CLAIM_LAN -> LabOffice.type(hq, "claim " + OfficeModel.LAN);
            case UNCLAIM_LAN -> LabOffice.type(hq, "claim --remove " + OfficeModel.LAN);
            case CUT_OFF -> {
                host.host().impairment().cut(NetworkImpairment.Way.BOTH);
                isTogether = false;
            }
            case RECONNECT -> {
                host.host().impairment().end();
                isTogether = machine.equals(OfficeModel.DESK);
            }
            case BACK_UP ->
                LabMesh.shell(host, "tar -cf backup.tar meshd.toml identity authorized_keys state || [ $? = 1 ]");
            case RESTORE, RESTART -> {
                LabOffice.type(host, "down");
                LabMesh.shell(host,
                        event == Occurrence.RESTORE ? "rm -r authorized_keys state; tar -xpf backup.tar" : "true");
                host.up();
            }
            // A disk of its own needs a mount namespace, as in FullDiskIT.
            case FILL_DISK -> {}
            case LOSE -> host.kill9();
            case RETURN -> host.up();
            case TAKE_OVER -> takeover = LabOffice.type(host, "admin takeover --yes --force").out().strip();
            case UPDATE_TAKEOVER -> LabOffice.type(host, "admin takeover --update --yes");
            case MOVE -> {
                SystemCommands.Result result = host.meshd("join", takeover, "--yes");
                if (result.status() != 0) {
                    throw new DecisionRefused(result.err());
                }
            }
            case STEAL -> theft = LabOffice.theft();
            case END_THEFT, END_UNDATED_THEFT -> {
                LabOffice.endTheft(hq, machine, event == Occurrence.END_THEFT ? theft : null, recovery);
                isTogether = false;
            }
        }
    }

    @Override
    public void untrust(String administrator, String member) {
        LabOffice.type(hosts.get(administrator), "untrust " + member);
    }

    private static <T> T read(SystemCommands.Result result, Class<T> type) {
        try {
            return Json.read(Json.parse(result.out().getBytes(UTF_8)), type);
        } catch (IOException e) {
            throw new IllegalStateException(result.toString(), e);
        }
    }

    @Override
    public PolicyChangeReport change(String administrator, PolicyRequest.Action action, List<String> words) {
        List<String> line = action == PolicyRequest.Action.APPLY
                ? List.of("policy", "apply", office.file(words.getFirst(), words.getLast()))
                : Stream.concat(Stream.of(action.name().toLowerCase(Locale.ROOT).split("_")), words.stream()).toList();
        SystemCommands.Result result = hosts.get(administrator)
                .meshd(Stream.concat(line.stream(), Stream.of("--yes", "--json")).toArray(String[]::new));
        return read(result.err().contains("add --reopen") && !result.out().isEmpty() ? result : result.orThrow(),
                PolicyChangeReport.class);
    }

    @Override
    public PolicyReport show(String administrator) {
        return read(LabOffice.type(hosts.get(administrator), "policy show --json"), PolicyReport.class);
    }

    @Override
    public AccessReport why(String from, String to) {
        return read(hq.meshd("why", to, "all", "--from", from, "--json"), AccessReport.class);
    }

    @Override
    public List<String> warnings(String host) {
        return hosts.get(host).look("status", StatusReport.class).warnings();
    }

    @Override
    public void settle() {
        if (isTogether) {
            LabOffice.awaitSameLog(hq, hosts.get(OfficeModel.DESK));
        }
    }

    @Override
    public void assertOpen(String from, Map<String, Set<String>> ports) {
        await(LabOffice.LIMIT, "packets from " + from, () -> {
            Map<String, CompletableFuture<Set<String>>> scans = new TreeMap<>();
            ports.keySet().forEach(to -> scans.put(to, CompletableFuture
                    .supplyAsync(() -> PortScan.open(machines.get(from), addresses.get(to)),
                            Thread::startVirtualThread)));
            scans.forEach((to, open) -> assertThat(open.join()).as(to).isEqualTo(ports.get(to)));
        });
    }
}
