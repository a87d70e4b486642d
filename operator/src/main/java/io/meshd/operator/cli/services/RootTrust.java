package io.meshd.operator.cli.services;

import io.meshd.config.files.FileException;
import io.meshd.config.files.OperatingSystem;
import io.meshd.config.files.Owner;
import io.meshd.config.files.TrustedRoots;
import io.meshd.operator.cli.common.CommandException;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import io.meshd.trust.certificates.MeshRoot;
import io.meshd.trust.model.DomainName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Puts the mesh's root certificate into trust stores, and takes former ones out: {@code meshd cert --trust}. */
final class RootTrust {

    private static final Pattern NAME = Pattern.compile(RootStore.PREFIX + "([0-9a-f]{16})-([a-z0-9._-]+)");
    private static final String BY_HAND = "import the file of `meshd cert --root` by hand";
    private static final int HOME_FIELD = 5;

    private final Invocation invocation;
    private final String user;
    private final List<RootStore> stores;

    private RootTrust(Invocation invocation, String user, List<RootStore> stores) {
        this.invocation = invocation;
        this.user = user;
        this.stores = stores;
    }

    static RootTrust ofSystem(Invocation invocation) throws CommandException, IOException {
        if (OperatingSystem.ofThisHost() != OperatingSystem.LINUX) {
            throw CommandException.failed("meshd knows only the stores of Linux: " + BY_HAND);
        }
        SystemRoots store = SystemRoots.find(invocation.environment().variables());
        if (store == null) {
            throw CommandException
                    .failed("this system has no store that meshd knows: install ca-certificates, or " + BY_HAND);
        } else if (!Owner.ofThisProcess().isRoot()) {
            throw CommandException.failed("only root changes the store of the system: use sudo"
                    + (invocation.home().directory() == null
                            ? ""
                            : ", and add --home " + invocation.home().directory()));
        }
        return new RootTrust(invocation, TrustedRoots.SYSTEM, List.of(store));
    }

    /** Under sudo, these are the browsers of the user who typed it. */
    static RootTrust ofBrowsers(Invocation invocation) throws CommandException, IOException, InterruptedException {
        Map<String, String> variables = invocation.environment().variables();
        String certutil = RootStore.program("certutil", variables);
        if (!"Linux".equals(System.getProperty("os.name"))) {
            throw CommandException.failed("meshd knows only the stores of Linux: " + BY_HAND);
        } else if (certutil == null) {
            throw CommandException
                    .failed("browsers need the program certutil: install libnss3-tools or nss-tools, or " + BY_HAND);
        }
        String caller = variables.getOrDefault("SUDO_USER", "root");
        if (!Owner.ofThisProcess().isRoot() || caller.equals("root")) {
            Path own = Path.of(variables.getOrDefault("HOME", System.getProperty("user.home")));
            // NSS loads the modules that a database names.
            if (Owner.ofThisProcess().isRoot() && Files.exists(own) && !Owner.of(own.toRealPath()).isRoot()) {
                throw CommandException.failed("HOME is " + own + ", which belongs to another user: "
                        + "let that user run this command with sudo");
            }
            return new RootTrust(invocation, System.getProperty("user.name"),
                    NssDatabase.all(own, variables, List.of(), certutil));
        }
        String home = RootStore.run(List.of("getent", "passwd", "--", caller), "").split(":", -1)[HOME_FIELD];
        return new RootTrust(invocation, caller, NssDatabase.all(Path.of(home), variables,
                List.of(Objects.requireNonNullElse(RootStore.program("runuser", variables), "runuser"),
                        "--user=" + caller, "--"),
                certutil));
    }

    /**
     * Leaves only this mesh's root certificate in the stores, or none. One store that fails does not stop the others.
     *
     * @param known the IDs of roots that the log has
     */
    int keepOnly(@Nullable MeshRoot root, List<String> known)
            throws CommandException, IOException, InterruptedException {
        Set<TrustedRoots.Entry> noted = new LinkedHashSet<>(TrustedRoots.read(invocation.home()));
        Set<String> outdated = new HashSet<>(known);
        noted.forEach(entry -> outdated.add(entry.root()));
        if (root != null) {
            outdated.remove(root.idText());
            noted.add(new TrustedRoots.Entry(root.idText(), user));
            TrustedRoots.write(invocation.home(), noted);
        }
        int status = ExitStatus.DONE;
        for (RootStore store : stores) {
            try {
                change(store, root, outdated);
            } catch (IOException e) {
                invocation.complain("cannot change " + store.directory() + ": " + FileException.line(e));
                status = ExitStatus.FAILED;
            }
        }
        if (status == ExitStatus.DONE
                && noted.removeIf(entry -> entry.user().equals(user) && outdated.contains(entry.root()))) {
            TrustedRoots.write(invocation.home(), noted);
        }
        if (root == null) {
            noted.stream().map(TrustedRoots.Entry::user).distinct().filter(other -> !other.equals(user))
                    .forEach(other -> invocation.note(other.equals(TrustedRoots.SYSTEM)
                            ? "the system still trusts the mesh: repeat this with --system"
                            : "the browsers of " + other + " still trust the mesh: repeat this as that user, "
                                    + "without --system"));
        }
        return status;
    }

    /** Removes one root of any mesh, also one that this installation has never known. */
    int remove(String id) throws CommandException, IOException, InterruptedException {
        if (!id.matches("[0-9a-f]{16}")) {
            throw invocation.usage("with --trust --remove, NAME is the ID of a root: 16 hexadecimal digits");
        }
        boolean isFound = false;
        int status = ExitStatus.DONE;
        for (RootStore store : stores) {
            try {
                for (String name : store.names()) {
                    if (name.startsWith(RootStore.PREFIX + id)) {
                        store.remove(name);
                        invocation.line("removed the root " + id + " from " + store.directory());
                        isFound = true;
                    }
                }
            } catch (IOException e) {
                invocation.complain("cannot change " + store.directory() + ": " + FileException.line(e));
                status = ExitStatus.FAILED;
            }
        }
        List<TrustedRoots.Entry> noted = new ArrayList<>(TrustedRoots.read(invocation.home()));
        if (status == ExitStatus.DONE && noted.remove(new TrustedRoots.Entry(id, user))) {
            TrustedRoots.write(invocation.home(), noted);
        } else if (!isFound) {
            throw CommandException.failed("the root " + id + " was not found");
        }
        return status;
    }

    private void change(RootStore store, @Nullable MeshRoot root, Set<String> outdated)
            throws IOException, InterruptedException {
        for (Matcher name : store.names().stream().map(NAME::matcher).filter(Matcher::matches).toList()) {
            if (outdated.contains(name.group(1))) {
                store.remove(name.group());
                invocation.line("removed the root " + name.group(1) + " from " + store.directory());
            } else if (root == null) {
                invocation.note(store.directory() + " keeps " + name.group() + ", which is of another mesh. "
                        + "To remove it, repeat this command with the argument " + name.group(1));
            } else if (!name.group(1).equals(root.idText()) && overlaps(root.domain(), name.group(2))) {
                invocation.warn(store.directory() + " also has " + name.group()
                        + " of another mesh. The domains overlap, so the "
                        + "administrators of one can certify names of the other");
            }
        }
        if (root != null) {
            store.add(RootStore.PREFIX + root.idText() + "-" + root.domain(), root.pem());
            invocation.line(store.directory() + " trusts the root " + root.idText() + " for ." + root.domain());
        }
    }

    static boolean overlaps(String domain, String other) {
        return DomainName.contains(domain, other) || DomainName.contains(other, domain);
    }
}
