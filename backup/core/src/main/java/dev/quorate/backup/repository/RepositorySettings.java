package dev.quorate.backup.repository;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.claim.model.ClaimRecord;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.ObservedToken;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec.RetentionSettings;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Compares a cluster's settings with the signed settings in a repository, and uploads them there.
///
/// The [SettingsGate] decides what may be uploaded, and who may read new backups, but it does not
/// contact a store. This class reads the store's documents for the gate, and writes the settings
/// that the gate has released. Only a [FencedStore] knows whether it is the store in the spec; any
/// other store counts as that one.
public final class RepositorySettings {
    private final BackupRepository repository;
    private final BackupStore store;
    private final RepositoryOwnership ownership;
    private final Cluster cluster;

    RepositorySettings(
            BackupRepository repository,
            BackupStore store,
            RepositoryOwnership ownership,
            Cluster cluster) {
        this.repository = repository;
        this.store = store;
        this.ownership = ownership;
        this.cluster = cluster;
    }

    /// Returns the settings that the cluster may upload here; see [SettingsGate#release].
    public Optional<SettingsGate.Released> release() throws IOException {
        return new SettingsGate(cluster.state()).release(documents().signed(), isConfigured());
    }

    /// Uploads the escrow, if the spec has one, and then the fencing token. In this order, the
    /// store never shows a token that makes its escrow look outdated.
    ///
    /// @param configured whether this is the store in the spec
    /// @return why the stored escrow or token may be outdated
    public Optional<Problem> publish(boolean configured) throws IOException, InterruptedException {
        Optional<SettingsGate.Released> released = release();
        if (released.isEmpty()) {
            return Optional.of(new Problem("the spec weakens the protection without confirmation"));
        }

        SettingsGate.Released settings = released.get();
        StoredClusterState state = cluster.state();
        SigningKey key = cluster.pki().signer();

        Optional<Problem> problem = Optional.empty();
        if (!settings.spec().backup().escrow().isEmpty()) {
            problem =
                    repository
                            .escrow()
                            .update(state, settings.spec(), configured, cluster.clock().instant());
        }
        if (problem.isPresent() && new ClaimState(state).casAwaitEscrow(settings.spec())) {
            return problem;
        }

        claims().publish(settings, documents(), key);
        if (configured && problem.isEmpty()) {
            new SettingsGate(state).recordPublished(settings);
        }
        return problem;
    }

    /// Marks a store that the cluster has left: writes the settings, which name the new store, to
    /// `claim.json`. The store gets no escrow.
    ///
    /// @return why the store is not marked
    public Optional<Problem> markAsMoved() throws IOException, InterruptedException {
        SigningKey key = cluster.pki().signer();
        // A kit for this store could not verify a later key's mark, which may replace a valid one.
        if (ownership.signer().filter(named -> !named.equals(key.verifyingKey())).isPresent()) {
            return Optional.of(new Problem("its backups have another signing key"));
        }
        // They may be those of the destroyed cluster that this one was restored from.
        if (documents().signed().newest().isEmpty()) {
            return Optional.of(new Problem("it has no settings of this cluster"));
        }
        Optional<SettingsGate.Released> released = release();
        if (released.isEmpty()) {
            return Optional.of(new Problem("the spec weakens the protection without confirmation"));
        }

        claims().publish(released.get(), documents(), key);
        return Optional.empty();
    }

    /// Compares the cluster's manager with the fencing tokens of `claim.json` and these backups,
    /// with the succession records, and with the signed settings.
    ///
    /// @return why this manager may only add objects
    public Optional<OperatorException> compareManager(List<Backup> backups) throws IOException {
        StoreClaims.Documents documents =
                store instanceof FencedStore fenced ? fenced.readDocuments() : claims().documents();
        Optional<FencingToken> newest = claims().newestToken(documents, backups);
        Optional<OperatorException> deposed =
                new ClaimState(cluster.state())
                        .compare(newest.map(ObservedToken::inStore).stream().toList())
                        .map(ClaimConflict::error);
        if (deposed.isEmpty() && store instanceof FencedStore fenced) {
            deposed = fenced.unknownSuccessorError();
        }

        SettingsGate gate = new SettingsGate(cluster.state());
        Optional<OperatorException> refusal =
                gate.compare(documents.signed(), isConfigured()).settingsRefusal();
        if (refusal.isEmpty()) {
            refusal = gate.refusal();
        }
        return deposed.isPresent() ? deposed : refusal;
    }

    /// Returns the recipients of new backups. Unless the manager's spec names them, they may be
    /// those of this repository.
    ///
    /// @throws OperatorException if there are none, and the [EncryptionGate] requires some
    public AgeRecipients recipients() throws IOException {
        AgeRecipients recipients = recipientsInForce();
        if (!recipients.any() && store instanceof FencedStore fenced) {
            fenced.encryption().requireAdmitted();
        }
        return recipients;
    }

    private AgeRecipients recipientsInForce() throws IOException {
        SettingsGate gate = new SettingsGate(cluster.state());
        List<String> own = cluster.spec().backup().recipients();
        if (!gate.mayKeepRecipients(cluster.spec())) {
            return new AgeRecipients(gate.recipients(cluster.spec()));
        }

        SignedSettings signed = documents().signed();
        if (gate.onlyRestores()) {
            // No fencing token protects this machine from settings that were put back.
            var _ = compareManager(repository.catalog().backups());
            signed = claims().currentSettings();
        } else if (new ClaimState(cluster.state()).recorded().role()
                == ClaimRecord.Role.NEW_MANAGER) {
            // A new pod takes its fencing token from the store first.
            var _ = compareManager(List.of());
        }
        List<String> kept = gate.compare(signed, isConfigured()).keptRecipients();
        return new AgeRecipients(kept.isEmpty() ? own : kept);
    }

    /// Returns the retention in the cluster's spec. Deletions stop if the spec changes afterward.
    public RetentionSettings retention() throws IOException {
        if (store instanceof FencedStore fenced) {
            fenced.beginPruning();
        }
        return cluster.spec().backup().retention();
    }

    private StoreClaims claims() throws IOException {
        return repository.claims(cluster.pki().signer().verifyingKey(), cluster.record().uid());
    }

    /// Saves a request where it can, because a [FencedStore] checks each write again.
    private StoreClaims.Documents documents() throws IOException {
        return store instanceof FencedStore fenced ? fenced.documents() : claims().documents();
    }

    private boolean isConfigured() {
        return !(store instanceof FencedStore fenced) || fenced.configured();
    }
}
