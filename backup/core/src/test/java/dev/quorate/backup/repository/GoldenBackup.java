package dev.quorate.backup.repository;

import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Context;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.claim.model.Claim;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.claim.model.SettingsVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.GZIPInputStream;

/// Publishes snapshots from real etcd members the same way that a backup does.
public final class GoldenBackup {
    public static final String CLUSTER = "prod";
    public static final LineageId LINEAGE = new LineageId("cdf818194e3a8c32-0011223344556677");
    public static final Instant NOON = Instant.parse("2026-01-02T12:00:00Z");

    private GoldenBackup() {}

    public static Path unpack(String name, Path directory) throws IOException {
        var file = directory.resolve(name + ".db");
        try (var packed =
                new GZIPInputStream(
                        Objects.requireNonNull(
                                GoldenBackup.class.getResourceAsStream(
                                        "/snapshots/" + name + ".db.gz"),
                                name))) {
            Files.copy(packed, file);
        }
        return file;
    }

    public static Draft draft(Path file, Instant takenAt) throws IOException, InterruptedException {
        return draft(file, takenAt, AgeRecipients.NONE);
    }

    public static Draft draft(Path file, Instant takenAt, AgeRecipients recipients)
            throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            var report = ((SnapshotVerdict.Intact) snapshot.verify(TrailerRule.REQUIRED)).report();
            return new Draft(
                    "uid-1",
                    LINEAGE,
                    LINEAGE.clusterId(),
                    "3.6.16",
                    new Source("prod-2", MemberId.parse("8e9e05c52164694d"), 1),
                    report.revision(),
                    "0.1.0",
                    takenAt,
                    recipients,
                    () -> new Checked(report, List.of()));
        }
    }

    public static Context context() {
        return new Context(
                () -> {}, InstantSource.fixed(NOON.plusSeconds(60)), TransferListener.none());
    }

    public static Manifest publish(BackupStore store, Path file, Instant takenAt, SigningKey key)
            throws IOException, InterruptedException {
        return BackupRepository.open(store, CLUSTER)
                .publish(file, draft(file, takenAt), key, context());
    }

    public static ClusterManifest clusterManifest(String uid) {
        return new ClusterManifest(
                CLUSTER,
                uid,
                LINEAGE,
                "kind: EtcdCluster\n",
                List.of(
                        new ClusterManifest.Member(
                                "prod-1",
                                MemberId.parse("8e9e05c52164694d"),
                                List.of("https://127.0.0.1:2380"))),
                Map.of("peer", "PEM"),
                NOON,
                new FencingToken(Claim.FIRST, SettingsVersion.NONE));
    }
}
