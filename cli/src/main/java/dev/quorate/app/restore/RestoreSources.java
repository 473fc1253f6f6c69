package dev.quorate.app.restore;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCursor;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.cli.command.Terminal;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.GrpcWatchClient;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.RelatedClusters;
import dev.quorate.restore.plan.LiveRevision;
import dev.quorate.restore.plan.LogSearch;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.SnapshotHistorySearch;
import dev.quorate.restore.plan.TrustedSigners;
import dev.quorate.restore.rebuild.RestoreSource;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// What a restore can draw from: the store, read just now, and what the cluster itself says while
/// it lives.
public final class RestoreSources implements SnapshotHistorySearch {
    private static final Duration LOOK_DEADLINE = Duration.ofSeconds(2);

    private final BackupScope scope;
    private final RestorableCatalog holdings;
    private final Optional<ChangeLog> log;
    private final Optional<LiveRevision> live;
    private @Nullable ScratchDirectory scratch;

    private RestoreSources(
            BackupScope scope,
            RestorableCatalog holdings,
            Optional<ChangeLog> log,
            Optional<LiveRevision> live) {
        this.scope = scope;
        this.holdings = holdings;
        this.log = log;
        this.live = live;
    }

    /// For a person who waits.
    public static RestoreSources of(
            BackupScope scope, TrustedSigners trust, InstantSource clock, Terminal terminal)
            throws IOException, InterruptedException {
        try (var _ = terminal.task("looking at the store and the cluster")) {
            return of(scope, trust, clock);
        }
    }

    static RestoreSources of(BackupScope scope, TrustedSigners trust, InstantSource clock)
            throws IOException, InterruptedException {
        // Before the store is read: an archiver that runs gets farther meanwhile.
        var highest = scope.highest();
        var backups = scope.catalogue();
        Optional<VerifyingKey> key = trust.key(backups);
        var log = key.map(scope::log);
        var segments =
                log.isPresent()
                        ? log.get().catalogue()
                        : new LogCatalog(scope.name(), List.of(), List.of(), List.of());
        var live = live(scope, clock);
        return new RestoreSources(
                scope,
                new RestorableCatalog(backups, segments, key, highest, waiting(scope, live)),
                log,
                live);
    }

    /// While the cluster lives there is always something on its way.
    private static int waiting(BackupScope scope, Optional<LiveRevision> live) throws IOException {
        return scope.cluster().isEmpty() || live.filter(LiveRevision::certain).isPresent()
                ? 0
                : SpoolState.of(scope.cluster().get().state()).segments();
    }

    /// A destroyed cluster, or one that another manager has, cannot be asked.
    private static Optional<LiveRevision> live(BackupScope scope, InstantSource clock)
            throws IOException, InterruptedException {
        if (scope.cluster().isEmpty() || scope.cluster().get().record().state() != State.ACTIVE) {
            return Optional.empty();
        }
        var cluster = scope.cluster().get();
        try (var changes = new GrpcWatchClient(Cluster.tls(cluster.pki()))) {
            for (var host : cluster.spec().hosts()) {
                try {
                    var at = clock.instant();
                    var said = changes.revision(Observer.endpoint(host), LOOK_DEADLINE);
                    return Optional.of(new LiveRevision(said.revision(), true, at));
                } catch (EtcdException unanswered) {
                    // A spare, or a member that is down: another may answer.
                }
            }
        }
        long seen = cluster.observe(LOOK_DEADLINE).revision();
        return seen > 0
                ? Optional.of(new LiveRevision(seen, false, clock.instant()))
                : Optional.empty();
    }

    /// The highest revision that anybody can have seen, as far as it is known here.
    public long highestRevision() throws IOException {
        return Math.max(
                Math.max(holdings.highestRevision(), live.map(LiveRevision::revision).orElse(0L)),
                RelatedClusters.of(scope.home(), scope.name()).highestRevision());
    }

    public RestorePointResolver chooser() {
        return new RestorePointResolver(holdings, new LogSearch(this::read), this, live);
    }

    /// Who names a snapshot means that one: another has its keys, but not its users and roles.
    ///
    /// @throws OperatorException when nobody vouches for anything in it
    public RestoreSource archive(RestoreTarget target) {
        return new RestoreSource(
                scope.backups(),
                log.orElseGet(scope::log),
                holdings.log(),
                target instanceof RestoreTarget.Snapshot
                        ? Optional.empty()
                        : Optional.of(holdings));
    }

    /// Made when it is first needed: a question creates nothing.
    public ScratchDirectory scratch() throws IOException {
        if (scratch == null) {
            scratch = scope.scratch();
        }
        return scratch;
    }

    private LogCursor read(LineageId lineage, long after) throws IOException {
        return log.orElseThrow().read(holdings.log(), lineage, after, scratch());
    }

    @Override
    public List<LineageManifest> origins() throws IOException {
        return holdings.trusted().isPresent()
                ? scope.backups().lineages(holdings.trusted().get()).cards()
                : List.of();
    }

    @Override
    public List<Life> lives(Manifest snapshot, byte[] key)
            throws IOException, InterruptedException {
        scratch().require(snapshot.raw().bytes());
        var file = scratch().file();
        try {
            scope.backups().fetch(snapshot, file, TransferListener.none());
            try (var database = SnapshotFile.open(file)) {
                return Life.of(database.entries(), key);
            }
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
