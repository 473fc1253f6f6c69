package dev.quorate.app.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.verify.HighWatermark.Archived;
import dev.quorate.backup.verify.HighWatermark.Elsewhere;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.RegisteredCluster;
import dev.quorate.manager.spec.value.S3Options;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/// Tests the local high-water marks that detect a store that was rolled back.
class LastBackupTest {
    private static final Archived ARCHIVED = new Archived(new LineageId("00000000000000c1-aa"), 41);
    private static final BackupId BACKUP = new BackupId(Instant.parse("2026-01-02T12:00:00Z"), 40);

    @TempDir private Path directory;
    private Cluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster =
                RegisteredCluster.create(directory.resolve("home"), "dev", InstantSource.system());
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void write(String folder, String name, String content) throws IOException {
        var place = Files.createDirectories(cluster.state().directory().resolve(folder));
        Files.writeString(place.resolve(name), content);
    }

    /// Records that the backup and the archived revision were written to this store.
    private void recordWrites(StoreAddress store) throws IOException {
        write(
                "spool",
                "archived.json",
                """
                {"format": 1, "lineage": "%s", "revision": %d, "store": "%s"}
                """
                        .formatted(ARCHIVED.lineage(), ARCHIVED.revision(), store.id()));
        write(
                "records",
                "last-backup.json",
                """
                {"format": 1, "id": "%s", "revision": 40, "takenAt": "%s", "storedBytes": 4096,
                 "location": "%s/dev/", "store": "%s",
                 "compactRevision": -1, "tookMillis": 0, "options": [], "suspect": false,
                 "level": "structure", "elsewhere": []}
                """
                        .formatted(BACKUP, BACKUP.takenAt(), store, store.id()));
    }

    private void expectKnown(StoreAddress store) throws IOException {
        var highest = LastBackup.highWatermark(cluster, store);
        assertThat(highest.archived()).contains(ARCHIVED);
        assertThat(highest.backup()).contains(BACKUP);
    }

    private void expectUnknown(StoreAddress store) throws IOException {
        var highest = LastBackup.highWatermark(cluster, store);
        assertThat(highest.archived()).isEmpty();
        assertThat(highest.backup()).isEmpty();
    }

    @Test
    void watermarksApplyOnlyToTheStoreThatWasWritten() throws IOException {
        var used = new StoreAddress.Directory(directory.resolve("used"));

        recordWrites(used);

        expectKnown(used);
        assertThat(LastBackup.highWatermark(cluster, used).elsewhere()).isEmpty();
        var next = new StoreAddress.Directory(directory.resolve("next"));
        expectUnknown(next);
        // The new store may be a copy, which should contain everything.
        assertThat(LastBackup.highWatermark(cluster, next).elsewhere())
                .contains(new Elsewhere(used.id(), ARCHIVED));
    }

    @Test
    void sameBucketNameOnAnotherServerIsADifferentStore() throws IOException {
        var used = bucketAt("https://one.example.com");

        recordWrites(used);

        expectKnown(used);
        expectUnknown(bucketAt("https://two.example.com"));
    }

    private static StoreAddress bucketAt(String server) {
        return S3Options.parse(Optional.of(server), Optional.empty(), true, Optional.empty())
                .address("s3://backups");
    }
}
