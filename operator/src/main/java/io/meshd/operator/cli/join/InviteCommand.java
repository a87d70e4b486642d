package io.meshd.operator.cli.join;

import io.meshd.config.ConfigException;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.OperatingSystem;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.Delivery;
import io.meshd.control.InvitationsReport;
import io.meshd.control.InviteReport;
import io.meshd.control.InviteRequest;
import io.meshd.control.Texts;
import io.meshd.identity.Expiry;
import io.meshd.identity.HostPort;
import io.meshd.identity.NodeName;
import io.meshd.identity.Parsed;
import io.meshd.identity.Prefix;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.ExpiryOption;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.cli.trust.AdminCommand;
import io.meshd.operator.cli.trust.MeshDecisions;
import io.meshd.operator.cli.trust.PolicyNotes;
import io.meshd.operator.cli.trust.TrustFiles;
import io.meshd.operator.cli.trust.UntrustCommand;
import io.meshd.trust.log.Change;
import io.meshd.trust.log.DecisionSummary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Creates an invitation: one line that lets hosts join. */
public final class InviteCommand implements Command {
    private static final String NAME = "name";
    private static final String REPLACE = "replace";
    private static final String EXPIRES = "expires";
    private static final String FOR = "for";
    private static final String GROUP = "group";
    private static final String USES = "uses";
    private static final String EPHEMERAL = "ephemeral";
    private static final String PREFIX = "prefix";
    private static final String RELAY = "relay";
    private static final String ENDPOINT = "endpoint";
    private static final String OUT = "out";
    private static final String MEET = "meet";
    private static final String STUN = "stun";
    private static final String DHT = "dht";
    private static final int DAY_SECONDS = 86_400;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("invite", "Create an invitation that lets a host join.")
                .saying("Run `meshd join TOKEN` on the other host with the invitation that this prints. Keep the",
                        "invitation secret: whoever has it can join, once or as often as --uses says.",
                        "",
                        "On an administrator, all hosts of the mesh then trust the new one. On another host, only",
                        "that host does.",
                        "",
                        "A second invitation for a name gets the rules of the first. A machine that takes the place of",
                        "another gets its groups, rules and names only with --replace, which removes the other at once.",
                        "",
                        "Use --dht if the other host cannot reach this one or any member. It turns on BitTorrent's DHT",
                        "for the mesh, as `meshd dht on` does. With --meet instead, `meshd join` prints a line to type",
                        "here, and the hosts lose each other when an address changes.")
                .reporting()
                .with(CommandSpec.value(NAME, "N", "name of the new host; default: its own"),
                        CommandSpec.value(REPLACE, "NAME", "remove this host, and give its place to the new one"),
                        CommandSpec.flag(Prompt.YES, "with --replace: do not ask"),
                        CommandSpec.value(EXPIRES, "24h",
                                "how long it can be used: 90s, 30m, 24h, 7d, or until a DATE"),
                        CommandSpec.value(FOR, "7d", "admit the host only for this time after it has joined"),
                        CommandSpec.values(GROUP, "GROUP", "group of the new host, for the rules of `meshd allow`"),
                        CommandSpec.value(USES, "N|any", "admit up to N hosts; if ephemeral, N at a time"),
                        CommandSpec.flag(EPHEMERAL, "with --uses: a host vanishes when it is silent for 5 minutes"),
                        CommandSpec.values(PREFIX, "CIDR",
                                "prefix of the new host, whose first address it gets"),
                        CommandSpec.flag(RELAY, "use the new host as a relay"),
                        CommandSpec.values(ENDPOINT, "HOST:PORT",
                                "another address where this host can be reached"),
                        CommandSpec.value(OUT, "FILE", "write the invitation to FILE, readable only by its owner"),
                        CommandSpec.flag(DHT, "meet the new host through BitTorrent's DHT"),
                        CommandSpec.flag(MEET, "exchange addresses by hand, without the DHT"),
                        CommandSpec.values(STUN, "HOST:PORT",
                                "with --meet: public STUN server, best two of them"))
                .example("sudo meshd invite", "valid for a day")
                .example("sudo meshd invite --name beta --prefix 10.42.1.0/24 --expires 1h --out beta.token",
                        "valid for an hour, with name and prefix, in a file")
                .example("sudo meshd invite --name carl --for 7d", "all hosts drop carl a week after it has joined")
                .example("sudo meshd invite --replace nas",
                        "for a reinstalled nas, which keeps groups, rules and names")
                .example("sudo meshd invite --uses 20 --group servers", "for twenty machines from one template")
                .example("sudo meshd invite --dht", "for a host behind another NAT");
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        boolean asJson = invocation.isJson();
        InviteRequest request = request(invocation);
        Path out = invocation.outputFile(OUT);
        PolicyNotes policy = new PolicyNotes(invocation);
        String name = request.name();
        if (request.replaces() && out != null
                && (Files.isDirectory(out) || !Files.isWritable(out.resolveSibling("")))) {
            throw CommandException.failed("nothing has changed, because the invitation cannot be written to " + out);
        }
        String replaced = request.replaces() ? name : null;
        if (replaced != null) {
            UntrustCommand.requireRemovable(invocation, replaced);
        }
        if (request.replaces() && Prompt.isPossible(invocation) && TrustFiles.of(invocation).names().contains(name)
                && !Prompt.confirms(invocation, "The present " + name + " is removed from the mesh now. Continue?")) {
            throw CommandException.failed("nothing has changed");
        }
        policy.tellNewGroups(request.groups());
        if (name != null && !request.groups().isEmpty() && policy.isInvited(name)) {
            invocation.warn(
                    name + " is invited already. Whichever invitation it uses, it now gets only the groups of this "
                            + "one");
        }
        InviteReport report = invocation.daemon().ask(request, InviteReport.class);
        if (replaced != null) {
            UntrustCommand.removeOwnFiles(invocation, replaced);
        }
        List<String> inviters = LocalInvitation.inviters(report.token());
        if (request.isReusable() && inviters.isEmpty()) {
            throw CommandException.failed("the running daemon is of an earlier version, and has made an invitation for "
                    + "one host: restart it, and run: meshd invite cancel " + report.id());
        }
        boolean isByDht = LocalInvitation.isByDht(report.token());
        if (request.isByDht() && !isByDht) {
            throw CommandException
                    .failed("the running daemon is of an earlier version, and has made an invitation without "
                            + "the DHT: restart it, and run: meshd invite cancel " + report.id());
        }
        if (out != null) {
            AtomicFile.write(out, report.token() + "\n", Access.SECRET);
            invocation.note("written to " + out);
        }
        if (asJson) {
            invocation.json(report);
        } else if (out == null) {
            invocation.line(report.token());
        }
        invocation.note("valid "
                + (request.isReusable() ? "for " + DecisionSummary.uses(request.uses(), request.isEphemeral()) : "once")
                + ", until " + report.expires() + "; " + (out == null
                        ? "on the other host run: sudo meshd join TOKEN"
                        : "copy the file to the other host, and run there: sudo meshd join FILE")
                + (OperatingSystem.ofThisHost() == OperatingSystem.LINUX
                        ? ""
                        : " (without sudo on Windows and macOS)"));
        invocation.note("the new host's access "
                + (report.trustSeconds() == 0 ? "does not expire" : "expires after " + access(report.trustSeconds()))
                + (report.trustSeconds() == 0 && invocation.has(EXPIRES) && !request.isReusable()
                        ? ". --expires limits only the invitation; to limit the access, cancel it and use --for"
                        : ""));
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        if (administrators != null && !administrators.administrators().isEmpty()
                && !administrators.includesThisHost()) {
            invocation.warn("this host is no administrator, so the new host does not join the mesh. It will reach this "
                    + "host, and all others that have joined with an invitation of this host, and the mesh's rules "
                    + "will not limit it. To admit it to the mesh, invite it on "
                    + AdminCommand.names(administrators));
        }
        if (administrators != null && administrators.hasOnlyThisHost() && isFirst(invocation)) {
            invocation.note(
                    "this host is the mesh's only administrator: run `meshd backup FILE`, or add a second one with "
                            + "`meshd admin add NAME`");
        }
        if (name != null) {
            tellPlace(invocation, name, request);
        }

        InvitationReach.tell(invocation, request, report.token());
        if (request.isByDht()) {
            invocation.note(DhtCommand.WHAT_IT_MEANS);
        }
        String contacts = LocalInvitation.contacts(report.token());
        if (request.isReusable()) {
            invocation.note("hosts can join while " + String.join(" or ", inviters) + " is online");
            Delivery _ = new MeshDecisions(invocation).await();
        } else if (isByDht) {
            invocation.note("keep this host online until the other host has joined: its request comes through the DHT");
        } else if (contacts != null) {
            invocation.note("keep this host online until the other host has joined: its request comes here through "
                    + contacts);
        }
        if (request.stunServers() != null) {
            new MeetingCommands(invocation).awaitAnswer();
        }
        return ExitStatus.DONE;
    }

    private static boolean isFirst(Invocation invocation) throws CommandException, ControlException, IOException {
        return invocation.daemon().ask(ControlRequest.Simple.INVITATIONS, InvitationsReport.class).invitations()
                .size() == 1;
    }

    /** How long each host of an invitation stays. */
    static String access(long seconds) {
        return seconds == 0
                ? "no expiry"
                : seconds % DAY_SECONDS == 0 ? Texts.count(seconds / DAY_SECONDS, "day") : Texts.duration(seconds);
    }

    /** Says what the name of the new host means in the mesh. */
    private static void tellPlace(Invocation invocation, String name, InviteRequest request)
            throws CommandException, ConfigException, IOException {
        if (request.replaces()) {
            invocation
                    .note("the former " + name + " is removed from the mesh. Networks behind it need `meshd claim` and "
                            + "`meshd approve` again");
            Delivery _ = new MeshDecisions(invocation).await();
        }
        if (TrustFiles.of(invocation).names().contains(name)) {
            invocation.note("there is a peer " + name + " already. If another host joins with this invitation, it is "
                    + "refused until you run `meshd untrust " + name
                    + "`. To give its groups and rules to a new machine, run "
                    + "`meshd invite --replace " + name + "` instead");
        } else {
            Optional.ofNullable(new PolicyNotes(invocation).statements(name))
                    .ifPresent(statements -> invocation.note("the new host gets " + statements));
            new PolicyNotes(invocation).tellOtherMeaning(name);
        }
    }

    private static InviteRequest request(Invocation invocation) throws CommandException {
        if (invocation.has(REPLACE) && (invocation.has(NAME) || invocation.has(USES))) {
            throw invocation
                    .usage("option --replace keeps the name of one host, so it does not go with --name or --uses");
        }
        String typed = invocation.value(invocation.has(REPLACE) ? REPLACE : NAME);
        String name = typed == null ? null : NodeName.fit(typed);
        List<Prefix> prefixes = invocation.prefixes(PREFIX);
        List<HostPort> endpoints = new ArrayList<>();
        for (String text : invocation.values(ENDPOINT)) {
            endpoints.add(invocation.parsed(ENDPOINT, text, HostPort::parse));
        }
        List<HostPort> servers = new ArrayList<>();
        for (String text : invocation.values(STUN)) {
            servers.add(invocation.parsed(STUN, text, HostPort::parse));
        }
        if (!servers.isEmpty() && !invocation.has(MEET)) {
            throw invocation.usage("option --stun needs --meet");
        }
        try {
            return new InviteRequest(name, prefixes, invocation.has(RELAY), seconds(invocation), endpoints,
                    invocation.has(MEET) ? servers : null, trustSeconds(invocation), invocation.words(GROUP),
                    uses(invocation), invocation.has(EPHEMERAL), invocation.has(REPLACE), invocation.has(DHT));
        } catch (IllegalArgumentException e) {
            throw invocation.usage(String.valueOf(e.getMessage()));
        }
    }

    private static int uses(Invocation invocation) throws CommandException {
        String text = invocation.value(USES);
        if (text == null) {
            if (invocation.has(EPHEMERAL)) {
                throw invocation
                        .usage("option --ephemeral needs --uses, because a host that has vanished gives its use "
                                + "back: add --uses any, or how many may be there at a time");
            }
            return 1;
        }
        if (!text.matches("(?i)any|[1-9][0-9]{0,5}")) {
            throw invocation.malformed(USES, text, "a number from 1 to 999999, or any");
        }
        return text.equalsIgnoreCase("any") ? Change.InviteMany.ANY : Integer.parseInt(text);
    }

    private static long seconds(Invocation invocation) throws CommandException {
        String text = invocation.value(EXPIRES);
        if (text == null) {
            return InviteRequest.EXPIRES_SECONDS_DEFAULT;
        }
        Instant now = invocation.environment().clock().instant();
        if (ExpiryOption.isNever(text)) {
            throw invocation.usage("option --expires: an invitation is valid for at most 366 days");
        }
        return switch (ExpiryOption.parse(text, now)) {
            case Parsed.Valid(Expiry expiry) when expiry.isPast(now) -> throw invocation.malformed(EXPIRES, text,
                    "a time in the future");
            // The parser adds a duration to the beginning of the current second, so count from there.
            case Parsed.Valid(Expiry expiry) ->
                Duration.between(now.truncatedTo(ChronoUnit.SECONDS), expiry.moment()).toSeconds();
            case Parsed.Invalid<Expiry> invalid -> throw invocation.usage("option --expires: " + invalid.message());
        };
    }

    private static int trustSeconds(Invocation invocation) throws CommandException {
        String text = invocation.value(FOR);
        if (text == null) {
            return 0;
        }
        Instant now = invocation.environment().clock().instant().truncatedTo(ChronoUnit.SECONDS);
        Expiry end = ExpiryOption.isSpan(text) ? ExpiryOption.parse(text, now).orNull() : null;
        if (end == null || end.isPast(now) || Duration.between(now, end.moment()).toSeconds() > Integer.MAX_VALUE) {
            throw invocation.malformed(FOR, text, "a duration of up to 68 years, such as 12h, 7d or 6 weeks");
        }
        return (int) Duration.between(now, end.moment()).toSeconds();
    }
}
