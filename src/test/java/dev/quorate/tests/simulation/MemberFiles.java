package dev.quorate.tests.simulation;

import static dev.quorate.backup.snapshot.SnapshotBuilder.bigEndian;
import static dev.quorate.backup.snapshot.SnapshotBuilder.utf8;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotBytes;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.restore.rescue.read.Message;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/// Converts between the data of a model member and etcd's real file formats, so that backups,
/// restores and rescues read and write real files.
final class MemberFiles {
    private static final String PREFIX = "key/";

    // The record types of `server/storage/wal/wal.go`.
    private static final int METADATA = 1;
    private static final int ENTRY = 2;
    private static final int HARD_STATE = 3;
    private static final int CHECKSUM = 4;

    private MemberFiles() {}

    static String key(int write) {
        return PREFIX + write;
    }

    /// Returns a write as an encoded `mvccpb.KeyValue`.
    static byte[] keyValue(long revision, int write) {
        return SnapshotBuilder.keyValue(key(write), revision, revision, 1, "value " + write, 0);
    }

    static SnapshotBytes database(MemberImage member) {
        return records(member).build();
    }

    private static SnapshotBuilder records(MemberImage member) {
        var builder =
                SnapshotBuilder.empty()
                        .without("members")
                        .record("meta", "consistent_index", bigEndian(member.index()))
                        .record("meta", "term", bigEndian(member.term()))
                        .record(
                                "cluster",
                                "clusterVersion",
                                utf8("3.%d.0".formatted(member.minorVersion())));
        member.members()
                .forEach(id ->
                        builder.record(
                                "members",
                                Long.toHexString(id),
                                utf8("{\"id\":%s}".formatted(Long.toUnsignedString(id)))));
        Keyspace keys = member.keys();
        if (keys.compactRevision() > 0) {
            builder.compacted(keys.compactRevision(), keys.compactRevision());
        }
        records(keys)
                .forEach((revision, value) ->
                        builder.record("key", SnapshotBuilder.revision(revision, 0), value, 0));
        return builder;
    }

    private static NavigableMap<Long, byte[]> records(Keyspace keys) {
        var records = new TreeMap<Long, byte[]>();
        keys.writes()
                .forEach((revision, write) -> records.put(revision, keyValue(revision, write)));
        if (keys.bumpRevision() > 0) {
            records.put(keys.bumpRevision(), new byte[0]);
        }
        return records;
    }

    /// Computes HashKV (`server/storage/mvcc/hash.go`). A compaction removes no key of the model.
    static int hash(Keyspace keys, long atRevision) {
        var checksum = new CRC32C();
        checksum.update(utf8("key"));
        records(keys)
                .headMap(atRevision, true)
                .forEach((revision, value) -> {
                    checksum.update(SnapshotBuilder.revision(revision, 0));
                    checksum.update(value);
                });
        return (int) checksum.getValue();
    }

    /// Writes a `member` directory whose database includes its whole log, so that no etcd must
    /// replay it.
    static void write(MemberImage member, Path directory) throws IOException {
        write(member, List.of(), directory);
    }

    /// Writes a `member` directory whose log ends in a request that only etcd can replay.
    static void writeWithUnappliedPut(MemberImage member, Path directory) throws IOException {
        // An InternalRaftRequest of `raft_internal.proto`, with a put and a header.
        byte[] request =
                new Message.Writer()
                        .bytes(4, new Message.Writer().bytes(1, utf8(key(0))).toArray())
                        .bytes(100, new Message.Writer().number(1, 1).toArray())
                        .toArray();
        write(member, List.of(request), directory);
    }

    private static void write(MemberImage member, List<byte[]> unapplied, Path directory)
            throws IOException {
        Files.write(
                Files.createDirectories(directory.resolve("snap")).resolve("db"),
                database(member).withoutTrailer().array());
        var log = new ByteArrayOutputStream();
        var checksum = new CRC32C();
        var records =
                new ArrayList<>(
                        List.of(
                                Map.entry(CHECKSUM, new Message.Writer()),
                                Map.entry(
                                        METADATA,
                                        new Message.Writer()
                                                .number(1, member.memberId())
                                                .number(2, member.clusterId())),
                                Map.entry(
                                        ENTRY,
                                        new Message.Writer()
                                                .number(2, member.term())
                                                .number(3, member.index())),
                                Map.entry(
                                        HARD_STATE,
                                        new Message.Writer()
                                                .number(1, member.term())
                                                .number(3, member.index()))));
        long index = member.index();
        for (byte[] request : unapplied) {
            records.add(
                    Map.entry(
                            ENTRY,
                            new Message.Writer()
                                    .number(2, member.term())
                                    .number(3, ++index)
                                    .bytes(4, request)));
        }
        for (var record : records) {
            byte[] data = record.getValue().toArray();
            checksum.update(data);
            appendFrame(
                    log,
                    new Message.Writer()
                            .number(1, record.getKey())
                            .always(2, checksum.getValue())
                            .bytes(3, data)
                            .toArray());
        }
        // etcd preallocates its log files.
        log.write(new byte[64]);
        Files.write(
                Files.createDirectories(directory.resolve("wal"))
                        .resolve("1-%x.wal".formatted(member.index())),
                log.toByteArray());
    }

    /// Pads a record to 8 bytes, as `server/storage/wal/encoder.go` does.
    private static void appendFrame(ByteArrayOutputStream log, byte[] record) throws IOException {
        int padding = -record.length & 7;
        long length = padding == 0 ? record.length : record.length | ((0x80L | padding) << 56);
        log.write(bigEndian(Long.reverseBytes(length)));
        log.write(record);
        log.write(new byte[padding]);
    }

    static Keyspace read(Path snapshot) throws IOException {
        var writes = new TreeMap<Long, Integer>();
        long bump = 0;
        try (var file = SnapshotFile.open(snapshot)) {
            for (var entry = file.entries(); entry.next(); ) {
                if (entry.bumpMark()) {
                    bump = entry.main();
                } else {
                    String key = new String(entry.key(), StandardCharsets.UTF_8);
                    writes.put(entry.main(), Integer.parseInt(key.substring(PREFIX.length())));
                }
            }
            return new Keyspace(writes, file.revision(), file.state().compactRevision(), bump);
        }
    }

    /// Replaces a member's database with one that has a CORRUPT alarm for it.
    static void raiseCorruptAlarm(MemberImage member, Path directory) throws IOException {
        byte[] alarm = new Message.Writer().number(1, member.memberId()).number(2, 2).toArray();
        Files.write(
                directory.resolve("snap/db"),
                records(member)
                        .record("alarm", alarm, new byte[0], 0)
                        .build()
                        .withoutTrailer()
                        .array());
    }

    /// Overwrites all of a database but its two meta pages.
    static void overwritePages(Path directory) throws IOException {
        Path file = directory.resolve("snap/db");
        byte[] bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, 2 * 4096, bytes.length, (byte) 0x55);
        Files.write(file, bytes);
    }
}
