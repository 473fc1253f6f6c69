package dev.quorate.backup.snapshot.bolt;

import dev.quorate.backup.snapshot.bolt.RecordMerge.Added;
import dev.quorate.io.DiskReserve;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/// Changes small buckets of a file that [DatabaseWriter] has written, without reading the others.
/// Like a bbolt transaction, it appends the new pages, frees the old ones and rewrites the meta
/// pages. A trailer is removed.
///
/// @param records the new records by bucket, each list in key order. They replace existing records
///   with the same key.
/// @param cleared the buckets in `records` that lose all existing records
public record BucketUpdate(Map<String, List<Added>> records, List<String> cleared) {
    /// Updates the file, and does not sync it. After a failure, the file is unusable.
    ///
    /// @param contents the open file, which the caller must not read afterward
    public void applyTo(Path file, BoltBuckets contents) throws IOException, InterruptedException {
        MetaPage meta = contents.meta();
        if (!meta.hasFreelist() || !new Freelist(contents.bytes(), meta).isEmpty()) {
            throw new IllegalArgumentException(file + " was not written by a rebuild");
        }

        try (var arena = Arena.ofConfined();
                FileChannel channel = DiskReserve.open(file);
                var database = DatabaseWriter.appendingTo(channel, meta)) {
            // Every page that is read below is replaced.
            OffHeapBitSet replaced = contents.pageSet(arena);
            contents.markFreelist(replaced);
            BucketList existing = contents.buckets(replaced);
            for (BucketHeader bucket : existing.headers()) {
                if (records.containsKey(bucket.name())) {
                    rewrite(bucket, contents, replaced, database);
                } else {
                    database.keep(bucket, contents.bytes());
                }
            }
            for (String name : records.keySet().stream().sorted().toList()) {
                if (existing.find(name).isEmpty()) {
                    database.bucket(name, 0, tree -> add(name, tree));
                }
            }

            long[] free =
                    LongStream.range(0, meta.highWaterMark()).filter(replaced::contains).toArray();
            database.finish(meta.transaction(), meta.rootSequence(), free);
        }
    }

    private void rewrite(
            BucketHeader bucket,
            BoltBuckets contents,
            OffHeapBitSet replaced,
            DatabaseWriter database)
            throws IOException, InterruptedException {
        String name = bucket.name();
        TreeCursor old = contents.tree(replaced, bucket);
        if (cleared.contains(name)) {
            while (old.next()) {
                // The cursor marks each page.
            }
            database.bucket(name, bucket.sequence(), tree -> add(name, tree));
        } else {
            var merge = new RecordMerge(contents.bytes(), old, recordsOf(name).iterator());
            database.bucket(name, bucket.sequence(), merge::writeTo);
        }
    }

    private void add(String bucket, TreeWriter tree) throws IOException {
        for (Added record : recordsOf(bucket)) {
            tree.add(record.key(), record.value());
        }
    }

    private List<Added> recordsOf(String bucket) {
        return records.getOrDefault(bucket, List.of());
    }
}
