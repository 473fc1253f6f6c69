package dev.quorate.backup.capture;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.capture.SnapshotCheck.PriorState;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.ArchiverFindings;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.LineageResolver;
import dev.quorate.backup.history.LineageResolver.Assignment;
import dev.quorate.backup.history.OwnHistory;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Context;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.status.CurrentLineage;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.SettingsGate;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;

/// Takes one backup of a running cluster. The caller holds the backup lock.
///
/// 1. Require that the store belongs to this cluster, and that the encryption recipients are
///    usable.
/// 2. Observe the cluster, and order the members to take the snapshot from ([SourceSelector]). Read
///    what the store has of the cluster's lineage, which is one unbroken history of revisions.
/// 3. Require scratch space. Record the cluster and its lineage in the store, and update the
///    escrow. A minority of the members never replaces the recorded membership.
/// 4. Download a snapshot to a scratch file. If a member provides no intact one, try the next.
/// 5. Upload the file while [SnapshotCheck] checks its structure, its HashKV on the members, and
///    its place in the history. If it belongs to another lineage or contradicts the archive, record
///    that first, and upload it again.
/// 6. Read the upload back, and write the signed manifest. **This is the point of no return:** the
///    backup exists from then on, even if a later step fails.
/// 7. Record the verification in the store, and the backup and its lineage in the cluster's state.
///    Publish the store's index.
///
/// The first backup after a restore can upload the restored file in place of steps 4 and 5; see
/// [#preferring]. If the process is killed, the backup is either complete or absent, and the next
/// run cleans up.
public final class SnapshotBackup {
    /// Generous, because a member on a busy machine can be slow, and a late backup is better than
    /// none.
    private static final Duration OBSERVE_DEADLINE = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final BackupRepository repository;
    private final String toolVersion;
    private final InstantSource clock;
    private final TransferListener listener;
    private Optional<Installed> installed = Optional.empty();
    private Optional<ArchiverFindings> archiverFindings = Optional.empty();

    public SnapshotBackup(
            Cluster cluster,
            BackupRepository repository,
            String toolVersion,
            InstantSource clock,
            TransferListener listener) {
        this.cluster = cluster;
        this.repository = repository;
        this.toolVersion = toolVersion;
        this.clock = clock;
        this.listener = listener;
    }

    /// The result of a backup.
    ///
    /// @param verification the HashKV verification; empty if no member confirmed the snapshot
    /// @param warnings problems that did not prevent the backup
    /// @param corruptSource the error for the first member whose snapshot was corrupt, if another
    ///   member had to be used
    public record Result(
            Manifest manifest,
            Optional<VerificationRecord> verification,
            List<String> warnings,
            Optional<OperatorException> corruptSource) {}

    /// The verified file that the members of a new lineage were restored from.
    ///
    /// @param members those that reported the file's revision and HashKV
    /// @param started a time before any of them accepted a write
    public record Installed(
            Path file, SnapshotReport report, List<MemberId> members, Instant started) {}

    /// Stores this file instead of a member's snapshot, if its lineage has no backup yet.
    public SnapshotBackup preferring(Optional<Installed> file) {
        // The next snapshot of an external cluster is compared with the end of this one. A restored
        // file has neither a write at its revision nor the Raft index of the new members.
        if (!ownerMayRestore()) {
            installed = file;
        }
        return this;
    }

    /// Marks this as a base snapshot that the archiver has requested.
    public SnapshotBackup forArchiver(ArchiverFindings findings) {
        archiverFindings = Optional.of(findings);
        return this;
    }

    /// @param lock the lock of the role `BACKUP`
    /// @param store the store address, for the record of the latest backup
    public Result run(HeldLock lock, StoreAddress store) throws IOException, InterruptedException {
        Instant begun = clock.instant();
        SigningKey signer = cluster.pki().signer();
        requireOwnStore(store, signer);
        BeforeSnapshot before = observe(store, signer);
        var _ = V2Keys.refresh(cluster, before.view());
        ScratchDirectory scratch = scratchWithSpaceFor(before.view());

        Optional<OperatorException> onlyAdds =
                repository.compareManager(cluster, before.prior().earlier());
        AgeRecipients recipients = checkedRecipients();
        var warnings = new ArrayList<String>();
        if (!cluster.spec().backup().recipients().isEmpty()
                && !recipients.texts().equals(cluster.spec().backup().recipients())) {
            warnings.add(
                    "the backup is encrypted for the repository's recipients, not the spec's: "
                            + String.join(", ", recipients.texts()));
        }
        recordClusterInStore(lock, before, signer).ifPresent(warnings::add);
        if (onlyAdds.isEmpty()) {
            publishSettings(lock, store).ifPresent(warnings::add);
        } else if (onlyAdds.get().code() != ErrorCode.RESTORE_ONLY) {
            warnings.add(onlyAdds.get().problem());
        }

        Path file = scratch.newFile();
        try {
            var download = new SnapshotDownload(cluster.spec(), cluster.etcd(), clock, listener);
            UploadContext context = before.uploadContext(recipients, signer, lock);
            if (installed.isPresent() && before.lineageHasNoBackup()) {
                return storeInstalled(before.etcdVersion(), context, store, begun, warnings);
            }
            Stored stored = downloadAndPublish(download, file, before, context);

            // Past the point of no return: the backup exists.
            Manifest manifest = stored.manifest();
            Optional<VerificationRecord> verification =
                    recordVerification(manifest, stored.check().evidence(), signer);
            claimAssignedLineage(lock, before, manifest.lineage(), signer);
            recordFindings(before, stored.assignment(), store, signer).ifPresent(warnings::add);
            recordLatestBackup(manifest, verification, begun, store);
            warnings.addAll(download.warnings());
            recordHistory(manifest, file, signer.verifyingKey()).ifPresent(warnings::add);
            recordIfHistoryUnconfirmed(before.prior(), stored);
            repository.index().publish(signer);
            return new Result(manifest, verification, warnings, download.corruptSource());
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private void requireOwnStore(StoreAddress store, SigningKey signer)
            throws IOException, InterruptedException {
        // An archiver keeps its store open, and the disk may have been unmounted since.
        LatestBackup.requireFolder(cluster.state(), store);
        repository.requireOwner(cluster.record().uid(), signer.verifyingKey());
    }

    private AgeRecipients checkedRecipients() throws IOException, InterruptedException {
        AgeRecipients recipients = repository.recipients(cluster);
        recipients.check();
        return recipients;
    }

    /// The cluster and the store as they were before the snapshot.
    ///
    /// @param candidates the members to take the snapshot from, best first
    /// @param streaming whether an archiver follows the lineage
    private record BeforeSnapshot(
            ClusterView view,
            ClusterRecord record,
            Membership membership,
            OwnHistory own,
            List<MemberView> candidates,
            PriorState prior,
            boolean streaming) {
        LineageId lineage() {
            return prior.lineage();
        }

        boolean lineageHasNoBackup() {
            return prior.earlier(lineage()).isEmpty();
        }

        String etcdVersion() {
            return candidates.getFirst().answered().orElseThrow().version();
        }

        UploadContext uploadContext(AgeRecipients recipients, SigningKey signer, HeldLock lock) {
            return new UploadContext(
                    record.uid(),
                    lineage(),
                    "%016x".formatted(membership.clusterId()),
                    recipients,
                    signer,
                    lock,
                    streaming ? Optional.of(prior.archived()) : Optional.empty());
        }
    }

    private BeforeSnapshot observe(StoreAddress store, SigningKey signer)
            throws IOException, InterruptedException {
        ClusterView view = cluster.observe(OBSERVE_DEADLINE);
        ClusterRecord record = cluster.record();
        var own = new OwnHistory(cluster.state(), store.identity());
        List<MemberView> candidates =
                SourceSelector.forSnapshot(view, cluster.name(), own.watchedMember());
        Membership membership = view.membership().orElseThrow();
        PriorState prior = priorState(own, view, signer);
        boolean streaming =
                ArchiverHeartbeat.follows(cluster.state(), prior.lineage(), clock.instant());
        return new BeforeSnapshot(view, record, membership, own, candidates, prior, streaming);
    }

    private ScratchDirectory scratchWithSpaceFor(ClusterView view) throws IOException {
        var scratch = ScratchDirectory.at(cluster.state().scratch());
        scratch.requireSpace(databaseBytes(view) * 6 / 5);
        return scratch;
    }

    /// Returns a warning if this has replaced an untrusted object.
    private Optional<String> recordClusterInStore(
            HeldLock lock, BeforeSnapshot before, SigningKey signer)
            throws IOException, InterruptedException {
        if (before.prior().minority()) {
            openForMinority(lock, before.record(), before.lineage(), signer);
            return Optional.empty();
        }
        Optional<Unreadable> untrusted =
                claim(lock, before.record(), before.membership(), before.lineage(), signer);
        return untrusted.map(object ->
                "%s was not written by this cluster and has been replaced: %s"
                        .formatted(object.object(), object.reason()));
    }

    /// Returns a warning if the escrow stays outdated.
    private Optional<String> publishSettings(HeldLock lock, StoreAddress store)
            throws IOException, InterruptedException {

        lock.check();
        boolean configured = store.equals(cluster.backupStore());
        Optional<String> problem = repository.publishSettings(cluster, configured);
        if (problem.isPresent() && configured) {
            Escrow.recordFailure(cluster.state(), problem.get());
        }
        return problem.map(cause -> "the escrow is outdated: " + cause);
    }

    private Stored downloadAndPublish(
            SnapshotDownload download, Path file, BeforeSnapshot before, UploadContext context)
            throws IOException, InterruptedException {
        return download.to(
                file,
                before.candidates(),
                snapshot -> store(snapshot, download, before.prior(), before.own(), context));
    }

    /// Names the backup's lineage in `cluster.json`, unless it is there already or is a minority's.
    private void claimAssignedLineage(
            HeldLock lock, BeforeSnapshot before, LineageId assigned, SigningKey signer)
            throws IOException, InterruptedException {
        boolean claimed = assigned.equals(before.lineage()) && !before.prior().minority();
        if (!claimed && !repository.lineages(signer.verifyingKey()).minority(assigned)) {
            claim(lock, before.record(), before.membership(), assigned, signer);
        }
    }

    /// Returns a warning if the snapshot contradicts the archive.
    private Optional<String> recordFindings(
            BeforeSnapshot before, Assignment assignment, StoreAddress store, SigningKey signer)
            throws IOException {
        if (before.prior().resolver().isPresent() && store.equals(cluster.backupStore())) {
            updateFindings(before.own(), assignment, signer.verifyingKey());
        }
        return assignment.mismatch().map(gap -> HistoryFindings.Mismatch.of(gap).text());
    }

    private void recordLatestBackup(
            Manifest manifest,
            Optional<VerificationRecord> verification,
            Instant begun,
            StoreAddress store)
            throws IOException {
        Duration took = Duration.between(begun, clock.instant());
        LatestBackup.write(
                cluster.state(),
                manifest,
                verification,
                took,
                store,
                repository.location(manifest));
    }

    private void recordIfHistoryUnconfirmed(PriorState prior, Stored stored) throws IOException {
        if (ownerMayRestore() && !stored.assignment().confirmed()) {
            CurrentLineage.unverified(
                    cluster.state(),
                    prior.lastRevision(),
                    stored.manifest().compactRevision(),
                    stored.manifest().takenAt(),
                    ClusterReconciler.USER);
        }
    }

    /// Reads the store before the snapshot, because the archive keeps advancing during it.
    private PriorState priorState(OwnHistory own, ClusterView view, SigningKey signer)
            throws IOException {
        VerifyingKey trusted = signer.verifyingKey();
        String incarnation = cluster.record().incarnation();
        Membership membership = view.membership().orElseThrow();
        Lineages lineages = repository.lineages(trusted);
        LineageId lineage =
                own.lineage(
                        lineages, LineageId.of(membership.clusterId(), incarnation), incarnation);
        boolean minority =
                ownerMayRestore()
                        && new MinorityCheck(repository.clusterManifest(trusted), lineages)
                                .isMinority(membership, lineage, incarnation);
        ArchiverFindings findings = archiverFindings.orElse(ArchiverFindings.NONE);
        boolean chainEnded = !findings.equals(ArchiverFindings.NONE);
        Optional<LineageResolver> resolver = Optional.empty();
        if (archiverFindings.isPresent()
                || minority
                || lineages.minority(lineage)
                || !archiverFollows(lineage)) {
            resolver =
                    Optional.of(
                            new LineageResolver(
                                    repository,
                                    signer,
                                    ChainKeys.of(cluster),
                                    own,
                                    lineage,
                                    findings));
        }
        Catalog catalog;
        long inStore;
        if (resolver.isPresent()) {
            inStore = resolver.get().archivedRevision();
            catalog = resolver.get().catalog();
        } else {
            inStore = lastArchivedRevision(lineage, trusted);
            catalog = repository.catalog();
        }
        Optional<SnapshotEnd> lastEnd =
                SnapshotEnd.file(cluster.state())
                        .readIfValid()
                        .filter(end -> end.lineage().equals(lineage.text()));
        // The owner of an external cluster may restore it at any time.
        boolean followsRollback = ownerMayRestore() || archiverFindings.isPresent();
        return new PriorState(
                lineage,
                catalog.backups(),
                Math.max(own.archivedRevision(lineage), inStore),
                resolver,
                lastEnd,
                minority,
                followsRollback,
                chainEnded,
                trusted,
                view);
    }

    /// Lets status report a fork or a mismatch without a daemon.
    private void updateFindings(OwnHistory own, Assignment assignment, VerifyingKey trusted)
            throws IOException {
        boolean forked =
                repository.lineages(trusted).manifests().stream()
                        .anyMatch(lineage -> lineage.fork().isPresent());
        if (forked || assignment.mismatch().isPresent()) {
            Instant listedAt = clock.instant();
            HistoryFindings.update(
                    own,
                    StoredHistory.read(repository, repository.log(trusted), trusted),
                    listedAt,
                    clock);
        }
    }

    /// Returns the message for the operator if the lineage changed.
    private Optional<String> recordHistory(Manifest manifest, Path file, VerifyingKey trusted)
            throws IOException {
        StoredClusterState state = cluster.state();
        Optional<LineageId> previous =
                CurrentLineage.read(state)
                        .map(before -> new LineageId(before.lineage()))
                        .filter(before -> !before.equals(manifest.lineage()));
        Optional<String> branching =
                previous.isPresent()
                        ? describeBranching(previous.get(), manifest.lineage(), trusted)
                        : Optional.<String>empty();
        Optional<LineageId> replaced = ownerMayRestore() ? previous : Optional.empty();
        Optional<CurrentLineage.Point> end = Optional.empty();
        boolean restored = false;
        if (replaced.isPresent()) {
            Lineages lineages = repository.lineages(trusted);
            String before =
                    lineages.manifest(replaced.get())
                            .map(LineageManifest::token)
                            .orElse(cluster.record().incarnation());
            restored =
                    lineages.manifest(manifest.lineage())
                            .filter(now -> now.first() && now.replaces(before))
                            .isPresent();
            long revision = lastStoredRevision(replaced.get(), trusted);
            end = Optional.of(new CurrentLineage.Point(replaced.get().text(), revision));
        }
        if (ownerMayRestore() && !manifest.suspect()) {
            try (var snapshot = SnapshotFile.open(file)) {
                SnapshotEnd.file(state)
                        .write(
                                SnapshotEnd.of(manifest.lineage(), snapshot),
                                StateStore.Durability.DEFERRED);
            }
        }
        if (branching.isPresent()) {
            state.append(
                    ClusterEvent.of(
                            manifest.takenAt(),
                            "lineage",
                            branching.get(),
                            ClusterReconciler.USER));
        }
        return CurrentLineage.update(
                        state,
                        manifest.lineage(),
                        manifest.revision(),
                        end,
                        restored || branching.isPresent(),
                        manifest.takenAt(),
                        ClusterReconciler.USER)
                .or(() -> branching);
    }

    private long lastStoredRevision(LineageId lineage, VerifyingKey trusted) throws IOException {
        Optional<Manifest> newest = DataLossHeuristics.newest(earlier(lineage), trusted);
        return Math.max(
                newest.map(Manifest::revision).orElse(0L), lastArchivedRevision(lineage, trusted));
    }

    private long lastArchivedRevision(LineageId lineage, VerifyingKey trusted) throws IOException {
        return repository.log(trusted).newest(lineage).map(LogCatalog.Entry::last).orElse(0L);
    }

    /// Describes a change of the lineage that does not mean that the cluster has lost its history.
    private Optional<String> describeBranching(LineageId from, LineageId to, VerifyingKey trusted)
            throws IOException {
        Lineages lineages = repository.lineages(trusted);
        if (lineages.minority(to)) {
            return Optional.of(
                    "a minority of the members serves data that does not continue the backups; it is backed up in lineage %s, which --latest does not use"
                            .formatted(to));
        }
        if (lineages.minority(from) && lineages.ancestry(from).contains(to)) {
            return Optional.of(
                    "the original cluster is serving again; backups continue in lineage " + to);
        }
        if (lineages.forked(to)) {
            return Optional.of(
                    "another writer has stored different data for this cluster; backups from here"
                            + " continue in lineage "
                            + to);
        }
        return Optional.empty();
    }

    private boolean archiverFollows(LineageId lineage) throws IOException {
        return ArchiverHeartbeat.read(cluster.state())
                .filter(heartbeat -> heartbeat.lineage().equals(lineage.text()))
                .filter(heartbeat -> heartbeat.running(clock.instant()))
                .filter(heartbeat ->
                        heartbeat.state().equals(ArchiverStatus.State.STREAMING.text()))
                .isPresent();
    }

    /// The cluster identity, keys and lock that an upload needs.
    private record UploadContext(
            String clusterUid,
            LineageId lineage,
            String clusterId,
            AgeRecipients recipients,
            SigningKey signer,
            HeldLock lock,
            Optional<Long> archived) {
        PublishedDigest digestOf(SnapshotReport report) {
            return DigestKey.publish(
                    report.revision(),
                    OptionalLong.of(report.keyspaceDigest()),
                    recipients.any(),
                    signer);
        }

        UploadContext in(LineageId other) {
            return new UploadContext(
                    clusterUid, other, clusterId, recipients, signer, lock, Optional.empty());
        }
    }

    private record Stored(Manifest manifest, SnapshotCheck check) {
        Assignment assignment() {
            return check.assignment();
        }
    }

    /// Ends an upload whose check has found something that must be recorded first.
    private static final class Reassigned extends RuntimeException {}

    /// Uploads a snapshot while it is checked. Nearly every snapshot stays in its lineage, so the
    /// upload does not wait for that decision, and starts again if it was wrong.
    private Stored store(
            Downloaded snapshot,
            SnapshotDownload download,
            PriorState prior,
            OwnHistory own,
            UploadContext context)
            throws IOException, InterruptedException {
        var result = new AtomicReference<SnapshotCheck>();
        try {
            Manifest manifest =
                    upload(
                            snapshot,
                            own,
                            context,
                            () -> {
                                var check =
                                        SnapshotCheck.of(
                                                snapshot,
                                                download,
                                                new SnapshotHashCheck(cluster.etcd(), clock),
                                                prior);
                                result.set(check);
                                if (!check.assignment().lineage().equals(prior.lineage())
                                        || check.assignment().mismatch().isPresent()) {
                                    throw new Reassigned();
                                }
                                return check.in(prior.lineage(), snapshot.takenAt(), prior);
                            });
            return new Stored(manifest, Objects.requireNonNull(result.get()));
        } catch (Reassigned _) {
            SnapshotCheck check = Objects.requireNonNull(result.get());
            context.lock().check();
            LineageId lineage =
                    prior.resolver()
                            .orElseThrow()
                            .apply(
                                    check.assignment(),
                                    new BackupId(snapshot.takenAt(), snapshot.revision()),
                                    context.digestOf(check.report()));
            return new Stored(
                    upload(
                            snapshot,
                            own,
                            context.in(lineage),
                            () -> check.in(lineage, snapshot.takenAt(), prior)),
                    check);
        }
    }

    private Manifest upload(
            Downloaded snapshot,
            OwnHistory own,
            UploadContext context,
            SnapshotUploader.Check check)
            throws IOException, InterruptedException {
        SnapshotUploader.Check recording =
                () -> {
                    Checked checked = check.run();
                    var id = new BackupId(snapshot.takenAt(), snapshot.revision());
                    own.add(
                            RecordedState.ofSnapshot(
                                    context.lineage(), id, context.digestOf(checked.report())),
                            checked.suspicions().stream().anyMatch(Suspicion::disputes),
                            Optional.of(cluster.record().incarnation()));
                    return checked;
                };
        var draft =
                new Draft(
                        context.clusterUid(),
                        context.lineage(),
                        context.clusterId(),
                        snapshot.etcdVersion(),
                        snapshot.source().withArchive(context.archived()),
                        snapshot.revision(),
                        toolVersion,
                        snapshot.takenAt(),
                        context.recipients(),
                        recording);
        return repository.publish(
                snapshot.file(),
                draft,
                context.signer(),
                new Context(context.lock()::check, clock, listener));
    }

    private Optional<VerificationRecord> recordVerification(
            Manifest manifest, Optional<Sampled> sampled, SigningKey signer)
            throws IOException, InterruptedException {
        if (sampled.isEmpty()) {
            return Optional.empty();
        }
        var verification =
                new VerificationRecord(
                        manifest.id(),
                        manifest.lineage(),
                        manifest.stored(),
                        VerificationLevel.HASHKV,
                        Optional.empty(),
                        Optional.of(sampled.get()),
                        toolVersion,
                        clock.instant().truncatedTo(ChronoUnit.MILLIS));
        repository.record(verification, signer);
        return Optional.of(verification);
    }

    private static long databaseBytes(ClusterView view) {
        return view.answers().stream().mapToLong(Answered::dbSize).max().orElse(0);
    }

    /// The upload compares the file with the checksum in its report, so it is not verified again.
    private Result storeInstalled(
            String etcdVersion,
            UploadContext context,
            StoreAddress store,
            Instant begun,
            List<String> warnings)
            throws IOException, InterruptedException {
        Installed source = installed.orElseThrow();
        SnapshotReport report = source.report();
        var draft =
                new Draft(
                        context.clusterUid(),
                        context.lineage(),
                        context.clusterId(),
                        etcdVersion,
                        Manifest.Source.restored(report.revision()),
                        report.revision(),
                        toolVersion,
                        source.started().truncatedTo(ChronoUnit.MILLIS),
                        context.recipients(),
                        () -> new Checked(report, List.of()));
        SigningKey signer = context.signer();
        var upload = new Context(context.lock()::check, clock, listener);
        Manifest manifest = repository.publish(source.file(), draft, signer, upload);
        var evidence =
                new Sampled(source.members(), report.revision(), report.compactRevision(), begun);
        Optional<VerificationRecord> verification =
                recordVerification(manifest, Optional.of(evidence), signer);
        recordLatestBackup(manifest, verification, begun, store);
        recordHistory(manifest, source.file(), signer.verifyingKey()).ifPresent(warnings::add);
        return new Result(manifest, verification, warnings, Optional.empty());
    }

    private List<Backup> earlier(LineageId lineage) throws IOException {
        return repository.catalog().backups().stream()
                .filter(backup -> backup.lineage().equals(lineage))
                .toList();
    }

    /// Leaves the known members in `cluster.json`. A minority with a new cluster ID needs a lineage
    /// now. With the old ID, the content of its snapshot decides.
    private void openForMinority(
            HeldLock lock, ClusterRecord record, LineageId lineage, SigningKey signer)
            throws IOException, InterruptedException {
        VerifyingKey trusted = signer.verifyingKey();
        LineageId real = repository.clusterManifest(trusted).orElseThrow().lineage();
        if (!real.clusterId().equals(lineage.clusterId())) {
            long last =
                    StoredHistory.read(repository, repository.log(trusted), trusted)
                            .states(real)
                            .stream()
                            .mapToLong(RecordedState::revision)
                            .max()
                            .orElse(1);
            lock.check();
            repository.openLineage(
                    new LineageManifest(
                            lineage,
                            record.incarnation(),
                            lineage.clusterId(),
                            Optional.of(new LineageOrigin(cluster.name(), real, last)),
                            clock.instant(),
                            Optional.of(LineageManifest.Fork.MINORITY)),
                    signer);
        }
    }

    private Optional<Unreadable> claim(
            HeldLock lock,
            ClusterRecord record,
            Membership membership,
            LineageId lineage,
            SigningKey signer)
            throws IOException, InterruptedException {
        Instant now = clock.instant();
        Optional<SettingsGate.Released> settings = repository.releaseSettings(cluster);

        lock.check();
        Optional<Unreadable> untrusted = Optional.empty();
        if (settings.isPresent()) {
            untrusted =
                    repository.claim(
                            new ClusterManifest(
                                    cluster.name(),
                                    record.uid(),
                                    lineage,
                                    settings.get().publicYaml(),
                                    membership.members().stream()
                                            .map(member ->
                                                    new ClusterManifest.Member(
                                                            member.name(),
                                                            member.id(),
                                                            member.peerUrls()))
                                            .toList(),
                                    caCertificates(),
                                    now,
                                    Optional.of(settings.get().token())),
                            signer);
        }

        // If the owner of an external cluster replaces it later, the fork point is unknown.
        boolean replaced =
                ownerMayRestore()
                        && repository.lineages(signer.verifyingKey()).manifests().stream()
                                .anyMatch(other ->
                                        other.token().equals(record.incarnation())
                                                && !other.lineage().equals(lineage));
        Optional<LineageOrigin> origin =
                replaced ? Optional.empty() : LineageOrigin.parse(record.origin());
        Instant incarnationBegan =
                record.inPlace().map(ClusterRecord.InPlace::at).orElse(record.createdAt());
        lock.check();
        repository.openLineage(
                new LineageManifest(
                        lineage,
                        record.incarnation(),
                        "%016x".formatted(membership.clusterId()),
                        origin,
                        ownerMayRestore() ? now : incarnationBegan),
                signer);
        return untrusted;
    }

    /// Encodes a CA certificate as in `cluster.json`.
    public static String pem(X509Certificate certificate) {
        try {
            return "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
                    .formatted(
                            Base64.getMimeEncoder(64, new byte[] {'\n'})
                                    .encodeToString(certificate.getEncoded()));
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode the CA certificate", e);
        }
    }

    /// Returns whether the history can be rolled back or replaced without Quorate.
    private boolean ownerMayRestore() {
        return !cluster.can(Capability.GUARD_HISTORY);
    }

    private Map<String, String> caCertificates() throws IOException {
        if (!cluster.can(Capability.ISSUE_CERTIFICATES)) {
            return Map.of();
        }
        ClusterPki pki = cluster.pki();
        return Map.of(
                "peer", pem(pki.peerCaCertificate()), "client", pem(pki.clientCaCertificate()));
    }
}
