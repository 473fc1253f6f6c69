package dev.quorate.restore.install;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.bolt.BucketCursor;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.BucketUpdate;
import dev.quorate.backup.snapshot.bolt.RecordMerge.Added;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The records that etcd's restore tool has written into a stub: a snapshot with only the old
/// members. They are all that it changes in any snapshot. It sets the position in the new log, and
/// since 3.5 replaces the members (`etcdutl/snapshot/v3_snapshot.go`, etcd 3.4 to 3.7).
record MembershipRecords(Map<String, List<Added>> buckets) {
    private static final List<String> MEMBERSHIP =
            List.of(BucketName.MEMBERS, BucketName.MEMBERS_REMOVED);
    private static final List<String> LOG_POSITION = List.of("consistent_index", "term");

    /// Copies the old members of a snapshot into an empty one, which makes that a stub.
    static void copyMembers(Path snapshot, Path empty) throws IOException, InterruptedException {
        var buckets = new HashMap<String, List<Added>>();
        try (var file = SnapshotFile.open(snapshot)) {
            for (String bucket : file.buckets()) {
                if (MEMBERSHIP.contains(bucket)) {
                    buckets.put(bucket, records(file, bucket));
                }
            }
        }
        new MembershipRecords(buckets).writeTo(empty);
    }

    /// Reads the tool's output. Returns empty if it has any other record, because the tool might
    /// write that one differently into a snapshot with data.
    static Optional<MembershipRecords> read(Path database) throws IOException {
        var buckets = new HashMap<String, List<Added>>();
        try (var file = SnapshotFile.open(database)) {
            for (String bucket : file.buckets()) {
                List<Added> records = records(file, bucket);
                if (!records.stream().allMatch(record -> isKnown(bucket, record))) {
                    return Optional.empty();
                }
                if (!records.isEmpty() || MEMBERSHIP.contains(bucket)) {
                    buckets.put(bucket, records);
                }
            }
        }
        return Optional.of(new MembershipRecords(buckets));
    }

    private static List<Added> records(SnapshotFile file, String bucket) throws IOException {
        var records = new ArrayList<Added>();
        for (BucketCursor cursor = file.bucket(bucket); cursor.next(); ) {
            records.add(new Added(cursor.key(), cursor.value()));
        }
        return records;
    }

    private static boolean isKnown(String bucket, Added record) {
        String key = new String(record.key(), ISO_8859_1);
        return MEMBERSHIP.contains(bucket)
                || (bucket.equals(BucketName.META) && LOG_POSITION.contains(key));
    }

    /// Writes the records into a rebuilt database, and does not sync it.
    void writeTo(Path database) throws IOException, InterruptedException {
        try (var file = SnapshotFile.open(database)) {
            new BucketUpdate(buckets, MEMBERSHIP).applyTo(database, file.contents());
        }
        // Reading the metadata back finds a bad write while the old members are still running.
        try (var written = SnapshotFile.open(database)) {
            var _ = written.revision();
        }
    }
}
