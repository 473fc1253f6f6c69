package dev.quorate.backup.capture;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.Warning;
import dev.quorate.backup.capture.BackupTimes.Phase;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.history.ArchiverFindings;
import dev.quorate.backup.history.Continuity;
import dev.quorate.backup.history.EvidenceCollector;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.SampledPuts;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Context;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.LockManager.HeldLock;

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
import java.util.Optional;
import java.util.OptionalLong;

/// Takes one backup of a running cluster. The caller holds the backup lock.
///
/// 1. Require that the store belongs to this cluster.
/// 2. Observe the cluster, and order the members to take the snapshot from ([SourceSelector]). Read
///    what the state and the store have of the cluster's history ([EvidenceCollector]).
/// 3. Require scratch space and usable recipients. Record the cluster and its lineage in the store,
///    and update the escrow. A minority of the members never replaces the recorded membership. A
///    manager whose settings the gate does not release publishes none.
/// 4. Download a snapshot to a scratch file, and hash it on the way. If a member provides no intact
///    one, try the next.
/// 5. Upload the file while [SnapshotCheck] checks it and [ContinuityRules] decides its lineage.
/// 6. Record the verdict in the [HistoryLedger]. If the snapshot belongs to another lineage, upload
///    it again there.
/// 7. Read the upload back, and write the signed manifest. **This is the point of no return:** the
///    backup exists from then on, even if a later step fails.
/// 8. Record the verification in the store, and the backup in the state. Publish the store's index.
///
/// The first backup after a restore can upload the restored file in place of steps 4 to 6; see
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
    /// @param unconfirmed why there is no verification, if a member has failed to report its HashKV
    /// @param warnings problems that did not prevent the backup
    /// @param corruptSource the error for the first member whose snapshot was corrupt, if another
    ///   member had to be used
    public record Result(
            Manifest manifest,
            Optional<VerificationRecord> verification,
            Optional<Problem> unconfirmed,
            List<String> warnings,
            Optional<OperatorException> corruptSource,
            BackupTimes times) {}

    /// The verified file that the members of a new lineage were restored from.
    ///
    /// @param members those that reported the file's revision and HashKV
    /// @param started a time before any of them accepted a write
    public record Installed(
            Path file, SnapshotReport report, List<MemberId> members, Instant started) {}

    /// Stores this file instead of a member's snapshot, if its lineage has no backup yet.
    public SnapshotBackup preferring(Installed file) {
        // The next snapshot of an adopted cluster is compared with the end of this one. A restored
        // file has neither a write at its revision nor the Raft index of the new members.
        if (!mayBeRestoredExternally()) {
            installed = Optional.of(file);
        }
        return this;
    }

    /// Marks this as a base snapshot that the archiver has requested.
    public SnapshotBackup forArchiver(ArchiverFindings findings) {
        archiverFindings = Optional.of(findings);
        return this;
    }

    /// The values that the steps of one backup share.
    ///
    /// @param candidates the members to take the snapshot from, best first
    /// @param warnings collects the problems that do not prevent the backup
    private record Attempt(
            HeldLock lock,
            StoreAddress store,
            SigningKey signer,
            Instant begun,
            ClusterView view,
            Membership membership,
            List<MemberView> candidates,
            HistoryLedger ledger,
            EvidenceCollector history,
            BackupTimes times,
            List<String> warnings) {

        /// Returns the lineage that this manager has written to so far.
        LineageId lineage() {
            return history.situation().lineage();
        }

        boolean minority() {
            return history.situation().minority();
        }
    }

    /// A backup whose manifest is in the store.
    ///
    /// @param mismatch the archived revisions that the snapshot contradicts
    private record Stored(Manifest manifest, SnapshotCheck.Result check, Optional<Gap> mismatch) {
        Continuity continuity() {
            return check.verdict().continuity();
        }

        /// Returns the lineages as they were before this backup.
        Lineages earlierLineages() {
            return check.evidence().lineages();
        }

        /// Returns whether the backup stays in its lineage, although nothing confirms the link.
        boolean staysUnconfirmed() {
            return continuity() instanceof Continuity.Unconfirmed && !continuity().opensLineage();
        }
    }

    /// @param lock the lock of the role `BACKUP`
    /// @param store the store address, for the record of the latest backup
    public Result run(HeldLock lock, StoreAddress store) throws IOException, InterruptedException {
        Instant begun = clock.instant();
        var times = new BackupTimes(cluster.clock());
        requireOwnStore(store);
        Attempt attempt = observe(lock, store, begun, times);

        ScratchDirectory scratch = scratchWithSpaceFor(attempt.view());
        Optional<OperatorException> settingsRefusal =
                repository.settings(cluster).compareManager(attempt.history().earlier());
        AgeRecipients recipients = checkedRecipients(attempt);
        recordClusterInStore(attempt);
        if (settingsRefusal.isEmpty()) {
            publishSettings(attempt);
        } else if (settingsRefusal.get().code() != ErrorCode.RESTORE_ONLY) {
            attempt.warnings().add(settingsRefusal.get().problem());
        }

        times.ended(Phase.PREPARE);

        if (installed.isPresent() && lineageHasNoBackup(attempt)) {
            return storeInstalled(installed.get(), recipients, attempt);
        }
        Path file = scratch.newFile();
        try {
            var download = new SnapshotDownload(cluster.spec(), cluster.etcd(), clock, listener);
            Stored stored =
                    download.to(
                            file,
                            attempt.candidates(),
                            snapshot -> store(snapshot, download, recipients, attempt));

            // Past the point of no return: the backup exists.
            attempt.warnings().addAll(download.warnings());
            Optional<VerificationRecord> verification = Optional.empty();
            if (stored.check().confirmation().isPresent()) {
                verification =
                        Optional.of(
                                recordVerification(
                                        stored.manifest(),
                                        stored.check().confirmation().get(),
                                        attempt));
            }
            recordLatestBackup(
                    stored.manifest(),
                    verification.map(VerificationRecord::level).orElse(VerificationLevel.STRUCTURE),
                    attempt);
            recordHistory(stored, file, attempt);
            repository.index().publish(attempt.signer());
            times.ended(Phase.RECORD);
            return new Result(
                    stored.manifest(),
                    verification,
                    stored.check().unconfirmed(),
                    attempt.warnings(),
                    download.corruptSource(),
                    times);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private void requireOwnStore(StoreAddress store) throws IOException, InterruptedException {
        // An archiver keeps its store open, and the disk may have been unmounted since.
        LatestBackup.requireFolder(cluster.state(), store);
        repository.requireOwner(cluster.record().uid(), cluster.pki().signer().verifyingKey());
    }

    private Attempt observe(HeldLock lock, StoreAddress store, Instant begun, BackupTimes times)
            throws IOException, InterruptedException {
        SigningKey signer = cluster.pki().signer();
        ClusterView view = cluster.observe(OBSERVE_DEADLINE);
        var ledger = new HistoryLedger(cluster.state(), store.id());
        List<MemberView> candidates =
                ledger.watchedMember()
                        .map(watched -> SourceSelector.forSnapshot(view, cluster.name(), watched))
                        .orElseGet(() -> SourceSelector.order(view, cluster.name()));
        Membership membership = view.membership().orElseThrow();

        var situation =
                EvidenceCollector.Situation.of(
                        cluster, membership, ledger, repository, clock.instant());
        if (archiverFindings.isPresent()) {
            situation = situation.forArchiver(archiverFindings.get());
        }
        var history =
                new EvidenceCollector(ledger, repository, signer, ChainKeys.of(cluster), situation);
        var _ = V2Keys.refresh(cluster, view);
        return new Attempt(
                lock,
                store,
                signer,
                begun,
                view,
                membership,
                candidates,
                ledger,
                history,
                times,
                new ArrayList<>());
    }

    private ScratchDirectory scratchWithSpaceFor(ClusterView view) throws IOException {
        long databaseBytes = view.answers().stream().mapToLong(Answered::dbSize).max().orElse(0);
        var scratch = ScratchDirectory.at(cluster.state().scratch());
        scratch.requireSpace(databaseBytes * 6 / 5);
        return scratch;
    }

    private AgeRecipients checkedRecipients(Attempt attempt)
            throws IOException, InterruptedException {
        AgeRecipients recipients = repository.settings(cluster).recipients();
        recipients.check();
        List<String> inSpec = cluster.spec().backup().recipients();
        if (!inSpec.isEmpty() && !recipients.texts().equals(inSpec)) {
            attempt.warnings()
                    .add(
                            "the backup is encrypted for the repository's recipients, not the"
                                    + " spec's: "
                                    + String.join(", ", recipients.texts()));
        }
        return recipients;
    }

    private void recordClusterInStore(Attempt attempt) throws IOException, InterruptedException {
        if (attempt.minority()) {
            attempt.lock().check();
            HistoryLedger.openMinorityLineage(
                    cluster, repository, attempt.lineage(), clock.instant());
            return;
        }
        Instant now = clock.instant();
        writeClusterManifest(attempt.lineage(), attempt);
        attempt.lock().check();
        HistoryLedger.openFirstLineage(cluster, repository, attempt.lineage(), now);
    }

    /// Writes `cluster.json`, unless this state may not publish its settings.
    private void writeClusterManifest(LineageId lineage, Attempt attempt)
            throws IOException, InterruptedException {
        Optional<SettingsGate.Released> settings = repository.settings(cluster).release();
        if (settings.isEmpty()) {
            return;
        }
        List<ClusterManifest.Member> members =
                attempt.membership().members().stream()
                        .map(member ->
                                new ClusterManifest.Member(
                                        member.name(), member.id(), member.peerUrls()))
                        .toList();
        var manifest =
                new ClusterManifest(
                        cluster.name(),
                        cluster.record().uid(),
                        lineage,
                        settings.get().publicYaml(),
                        members,
                        caCertificates(),
                        clock.instant(),
                        settings.get().token());
        attempt.lock().check();
        Optional<Unreadable> replaced = repository.recordOwner(manifest, attempt.signer());
        if (replaced.isPresent()) {
            attempt.warnings()
                    .add(
                            "%s was not written by this cluster and has been replaced: %s"
                                    .formatted(replaced.get().object(), replaced.get().reason()));
        }
    }

    private void publishSettings(Attempt attempt) throws IOException, InterruptedException {
        attempt.lock().check();
        boolean configured = attempt.store().equals(cluster.backupStore());
        Optional<Problem> problem = repository.settings(cluster).publish(configured);
        if (problem.isPresent()) {
            attempt.warnings().add("the escrow is outdated: " + problem.get());
            if (configured) {
                Escrow.recordFailure(cluster.state(), problem.get().text());
            }
        }
    }

    /// Uploads and checks the snapshot, records its lineage, and writes the manifest (steps 5 to
    /// 7). Nearly every snapshot stays in its lineage, so the upload does not wait for the verdict.
    private Stored store(
            Downloaded snapshot,
            SnapshotDownload download,
            AgeRecipients recipients,
            Attempt attempt)
            throws IOException, InterruptedException {
        attempt.times().ended(Phase.DOWNLOAD);
        var check =
                new SnapshotCheck(
                        snapshot,
                        download,
                        new SnapshotHashCheck(cluster.etcd(), clock),
                        attempt.history(),
                        attempt.view());
        Optional<Long> archived = Optional.empty();
        if (ArchiverHeartbeat.follows(cluster.state(), attempt.lineage(), clock.instant())) {
            archived = Optional.of(attempt.history().archivedRevision());
        }
        var draft =
                new Draft(
                        cluster.record().uid(),
                        attempt.lineage(),
                        attempt.lineage().clusterId(),
                        snapshot.etcdVersion(),
                        archived.map(snapshot.source()::withArchive)
                                .orElseGet(snapshot.source()::withoutArchive),
                        snapshot.revision(),
                        toolVersion,
                        snapshot.takenAt(),
                        recipients,
                        check);
        SnapshotUploader uploader = repository.uploader(attempt.signer(), uploadContext(attempt));
        SnapshotUploader.Upload upload = uploader.upload(snapshot.file(), draft);

        SnapshotCheck.Result checked = check.result();
        attempt.lock().check();
        HistoryLedger.Placed placed =
                attempt.ledger()
                        .record(
                                checked.verdict(),
                                newSnapshot(draft, checked.report(), attempt),
                                attempt.history(),
                                repository,
                                attempt.signer());
        if (!placed.lineage().equals(draft.lineage())) {
            uploader.discard(upload);
            upload = uploader.upload(snapshot.file(), draft.movedTo(placed.lineage()));
        }
        return new Stored(commit(uploader, upload, attempt), checked, placed.mismatch());
    }

    /// Reads a finished upload back, and writes its manifest (step 7).
    private static Manifest commit(
            SnapshotUploader uploader, SnapshotUploader.Upload upload, Attempt attempt)
            throws IOException, InterruptedException {
        attempt.times().ended(Phase.UPLOAD);
        Manifest manifest = uploader.commit(upload);
        attempt.times().ended(Phase.READ_BACK);
        return manifest;
    }

    private Context uploadContext(Attempt attempt) {
        return new Context(attempt.lock()::check, clock, listener);
    }

    private HistoryLedger.NewSnapshot newSnapshot(
            Draft draft, SnapshotReport report, Attempt attempt) throws IOException {
        PublishedDigest digest =
                DigestKey.publish(
                        report.revision(),
                        OptionalLong.of(report.keyspaceDigest()),
                        draft.recipients().any(),
                        attempt.signer());
        return new HistoryLedger.NewSnapshot(draft.id(), digest, cluster.record().incarnation());
    }

    private VerificationRecord recordVerification(
            Manifest manifest, Sampled confirmation, Attempt attempt)
            throws IOException, InterruptedException {
        var verification =
                new VerificationRecord(
                        manifest.id(),
                        manifest.lineage(),
                        manifest.stored(),
                        VerificationLevel.HASHKV,
                        Optional.empty(),
                        Optional.of(confirmation),
                        toolVersion,
                        clock.instant().truncatedTo(ChronoUnit.MILLIS));
        repository.record(verification, attempt.signer());
        return verification;
    }

    private void recordLatestBackup(Manifest manifest, VerificationLevel level, Attempt attempt)
            throws IOException {
        Duration took = Duration.between(attempt.begun(), clock.instant());
        LatestBackup.write(
                cluster.state(),
                manifest,
                level,
                took,
                attempt.store(),
                repository.location(manifest));
    }

    /// Records what the new backup has shown about the cluster's history: in `cluster.json`, for
    /// status, in the warnings and in the ledger.
    private void recordHistory(Stored stored, Path file, Attempt attempt)
            throws IOException, InterruptedException {
        if (clusterManifestIsOutdated(stored.manifest(), attempt)) {
            writeClusterManifest(stored.manifest().lineage(), attempt);
        }
        if (statusIsOutdated(stored, attempt)) {
            refreshStatus(attempt);
        }
        warnAboutHistory(stored, attempt);
        recordInLedger(stored, file, attempt);
    }

    /// Returns whether `cluster.json` has yet to name the lineage of the backup. It never names the
    /// lineage of a minority.
    private boolean clusterManifestIsOutdated(Manifest backup, Attempt attempt) throws IOException {
        if (backup.lineage().equals(attempt.lineage()) && !attempt.minority()) {
            // Step 3 has already handled this lineage.
            return false;
        }
        Lineages lineages = repository.lineages(attempt.signer().verifyingKey());
        return !lineages.minority(backup.lineage());
    }

    /// Returns whether the backup may change what status says about the history. Status must report
    /// a fork, a mismatch or a lost history without a daemon too.
    private boolean statusIsOutdated(Stored stored, Attempt attempt) throws IOException {
        if (statusReportsLostHistory() || stored.manifest().lostHistory()) {
            return true;
        }
        // An archiver that follows the lineage compares the snapshot, and reports these itself.
        if (!attempt.history().situation().watched()
                && (mayHaveBranches(stored, attempt) || stored.mismatch().isPresent())) {
            return true;
        }
        return leavesLatestLineage(stored.manifest());
    }

    private boolean statusReportsLostHistory() throws IOException {
        return HistoryLedger.findings(cluster.state()).flatMap(HistoryFindings::lost).isPresent();
    }

    /// Returns whether the backup starts a lineage or is from a minority, or the store has a fork.
    private static boolean mayHaveBranches(Stored stored, Attempt attempt) {
        return stored.continuity().opensLineage()
                || attempt.minority()
                || stored.earlierLineages().manifests().stream()
                        .anyMatch(lineage -> lineage.fork().isPresent());
    }

    private static void warnAboutHistory(Stored stored, Attempt attempt) {
        LineageId lineage = stored.manifest().lineage();
        if (stored.earlierLineages().abandoned(lineage)) {
            attempt.warnings()
                    .add(
                            "an operator has chosen another branch of the backups, so a restore"
                                    + " uses this backup only with --branch "
                                    + lineage);
        }
        stored.mismatch()
                .ifPresent(gap -> attempt.warnings().add(HistoryFindings.Mismatch.of(gap).text()));
    }

    private void recordInLedger(Stored stored, Path file, Attempt attempt)
            throws IOException, InterruptedException {
        attempt.ledger()
                .recordBackup(cluster, repository, stored.manifest(), file)
                .map(Warning::text)
                .ifPresent(attempt.warnings()::add);
        // The owner may have restored the cluster since the last backup, and nothing shows it.
        if (mayBeRestoredExternally() && stored.staysUnconfirmed()) {
            attempt.ledger().recordUnconfirmed(stored.manifest(), stored.check().evidence());
        }
    }

    /// Returns whether status takes the latest restorable point from another lineage.
    private boolean leavesLatestLineage(Manifest backup) throws IOException {
        return RepositorySummary.read(cluster.state())
                .flatMap(summary -> summary.window().latest())
                .filter(latest -> !latest.lineage().equals(backup.lineage()))
                .isPresent();
    }

    /// Lists the store for status, which must not wait for the daemon's next listing.
    private void refreshStatus(Attempt attempt) throws IOException {
        if (!attempt.store().equals(cluster.backupStore())) {
            return;
        }
        VerifyingKey trusted = attempt.signer().verifyingKey();
        Instant listedAt = clock.instant();
        var all = StoredHistory.read(repository, repository.log(trusted), trusted);
        attempt.ledger().updateFindings(all, listedAt, clock);

        StoredHistory own = attempt.ledger().ownHistory(all);
        Optional<Duration> restoreTime =
                RepositorySummary.read(cluster.state())
                        .flatMap(RepositorySummary::restoreMillis)
                        .map(Duration::ofMillis);
        RepositorySummary.of(
                        own.window(),
                        own.backups(),
                        own.log(),
                        restoreTime,
                        listedAt,
                        attempt.store().id(),
                        all.lineages())
                .write(cluster.state());
    }

    private static boolean lineageHasNoBackup(Attempt attempt) {
        return attempt.history().earlier().stream()
                .noneMatch(backup -> backup.lineage().equals(attempt.lineage()));
    }

    /// Stores the file that a restore has installed as a backup. The upload compares the file with
    /// the checksum in its report, so it is not verified again.
    private Result storeInstalled(Installed source, AgeRecipients recipients, Attempt attempt)
            throws IOException, InterruptedException {
        SnapshotReport report = source.report();
        List<Manifest.Sample> samples;
        try (var file = SnapshotFile.open(source.file())) {
            samples = SampledPuts.of(file);
        }
        var draft =
                new Draft(
                        cluster.record().uid(),
                        attempt.lineage(),
                        attempt.lineage().clusterId(),
                        attempt.candidates().getFirst().answered().orElseThrow().version(),
                        Manifest.Source.restored(report.revision()),
                        report.revision(),
                        toolVersion,
                        source.started().truncatedTo(ChronoUnit.MILLIS),
                        recipients,
                        () -> new Checked(report, List.of(), samples));
        SnapshotUploader uploader = repository.uploader(attempt.signer(), uploadContext(attempt));
        Manifest manifest = commit(uploader, uploader.upload(source.file(), draft), attempt);

        var confirmation =
                new Sampled(
                        source.members(),
                        report.revision(),
                        report.compactRevision(),
                        attempt.begun());
        Optional<VerificationRecord> verification =
                Optional.of(recordVerification(manifest, confirmation, attempt));
        recordLatestBackup(
                manifest,
                verification.map(VerificationRecord::level).orElse(VerificationLevel.STRUCTURE),
                attempt);
        attempt.ledger()
                .recordBackup(cluster, repository, manifest, source.file())
                .map(Warning::text)
                .ifPresent(attempt.warnings()::add);
        attempt.times().ended(Phase.RECORD);
        return new Result(
                manifest,
                verification,
                Optional.empty(),
                attempt.warnings(),
                Optional.empty(),
                attempt.times());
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
    private boolean mayBeRestoredExternally() {
        return !cluster.can(Capability.GUARD_HISTORY);
    }

    private Map<String, String> caCertificates() throws IOException {
        if (!(cluster instanceof ManagedCluster managed)) {
            return Map.of();
        }
        ClusterPki pki = managed.pki();
        return Map.of(
                "peer", pem(pki.peerCaCertificate()), "client", pem(pki.clientCaCertificate()));
    }
}
