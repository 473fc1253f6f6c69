package dev.quorate.backup.repository;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.ChainKey;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.log.segment.SegmentEncryption;
import dev.quorate.backup.log.segment.Segments;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.StoreAddress;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Generates a repository of any age, with one revision, one segment and one verified snapshot per
/// hour. All snapshots have the same data, so they pass only the `checksum` level.
public final class HourlyHistory {
    public final List<Manifest> snapshots = new ArrayList<>();
    public final List<LocalSegment> segments = new ArrayList<>();
    public Manifest.Auth auth = new Manifest.Auth(true, 7);
    public String etcdVersion = "3.6.16";
    public Optional<Manifest.Encryption> encryption = Optional.empty();
    public boolean archiverRunning = true;

    private final BackupStore store;
    private final RepositoryLayout layout;
    private final SigningKey key;
    private final Path work;
    private final Manifest template;
    private final byte[] data;
    private LogPosition position = LogPosition.start(GoldenBackup.LINEAGE, 100, ChainKey.NONE);
    private Instant now;

    /// @param work an empty directory
    /// @param start the time one hour before the first snapshot
    public HourlyHistory(
            BackupStore store, String cluster, SigningKey key, Path work, Instant start)
            throws Exception {
        this.store = store;
        this.layout = new RepositoryLayout(cluster);
        this.key = key;
        this.work = work;
        this.now = start;
        var address = new StoreAddress.Directory(work.resolve("template"));
        try (var other = Stores.openOrCreate(address, StoreSettings.DEFAULT)) {
            template =
                    GoldenBackup.publish(
                            other, GoldenBackup.unpack("3.6.16-history", work), start, key);
        }
        data =
                Files.readAllBytes(
                        work.resolve("template")
                                .resolve(
                                        new RepositoryLayout(GoldenBackup.CLUSTER)
                                                .data(template)
                                                .text()));
    }

    /// Returns the time of the last snapshot.
    public Instant now() {
        return now;
    }

    public void pass(int hours) throws Exception {
        for (int hour = 0; hour < hours; hour++) {
            now = now.plus(Duration.ofHours(1));
            archive();
            snapshot();
        }
    }

    private void archive() throws Exception {
        try (var tail =
                ActiveSegment.open(work.resolve("tail"), position, SegmentEncryption.NONE)) {
            tail.begin(position.revision() + 1);
            tail.event(false, "change".getBytes(StandardCharsets.UTF_8));
            tail.end(now.minusSeconds(2), now.minusSeconds(1));
            var segment = tail.finish(work, Segments.FOOTER_DATA, key);
            ChangeLog.open(store, layout.cluster(), key.verifyingKey()).publish(segment);
            segments.add(segment);
            position = segment.end();
        }
    }

    private void snapshot() throws Exception {
        long revision = position.revision();
        var source =
                new Manifest.Source(
                        "prod-1",
                        template.source().member(),
                        revision,
                        Optional.of(revision).filter(_ -> archiverRunning));
        var manifest =
                new Manifest(
                        layout.cluster(),
                        template.clusterUid(),
                        template.lineage(),
                        template.clusterId(),
                        etcdVersion,
                        template.storageVersion(),
                        source,
                        revision,
                        revision,
                        template.keys(),
                        template.hashKv(),
                        template.raw(),
                        template.stored(),
                        encryption,
                        auth,
                        template.toolVersion(),
                        now,
                        now,
                        List.of());
        var verification =
                new VerificationRecord(
                        manifest.id(),
                        manifest.lineage(),
                        manifest.stored(),
                        VerificationLevel.STRUCTURE,
                        Optional.empty(),
                        "test",
                        now);
        put(layout.data(manifest), data);
        put(layout.manifest(manifest.lineage(), manifest.id()), SignedJson.write(manifest, key));
        put(layout.verification(verification), SignedJson.write(verification, key));
        snapshots.add(manifest);
    }

    private void put(ObjectKey object, byte[] content) throws Exception {
        store.put(object, ObjectSource.of(content), PutCondition.ALWAYS);
    }
}
