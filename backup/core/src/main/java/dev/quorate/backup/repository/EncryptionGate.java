package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.DocumentException;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;

/// Decides whether a store may receive unencrypted backups. It may in three cases:
///
/// 1. It is a directory, whose files are as private as etcd's own.
/// 2. The operator has said so, in the spec or for one command.
/// 3. The repository already has unencrypted backups, so it continues. Status then warns.
///
/// A [FencedStore] asks before each snapshot and segment, and a copy before each object with data.
/// Commands that store a spec ask in advance, so that a refusal changes nothing.
public final class EncryptionGate {
    /// The option with which an operator allows unencrypted backups.
    public static final String OPTION = "--no-encryption";

    /// The remedy if the spec comes from a file.
    public static final Remedy CHOOSE_IN_FILE =
            Remedy.check(
                    "in the spec file, set backup.encryption.recipients, or"
                            + " backup.encryption.enabled: false");

    private final StoreAddress address;
    private final BackupStore store;
    private final RepositoryLayout layout;
    private final VerifyingKey trusted;
    private final Optional<Cluster> cluster;

    /// Whether the answer can no longer change while the store is open.
    private volatile boolean open;

    private EncryptionGate(
            StoreAddress address,
            BackupStore store,
            String name,
            VerifyingKey trusted,
            Optional<Cluster> cluster) {
        this.address = address;
        this.store = store;
        this.layout = new RepositoryLayout(name);
        this.trusted = trusted;
        this.cluster = cluster;
    }

    /// Returns the gate for a cluster in the state, which follows its stored spec.
    public static EncryptionGate of(StoreAddress address, BackupStore store, Cluster cluster)
            throws IOException {
        VerifyingKey key = cluster.pki().signer().verifyingKey();
        return new EncryptionGate(address, store, cluster.name(), key, Optional.of(cluster));
    }

    /// Returns a gate that knows only the repository.
    public static EncryptionGate withoutSpec(
            StoreAddress address, BackupStore store, String cluster, VerifyingKey trusted) {
        return new EncryptionGate(address, store, cluster, trusted, Optional.empty());
    }

    /// Records that the operator has allowed unencrypted backups for this command.
    public void allowUnencrypted() {
        open = true;
    }

    public boolean admitsUnencrypted() throws IOException {
        if (open || !address.isRemote() || isAllowedByState()) {
            return true;
        }
        if (!hasUnencryptedBackup()) {
            return false;
        }
        open = true;
        return true;
    }

    /// @throws OperatorException unless the gate [#admitsUnencrypted] backups
    public void requireAdmitted() throws IOException {
        if (!admitsUnencrypted()) {
            throw refusal();
        }
    }

    private boolean isAllowedByState() throws IOException {
        if (cluster.isEmpty()) {
            return false;
        }
        BackupSettings backup = cluster.get().spec().backup();
        if (backup.encryptionDisabled()) {
            return true;
        }
        // The backups of an existing repository must also continue after its bucket was emptied.
        return backup.recipients().isEmpty()
                && backup.store().equals(Optional.of(address))
                && LatestBackup.in(cluster.get().state(), address).isPresent();
    }

    /// Only a signed manifest counts. Otherwise anyone who can write to the store could ask for
    /// unencrypted data.
    private boolean hasUnencryptedBackup() throws IOException {
        try (var objects = layout.list(store, layout.snapshots())) {
            for (StoredObject object : (Iterable<StoredObject>) objects::iterator) {
                Optional<RepositoryLayout.BackupObject> found =
                        RepositoryLayout.parseBackupKey(object.key(), layout.snapshots());
                if (found.isEmpty()) {
                    continue;
                }
                RepositoryLayout.BackupObject place = found.get();
                ObjectKey unencrypted =
                        layout.data(place.lineage(), place.id(), /* encrypted= */ false);
                if (object.key().equals(unencrypted)
                        && isUnencrypted(layout.manifest(place.lineage(), place.id()))) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean isUnencrypted(ObjectKey manifest) throws IOException {
        try {
            SignedJson json = SignedJson.read(store, manifest);
            return json.signatureStatus().isSignedBy(trusted)
                    && json.as(Manifest.class).encryption().isEmpty();
        } catch (NoSuchFileException | DocumentException | UnreadableException _) {
            return false;
        }
    }

    /// Returns the error for an upload that the gate does not admit.
    public OperatorException refusal() throws IOException {
        Remedy once = Remedy.repeat().with(OPTION).comment("uploads them unencrypted");
        if (cluster.isEmpty()) {
            return refusal(address, layout.cluster(), once);
        }
        ClusterSpec spec = cluster.get().spec();
        if (!spec.backup().recipients().isEmpty()) {
            Remedy backUp =
                    Subcommand.BACKUP_NOW.on(spec.name()).comment("takes an encrypted backup");
            return refusal(address, spec.name(), backUp.then(Remedy.RETRY).or(once));
        }
        if (spec.backup().storesWithoutEncryptionChoice().contains(address)) {
            return refusal(address, spec.name(), choose(spec));
        }
        return refusal(address, spec.name(), encrypt(spec).or(once));
    }

    /// Returns the error for a store that must not receive the backups of a cluster.
    public static OperatorException refusal(StoreAddress address, String cluster, Remedy remedy) {
        return ErrorCode.ENCRYPTION_REQUIRED.error(
                "cannot upload unencrypted backups to %s/%s: they contain every secret in etcd"
                        .formatted(address, cluster),
                remedy);
    }

    /// Returns the ways to make the stored spec of a cluster say whether it encrypts.
    public static Remedy choose(ClusterSpec spec) {

        return encrypt(spec)
                .or(
                        Subcommand.CLUSTER_APPLY
                                .on(spec.name())
                                .with(OPTION)
                                .comment("stores them unencrypted"))
                .or(CHOOSE_IN_FILE)
                .inContainer(CHOOSE_IN_FILE);
    }

    private static Remedy encrypt(ClusterSpec spec) {
        if (spec.backup().store().isEmpty()) {
            // A kit needs a store outside the state directory.
            return Remedy.changeSpec(
                    spec.name(), "set spec.backup.encryption.recipients: [AGE_KEY]");
        }
        return Subcommand.CLUSTER_APPLY
                .on(spec.name())
                .with("--recovery-kit", "FILE")
                .comment("encrypts new backups for the keys in FILE");
    }
}
