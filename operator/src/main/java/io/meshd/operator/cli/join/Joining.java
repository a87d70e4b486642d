package io.meshd.operator.cli.join;

import io.meshd.config.Config;
import io.meshd.config.ConfigEdit;
import io.meshd.config.ConfigException;
import io.meshd.config.ConfigTemplate;
import io.meshd.config.IdentityStore;
import io.meshd.config.InterfaceAddress;
import io.meshd.config.Origin;
import io.meshd.config.PresentMesh;
import io.meshd.config.RenewedKeys;
import io.meshd.config.Revocations;
import io.meshd.config.Setup;
import io.meshd.config.StoredTrust;
import io.meshd.config.TrustStore;
import io.meshd.config.files.Access;
import io.meshd.config.files.AtomicFile;
import io.meshd.config.files.Home;
import io.meshd.control.trust.JoinAnswer;
import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.HostPort;
import io.meshd.identity.Identity;
import io.meshd.identity.IpAddress;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.Trust;
import io.meshd.identity.TrustEntry;
import io.meshd.identity.TrustLine;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.operator.cli.common.NodeRunner;
import io.meshd.operator.cli.trust.GivenKeys;
import io.meshd.operator.cli.trust.TrustFiles;
import io.meshd.protocol.Contact;
import io.meshd.protocol.Frame;
import io.meshd.protocol.Invitation;
import io.meshd.protocol.invitation.InvitationToken;
import io.meshd.trust.Admission;
import io.meshd.trust.FileOrigin;
import io.meshd.trust.GrantLimits;
import io.meshd.trust.TrustFile;
import io.meshd.trust.log.Founders;
import io.meshd.trust.model.Facts;
import io.meshd.trust.model.TakenNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks an invitation against this host's configuration and trust, and writes what the inviter grants.
 *
 * <p>Everything that could fail is checked before the first contact, so that no invitation is wasted. The files are
 * written in this order: the identity, before the inviter learns its key; the configuration; the trust in the inviter.
 * Each file is replaced atomically. After an interruption, the same command continues.
 */
final class Joining {
    private final Invocation invocation;
    private final Home home;
    private final Invitation invitation;
    private final Config config;
    private final Identity identity;
    private final List<TrustEntry> trusted;
    private final PresentMesh mesh;
    private final String name;
    private final boolean isNameChosen;
    private final boolean force;
    private final boolean introducer;
    private final GrantLimits limits;
    private String inviterName;

    private Joining(Invocation invocation, Home home, Invitation invitation, Config config, Identity identity,
            List<TrustEntry> trusted, PresentMesh mesh, String name, JoinOptions options, List<Prefix> hostNetworks) {
        this.invocation = invocation;
        this.home = home;
        this.invitation = invitation;
        this.config = config;
        this.identity = identity;
        this.trusted = trusted;
        this.mesh = mesh;
        this.name = name;
        this.isNameChosen = options.name != null;
        this.force = options.force;
        this.introducer = options.introducer;
        this.limits = new GrantLimits(ranges(), hostNetworks);
        this.inviterName = invitation.inviterName();
    }

    /**
     * The options of the command line.
     *
     * @param name       name of this host; null: as configured
     * @param force      whether to replace configured values that contradict the invitation
     * @param merge      whether the present mesh of this host may become one with that of the inviter
     * @param introducer whether to trust the hosts that the inviter introduces, too
     */
    record JoinOptions(@Nullable String name, boolean force, boolean merge, boolean introducer) {}

    /**
     * Reads identity, configuration and trust of this host, and creates the identity if there is none.
     *
     * @param runner knows the networks of this host
     * @throws CommandException if this host cannot accept the invitation
     */
    static Joining prepare(Invocation invocation, Invitation invitation, JoinOptions options, NodeRunner runner)
            throws CommandException, ConfigException, IOException {
        Home home = invocation.home();
        Config config = invocation.config();
        Identity present = IdentityStore.loadIfThere(config.node().identityPath());
        PublicKey former = present == null ? Setup.NOBODY : present.publicKey();
        if (former.equals(invitation.inviter())) {
            throw CommandException.failed("this host created the invitation itself: run `meshd join` on the other "
                    + "host");
        }
        TrustStore store = Setup.store(home, config, former);
        PresentMesh mesh = PresentMesh.of(store, invocation.environment().clock().instant());
        // Another network_id ends the traffic with the present mesh.
        if (!options.merge && config.node().networkId().equals(invitation.networkId())) {
            requireOneMesh(home, mesh, invitation);
        }
        Identity identity = present == null ? IdentityStore.loadOrCreate(config.node().identityPath()) : present;
        PublicKey key = identity.publicKey();
        List<TrustEntry> trusted = store.entries();
        Joining joining = new Joining(invocation, home, invitation, config, identity, trusted, mesh,
                name(config, invitation, options, key), options,
                runner.hostNetworks(config.interfaceAddresses(key).stream().map(InterfaceAddress::address).toList()));
        joining.requireFreeRanges();
        // An inviter that knows this host leaves it its addresses. Its answer is checked again.
        List<Prefix> granted = invitation.prefixes().isEmpty() && !options.force && joining.isInvitersMember()
                ? joining.ownPrefixes()
                : invitation.prefixes().stream().distinct().toList();
        if (!options.force) {
            joining.requireNoConflict(granted, "the invitation");
        }
        joining.judge(granted, joining.name, null);
        joining.edited(granted, joining.name);
        return joining;
    }

    /**
     * Returns the name for this host. The inviter keeps its own name; earlier versions of meshd would give it away.
     *
     * @throws CommandException if somebody chose a name that is the inviter's
     */
    private static String name(Config config, Invitation invitation, JoinOptions options, PublicKey key)
            throws CommandException {
        TakenNames names = new TakenNames(config.names().domain());
        names.add(invitation.inviterName(), invitation.inviter());
        if (options.name == null || !invitation.name().isEmpty()) {
            return names.numbered(config.node().name(), key);
        }
        String chosen = names.chosen(options.name, key);
        String conflict = names.conflict(chosen, key);
        if (conflict != null) {
            throw CommandException.failed(conflict + ": choose another --name");
        }
        return chosen;
    }

    /** Refuses an invitation that would merge two meshes, since few operators would notice before it is too late. */
    private static void requireOneMesh(Home home, PresentMesh mesh, Invitation invitation)
            throws CommandException, IOException {
        PublicKey key = invitation.inviter();
        if (!mesh.isForeign(key)) {
            return;
        }
        String inviter = invitation.inviterName();
        String present = (home.network() == null ? "this host is" : "this host's network " + home.network() + " is")
                + " already in a mesh with " + mesh.text() + ", and ";
        for (String network : home.first().networks()) {
            if (!network.equals(home.network()) && PresentMesh.isWritten(home.first().network(network), key)) {
                throw CommandException.failed(present + "the inviter " + inviter + " is in this host's network "
                        + network + ": add --network " + network + ", or --merge to merge both meshes");
            }
        }
        if (mesh.members().contains(inviter)) {
            throw CommandException.failed(present + "the inviter has another key than the " + inviter
                    + " in it. If " + inviter
                    + " was the only administrator and has lost its files, keep your mesh: run "
                    + "`meshd restore` there, or without a backup `meshd admin takeover` on a member. If it is an "
                    + "ordinary peer with a new key, run `meshd untrust " + inviter + "` and join again. If it is "
                    + "another host, add --network NAME to keep the meshes apart, or --merge to merge them");
        }
        // Without introducers, this host may know few hosts of its own mesh.
        throw CommandException.failed(present + "does not know the inviter " + inviter + ". If " + inviter
                + " is in another mesh, joining would merge both, so that their hosts trust each other: add --network "
                + "NAME, with " + (home.network() == null ? "a name of your choice" : "another name")
                + ", to keep them apart, or --merge if they are the same mesh or shall become one, or run `meshd leave` "
                + "first");
    }

    /**
     * Refuses address ranges of the mesh that overlap networks which this host uses. The inviter chooses the ranges.
     */
    private void requireFreeRanges() throws CommandException {
        OverlayAddresses configured = config.tun().deriveFrom();
        if (!configured.equals(ranges()) && !new GrantLimits(configured, limits.hostNetworks()).allows(ranges())) {
            throw CommandException.failed("the mesh of " + invitation.inviterName() + " has its addresses in "
                    + text(invitation.ranges())
                    + ", which overlap the internet or a network of this host: to accept that, set tun.derive_from "
                    + "to them, and run `meshd join` again");
        }
    }

    private void requireNoConflict(List<Prefix> granted, String by) throws CommandException {
        String network = config.node().networkId();
        if (!network.equals(invitation.networkId()) && (isConfigured("node.network_id") || !mesh.members().isEmpty())) {
            throw CommandException.failed("this host is in the network " + network + ", but the invitation is for "
                    + invitation.networkId() + ": "
                    + (home.network() == null ? "--network NAME joins that one too, and " : "")
                    + "`meshd leave` leaves " + network
                    + ". --force changes node.network_id, but keeps all trust");
        }
        List<Prefix> owned = config.configuredPrefixes();
        if (!owned.isEmpty() && !has(granted)) {
            throw CommandException.failed("this host is configured with " + text(owned) + ", and " + by + " grants "
                    + (granted.isEmpty() ? "its derived addresses" : text(granted))
                    + ": --force replaces the configured ones");
        }
        if (!config.tun().deriveFrom().equals(ranges()) && isConfigured("tun.derive_from")) {
            throw CommandException
                    .failed("tun.derive_from differs from that of the mesh in the invitation: --force changes it");
        }
    }

    /** Whether this host has these prefixes for itself already. What it claims behind itself is no concern of a grant. */
    private boolean has(List<Prefix> granted) {
        // A host that moves to another mesh must not take its offers along.
        return config.configuredPrefixes().equals(granted) || (isInvitersMember() && ownPrefixes().equals(granted));
    }

    private boolean isInvitersMember() {
        return !mesh.members().isEmpty() && !mesh.isForeign(invitation.inviter());
    }

    /** The configured prefixes that have this host's addresses, except the derived ones. */
    private List<Prefix> ownPrefixes() {
        PublicKey key = identity.publicKey();
        List<IpAddress> addresses = config.interfaceAddresses(key).stream().map(InterfaceAddress::address).toList();
        List<Prefix> derived = ranges().of(key).stream().map(Prefix::host).toList();
        return config.configuredPrefixes().stream()
                .filter(prefix -> !prefix.isDefaultRoute() && !derived.contains(prefix)
                        && addresses.stream().anyMatch(prefix::contains))
                .toList();
    }

    private boolean isConfigured(String key) {
        return config.settings().stream()
                .anyMatch(setting -> setting.key().equals(key) && setting.origin() instanceof Origin.File);
    }

    private static String text(List<Prefix> prefixes) {
        return prefixes.stream().map(Prefix::toString).collect(Collectors.joining(", "));
    }

    private OverlayAddresses ranges() {
        return invitation.ranges().isEmpty()
                ? OverlayAddresses.DEFAULT
                : OverlayAddresses.of(invitation.ranges()).orThrow();
    }

    Invitation invitation() {
        return invitation;
    }

    Identity identity() {
        return identity;
    }

    /** The name for which this host asks. */
    String name() {
        return name;
    }

    /** Tells the operator if this host has another name now. Its own may be taken, or the inviter knew it already. */
    void tellNewName(String called) {
        String wanted = isNameChosen ? name : config.node().name();
        if (invitation.name().isEmpty() && !called.equals(wanted)) {
            invocation.note(inviterName + " calls this host " + called + ", not " + wanted
                    + ", so that is its name in the mesh");
        }
    }

    /** The request to the inviter. */
    Frame.Join question(InvitationToken token) {
        return token.join(identity, name, isNameChosen);
    }

    Config config() {
        return config;
    }

    Home home() {
        return home;
    }

    /** The name of the inviter on this host. */
    String inviterName() {
        return inviterName;
    }

    /**
     * Checks whether the granted prefixes and the inviter fit into the trust of this host.
     *
     * @param called the name of this host
     */
    private Admission.Verdict judge(List<Prefix> granted, String called, @Nullable HostPort seed)
            throws CommandException, IOException {
        if (Trust.build(self(granted), trusted, now()) instanceof Trust.Contradictory(List<Trust.Conflict> conflicts)) {
            throw CommandException
                    .failed("a trust file conflicts with another one or with "
                            + (granted.isEmpty()
                                    ? "this host"
                                    : text(granted) + ", which " + invitation.inviterName() + " grants")
                            + ": " + conflicts.getFirst());
        }
        Admission.Wanted inviter = new Admission.Wanted(invitation.inviter(), invitation.inviterName(),
                Admission.Naming.KEYED, inviterPrefixes(), invitation.inviterRelays(), introducer, seed);
        // The operator wants to join now, which counts more than any earlier end of trust in the inviter.
        Admission.Verdict verdict = admission(granted, called).judge(inviter, Instant.MAX);
        if (verdict instanceof Admission.Contradicts(var _, String message)) {
            throw CommandException.failed("the inviter " + inviter.name() + " cannot be trusted here: " + message);
        }
        return verdict;
    }

    /** The decisions say which prefixes an inviter of this host's own mesh has. A token may be older, and lacks devices. */
    private List<Prefix> inviterPrefixes() {
        TrustStore store = Setup.store(home, config, identity.publicKey());
        return store.entries().stream().filter(entry -> entry.key() instanceof AuthorizedKey.Member member
                && member.key().equals(invitation.inviter()) && !entry.isExpired(now())
                && store.described(entry).origin() != null)
                .map(entry -> entry.key().prefixes()).findFirst().orElse(invitation.inviterPrefixes());
    }

    private Admission admission(List<Prefix> granted, String called) throws IOException {
        TakenNames names = new TakenNames(config.names().domain());
        names.add(called, identity.publicKey());
        StoredTrust.otherNames(home, trusted).forEach(other -> names.add(other, null));
        return new Admission(trusted, self(granted), names, Map.of(), limits::allows, now());
    }

    /**
     * Writes the file of a host of the mesh. If this host follows the inviter, the file is the daemon's, so that
     * decisions about that host apply here.
     */
    private void write(AuthorizedKey.Member entry, @Nullable Founders founders) throws IOException {
        Path directory = introducer ? home.admittedTrust() : home.operatorTrust();
        Path file = directory.resolve(entry.name() + GivenKeys.PUB);
        AtomicFile.makeDirectory(directory, home.access());
        AtomicFile.write(file, new TrustFile(new TrustEntry(entry, file.toString()),
                introducer ? FileOrigin.of(invitation.inviter(), invitation.inviterName(), entry) : null,
                introducer ? founders : null).text(), Access.PUBLIC);
    }

    private Trust.Self self(List<Prefix> granted) {
        return new Trust.Self(identity.publicKey(), granted, ranges());
    }

    private Instant now() {
        return invocation.environment().clock().instant();
    }

    /** The same, as if the administrator that has answered had made the invitation. */
    Joining by(Invitation answered) {
        return new Joining(invocation, home, answered, config, identity, trusted, mesh, name,
                new JoinOptions(isNameChosen ? name : null, force, true, introducer), limits.hostNetworks());
    }

    /** Writes configuration and trust after the inviter has admitted this host. */
    void writeGrants(JoinAnswer.Welcome answer) throws CommandException, ConfigException, IOException {
        Frame.Welcome welcome = answer.welcome();
        List<Prefix> named = welcome.prefixes().stream().distinct().toList();
        // An inviter of version 0.2.0 also names the networks and devices behind a host that it knows.
        List<Prefix> granted = ranges().of(identity.publicKey()).stream().map(Prefix::host).anyMatch(named::contains)
                && !named.equals(invitation.prefixes()) && !named.equals(config.configuredPrefixes())
                        ? new Facts(identity.publicKey(), welcome.name(), named, false, null).ownPrefixes(ranges())
                        : named;
        // An inviter that knows this host already may grant it other prefixes than the invitation. So check everything
        // before anything is written.
        if (!force) {
            requireNoConflict(granted, invitation.inviterName());
        }
        String text = edited(granted, welcome.name());
        Admission.Verdict verdict = judge(granted, welcome.name(), answer.inviterAt());
        Path file = configFile();
        if (text != null) {
            AtomicFile.makeDirectory(file.toAbsolutePath().resolve("..").normalize(), home.access());
            AtomicFile.write(file, text, Access.KEPT);
        }
        Founders founders = Founders.decode(welcome.founders());
        switch (verdict) {
            case Admission.Fits(AuthorizedKey.Member entry) -> {
                write(entry, founders);
                inviterName = entry.name();
                if (invitation.inviterPrefixes().stream().anyMatch(Prefix::isDefaultRoute)) {
                    invocation.note(
                            inviterName + " offers a default route. Only you can grant that, by `" + home.program()
                                    + " exit " + inviterName + "`");
                }
                offered(entry, answer.inviterAt());
            }
            case Admission.Known(AuthorizedKey.Member known, String source) -> {
                inviterName = known.name();
                renew(new TrustEntry(known, source), known, answer.inviterAt(), founders);
            }
            case Admission.Contradicts _,Admission.Ended _ -> throw new AssertionError("judged before");
        }
        Revocations.of(home).remove(invitation.inviter());
        RenewedKeys.of(home).refuse(invitation.inviter());
        Contact contact = answer.contact();
        // A member may have passed on its own request.
        if (contact != null && !contact.key().equals(identity.publicKey())) {
            trustContact(contact, answer.at(), admission(granted, welcome.name()));
        }
    }

    /** Trusts the member that forwarded the answer, because the daemon finds the inviter only through it. */
    private void trustContact(Contact contact, @Nullable HostPort seed, Admission admission) throws IOException {
        List<Prefix> derived = ranges().of(contact.key()).stream().map(Prefix::host).toList();
        List<Prefix> prefixes = derived.containsAll(contact.prefixes()) ? List.of() : contact.prefixes();
        Admission.Verdict verdict = admission.judge(new Admission.Wanted(contact.key(), contact.name(),
                Admission.Naming.KEYED, prefixes, contact.relay(), false, seed), Instant.MAX);
        if (verdict instanceof Admission.Fits(AuthorizedKey.Member entry) && introducer
                && !Revocations.of(home).read().containsKey(contact.key())) {
            write(entry, null);
        } else if (TrustFiles.member(trusted, contact.key()) == null) {
            invocation.note("this host reaches " + inviterName + " only through " + contact.name()
                    + ", which it does not trust. To change that, run: "
                    + TrustLine.of(contact.key(), contact.name(), prefixes, contact.relay())
                    + (seed == null ? "" : " --seed " + seed));
        }
    }

    /** Tells the operator which further prefixes the inviter offers, and how to grant them. */
    private void offered(AuthorizedKey.Member inviter, @Nullable HostPort seed) {
        List<Prefix> left = invitation.inviterPrefixes().stream().distinct()
                .filter(prefix -> !prefix.isDefaultRoute() && !limits.allows(prefix))
                // This host is in that network, and would lose it by a grant.
                .filter(prefix -> !limits.hostNetworks().contains(prefix)).toList();
        if (!left.isEmpty()) {
            invocation.note(
                    inviter.name() + " offers " + text(left) + ". Only you can grant that, because it overlaps the "
                            + "internet or a network of this host: "
                            + TrustLine.of(inviter.key(), inviter.name(),
                                    Stream.concat(inviter.prefixes().stream(), left.stream()).toList(), inviter.relay())
                            + (seed == null ? "" : " --seed " + seed));
        }
    }

    /**
     * Keeps the entry of an inviter that was trusted already. Only its seed becomes the endpoint where it just
     * answered, and it may become an introducer.
     */
    private void renew(TrustEntry entry, AuthorizedKey.Member known, @Nullable HostPort seed,
            @Nullable Founders founders)
            throws CommandException, IOException {
        Path source = invocation.path(entry.source());
        if (home.trustDirectories().contains(source.getParent())) {
            AuthorizedKey.Member renewed = (seed == null ? known : known.at(seed)).introducing(introducer);
            TrustStore store = Setup.store(home, config, identity.publicKey());
            List<TrustEntry> _ = store.entries();
            TrustFile before = store.described(entry).renewed(renewed, ranges());
            if (!renewed.equals(known) || (introducer && founders != null)) {
                AtomicFile.write(source, new TrustFile(before.entry(), before.origin(),
                        introducer && founders != null ? founders : before.founders(), before.former()).text(),
                        Access.PUBLIC);
            }
        }
    }

    /** Replaces the address at which this host looks for the inviter, after {@link #writeGrants}. */
    void moveInviter(HostPort seed) throws CommandException, IOException {
        for (TrustEntry entry : Setup.store(home, config, identity.publicKey()).entries()) {
            if (entry.key() instanceof AuthorizedKey.Member known && known.key().equals(invitation.inviter())
                    && !entry.isExpired(now())) {
                renew(entry, known, seed, null);
                return;
            }
        }
    }

    // Configuration.

    private Path configFile() throws CommandException {
        return invocation.usedLoader().file();
    }

    /**
     * Returns the changed configuration; null if nothing changes.
     *
     * @param called the name that the inviter granted, so that this host has the same name for all members
     */
    private @Nullable String edited(List<Prefix> granted, String called)
            throws CommandException, ConfigException, IOException {
        Path file = configFile();
        ConfigEdit edit = edit(granted);
        if (!has(granted) && granted.stream().anyMatch(Prefix::isDefaultRoute)) {
            throw CommandException.failed(invitation.inviterName() + " grants this host a default route, which an "
                    + "invitation cannot do: set node.prefixes to " + text(granted)
                    + ", and run `meshd join` again");
        }
        if (!has(granted) && !granted.stream().allMatch(limits::allows)) {
            throw CommandException.failed(invitation.inviterName() + " grants this host " + text(granted)
                    + ", which overlaps the internet or a network of this host: to accept that, set node.prefixes "
                    + "to the same, and run `meshd join` again");
        }
        if (!Files.exists(file)) {
            String template = ConfigTemplate.text(called, invitation.networkId(), null, 0, home.identity());
            return edit.apply(template);
        }
        if (!config.node().name().equals(called)) {
            edit.set("node", "name", quoted(called));
        }
        if (edit.isEmpty()) {
            return null;
        }
        String edited = edit.apply(edit.text(file, "run `meshd join` again"));
        if (edited == null) {
            throw CommandException.failed(file + " has a form that this command cannot edit: "
                    + String.join(", ", edit.lines()) + ", and run `meshd join` again");
        }
        return edited;
    }

    private ConfigEdit edit(List<Prefix> granted) {
        ConfigEdit edit = new ConfigEdit();
        if (!config.node().networkId().equals(invitation.networkId())) {
            edit.set("node", "network_id", quoted(invitation.networkId()));
        }
        if (!has(granted)) {
            edit.remove("node", "prefixes");
            address(edit, granted);
        }
        if (!config.tun().deriveFrom().equals(ranges()) && invitation.ranges().isEmpty()) {
            edit.remove("tun", "derive_from");
        } else if (!config.tun().deriveFrom().equals(ranges())) {
            edit.set("tun", "derive_from", invitation.ranges().stream().map(range -> quoted(range.toString()))
                    .collect(Collectors.joining(", ", "[", "]")));
        }
        return edit;
    }

    private static void address(ConfigEdit edit, List<Prefix> granted) {
        if (granted.size() == 1) {
            edit.remove("tun", "addresses");
            edit.set("tun", "prefix_len", Integer.toString(granted.getFirst().length()));
            edit.set("tun", "address", quoted(first(granted.getFirst()).toString()));
        } else {
            edit.remove("tun", "prefix_len").remove("tun", "address");
            if (granted.isEmpty()) {
                edit.remove("tun", "addresses");
            } else {
                edit.set("tun", "addresses", granted.stream()
                        .map(prefix -> quoted(first(prefix) + "/" + prefix.length()))
                        .collect(Collectors.joining(", ", "[", "]")));
            }
        }
    }

    /** Returns the first address of a prefix that a host can have, which is the one after the network address. */
    static IpAddress first(Prefix prefix) {
        IpAddress network = prefix.address();
        return network.bits() - prefix.length() < 2
                ? network
                : new IpAddress(network.isV6(), network.high(), network.low() + 1);
    }

    private static String quoted(String text) {
        return "\"" + text + "\"";
    }
}
