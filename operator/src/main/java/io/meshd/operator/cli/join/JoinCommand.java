package io.meshd.operator.cli.join;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.PresentMesh;
import io.meshd.config.files.Home;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.StatusReport;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.control.trust.JoinSettings;
import io.meshd.identity.Bytes;
import io.meshd.identity.NodeName;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustLine;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.KeyWarnings;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.operator.cli.daemon.UserspaceOption;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.JoinRefusal;
import io.meshd.protocol.Meeting;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.protocol.invitation.MeetingAnswer;
import io.meshd.protocol.invitation.Reuse;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Joins a mesh with an invitation: creates identity, configuration and trust, and starts the daemon. */
public final class JoinCommand implements Command {
    private static final String NAME = "name";
    private static final String FORCE = "force";
    private static final String MERGE = "merge";
    private static final String NO_INTRODUCER = "no-introducer";
    /**
     * Time limit for the whole command, unless the DHT or {@link MeetingCommands} connects the hosts, or the daemon
     * starts slowly, or the decisions are late.
     */
    private static final Duration TIME_MAX = Duration.ofSeconds(20);
    static final Duration DECISIONS_MAX = Duration.ofSeconds(30);
    /**
     * The part of {@link #TIME_MAX} for contacting the inviter. The rest is for the daemon to start and get an answer.
     */
    private static final Duration CONTACT_MAX = Duration.ofSeconds(12);
    /** Newcomers that come at once may need several tries to get a session. */
    private static final Duration REUSABLE_CONTACT_MAX = Duration.ofSeconds(45);
    /**
     * The least time for the inviter's answer after the daemon has started. The time of the start is added, because a
     * host that starts slowly is also slow in its first handshakes.
     */
    private static final Duration ANSWER_MIN = Duration.ofSeconds(6);
    /**
     * More time for the inviter once another member has answered. The network works then, and the inviter is probably
     * busy with other newcomers.
     */
    private static final Duration BUSY_INVITER_MAX = Duration.ofSeconds(100);

    private final NodeRunner runner;

    public JoinCommand(NodeRunner runner) {
        this.runner = runner;
    }

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("join", "Join a mesh with an invitation.")
                .taking("TOKEN|FILE|-", 1, 1)
                .saying("TOKEN is the invitation from `meshd invite`. With - the command reads it from standard",
                        "input, so that other users of this host cannot see it. The text can be a whole mail: the",
                        "command finds the invitation, also if it is wrapped, quoted, or in quoted-printable.",
                        "",
                        "The command creates a key if there is none, writes the configuration and the trust in the",
                        "inviter, and starts or reloads the daemon. It returns when this host reaches each online",
                        "peer that it may reach. You can repeat it until the invitation expires.",
                        "",
                        "If this host is already in another mesh, the command refuses, because it would merge both.",
                        "With --network NAME the host is in both, and they stay apart.",
                        "",
                        "This host then follows the inviter as administrator and trusts its hosts, unless you give",
                        "--no-introducer. If the inviter used --meet, the command prints a line to type there, and",
                        "waits.",
                        "",
                        "If this host already follows an administrator, or is one and has members, an invitation",
                        "from any other host needs a confirmation, or --yes or --merge. That host could then admit",
                        "peers here, which the rules of the mesh do not limit.",
                        "",
                        "The invitation from `meshd admin takeover` moves a member to the new administrator of its",
                        "mesh. That needs a confirmation, or --yes. If this host has decisions that the new",
                        "administrator lacks, the command lists them and refuses; --force discards them.")
                .reporting()
                .with(CommandSpec.value(NAME, "N",
                        "name of this host; default: node.name, or its hostname"),
                        UserspaceOption.option(),
                        CommandSpec.flag(FORCE, "replace the configured network ID or address; all trust stays"),
                        CommandSpec.flag(Prompt.YES, "follow a new or further administrator without asking"),
                        CommandSpec.flag(MERGE, "merge the present mesh of this host with that of the inviter"),
                        CommandSpec.flag(NO_INTRODUCER, "trust only the inviter, and follow no administrator"))
                .example("sudo meshd join meshd://AZ…", "with the invitation")
                .example("sudo meshd join - < beta.token", "with the invitation from a file");
    }

    @Override
    public List<String> rewrite(List<String> tokens) {
        return JoinInput.asOneArgument(tokens);
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        boolean asJson = invocation.isJson();
        JoinInput input = JoinInput.read(invocation);
        MeetingAnswer answer = input.answer();
        if (answer != null) {
            new MeetingCommands(invocation).admit(answer);
            return ExitStatus.DONE;
        }
        String typed = invocation.value(NAME);
        String name = typed == null ? null : NodeName.fit(typed);
        InvitationToken token = input.token();
        Invitation invitation = token.invitation();
        try {
            Bytes successorLog = token.successorLog();
            if (successorLog != null) {
                move(invocation, invitation, successorLog);
                return ExitStatus.DONE;
            }
            boolean mayMove = Files.exists(invocation.home().decisions()) && !invocation.has(NO_INTRODUCER);
            Joining.JoinOptions options = new Joining.JoinOptions(name, invocation.has(FORCE), invocation.has(MERGE),
                    !invocation.has(NO_INTRODUCER));
            JoinConsent consent = new JoinConsent(invocation, token, options.introducer() && !options.merge());
            if (consent.isNeeded()) {
                // An invitation that cannot work is refused without a question.
                prepare(invocation, token, options).identity().destroy();
                consent.require(invitation);
            }
            long endNanos = System.nanoTime() + TIME_MAX.toNanos();
            UserspaceOption.saveOrInherit(invocation);
            Joining joining = prepare(invocation, token, options);
            try {
                if (mayMove) {
                    LoneMesh.confirmReplacement(invocation);
                }
                Meeting meeting = invitation.meeting();
                Frame.Join question = joining.question(token);
                JoinAnswer.Welcome welcome = meeting != null
                        ? MeetingCommands.welcome(invitation, meeting.places().getFirst(), joining.name())
                        : welcome(token, call(invocation, token, joining, null));
                if (consent.isNeeded(welcome)) {
                    consent.require(answered(token, welcome));
                }
                joining = writeGrants(token, joining, welcome);
                JoinedDaemon daemon = new JoinedDaemon(invocation);
                String started = daemon.bringUp();
                long readyNanos = System.nanoTime();
                endNanos += Math.max(0, readyNanos + ANSWER_MIN.plus(daemon.startTime()).toNanos() - endNanos);
                if (welcome.at() == null) {
                    invocation.note(joining.inviterName() + " has admitted this host; connecting");
                    endNanos = readyNanos + DhtJoining.MEETING_MAX.toNanos();
                }
                if (meeting != null) {
                    new MeetingCommands(invocation).answer(joining, token, question, meeting);
                    endNanos = System.nanoTime() + MeetingCommands.TIME_MAX.toNanos();
                }
                JoinReport report = new JoinReport(joining.invitation(), joining.inviterName(),
                        joining.identity().publicKey(), welcome.welcome(),
                        daemon.awaitAnswer(joining.invitation().inviter(),
                                joining.inviterName(), "this host has joined", endNanos, BUSY_INVITER_MAX));
                Bytes log = welcome.welcome().founders();
                if (mayMove && log.length() > 0) {
                    new Moving(invocation, joining.invitation(), log, invocation.has(FORCE))
                            .moveIfSuccessor(consent.covers(joining.invitation().inviter()));
                }
                daemon.awaitReadiness(DECISIONS_MAX);
                consent.tellResult();
                KeyWarnings.warn(invocation);
                joining.tellNewName(welcome.welcome().name());
                if (asJson) {
                    invocation.json(report.document());
                } else {
                    invocation.text(started + "\n" + report.text());
                }
            } finally {
                joining.identity().destroy();
            }
        } finally {
            token.destroy();
        }
        return ExitStatus.DONE;
    }

    private static void move(Invocation invocation, Invitation invitation, Bytes log)
            throws CommandException, ConfigException, ControlException, IOException {
        for (String option : List.of(NAME, MERGE, NO_INTRODUCER)) {
            if (invocation.has(option)) {
                throw invocation
                        .usage("option --" + option + " does not go with an invitation from `meshd admin takeover`");
            }
        }
        String result = new Moving(invocation, invitation, log, invocation.has(FORCE)).move();
        if (invocation.isJson()) {
            StatusReport.Node node = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).node();
            Config config = invocation.config();
            invocation.json(new JoinReport(invitation, invitation.inviterName(),
                    Objects.requireNonNull(PublicKey.ofPeerId(node.peerId())),
                    new Frame.Welcome(node.name(), config.configuredPrefixes(), config.relay().serve(), log),
                    node.addresses()).document());
        } else {
            invocation.line(result);
        }
    }

    /** Checks that this host can accept an invitation. The caller must destroy the identity of the result. */
    Joining prepare(Invocation invocation, InvitationToken token, Joining.JoinOptions options)
            throws CommandException, ConfigException, IOException {
        Invitation invitation = token.invitation();
        // A host of a reusable invitation may ask again for as long as it is in the mesh.
        if (token.reuse() == null
                && invitation.isExpired(invocation.environment().clock().instant().getEpochSecond())) {
            throw CommandException.failed("this invitation expired at "
                    + Instant.ofEpochSecond(invitation.expiresSeconds()) + askAgain(invitation));
        }
        Home home = invocation.home();
        return Joining.prepare(invocation, token.byInviter().stream()
                .filter(one -> PresentMesh.isWritten(home, one.inviter())).findFirst().orElse(invitation), options,
                runner);
    }

    /** {@code patience} is null for as long as a newcomer needs. Any other is too short for the DHT. */
    JoinAnswer call(Invocation invocation, InvitationToken token, Joining joining, @Nullable Duration patience)
            throws IOException, InterruptedException {
        Config config = joining.config();
        return runner.call(token, joining.question(token),
                new JoinSettings(config.nat().proxy(),
                        Objects.requireNonNullElse(patience,
                                token.reuse() == null ? CONTACT_MAX : REUSABLE_CONTACT_MAX),
                        patience == null ? DhtJoining.patience(invocation, token, config) : Duration.ZERO,
                        config.nat().dhtBootstrap()));
    }

    /** Writes configuration and trust. The administrator that has answered is the inviter of the result. */
    static Joining writeGrants(InvitationToken token, Joining asking, JoinAnswer.Welcome answer)
            throws CommandException, ConfigException, IOException {
        Invitation made = token.invitation();
        Joining joining = asking.by(answered(token, answer));
        Contact called = Objects.requireNonNullElseGet(answer.contact(), () -> new Contact(made.inviter(),
                made.inviterName(), made.inviterPrefixes(), made.inviterRelays(),
                List.of(Optional.ofNullable(answer.at()).orElseGet(made.endpoints()::getFirst))));
        DhtJoining.remember(joining.home(), token, answer);
        joining.writeGrants(new JoinAnswer.Welcome(answer.welcome(), answer.at(),
                called.key().equals(joining.invitation().inviter()) ? null : called, answer.by(), answer.nodes()));
        return joining;
    }

    /** The invitation as if the host that has answered had made it. */
    static Invitation answered(InvitationToken token, JoinAnswer.Welcome answer) {
        return token.byInviter().stream().filter(one -> one.inviter().equals(answer.by())).findFirst()
                .orElse(token.invitation());
    }

    private static String askAgain(Invitation invitation) {
        return ": create another with `meshd invite` on " + invitation.inviterName();
    }

    static JoinAnswer.Welcome welcome(InvitationToken token, JoinAnswer answer) throws CommandException {
        Invitation invitation = token.invitation();
        String contacts = LocalInvitation.contacts(token);
        String inviter = invitation.inviterName();
        Reuse reuse = token.reuse();
        return switch (answer) {
            case JoinAnswer.Welcome welcome -> welcome;
            case JoinAnswer.Refused(var refusal) when reuse != null && refusal.reason() == JoinRefusal.USED ->
                throw CommandException
                        .failed("all uses of this invitation are taken: see `meshd invite list` on " + inviter);
            case JoinAnswer.Refused(var refusal) when reuse != null && reuse.isEphemeral()
                    && refusal.reason() == JoinRefusal.REVOKED ->
                throw CommandException.failed(inviter + " refused this invitation, because this host was untrusted "
                        + "there, or has expired. To join with a new key, first run `meshd leave --forget-key`");
            case JoinAnswer.Refused(Frame.JoinRefused(JoinRefusal reason, String detail)) ->
                throw CommandException.failed(inviter + " refused this invitation, because " + text(reason, invitation)
                        + (detail.isEmpty() ? "" : " (" + detail + ")"));
            case JoinAnswer.DhtSilence silence -> throw DhtJoining.failure(token, silence);
            case JoinAnswer.Silence silence when reuse != null && silence.shookHands() ->
                throw CommandException.failed("the mesh was reached, but no administrator answered: check that "
                        + String.join(" or ", token.byInviter().stream().map(Invitation::inviterName).toList())
                        + " runs, and try again");
            case JoinAnswer.Silence(boolean shookHands, @Nullable String tcpProblem) ->
                throw CommandException.failed(shookHands
                        ? inviter + " was reached, but did not answer in time: try again, and see its log"
                        : "no answer from " + inviter + " at " + invitation.endpoints().stream().map(Object::toString)
                                .collect(Collectors.joining(", "))
                                + (contacts == null
                                        ? ": check that meshd runs there, that the firewall there accepts its UDP "
                                                + "port, "
                                        : ", nor through " + contacts + ": check that " + inviter + " is online, ")
                                + "and that `meshd invite list` there still shows the invitation"
                                + (contacts != null || token.dht() != null ? "" : routerAdvice(invitation))
                                + (tcpProblem == null ? "" : ". Over TCP: " + tcpProblem)
                                + (SudoEnvironment.hidesProxy(System.getenv())
                                        ? ". Sudo hides your HTTPS_PROXY, and the service does not have it either: set "
                                                + "nat.proxy in the configuration"
                                        : ""));
        };
    }

    /** For an invitation that names no other member, and does not use the DHT. */
    private static String routerAdvice(Invitation invitation) {
        if (LocalInvitation.places(invitation) != null) {
            return ". Only hosts in the same local network reach this address: for others, `meshd invite` needs --dht or "
                    + "--endpoint HOST:PORT";
        }
        return invitation.meeting() != null
                ? ""
                : ". If " + invitation.inviterName() + " is behind a router, that must forward the UDP port to its "
                        + "present local address, which `meshd invite` there names; else add --dht to that command";
    }

    private static String text(JoinRefusal reason, Invitation invitation) {
        return switch (reason) {
            case EXPIRED -> "it has expired" + askAgain(invitation);
            case USED -> "another host has used it" + askAgain(invitation);
            case CANCELLED -> "it was cancelled" + askAgain(invitation);
            case FOREIGN -> "it is not for this host";
            case CONFLICT -> "it conflicts with the trust there: see the log of " + invitation.inviterName();
            case ALTERED -> "it was changed on the way: try again";
            case REVOKED ->
                "this host was untrusted there, or has expired: `meshd trust` on " + invitation.inviterName()
                        + ", or a newer invitation, admits it again";
            case FAILED -> "it could not be saved: see the log of " + invitation.inviterName();
        };
    }

    /**
     * The result of a successful `join`.
     *
     * @param inviter   the inviter's name on this host
     * @param key       of this host
     * @param welcome   name and rights that the inviter granted
     * @param addresses of the host in the mesh
     */
    private record JoinReport(Invitation invitation, String inviter, PublicKey key, Frame.Welcome welcome,
            List<String> addresses) {
        JoinReport {
            addresses = List.copyOf(addresses);
        }

        Map<String, Object> document() {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("network_id", invitation.networkId());
            document.put("name", welcome.name());
            document.put("peer_id", key.peerId());
            document.put("addresses", addresses);
            document.put("inviter", inviter);
            document.put("inviter_peer_id", invitation.inviter().peerId());
            document.put("trust_line", trustLine());
            return document;
        }

        String text() {

            return "joined " + invitation.networkId() + " as " + welcome.name()
                    + (addresses.isEmpty() ? "" : " with " + String.join(", ", addresses)) + "; " + inviter
                    + " has answered\n";
        }

        private String trustLine() {
            return TrustLine.of(key, welcome.name(), welcome.prefixes(), welcome.relay());
        }
    }
}
