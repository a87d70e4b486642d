package io.meshd.trust.story;

import io.meshd.identity.AuthorizedKey;
import io.meshd.identity.Identity;
import io.meshd.identity.OverlayAddresses;
import io.meshd.identity.Prefix;
import io.meshd.identity.PublicKey;
import io.meshd.identity.TrustEntry;
import io.meshd.protocol.invitation.RecoveryLine;
import io.meshd.trust.KeySuccession;
import io.meshd.trust.TrustDisk;
import io.meshd.trust.TrustFile;
import io.meshd.trust.model.Facts;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** The files of a simulated host. */
public final class MemoryDisk implements TrustDisk {
    /** Ends the daemon before a write. */
    public static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /** The text of each trust file, by its name. */
    final Map<String, String> files = new TreeMap<>();
    final Set<PublicKey> untrusted = new LinkedHashSet<>();
    /** The key of each open invitation, with its expiry in years. */
    final Map<PublicKey, Integer> invitations = new HashMap<>();
    final Set<PublicKey> invited = new HashSet<>();
    Identity identity;
    /** The key of an unfinished renewal, or null. */
    Identity nextIdentity;
    String name;
    /** The addresses that a renewal has written into the configuration. */
    List<Prefix> addresses = List.of();
    /** What an administrator announces in their place while it has devices. */
    List<Prefix> ofDevices = List.of();
    String memory = "";
    String unsaved = "";
    boolean hadRules;
    String limits = "";
    /** Whether only the room that the daemon has reserved is left. */
    boolean isFull;
    KeySuccession renewals = KeySuccession.NONE;
    Set<PublicKey> earlierTrusted;
    RecoveryLine earlierRecovery;
    /** Negative if the daemon will not be killed. */
    int writesLeft = -1;
    /** By name and text. The hosts of a story share it, because they get the same files and checking a key is slow. */
    private final Map<List<String>, TrustFile> parsed;

    public MemoryDisk(Identity identity, String name) {
        this(identity, name, new HashMap<>());
    }

    MemoryDisk(Identity identity, String name, Map<List<String>, TrustFile> parsed) {
        this.identity = identity;
        this.name = name;
        this.parsed = parsed;
    }

    /** A disk with the same key and name, and nothing else. */
    MemoryDisk emptied() {
        return new MemoryDisk(identity, name, parsed);
    }

    public MemoryDisk copy() {
        MemoryDisk copy = emptied();
        copy.files.putAll(files);
        copy.untrusted.addAll(untrusted);
        copy.invitations.putAll(invitations);
        copy.invited.addAll(invited);
        copy.addresses = addresses;
        copy.ofDevices = ofDevices;
        copy.memory = memory;
        copy.unsaved = unsaved;
        copy.hadRules = hadRules;
        copy.limits = limits;
        copy.renewals = renewals;
        copy.earlierTrusted = earlierTrusted;
        copy.earlierRecovery = earlierRecovery;
        return copy;
    }

    /** What the configuration says about this host. */
    Facts facts() {
        return new Facts(identity.publicKey(), name, ofDevices.isEmpty() ? addresses : ofDevices, false, null);
    }

    void beforeWrite() {
        if (writesLeft >= 0 && writesLeft-- == 0) {
            throw new Killed();
        }
    }

    @Override
    public Listing list() {
        return new Listing(files.keySet().stream().map(this::read).toList(), true, List.of());
    }

    private TrustFile read(String file) {
        String text = files.get(file);
        TrustFile read = parsed.computeIfAbsent(List.of(file, text), _ -> TrustFile
                .of(new TrustEntry(Objects.requireNonNull(AuthorizedKey.parse(file, text).orNull(), text), file),
                        text));
        return read.with(renewals.present(read.entry().key(), OverlayAddresses.DEFAULT));
    }

    /** The entries of all files. */
    List<AuthorizedKey.Member> entries() {
        return list().files().stream().map(TrustFile::member).filter(Objects::nonNull).toList();
    }

    @Override
    public TrustFile write(TrustFile file, TrustFile replaced) {
        String target = file.entry().key().name();
        if (files.containsKey(target) && (replaced == null || !replaced.entry().source().equals(target))) {
            throw new IllegalStateException(name + " overwrites the file " + target);
        }
        beforeWrite();
        if (replaced != null) {
            files.remove(replaced.entry().source());
        }
        files.put(target, file.text());
        return read(target);
    }

    @Override
    public void delete(TrustFile file) {
        beforeWrite();
        files.remove(file.entry().source());
    }

    void deleteFilesOf(PublicKey key) {
        list().files().stream().filter(file -> file.member() != null && file.member().key().equals(key))
                .forEach(this::delete);
    }

    @Override
    public String memory() {
        return memory;
    }

    @Override
    public void remember(String text) throws IOException {
        if (isFull) {
            throw new IOException("No space left on device");
        }
        beforeWrite();
        memory = text;
        unsaved = "";
    }

    @Override
    public String unsaved() {
        return unsaved;
    }

    @Override
    public void rememberUnsaved(String text) {
        beforeWrite();
        unsaved = text;
    }

    @Override
    public String limits() {
        return limits;
    }

    @Override
    public void rememberLimits(String text) {
        beforeWrite();
        limits = text;
    }

    @Override
    public boolean hadRules() {
        return hadRules;
    }

    @Override
    public void rememberRules(boolean hasRules) {
        beforeWrite();
        hadRules = hasRules;
    }

    @Override
    public Set<PublicKey> untrusted() {
        return Set.copyOf(untrusted);
    }

    @Override
    public void untrust(Collection<PublicKey> again, Collection<PublicKey> ended, Instant now) {
        beforeWrite();
        untrusted.removeAll(again);
        untrusted.addAll(ended);
    }

    @Override
    public KeySuccession renewals() {
        return renewals;
    }

    @Override
    public void renewals(KeySuccession changed) {
        beforeWrite();
        renewals = changed;
    }

    @Override
    public Set<PublicKey> earlierTrusted() {
        return earlierTrusted;
    }

    @Override
    public RecoveryLine earlierRecovery() {
        return earlierRecovery;
    }

    @Override
    public void forgetEarlierRecovery() {
        beforeWrite();
        earlierRecovery = null;
    }
}
