package dev.quorate.restore.rescue;

import static dev.quorate.backup.snapshot.bolt.BucketName.CLUSTER;
import static dev.quorate.backup.snapshot.bolt.BucketName.KEY;
import static dev.quorate.backup.snapshot.bolt.BucketName.LEASE;
import static dev.quorate.backup.snapshot.bolt.BucketName.META;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.DatabaseWriter;
import dev.quorate.backup.snapshot.bolt.DatabaseWriter.BucketContent;
import dev.quorate.backup.snapshot.bolt.PageScanner;
import dev.quorate.backup.snapshot.bolt.TreeWriter;
import dev.quorate.io.DurableFiles;
import dev.quorate.io.Sha256;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.Message;
import dev.quorate.restore.rescue.read.Tree;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The contents of a database that a rescue writes: the base of a replay, or its result. It has no
/// members, because every restore replaces them.
///
/// @param index the last log entry that it includes
/// @param compacted the revision at which `keys` are compacted; 0 keeps that of the `meta` bucket
/// @param keys writes the `key` bucket
/// @param sources the tree that each other bucket is copied from; a bucket without one is empty
/// @param leases the leases to create if the bucket of leases lacks them
record Contents(
        long index,
        long compacted,
        BucketContent keys,
        Map<String, Tree> sources,
        NavigableSet<Long> leases) {

    private static final int PAGE_BYTES = 4096;
    private static final long DEFAULT_TTL_SECONDS = 3600;

    static Contents empty() {
        return new Contents(0, 0, _ -> {}, Map.of(), noLeases());
    }

    /// Returns a whole tree. etcd completes an unfinished compaction when it starts.
    static Contents of(Tree tree) {
        var sources = new HashMap<String, Tree>();
        BucketName.ALL.forEach(name -> sources.put(name, tree));
        PageScanner.Holes holes =
                (_, _) -> {
                    throw new IOException("the database changed");
                };
        BucketContent keys =
                out ->
                        tree.walk(
                                PageScanner.LOWEST,
                                PageScanner.HIGHEST,
                                record -> record.writeTo(out),
                                holes);
        return new Contents(tree.index(), 0, keys, sources, noLeases());
    }

    /// Returns an empty set in the order of the `lease` bucket.
    static NavigableSet<Long> noLeases() {
        return new TreeSet<>(Long::compareUnsigned);
    }

    /// Writes a snapshot file with etcd's checksum trailer.
    ///
    /// @param version the minor version of the data, such as `3.6`
    void writeTo(Path file, String version) throws IOException, InterruptedException {
        try (var channel = DurableFiles.create(file);
                var writer = new DatabaseWriter(channel, PAGE_BYTES)) {
            // The keys come first, because writing them can add leases.
            writer.bucket(KEY, 0, keys);
            for (var name : BucketName.ALL) {
                if (!name.equals(KEY)) {
                    writer.bucket(name, 0, out -> write(name, out, version));
                }
            }
            writer.finish(0, 0);
        }
        var trailer = ByteBuffer.wrap(HexFormat.of().parseHex(Sha256.of(file).hex()));
        try (var channel = DurableFiles.append(file)) {
            channel.write(trailer);
        }
    }

    private void write(String bucket, TreeWriter out, String version) throws IOException {
        var source = sources.get(bucket);
        if (bucket.equals(META)) {
            for (var record : meta(version).entrySet()) {
                out.add(record.getKey().getBytes(ISO_8859_1), record.getValue());
            }
        } else if (bucket.equals(CLUSTER)) {
            out.add("clusterVersion".getBytes(ISO_8859_1), (version + ".0").getBytes(ISO_8859_1));
        } else if (source != null && !bucket.startsWith("members")) {
            source.forEach(
                    bucket,
                    (key, value) -> {
                        if (bucket.equals(LEASE)) {
                            leases.remove(key.number());
                            addLeases(leases.headSet(key.number(), false), out);
                        }
                        out.add(key.in(), key.offset(), (int) key.length(), value.length());
                        return true;
                    });
        }
        if (bucket.equals(LEASE)) {
            addLeases(leases, out);
        }
    }

    private static void addLeases(NavigableSet<Long> ids, TreeWriter out) throws IOException {
        for (var id = ids.pollFirst(); id != null; id = ids.pollFirst()) {
            out.add(
                    number(id),
                    new Message.Writer().number(1, id).number(2, DEFAULT_TTL_SECONDS).toArray());
        }
    }

    private Map<String, byte[]> meta(String version) {
        var meta = new TreeMap<String, byte[]>();
        var source = sources.get(META);
        (source == null ? Map.<String, Bytes>of() : source.meta())
                .forEach((name, value) -> meta.put(name, value.copy(1 << 16)));
        meta.put("consistent_index", number(index));
        if (compacted > 0) {
            meta.put("scheduledCompactRev", KeyRecord.name(compacted, 0));
            meta.put("finishedCompactRev", KeyRecord.name(compacted, 0));
        } else if (source != null && source.finished() > 0) {
            // Damage may have made the scheduled compaction older than the finished one.
            meta.put("scheduledCompactRev", KeyRecord.name(source.compacted(), 0));
        }
        if (EtcdVersion.ofLine(version).recordsStorageVersion()) {
            meta.putIfAbsent("storageVersion", (version + ".0").getBytes(ISO_8859_1));
        }
        return meta;
    }

    private static byte[] number(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }
}
