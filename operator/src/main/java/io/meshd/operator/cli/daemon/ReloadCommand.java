package io.meshd.operator.cli.daemon;

import io.meshd.config.files.FileException;
import io.meshd.config.files.Home;
import io.meshd.config.files.PidFile;
import io.meshd.config.files.ShellText;
import io.meshd.control.ControlClient;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.Json;
import io.meshd.control.NotRunningException;
import io.meshd.control.ReloadReport;
import io.meshd.control.services.CertificatesReport;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.doctor.HostView;
import io.meshd.operator.doctor.StartCommands;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Makes the daemon read and apply its configuration and trust again. */
public final class ReloadCommand implements Command {
    /** The key of the selected network, by default the first, in maps where additional networks have their names. */
    static final String SELECTED = "";

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("reload", "Apply the changed configuration, and keep the sessions.")
                .saying("A network applies all its changes, or none if its configuration has an error or a changed key",
                        "needs a restart. `meshd plan` shows beforehand what would change. SIGHUP does the same as this",
                        "command. Without --network it applies to all networks of the daemon.")
                .reporting()
                .example("meshd reload", "apply the changes, and print them")
                .example("meshd reload --json", "the same as JSON");
    }

    @Override
    public int run(Invocation invocation) throws CommandException, ControlException, IOException {
        boolean asJson = invocation.isJson();
        requireSameFile(invocation);
        Request request = network -> network.report("reload");
        Map<String, ControlException> refusals = new LinkedHashMap<>();
        Map<String, ReloadReport> reports = print(invocation, asJson, ask(invocation, request, request, refusals),
                "nothing changed");
        List<String> failed = new ArrayList<>(refusals.keySet());
        reports.forEach((name, report) -> {
            if (!name.equals(SELECTED) && !report.applied()) {
                failed.add(name);
                invocation.warn("nothing was applied to the network " + name + ", because these keys need a restart: "
                        + String.join(", ", report.needsRestart()));
            }
        });
        ReloadReport selected = reports.get(SELECTED);
        if (selected != null && !selected.applied()) {
            throw CommandException.failed("nothing was applied, because these keys need a restart: "
                    + String.join(", ", selected.needsRestart()) + ". To restart the daemon: "
                    + new StartCommands(new HostView(), invocation.home())
                            .restart(PidFile.runningPid(invocation.home()).orElse(0)));
        }
        if (!failed.isEmpty()) {
            String message = "nothing was applied to these networks: " + failed.stream()
                    .map(name -> name.equals(SELECTED) ? "the first one" : name).collect(Collectors.joining(", "));
            throw refusals.values().stream().anyMatch(one -> one.code() == ControlException.Code.INVALID_CONFIG)
                    ? CommandException.usage(message)
                    : CommandException.failed(message);
        }
        if (selected != null && selected.changes().stream().anyMatch(change -> change.key().startsWith("services."))) {
            warnOfCertificates(invocation);
        }
        return ExitStatus.DONE;
    }

    private static void warnOfCertificates(Invocation invocation)
            throws CommandException, ControlException, IOException {
        CertificatesReport report = invocation.daemon().ask(ControlRequest.Simple.CERTIFICATES,
                CertificatesReport.class);
        // A certificate of the mesh may be on its way.
        Stream.concat(Stream.ofNullable(report.filesProblem()), report.certificates().stream()
                .filter(one -> !report.names().contains(one.name())).flatMap(one -> Stream.ofNullable(one.problem())))
                .distinct().forEach(invocation::warn);
    }

    /** A request to one network of the daemon. */
    interface Request {
        JsonNode send(ControlClient network) throws ControlException, IOException;
    }

    /**
     * Sends a request to the selected network and, unless the command line selects one, to all running further
     * networks. Each is asked whatever the others answer. Returns their reports by name, that of the selected network
     * by {@link #SELECTED}.
     *
     * @param refusals gets the errors by name, which are also printed
     * @throws ControlException the error of the selected network if no other was asked
     */
    static Map<String, JsonNode> ask(Invocation invocation, Request selected, Request further,
            Map<String, ControlException> refusals) throws CommandException, ControlException, IOException {
        Map<String, JsonNode> reports = new LinkedHashMap<>();
        try {
            reports.put(SELECTED, selected.send(invocation.daemon()));
        } catch (ControlException e) {
            refusals.put(SELECTED, e);
        }
        Home home = invocation.home();
        for (String name : home.network() == null ? home.networks() : List.<String>of()) {
            try {
                reports.put(name, further.send(new ControlClient(home.network(name).socket())));
            } catch (NotRunningException _) {
                // This network was stopped, and a reload does not start it.
            } catch (ControlException e) {
                refusals.put(name, e);
            } catch (IOException e) {
                refusals.put(name, new ControlException(ControlException.Code.FAILED, FileException.line(e)));
            }
        }
        ControlException refusal = refusals.get(SELECTED);
        if (refusal != null && refusals.size() == 1 && reports.isEmpty()) {
            throw refusal;
        }
        refusals.forEach((name, error) -> {
            invocation.complain((name.equals(SELECTED) ? "first network: " : "network " + name + ": ")
                    + error.getMessage());
            error.problems().forEach(invocation::complain);
        });
        return reports;
    }

    /**
     * Prints the reports that {@link #ask} has returned, then their warnings.
     *
     * @param unchanged the text for a report without changes
     * @return the same reports
     */
    static Map<String, ReloadReport> print(Invocation invocation, boolean asJson, Map<String, JsonNode> documents,
            String unchanged) throws IOException {
        Map<String, ReloadReport> reports = new LinkedHashMap<>();
        for (Map.Entry<String, JsonNode> one : documents.entrySet()) {
            reports.put(one.getKey(), ControlClient.read(one.getValue(), ReloadReport.class));
        }
        if (asJson) {
            ObjectNode document = documents.get(SELECTED) instanceof ObjectNode selected
                    ? selected
                    : Json.tree(ReloadReport.ofRefusal());
            Map<String, JsonNode> further = new LinkedHashMap<>(documents);
            further.remove(SELECTED);
            ObjectNode networks = document.putObject("networks");
            further.forEach(networks::set);
            invocation.json(document);
        } else {
            reports.forEach((name, report) -> {
                if (!name.equals(SELECTED)) {
                    invocation.line("network " + name + ":");
                }
                String changes = ChangeText.of(report);
                invocation.text(changes.isEmpty() ? unchanged + "\n" : changes);
            });
        }
        reports.forEach((name, report) -> report.warnings().forEach(
                warning -> invocation.warn((name.equals(SELECTED) ? "" : "network " + name + ": ") + warning)));
        return reports;
    }

    /**
     * Fails if {@code -c} names another file than the one that the daemon was started with, because the daemon would
     * ignore it.
     */
    private static void requireSameFile(Invocation invocation) throws CommandException, ControlException, IOException {
        Path given = invocation.configFile();
        Path read = given == null ? null : invocation.otherConfig(given);
        if (given != null && read != null) {
            String file = ShellText.word(given.toString());
            throw CommandException
                    .failed("the daemon reads " + read + ", not " + given
                            + ", so nothing was applied. `meshd plan -c " + file
                            + "` shows the differences; to apply them, copy that file to " + read
                            + " and run `meshd reload`");
        }
    }
}
