package dev.quorate.app.backup;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.codec.SpecResult;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.file.StateDirectory;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Optional;

/// The backups that a command is about: those of a known cluster, living or destroyed, or of one
/// that only the store knows.
///
/// @param cluster empty when this home does not know it
/// @param trusted whose signature counts: the cluster's own key, or for an unknown cluster the one
///   that its `cluster.json` names; empty when there is none
/// @param identities that open what is encrypted
public record BackupScope(
        StoreAddress address,
        BackupStore store,
        BackupRepository backups,
        Optional<Cluster> cluster,
        Optional<VerifyingKey> trusted,
        StateDirectory home,
        AgeIdentities identities)
        implements AutoCloseable {
    /// For commands that change something: the cluster must be known.
    public static BackupScope required(AppContext app, String name, Optional<StoreAddress> store)
            throws IOException {
        return at(app.stateDirectory(), app.open(name), store);
    }

    /// For commands that read.
    public static BackupScope named(
            AppContext app, @Nullable String name, Optional<StoreAddress> store)
            throws IOException {
        var home = app.stateDirectory();
        if (name == null || home.cluster(label(name)).isPresent()) {
            return at(home, app.clusters().withBackups(app.open(name)), store);
        }
        return stored(home, name, store);
    }

    /// What a cluster's own specification says, or the home's store.
    public static BackupScope own(StateDirectory home, Cluster cluster) throws IOException {
        return at(home, cluster, Optional.empty());
    }

    private static String label(String name) {
        try {
            return DnsLabel.parse(name).text();
        } catch (IllegalArgumentException wrong) {
            throw new OperatorException(
                    Failure.BAD_INPUT,
                    ErrorCode.NAME_INVALID,
                    "-c %s: %s".formatted(name, wrong.getMessage()),
                    "Nothing was attempted.",
                    "quorate cluster list",
                    wrong);
        }
    }

    private static BackupScope at(
            StateDirectory home, Cluster cluster, Optional<StoreAddress> given) throws IOException {
        var opened =
                ClusterStore.open(home, cluster, given.orElseGet(() -> address(home, cluster)));
        return new BackupScope(
                opened.address(),
                opened.store(),
                opened.backups(),
                Optional.of(cluster),
                Optional.of(cluster.pki().signer().verifyingKey()),
                home,
                AgeIdentities.NONE);
    }

    /// The store that a cluster's backups go to.
    private static StoreAddress address(StateDirectory home, Cluster cluster) {
        try {
            return ClusterStore.address(home, cluster);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    private static BackupScope stored(
            StateDirectory home, String name, Optional<StoreAddress> given) throws IOException {
        if (given.isEmpty() && !Files.isDirectory(home.store())) {
            throw unknown(home, name, given);
        }
        var address = given.orElse(new StoreAddress.Directory(home.store()));
        var store = Stores.open(address);
        var backups = BackupRepository.open(store, name);
        var signer = backups.namedSigner();
        if (signer.isEmpty() && backups.catalogue().backups().isEmpty()) {
            store.close();
            throw unknown(home, name, given);
        }
        return new BackupScope(
                address, store, backups, Optional.empty(), signer, home, AgeIdentities.NONE);
    }

    private static OperatorException unknown(
            StateDirectory home, String name, Optional<StoreAddress> given) {
        return new OperatorException(
                Failure.NOT_FOUND,
                ErrorCode.NO_SUCH_CLUSTER,
                "no cluster '%s' in %s%s"
                        .formatted(
                                name,
                                home.root(),
                                given.map(address -> ", and none in " + address).orElse("")),
                "Nothing was changed.",
                given.isPresent()
                        ? "each folder there is a cluster: name one of them with -c"
                        : "quorate cluster list; or, if only a store has it: --store"
                                + " s3://BUCKET/PREFIX");
    }

    /// The same, for one who can open what is sealed for these identities.
    public BackupScope openedBy(AgeIdentities wanted) {
        return new BackupScope(
                address, store, backups.openedBy(wanted), cluster, trusted, home, wanted);
    }

    public String name() {
        return backups.cluster();
    }

    /// Whether this is where the cluster's backups go by themselves.
    public boolean ownStore() throws IOException {
        return cluster.isPresent() && address.equals(address(home, cluster.get()));
    }

    /// Whether the cluster itself is there, and not only its backups.
    public boolean living() throws IOException {
        return cluster.isPresent() && cluster.get().record().state() != State.DESTROYED;
    }

    public Catalog catalogue() throws IOException {
        return backups.catalogue();
    }

    /// The backup that a person named; see [Catalog#find].
    public Backup find(String id) throws IOException {
        return catalogue().find(id, trusted);
    }

    /// How far this manager knows that the store had come; nothing of one that it does not write
    /// to.
    public HighWatermark highest() throws IOException {
        return ownStore() ? LastBackup.highest(cluster.get(), address) : HighWatermark.NONE;
    }

    /// The log of changes.
    ///
    /// @throws OperatorException [Failure#WRONG_KEY] when nobody vouches for it
    public ChangeLog log() {
        return log(
                trusted.orElseThrow(() ->
                        new OperatorException(
                                Failure.WRONG_KEY,
                                ErrorCode.NO_TRUSTED_SIGNER,
                                "the store names no signer of cluster " + name(),
                                "Nothing was changed.",
                                "ask the manager that archives it, or: quorate backup list -c "
                                        + name())));
    }

    /// The same, for one who believes this key.
    public ChangeLog log(VerifyingKey key) {
        var log = ChangeLog.open(store, name(), key).openedBy(identities);
        return cluster.isPresent() ? log.cachedIn(cluster.get().state()) : log;
    }

    /// What happened to keys, as far as it is kept.
    public KeyHistory history(TransferListener listener) throws IOException {
        var log = log();
        var catalogue = log.catalogue();
        var signer = trusted.orElseThrow();
        return new KeyHistory(
                backups,
                log,
                catalogue,
                Timeline.of(
                        catalogue(),
                        catalogue,
                        backups.lineages(signer).cards(),
                        signer,
                        Instant.now()),
                scratch(),
                listener);
    }

    /// Its specification when it was backed up last; empty where that is not known.
    public Optional<ClusterSpec> former() throws IOException {
        var written =
                trusted.isPresent()
                        ? backups.specification(trusted.get())
                        : Optional.<String>empty();
        return written.isPresent()
                        && new SpecReader(home.store()).readOwn("cluster.json", written.get())
                                instanceof SpecResult.Valid(var spec)
                ? Optional.of(spec)
                : Optional.empty();
    }

    /// For files as large as the database.
    public ScratchDirectory scratch() throws IOException {
        return ScratchDirectory.at(
                cluster.isPresent() ? cluster.get().state().scratch() : home.scratch());
    }

    /// Says whose key is trusted when that is only the store's word.
    public void tellTrust(ProgressListener progress) {
        if (cluster.isEmpty()) {
            progress.note(
                    "Cluster %s is not known here; its store names the signer %s"
                            .formatted(
                                    name(),
                                    trusted.map(VerifyingKey::fingerprint).orElse("nobody")));
        }
    }

    @Override
    public void close() {
        store.close();
        cluster.ifPresent(Cluster::close);
    }
}
