package io.meshd.operator.cli.trust;

import io.meshd.config.Config;
import io.meshd.config.ConfigException;
import io.meshd.config.InterfaceAddress;
import io.meshd.control.AdministratorsReport;
import io.meshd.control.ControlException;
import io.meshd.control.ControlRequest;
import io.meshd.control.Delivery;
import io.meshd.control.Overview;
import io.meshd.control.StatusReport;
import io.meshd.control.Texts;
import io.meshd.control.plan.ComparedSetup;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.IpAddress;
import io.meshd.identity.Prefix;
import io.meshd.identity.TrafficOptions;
import io.meshd.identity.TrustEntry;
import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.Prompt;
import io.meshd.trust.GrantLimits;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Grants a host the networks that it claims: here, and if this is an administrator, in the whole mesh. */
public final class ApproveCommand implements Command {
    private static final String PREFIX = "prefix";
    private static final String REMOVE = "remove";
    private static final int LOOKS = 8;
    private static final long LOOK_MILLIS = 250;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("approve", "Give access to the networks that a host claims.")
                .taking("NAME", 1, 1)
                .saying("A network from `meshd claim` is an offer until you approve it. `meshd status` shows",
                        "which offers wait. On an administrator of the mesh, the approval applies to all hosts. To use",
                        "an exit node, run `meshd exit NAME` instead.",
                        "",
                        "What an administrator has withdrawn with --remove, the host no longer forwards to. Only an",
                        "administrator opens it again, with --prefix. Without, it asks; in a script, it opens only what",
                        "this host has withdrawn, and only if no other offer waits.")
                .reporting()
                .with(CommandSpec.values(PREFIX, "CIDR", "approve only this network of the offer"),
                        CommandSpec.flag(REMOVE, "withdraw the approval of all networks of the host, or of --prefix"))
                .example("sudo meshd approve office", "all hosts can reach the LAN behind office")
                .example("sudo meshd approve office --remove", "end this access")
                .example("sudo meshd approve office --json", "also print which networks these are");
    }

    /** Returns the networks that a host offers. It may have claimed them a moment ago. */
    private static Overview.Offer offer(Invocation invocation, String name)
            throws CommandException, ControlException, IOException, InterruptedException {
        for (int left = LOOKS;; left--) {
            Overview overview = invocation.daemon().ask(ControlRequest.Simple.STATUS, StatusReport.class).overview();
            Optional<Overview.Offer> offer = (overview == null
                    ? Stream.<Overview.Offer>empty()
                    : overview.offers().stream())
                    .filter(one -> one.peer().equals(name)).findFirst();
            if (offer.isPresent() || left == 0) {
                return offer.orElseGet(() -> new Overview.Offer(name, List.of(), List.of(), false));
            }

            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    private static List<Prefix> parsed(List<String> texts) {
        return texts.stream().map(text -> Prefix.parse(text).orThrow()).toList();
    }

    /** Tells what becomes of the networks of an offer that an administrator has withdrawn. */
    private static void tellWithdrawn(Invocation invocation, Overview.Offer offer, List<Prefix> approved,
            boolean isAdministrator) {
        for (Prefix network : parsed(offer.withdrawn())) {
            invocation.note(isAdministrator && approved.contains(network)
                    ? "this opens " + network + " again, which an administrator had withdrawn"
                    : network + " stays closed, because an administrator has withdrawn it. To open it, run "
                            + (isAdministrator ? "" : "on an administrator ") + "`meshd approve " + offer.peer()
                            + " --prefix " + network + "`");
        }
    }

    /** Returns the prefixes of a host, except default routes and those that contain its address in the mesh. */
    private static List<Prefix> approved(Invocation invocation, AuthorizedKey entry)
            throws CommandException, ConfigException, IOException {
        ComparedSetup node = TrustFiles.of(invocation).side();
        Config config = node.config();
        List<Prefix> ranges = config.interfaceAddresses(node.key()).stream().map(InterfaceAddress::network).toList();
        // A further single address is a machine or a device behind the host.
        Collection<IpAddress> own = node.trust().peers().stream().filter(peer -> peer.name().equals(entry.name()))
                .flatMap(peer -> config.addressesOf(peer).stream())
                .sorted(Comparator.comparing(address -> ranges.stream().noneMatch(range -> range.contains(address))))
                .collect(Collectors.toMap(IpAddress::isV6, address -> address, (first, _) -> first)).values();

        if (!(entry instanceof AuthorizedKey.Member member)) {
            return List.of();
        }
        // Only its own configuration knows the address of a host that has none but networks.
        List<Prefix> first = Facts.of(member).ownPrefixes(config.tun().deriveFrom()).stream()
                .filter(prefix -> own.stream().noneMatch(address -> address.isV6() == prefix.address().isV6()))
                .toList();
        List<Prefix> chosen = invocation.prefixes(PREFIX);
        return entry.prefixes().stream().filter(prefix -> !prefix.isDefaultRoute()
                && own.stream().noneMatch(prefix::contains) && (!first.contains(prefix) || chosen.contains(prefix)))
                .toList();
    }

    private static AuthorizedKey.Member without(AuthorizedKey.Member entry, List<Prefix> networks) {
        TrafficOptions traffic = entry.traffic();
        return new AuthorizedKey.Member(entry.name(), entry.key(),
                entry.prefixes().stream().filter(prefix -> !networks.contains(prefix)).toList(),
                new TrafficOptions(traffic.mappings().stream().filter(one -> !networks.contains(one.there())).toList(),
                        traffic.metric(), traffic.accept()),
                entry.relay(), entry.introducer(), entry.expires(), entry.seed(), entry.pskFile(), entry.comment());
    }

    /** The answer for scripts. */
    record Approved(String name, List<String> prefixes, boolean everywhere, @Nullable Delivery delivery) {}

    @Override
    public boolean edits(Invocation invocation) {
        return true;
    }

    @Override
    public int run(Invocation invocation)
            throws CommandException, ConfigException, ControlException, IOException, InterruptedException {
        boolean asJson = invocation.isJson();
        TrustFiles files = TrustFiles.of(invocation);
        String name = files.nameOf(invocation.peer());
        TrustEntry present = files.entries().stream().filter(entry -> entry.key().name().equals(name)).findFirst()
                .orElse(null);
        if (present == null) {
            throw EphemeralPeers.withoutFile(invocation, name, "there is no host " + name + ": see `meshd peers`");
        }
        AdministratorsReport administrators = AdminCommand.administrators(invocation);
        boolean isAdministrator = administrators != null && administrators.includesThisHost();
        boolean isRemoval = invocation.has(REMOVE);
        Approved result = isRemoval
                ? withdraw(invocation, files, present, isAdministrator)
                : approve(invocation, files, present, isAdministrator);
        if (asJson) {
            invocation.json(result);
        } else if (result.prefixes.isEmpty()) {
            invocation.line(name + (isRemoval
                    ? " has no approved network"
                    : " offers no network that this host does not grant already"));
        } else {
            invocation.line(
                    (result.everywhere ? "the mesh " : "this host ") + (isRemoval ? "no longer " : "") + "reaches "
                            + Texts.list(result.prefixes) + " through " + name);
        }
        return ExitStatus.DONE;
    }

    private static CommandException notAmong(String what, List<Prefix> all) {
        return CommandException.failed(what + " is " + (all.isEmpty() ? "empty" : Texts.list(texts(all)))
                + ": give only such networks with --prefix");
    }

    private static List<String> texts(List<Prefix> prefixes) {
        return prefixes.stream().map(Prefix::toString).toList();
    }

    private static Approved approve(Invocation invocation, TrustFiles files, TrustEntry present,
            boolean isAdministrator)
            throws CommandException, ControlException, IOException, InterruptedException {
        String name = present.key().name();
        List<Prefix> chosen = invocation.prefixes(PREFIX);
        Overview.Offer offer = offer(invocation, name);
        if (!parsed(offer.prefixes()).containsAll(chosen)) {
            throw notAmong("the offer of " + name + " that waits", parsed(offer.prefixes()));
        }
        List<Prefix> offered = !chosen.isEmpty()
                ? chosen
                : parsed(isAdministrator && meansWithdrawn(invocation, offer) ? offer.prefixes() : offer.undecided());
        tellWithdrawn(invocation, offer, offered, isAdministrator);
        if (!offer.withdrawn().isEmpty() && (offered.isEmpty()
                || (!isAdministrator && !Collections.disjoint(offered, parsed(offer.withdrawn()))))) {
            throw CommandException.failed("nothing was approved: " + name + " does not forward to a withdrawn network");
        }
        if (offer.failoverMetric() != null && offered.containsAll(parsed(offer.undecided()))) {
            throw CommandException
                    .usage("another gateway already has a network that " + name + " offers, so nothing was "
                            + "approved. If it is the same LAN, add " + name + " for failover with `" + offer.command()
                            + "`. For another LAN, give it other addresses with `meshd trust --as`");
        }
        MeshDecisions decisions = new MeshDecisions(invocation);
        boolean isDecided = isAdministrator;
        if (!offered.isEmpty() && present.key() instanceof AuthorizedKey.Member member) {
            AuthorizedKey.Member changed = files.adding(new AuthorizedKey.Member(name, member.key(), offered,
                    TrafficOptions.NONE, false, false, null, null, null, name));
            new PolicyNotes(invocation).tellWhoReaches(offered);
            isDecided = decisions.change(files, changed, present, true);
        }
        Delivery delivery = isDecided && !offered.isEmpty() ? decisions.await() : null;
        List<Prefix> outside = offered.stream().filter(one -> !GrantLimits.isNearPrivate(one)).toList();
        if (isDecided && !outside.isEmpty()) {
            invocation.note("public addresses (" + Texts.list(texts(outside)) + ") also need `meshd approve " + name
                    + "` on each other member that should use this route");
        }
        new PolicyNotes(invocation).tellFailedTests();
        return new Approved(name, texts(offered), isDecided, delivery);
    }

    /** Beside a new offer, the command does not mean them. A script means only what its own host has withdrawn. */
    private static boolean meansWithdrawn(Invocation invocation, Overview.Offer offer) throws IOException {
        return !offer.withdrawn().isEmpty() && offer.undecided().isEmpty() && (invocation.environment().isInteractive()
                ? Prompt.confirms(invocation,
                        "An administrator has withdrawn " + Texts.list(offer.withdrawn()) + ". Open it again?")
                : offer.withdrawnHere());
    }

    private static Approved withdraw(Invocation invocation, TrustFiles files, TrustEntry present,
            boolean isAdministrator)
            throws CommandException, ConfigException, ControlException, IOException {
        String name = present.key().name();
        List<Prefix> chosen = invocation.prefixes(PREFIX);
        List<Prefix> here = approved(invocation, present.key());
        if (!isAdministrator && !here.containsAll(chosen)) {
            throw notAmong("the approval of " + name, here);
        }
        List<Prefix> ended = new ArrayList<>(
                here.stream().filter(one -> chosen.isEmpty() || chosen.contains(one)).toList());
        MeshDecisions decisions = new MeshDecisions(invocation);
        boolean isDecided = isAdministrator;
        if (!ended.isEmpty() && present.key() instanceof AuthorizedKey.Member member) {
            isDecided = decisions.change(files, without(member, ended), present, false);
        }
        if (isAdministrator && present.key() instanceof AuthorizedKey.Member) {
            List<Prefix> leftOut = parsed(decisions.withdraw(name, chosen));
            isDecided |= !leftOut.isEmpty();
            leftOut.stream().filter(one -> !ended.contains(one)).forEach(ended::add);
        }
        Delivery delivery = isDecided && !ended.isEmpty() ? decisions.await() : null;
        if (isAdministrator) {
            tellWhatStaysOpen(invocation, name, ended);
        }
        if (!ended.containsAll(chosen)) {
            throw ended.isEmpty()
                    ? notAmong("the approval of " + name, here)
                    : CommandException
                            .failed("only " + Texts.list(texts(ended)) + " was approved, and is withdrawn now");
        }
        return new Approved(name, texts(ended), isDecided, delivery);
    }

    private static void tellWhatStaysOpen(Invocation invocation, String name, List<Prefix> ended)
            throws CommandException {
        String remedy = " as far as the rules allow. To end that, use `meshd disallow`, or `meshd claim --remove` there";
        if (ended.isEmpty()) {
            invocation.note("what the mesh has never approved, the devices of " + name
                    + " and hosts that approve for themselves still reach" + remedy);
        } else if (new PolicyNotes(invocation).hasEarlierVersion(name)) {
            invocation.warn(name + " has an earlier version of meshd. It still forwards there for its devices, and for "
                    + "hosts that approve for themselves," + remedy);
        }
    }
}
