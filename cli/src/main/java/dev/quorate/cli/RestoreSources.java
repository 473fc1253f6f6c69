package dev.quorate.cli;

import dev.quorate.OperatorException;
import dev.quorate.backup.archive.ChangeLog;
import dev.quorate.backup.archive.LineageCard;
import dev.quorate.backup.archive.LineageId;
import dev.quorate.backup.archive.LogCatalogue;
import dev.quorate.backup.archive.LogCursor;
import dev.quorate.backup.archive.Manifest;
import dev.quorate.backup.archive.Scratch;
import dev.quorate.backup.archive.TransferListener;
import dev.quorate.backup.capture.SpoolState;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.GrpcChanges;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.Family;
import dev.quorate.restore.choose.BaseSearch;
import dev.quorate.restore.choose.Chooser;
import dev.quorate.restore.choose.Holdings;
import dev.quorate.restore.choose.Live;
import dev.quorate.restore.choose.LogSearch;
import dev.quorate.restore.choose.RestoreTarget;
import dev.quorate.restore.choose.Trust;
import dev.quorate.restore.rebuild.Archive;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// What a restore can draw from: the store, read just now, and what the cluster itself says while
/// it lives.
final class RestoreSources implements BaseSearch {
    private static final Duration LOOK_DEADLINE = Duration.ofSeconds(2);

    private final BackupScope scope;
    private final Holdings holdings;
    private final Optional<ChangeLog> log;
    private final Optional<Live> live;
    private @Nullable Scratch scratch;

    private RestoreSources(
            BackupScope scope, Holdings holdings, Optional<ChangeLog> log, Optional<Live> live) {
        this.scope = scope;
        this.holdings = holdings;
        this.log = log;
        this.live = live;
    }

    /// For a person who waits.
    static RestoreSources of(BackupScope scope, Trust trust, InstantSource clock, Terminal terminal)
            throws IOException, InterruptedException {
        try (var _ = UnderWay.of(terminal, "looking at the store and the cluster")) {
            return of(scope, trust, clock);
        }
    }

    static RestoreSources of(BackupScope scope, Trust trust, InstantSource clock)
            throws IOException, InterruptedException {
        // Before the store is read: an archiver that runs gets farther meanwhile.
        var highest = scope.highest();
        var backups = scope.catalogue();
        Optional<VerifyingKey> key = trust.key(backups);
        var log = key.map(scope::log);
        var segments =
                log.isPresent()
                        ? log.get().catalogue()
                        : new LogCatalogue(scope.name(), List.of(), List.of(), List.of());
        var live = live(scope, clock);
        return new RestoreSources(
                scope,
                new Holdings(backups, segments, key, highest, waiting(scope, live)),
                log,
                live);
    }

    /// While the cluster lives there is always something on its way.
    private static int waiting(BackupScope scope, Optional<Live> live) throws IOException {
        return scope.cluster().isEmpty() || live.filter(Live::certain).isPresent()
                ? 0
                : SpoolState.of(scope.cluster().get().home()).segments();
    }

    /// A destroyed cluster, or one that another manager has, cannot be asked.
    private static Optional<Live> live(BackupScope scope, InstantSource clock)
            throws IOException, InterruptedException {
        if (scope.cluster().isEmpty() || scope.cluster().get().record().state() != State.ACTIVE) {
            return Optional.empty();
        }
        var cluster = scope.cluster().get();
        try (var changes = new GrpcChanges(Cluster.tls(cluster.pki()))) {
            for (var host : cluster.spec().hosts()) {
                try {
                    var at = clock.instant();
                    var said = changes.revision(Observer.endpoint(host), LOOK_DEADLINE);
                    return Optional.of(new Live(said.revision(), true, at));
                } catch (EtcdException unanswered) {
                    // A spare, or a member that is down: another may answer.
                }
            }
        }
        long seen = cluster.observe(LOOK_DEADLINE).revision();
        return seen > 0 ? Optional.of(new Live(seen, false, clock.instant())) : Optional.empty();
    }

    /// The highest revision that anybody can have seen, as far as it is known here.
    long highestRevision() throws IOException {
        return Math.max(
                Math.max(holdings.highestRevision(), live.map(Live::revision).orElse(0L)),
                Family.of(scope.home(), scope.name()).highestRevision());
    }

    Chooser chooser() {
        return new Chooser(holdings, new LogSearch(this::read), this, live);
    }

    /// Who names a snapshot means that one: another has its keys, but not its users and roles.
    ///
    /// @throws OperatorException when nobody vouches for anything in it
    Archive archive(RestoreTarget target) {
        return new Archive(
                scope.backups(),
                log.orElseGet(scope::log),
                holdings.log(),
                target instanceof RestoreTarget.Snapshot
                        ? Optional.empty()
                        : Optional.of(holdings));
    }

    /// Made when it is first needed: a question creates nothing.
    Scratch scratch() throws IOException {
        if (scratch == null) {
            scratch = scope.scratch();
        }
        return scratch;
    }

    private LogCursor read(LineageId lineage, long after) throws IOException {
        return log.orElseThrow().read(holdings.log(), lineage, after, scratch());
    }

    @Override
    public List<LineageCard> origins() throws IOException {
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
