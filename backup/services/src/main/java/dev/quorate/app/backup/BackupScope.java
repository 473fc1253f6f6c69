package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.PeriodReader;
import dev.quorate.backup.history.PeriodReport;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.history.UnrecordedForks;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.backup.repository.StoreClaims;
import dev.quorate.backup.repository.Successions;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The open backup repository of one cluster. The cluster may be running, destroyed, or present
/// only in the store.
public sealed class BackupScope implements AutoCloseable {
    /// The remedy for a key that is not trusted.
    public static final Remedy TRUST_REMEDY =
            Remedy.repeat()
                    .with("--trust", "FINGERPRINT")
                    .comment("from your copy of the runbook, or from cluster adopt");

    private final StoreAddress address;
    private final BackupStore store;
    private final BackupRepository repository;
    private final Optional<Cluster> cluster;
    private final Optional<VerifyingKey> signer;
    private final boolean verified;
    private final ManagerState managerState;
    private final StoreOpener stores;
    private final AgeIdentities identities;
    private final HistoryChoice choice;

    public BackupScope(
            StoreAddress address,
            BackupStore store,
            BackupRepository repository,
            Optional<Cluster> cluster,
            Optional<VerifyingKey> signer,
            boolean verified,
            ManagerState managerState,
            StoreOpener stores,
            AgeIdentities identities,
            HistoryChoice choice) {
        this.address = address;
        this.store = store;
        this.repository = repository;
        this.cluster = cluster;
        this.signer = signer;
        this.verified = verified;
        this.managerState = managerState;
        this.stores = stores;
        this.identities = identities;
        this.choice = choice;
    }

    /// The repository of a cluster in the state directory, which has the key to write to it.
    public static final class Writable extends BackupScope {
        private final Cluster owner;

        private Writable(Cluster owner, BackupScope opened) {
            super(
                    opened.address,
                    opened.store,
                    opened.repository,
                    Optional.of(owner),
                    opened.signer,
                    opened.verified,
                    opened.managerState,
                    opened.stores,
                    opened.identities,
                    opened.choice);
            this.owner = owner;
        }

        /// Returns the cluster without checking the repository; see [#requireOwnership].
        public Cluster owner() {
            return owner;
        }

        @Override
        public Writable withIdentities(AgeIdentities keys) {
            return new Writable(owner, super.withIdentities(keys));
        }

        @Override
        public Writable choosing(HistoryChoice other) {
            return new Writable(owner, super.choosing(other));
        }

        @Override
        public Writable trusting(List<String> fingerprints) throws IOException {
            return new Writable(owner, super.trusting(fingerprints));
        }
    }

    public StoreAddress address() {
        return address;
    }

    public BackupStore store() {
        return store;
    }

    public BackupRepository repository() {
        return repository;
    }

    /// Returns empty if the cluster is not in the state directory.
    public Optional<Cluster> cluster() {
        return cluster;
    }

    /// Returns the key that signatures are checked against; empty if not even the store names one.
    public Optional<VerifyingKey> signer() {
        return signer;
    }

    /// Returns whether the signer is from the state directory or the operator. Otherwise it is from
    /// the store, and anyone who can write there could have chosen it.
    public boolean verified() {
        return verified;
    }

    public ManagerState managerState() {
        return managerState;
    }

    public StoreOpener stores() {
        return stores;
    }

    /// Returns the age identities that decrypt backups.
    public AgeIdentities identities() {
        return identities;
    }

    HistoryChoice choice() {
        return choice;
    }

    /// Opens the repository in the cluster's configured store.
    public static Writable openConfigured(StoreOpener stores, Cluster cluster) throws IOException {
        return at(stores, cluster, StoreChoice.CONFIGURED);
    }

    public static Writable at(StoreOpener stores, Cluster cluster, StoreChoice choice)
            throws IOException {
        var opened = ClusterStore.open(stores, cluster, choice);
        return new Writable(
                cluster,
                new BackupScope(
                        opened.address(),
                        opened.store(),
                        opened.repository(),
                        Optional.of(cluster),
                        Optional.of(cluster.pki().signer().verifyingKey()),
                        true,
                        cluster.managerState(),
                        stores,
                        AgeIdentities.NONE,
                        HistoryChoice.NONE));
    }

    /// Returns a scope that decrypts with the given identities.
    public BackupScope withIdentities(AgeIdentities keys) {
        return new BackupScope(
                address,
                store,
                repository.withIdentities(keys),
                cluster,
                signer,
                verified,
                managerState,
                stores,
                keys,
                choice);
    }

    public BackupScope choosing(HistoryChoice other) {
        return new BackupScope(
                address,
                store,
                repository,
                cluster,
                signer,
                verified,
                managerState,
                stores,
                identities,
                other);
    }

    /// Returns a scope that trusts the keys with these fingerprints in place of the cluster's own,
    /// or this scope if there are none. Closes this scope on failure.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if none of the keys has signed anything in the
    ///   repository
    public BackupScope trusting(List<String> fingerprints) throws IOException {
        if (fingerprints.isEmpty()) {
            return this;
        }
        try {
            var key =
                    repository
                            .successions()
                            .trust(fingerprints)
                            .orElseThrow(() ->
                                    untrusted(
                                            "nothing in the store is signed by "
                                                    + String.join(" or ", fingerprints)));
            return new BackupScope(
                    address,
                    store,
                    repository.trusting(key),
                    cluster,
                    Optional.of(key),
                    true,
                    managerState,
                    stores,
                    identities,
                    choice);
        } catch (IOException | RuntimeException failed) {
            close();
            throw failed;
        }
    }

    /// Returns the key from the state directory or from the operator, never one from the store.
    public Optional<VerifyingKey> trustedKey() {
        if (!verified) {
            return Optional.empty();
        }
        return signer;
    }

    /// Returns the trusted key, for anything that hands out or changes data.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if there is none
    public VerifyingKey requireTrust() {
        return trustedKey().orElseThrow(() -> untrusted("no signing key is trusted"));
    }

    private OperatorException untrusted(String cause) {
        return ErrorCode.SIGNER_NOT_KNOWN.error(
                "cannot use the backups of cluster %s: %s".formatted(name(), cause),
                "Nothing was changed. If the fingerprint is lost, see docs/guide/verification.md.",
                TRUST_REMEDY);
    }

    public String name() {
        return repository.cluster();
    }

    /// Returns whether this is the cluster's configured store.
    public boolean isConfiguredStore() throws IOException {
        return cluster.isPresent() && address.equals(cluster.get().backupStore());
    }

    /// Returns the secondary store in the spec of a cluster in the state directory.
    public Optional<StoreAddress> secondary() throws IOException {
        return cluster.isPresent() ? cluster.get().spec().backup().secondary() : Optional.empty();
    }

    /// Returns whether the cluster is in the state directory and has not been destroyed.
    public boolean clusterExists() throws IOException {
        return cluster.isPresent() && cluster.get().record().state() != State.DESTROYED;
    }

    /// Returns the cluster, after checking that the repository does not belong to another one.
    public Cluster requireOwnership() throws IOException {
        var owner = cluster.orElseThrow();
        repository.requireOwner(owner.record().uid(), owner.pki().signer().verifyingKey());
        return owner;
    }

    /// Lists the backups. None is trusted unless the signer is [#verified].
    public Catalog catalog() throws IOException {
        return repository.catalog();
    }

    /// Lists the backups, marked for [#requireSigner], for results that may be unverified.
    public Catalog catalogOfSigner() throws IOException {
        return verified ? catalog() : catalog().markedFor(requireSigner());
    }

    /// Returns whether the backups have several lineages. Otherwise, output need not name one.
    public boolean hasSeveralLineages() throws IOException {
        return catalog().hasSeveralLineages();
    }

    /// Returns the backup with this ID, ID prefix or name; see [Catalog#find].
    public Backup find(String id) throws IOException {
        if (HoldTerms.isName(id)) {
            // A key that only the store names could give the name to any backup.
            var _ = requireTrust();
        }
        return signer.isPresent() ? catalogOfSigner().find(id) : catalog().find(id);
    }

    /// Returns the newest data that this manager wrote to the configured store. Nothing is known
    /// about other stores.
    public HighWatermark highWatermark() throws IOException {
        return isConfiguredStore()
                ? LastBackup.highWatermark(cluster.get(), address)
                : HighWatermark.NONE;
    }

    /// Returns the key that signatures are checked against, for results that may be unverified.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] if there is none
    public VerifyingKey requireSigner() {
        return signer.orElseGet(this::requireTrust);
    }

    /// Returns the saved files of the control plane nodes, oldest first.
    public List<Version> savedFiles() throws IOException {
        return signer.isEmpty() ? List.of() : repository.controlPlaneFiles().versions(signer.get());
    }

    /// Opens the archive.
    public ChangeLog log() {
        return repository.log(requireSigner()).withIdentities(identities);
    }

    /// Lists everything in the repository, which may hold several branches.
    public StoredHistory allBranches() throws IOException {
        return StoredHistory.read(repository, log(), requireSigner())
                .withMismatchAllowed(choice.mismatchAllowed());
    }

    /// Reports a period from the records that the trusted key has signed.
    public PeriodReport report(PeriodReader.Period period) throws IOException {
        var reader = new PeriodReader(store, name(), requireTrust(), period);
        StoredHistory history = allBranches();
        return reader.read(history, RepositoryCheck.unrecordedLosses(history), address.toString());
    }

    /// Returns the branches, including those that no daemon has recorded yet.
    public Branches branches() throws IOException {
        return Branches.of(allBranches()).withUnrecorded(new UnrecordedForks(log(), this::scratch));
    }

    /// Returns the lineage that this manager wrote to last.
    public Optional<LineageId> ownLineage() throws IOException {
        return cluster.isEmpty() ? Optional.empty() : HistoryLedger.of(cluster.get()).lastLineage();
    }

    /// Returns the cluster's spec from the state directory unless that is outdated, or else the one
    /// that was stored with the last backup, if that is valid and signed by the trusted key. Anyone
    /// who can write to the store could otherwise choose a new cluster's recipients.
    public Optional<ClusterSpec> spec() throws IOException {
        if (cluster.isPresent() && !hasOutdatedSettings(cluster.get())) {
            return Optional.of(cluster.get().spec().withRecipients(cluster.get().recipients()));
        }
        var written = verified ? repository.spec(requireTrust()) : Optional.<String>empty();
        return written.isPresent()
                        && new SpecReader(managerState.store())
                                        .readStored("cluster.json", written.get())
                                instanceof SpecResult.Valid(var spec)
                ? Optional.of(spec)
                : Optional.empty();
    }

    private boolean hasOutdatedSettings(Cluster own) throws IOException {
        Optional<FencingToken> stored =
                repository
                        .claims(requireSigner(), own.record().uid())
                        .read()
                        .map(StoreClaims.Stored::fencingToken);
        return stored.isPresent()
                && !new ClaimState(own.state()).current().descendsFrom(stored.get().settings());
    }

    /// Returns the recipients of the newest trusted backup, for a cluster whose spec is unknown.
    public List<String> newestRecipients() throws IOException {
        return catalogOfSigner()
                .latest()
                .flatMap(backup -> backup.manifest().encryption())
                .map(Manifest.Encryption::recipients)
                .orElse(List.of());
    }

    /// Returns the directory for temporary files as large as the database.
    public ScratchDirectory scratch() throws IOException {
        return ScratchDirectory.at(
                cluster.isPresent() ? cluster.get().state().scratch() : managerState.scratch());
    }

    @Override
    public void close() {
        store.close();
        cluster.ifPresent(Cluster::close);
    }

    /// Returns the statement that an untrusted key has replaced the trusted one. The newest trusted
    /// backup may then not be the newest.
    public Optional<Successions.Replacement> replacedKey() throws IOException {
        return repository.successions().replacement(requireTrust());
    }
}
