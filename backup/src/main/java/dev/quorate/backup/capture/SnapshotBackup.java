package dev.quorate.backup.capture;

import dev.quorate.OperatorException;
import dev.quorate.backup.capture.SnapshotCheck.PriorState;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.capture.SnapshotEnd.Continuity;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Context;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.status.ArchiveEnd;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.status.CurrentLineage;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.StateStore;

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

/// Takes one backup, from selecting a member to uploading the manifest. If the process is killed,
/// the backup is either complete or absent, and the next run cleans up.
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
        installed = file.filter(_ -> !cluster.isExternal());
        return this;
    }

    /// @param lock the lock of the role `BACKUP`
    /// @param store the store address, for the record of the latest backup
    public Result run(HeldLock lock, StoreAddress store) throws IOException, InterruptedException {
        return run(lock, store, false);
    }

    /// @param forArchiver whether the archiver requested this snapshot
    public Result run(HeldLock lock, StoreAddress store, boolean forArchiver)
            throws IOException, InterruptedException {
        var begun = clock.instant();
        var signer = cluster.pki().signer();
        repository.requireOwner(cluster.record().uid(), signer.verifyingKey());
        var recipients = new AgeRecipients(cluster.spec().backup().recipients());
        recipients.check();

        var view = cluster.observe(OBSERVE_DEADLINE);
        var record = cluster.record();
        var candidates = SourceSelector.order(view, cluster.name());
        var membership = view.membership().orElseThrow();
        var lineage =
                repository
                        .lineages(signer.verifyingKey())
                        .serving(
                                LineageId.of(membership.clusterId(), record.incarnation()),
                                record.incarnation());
        var scratch = ScratchDirectory.at(cluster.state().scratch());
        boolean streaming = ArchiverHeartbeat.follows(cluster.state(), lineage, clock.instant());
        // Read this first, because the archive keeps advancing during the snapshot.
        var newest = repository.log(signer.verifyingKey()).newest(lineage);
        long archived =
                Math.max(archivedFromHere(lineage), newest.map(LogCatalog.Entry::last).orElse(0L));
        var end =
                newest.isPresent()
                        ? ArchiveEnd.of(
                                repository.log(signer.verifyingKey()),
                                newest.get(),
                                ChainKeys.known(cluster.state()).apply(lineage),
                                scratch.newFile())
                        : Optional.<ArchiveEnd>empty();
        scratch.requireSpace(databaseBytes(view) * 6 / 5);
        var untrusted = claim(lock, record, membership, lineage, signer);
        var warnings = new ArrayList<String>();
        untrusted.ifPresent(object ->
                warnings.add(
                        "%s was not written by this cluster and has been replaced: %s"
                                .formatted(object.object(), object.reason())));
        if (!cluster.spec().backup().escrow().isEmpty()) {
            lock.check();
            var configured = store.equals(cluster.backupStore());
            var problem =
                    repository
                            .escrow()
                            .update(cluster.state(), cluster.spec(), configured, clock.instant());
            problem.ifPresent(cause -> warnings.add("the escrow is outdated: " + cause));
            if (problem.isPresent() && configured) {
                Escrow.recordFailure(cluster.state(), problem.get());
            }
        }
        var file = scratch.newFile();
        try {
            var download =
                    new SnapshotDownload(
                            cluster.name(), cluster.isExternal(), cluster.etcd(), clock, listener);
            var hashCheck = new SnapshotHashCheck(cluster.etcd(), clock);
            var known =
                    new PriorState(earlier(lineage), archived, end, signer.verifyingKey(), view);
            var context =
                    new UploadContext(
                            record.uid(),
                            lineage,
                            "%016x".formatted(membership.clusterId()),
                            recipients,
                            signer,
                            lock,
                            Optional.of(archived).filter(_ -> streaming));
            var last =
                    SnapshotEnd.file(cluster.state())
                            .readIfValid()
                            .filter(before -> before.lineage().equals(lineage.text()));
            if (installed.isPresent() && known.earlier().isEmpty()) {
                var version = candidates.getFirst().answered().orElseThrow().version();
                return storeInstalled(version, context, store, begun, warnings);
            }
            var stored =
                    download.to(
                            file,
                            candidates,
                            snapshot -> {
                                var check = new SnapshotCheck(download, snapshot, hashCheck, known);
                                var continuity =
                                        followsReplacement(forArchiver)
                                                ? check.continuity(last)
                                                : Continuity.CONFIRMED;
                                if (continuity != Continuity.CONTRADICTED) {
                                    return store(snapshot, check, context, continuity);
                                }
                                lock.check();
                                var successor =
                                        repository.openSuccessor(
                                                lineage,
                                                known.lastRevision(),
                                                signer,
                                                clock.instant());
                                claim(lock, record, membership, successor, signer);
                                var nothing =
                                        new PriorState(
                                                List.of(),
                                                0,
                                                Optional.empty(),
                                                signer.verifyingKey(),
                                                view);
                                return store(
                                        snapshot,
                                        new SnapshotCheck(download, snapshot, hashCheck, nothing),
                                        context.in(successor),
                                        continuity);
                            });
            var manifest = stored.manifest();
            var verification = recordVerification(manifest, stored.evidence(), signer);
            LatestBackup.write(
                    cluster.state(),
                    manifest,
                    verification,
                    Duration.between(begun, clock.instant()),
                    store,
                    repository.location(manifest));
            warnings.addAll(download.warnings());
            recordHistory(manifest, file, signer.verifyingKey()).ifPresent(warnings::add);
            if (stored.continuity() == Continuity.UNVERIFIED) {
                CurrentLineage.unverified(
                        cluster.state(),
                        known.lastRevision(),
                        manifest.takenAt(),
                        ClusterReconciler.USER);
            }
            repository.index().publish(signer);
            return new Result(manifest, verification, warnings, download.corruptSource());
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Returns the message for the operator if the lineage changed.
    private Optional<String> recordHistory(Manifest manifest, Path file, VerifyingKey trusted)
            throws IOException {
        var state = cluster.state();
        var replaced =
                CurrentLineage.read(state)
                        .map(before -> new LineageId(before.lineage()))
                        .filter(before ->
                                cluster.isExternal() && !before.equals(manifest.lineage()));
        var end = Optional.<CurrentLineage.Point>empty();
        var restored = false;
        if (replaced.isPresent()) {
            var lineages = repository.lineages(trusted);
            var before =
                    lineages.manifest(replaced.get())
                            .map(LineageManifest::token)
                            .orElse(cluster.record().incarnation());
            restored =
                    lineages.manifest(manifest.lineage())
                            .filter(now -> now.first() && now.replaces(before))
                            .isPresent();
            long revision =
                    Math.max(
                            DataLossHeuristics.newest(earlier(replaced.get()), trusted)
                                    .map(Manifest::revision)
                                    .orElse(0L),
                            repository
                                    .log(trusted)
                                    .newest(replaced.get())
                                    .map(LogCatalog.Entry::last)
                                    .orElse(0L));
            end = Optional.of(new CurrentLineage.Point(replaced.get().text(), revision));
        }
        if (cluster.isExternal() && !manifest.suspect()) {
            try (var snapshot = SnapshotFile.open(file)) {
                SnapshotEnd.file(state)
                        .write(
                                SnapshotEnd.of(manifest.lineage(), snapshot),
                                StateStore.Durability.DEFERRED);
            }
        }
        return CurrentLineage.update(
                state,
                manifest.lineage(),
                manifest.revision(),
                end,
                restored,
                manifest.takenAt(),
                ClusterReconciler.USER);
    }

    /// Returns whether a snapshot with a different history opens a new lineage instead of being
    /// suspect. The owner of an external cluster may restore it at any time. A connected archiver
    /// decides this itself, with the confirmation of a second member.
    private boolean followsReplacement(boolean forArchiver) throws IOException {
        return cluster.isExternal() && (forArchiver || !archiverIsStreaming());
    }

    private boolean archiverIsStreaming() throws IOException {
        return ArchiverHeartbeat.read(cluster.state())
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
        UploadContext in(LineageId other) {
            return new UploadContext(
                    clusterUid, other, clusterId, recipients, signer, lock, Optional.empty());
        }
    }

    private record Stored(Manifest manifest, Optional<Sampled> evidence, Continuity continuity) {}

    private Stored store(
            Downloaded snapshot, SnapshotCheck check, UploadContext context, Continuity continuity)
            throws IOException, InterruptedException {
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
                        check);
        var manifest =
                repository.publish(
                        snapshot.file(),
                        draft,
                        context.signer(),
                        new Context(context.lock()::check, clock, listener));
        return new Stored(manifest, check.evidence(), continuity);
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
        var source = installed.orElseThrow();
        var report = source.report();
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
        var signer = context.signer();
        var upload = new Context(context.lock()::check, clock, listener);
        var manifest = repository.publish(source.file(), draft, signer, upload);
        var evidence =
                new Sampled(source.members(), report.revision(), report.compactRevision(), begun);
        var verification = recordVerification(manifest, Optional.of(evidence), signer);
        var took = Duration.between(begun, clock.instant());
        LatestBackup.write(
                cluster.state(),
                manifest,
                verification,
                took,
                store,
                repository.location(manifest));
        recordHistory(manifest, source.file(), signer.verifyingKey()).ifPresent(warnings::add);
        return new Result(manifest, verification, warnings, Optional.empty());
    }

    /// Returns the locally recorded archive revision, which can be higher than the store shows.
    private long archivedFromHere(LineageId lineage) throws IOException {
        return ArchiveWatermark.read(cluster.state())
                .filter(watermark -> watermark.lineage().equals(lineage.text()))
                .map(ArchiveWatermark::revision)
                .orElse(0L);
    }

    private List<Backup> earlier(LineageId lineage) throws IOException {
        return repository.catalog().backups().stream()
                .filter(backup -> backup.lineage().equals(lineage))
                .toList();
    }

    private Optional<Unreadable> claim(
            HeldLock lock,
            ClusterRecord record,
            Membership membership,
            LineageId lineage,
            SigningKey signer)
            throws IOException, InterruptedException {
        var now = clock.instant();
        var pki = cluster.pki();
        lock.check();
        var untrusted =
                repository.claim(
                        new ClusterManifest(
                                cluster.name(),
                                record.uid(),
                                lineage,
                                // The arguments of a hook may be secret, and this is not encrypted.
                                SpecWriter.yaml(cluster.spec().withEndpointsHook(List.of())),
                                membership.members().stream()
                                        .map(member ->
                                                new ClusterManifest.Member(
                                                        member.name(),
                                                        member.id(),
                                                        member.peerUrls()))
                                        .toList(),
                                cluster.isExternal()
                                        ? Map.of()
                                        : Map.of(
                                                "peer",
                                                pem(pki.peerCaCertificate()),
                                                "client",
                                                pem(pki.clientCaCertificate())),
                                now),
                        signer);
        // If the owner of an external cluster replaces it later, the fork point is unknown.
        var replaced =
                cluster.isExternal()
                        && repository.lineages(signer.verifyingKey()).manifests().stream()
                                .anyMatch(other ->
                                        other.token().equals(record.incarnation())
                                                && !other.lineage().equals(lineage));
        lock.check();
        repository.openLineage(
                new LineageManifest(
                        lineage,
                        record.incarnation(),
                        "%016x".formatted(membership.clusterId()),
                        LineageOrigin.parse(record.origin()).filter(_ -> !replaced),
                        cluster.isExternal()
                                ? now
                                : record.inPlace()
                                        .map(ClusterRecord.InPlace::at)
                                        .orElse(record.createdAt())),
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
}
