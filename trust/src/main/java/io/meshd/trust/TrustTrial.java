package io.meshd.trust;

import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.model.DecisionRefused;
import io.meshd.trust.replay.LoggedMesh;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs a command on a copy of this host's files and logs, to learn who would have access afterwards. The copy has a
 * real {@link TrustKeeper}, so a confirmation cannot differ from the result. Each instance is used once.
 */
final class TrustTrial implements TrustDisk {
    /** Each {@link TrustKeeper#settle} writes the files of a few devices only. */
    private static final int SETTLES_MAX = 64;

    /** What a command does. */
    interface Command {
        void run(TrustKeeper keeper, LocalTrust local) throws DecisionRefused;
    }

    private final TrustKeeper real;
    private final LocalTrust local;
    private final List<TrustFile> files;
    private final Set<PublicKey> untrusted;
    private KeySuccession renewals;
    private boolean hadRules;
    private boolean hasWritten;

    TrustTrial(TrustKeeper real, LocalTrust local) {
        this.real = real;
        this.local = local;
        this.files = new ArrayList<>(local.listing().files());
        this.untrusted = new HashSet<>(local.untrusted());
        this.renewals = local.renewals();
        real.save();
        this.hadRules = real.disk.hadRules();
    }

    /** The access without any command. */
    HostAccess present() throws DecisionRefused {
        return after((_, _) -> {});
    }

    /** The access if this host had one of its logs in this other state. */
    HostAccess with(LoggedMesh mesh) throws DecisionRefused {
        return after((keeper, _) -> keeper.memory.replace(mesh.copy()));
    }

    HostAccess after(Command command) throws DecisionRefused {
        try {
            TrustKeeper keeper = new TrustKeeper(real.identity, this);
            // The disk may lack decisions, or have some that the command has not seen.
            real.memory.logs().forEach(mesh -> keeper.memory.replace(mesh.copy()));
            // The first look drops the tickets that do not count.
            keeper.ephemeral().tickets().allow(_ -> true);
            real.ephemeral().tickets().current().forEach(ticket -> keeper.ephemeral().tickets().add(ticket, 0));
            command.run(keeper, keeper.look(local.host(), local.now()));
            TrustKeeper.State state;
            int settles = 0;
            do {
                hasWritten = false;
                state = keeper.settle(local.host(), local.now());
            } while (hasWritten && ++settles < SETTLES_MAX);
            return new HostAccess(state.map(), files, keeper.ephemeral().invitations(local.now()), local.host(),
                    local.now());
        } catch (IOException e) {
            throw new DecisionRefused("cannot tell who would gain access: " + e.getMessage());
        }
    }

    @Override
    public Listing list() {
        return new Listing(files, local.listing().isWhole(), local.listing().names());
    }

    @Override
    public TrustFile write(TrustFile file, @Nullable TrustFile replaced) {
        TrustFile written = new TrustFile(new TrustEntry(file.entry().key(), file.entry().key().name()), file.origin(),
                file.founders(), file.former());
        files.remove(replaced);
        files.add(written);
        hasWritten = true;
        return written;
    }

    @Override
    public void delete(TrustFile file) {
        hasWritten |= files.remove(file);
    }

    @Override
    public String memory() throws IOException {
        return real.disk.memory();
    }

    @Override
    public void remember(String text) {}

    @Override
    public String unsaved() {
        return "";
    }

    @Override
    public void rememberUnsaved(String text) {}

    @Override
    public String limits() {
        return real.limits.text();
    }

    @Override
    public void rememberLimits(String text) {}

    @Override
    public boolean hadRules() {
        return hadRules;
    }

    @Override
    public void rememberRules(boolean hasRules) {
        hadRules = hasRules;
    }

    @Override
    public Set<PublicKey> untrusted() {
        return Set.copyOf(untrusted);
    }

    @Override
    public void untrust(Collection<PublicKey> again, Collection<PublicKey> ended, Instant now) {
        untrusted.removeAll(again);
        untrusted.addAll(ended);
    }

    @Override
    public KeySuccession renewals() {
        return renewals;
    }

    @Override
    public void renewals(KeySuccession changed) {
        renewals = changed;
        files.replaceAll(file -> file.with(changed.present(file.entry().key(), local.host().ranges())));
    }

    @Override
    public @Nullable Set<PublicKey> earlierTrusted() {
        return null;
    }

    @Override
    public @Nullable RecoveryLine earlierRecovery() {
        return null;
    }

    @Override
    public void forgetEarlierRecovery() {}
}
