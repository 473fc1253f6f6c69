package dev.quorate.tests.local.archive;

import dev.quorate.TransferListener;
import dev.quorate.backup.archiver.BaseSnapshots;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.DigestKey;
import dev.quorate.backup.history.ArchiverFindings;
import dev.quorate.backup.history.ContinuityRules;
import dev.quorate.backup.history.EvidenceCollector;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.repository.SnapshotUploader;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.OptionalLong;

/// Takes base snapshots of a test cluster the way `backup now` does for a managed cluster.
record TestBaseSnapshots(ArchiverContext context, HistoryLedger own) implements BaseSnapshots {
    private static final Duration DEADLINE = Duration.ofSeconds(20);

    @Override
    public Base take(String reason, ArchiverFindings findings)
            throws IOException, InterruptedException {
        var lineages = context.backups().lineages(context.key().verifyingKey());
        var lineage = own.lineage(lineages, context.lineage(), Incarnation.NONE);
        var collector =
                new EvidenceCollector(
                        own,
                        context.backups(),
                        context.key(),
                        new ChainKeys(new StoredClusterState(context.root()), context.recipients()),
                        new EvidenceCollector.Situation(
                                lineage,
                                lineages,
                                false,
                                OptionalLong.empty(),
                                true,
                                false,
                                findings));
        var file = Files.createTempFile(context.root(), "base", ".db");
        try {
            for (var endpoint : context.sources().inOrder()) {
                try {
                    var revision = context.changes().revision(endpoint, DEADLINE).revision();
                    var member = context.etcd().probe(endpoint, DEADLINE).status().orElseThrow();
                    var takenAt = Instant.now().truncatedTo(ChronoUnit.MILLIS);
                    try (var out = Files.newOutputStream(file)) {
                        context.etcd().snapshot(endpoint, out, DEADLINE);
                    }
                    return Base.of(publish(collector, file, takenAt, member, revision));
                } catch (EtcdException unreachable) {
                    System.err.println(unreachable.getMessage());
                }
            }
            throw new IOException("no member provided a snapshot");
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private Manifest publish(
            EvidenceCollector collector,
            Path file,
            Instant takenAt,
            EndpointProbe.Status member,
            long revision)
            throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            if (!(snapshot.verify(TrailerRule.REQUIRED)
                    instanceof SnapshotVerdict.Intact(var report))) {
                throw new IOException("the snapshot is corrupt");
            }
            var verdict =
                    ContinuityRules.decide(collector.collect(snapshot, report, takenAt, List.of()));
            var digest =
                    DigestKey.publish(
                            report.revision(),
                            OptionalLong.of(report.keyspaceDigest()),
                            context.recipients().any(),
                            context.key());
            var taken =
                    new HistoryLedger.NewSnapshot(
                            new BackupId(takenAt, report.revision()), digest, Incarnation.NONE);
            var lineage =
                    own.record(verdict, taken, collector, context.backups(), context.key())
                            .lineage();
            return context.backups()
                    .publish(
                            file,
                            new SnapshotUploader.Draft(
                                    "uid",
                                    lineage,
                                    new ClusterId(member.clusterId()),
                                    member.version(),
                                    new Manifest.Source("m", member.member(), revision),
                                    report.revision(),
                                    "test",
                                    takenAt,
                                    context.recipients(),
                                    () -> new SnapshotUploader.Checked(report, List.of())),
                            context.key(),
                            new SnapshotUploader.Context(
                                    () -> {}, InstantSource.system(), TransferListener.none()));
        }
    }
}
