package dev.quorate.tests.simulation;

import static dev.quorate.backup.snapshot.SnapshotBuilder.bigEndian;
import static dev.quorate.backup.snapshot.SnapshotBuilder.utf8;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotBytes;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.RandomHistory.Change;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.MemberHistory;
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
    private static final int SNAPSHOT = 5;

    private MemberFiles() {}

    static String key(int write) {
        return PREFIX + write;
    }

    static SnapshotBytes database(MemberImage member, ModelTransactions transactions) {
        return records(member, Map.of(), transactions).build();
    }

    /// Data directories have only ordinary writes.
    private static SnapshotBuilder records(MemberImage member) {
        return records(member, Map.of(), new ModelTransactions());
    }

    /// @param json the stored form of the members that have more than an ID
    private static SnapshotBuilder records(
            MemberImage member, Map<Long, String> json, ModelTransactions transactions) {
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
                                utf8(
                                        json.getOrDefault(
                                                id,
                                                "{\"id\":%s}"
                                                        .formatted(Long.toUnsignedString(id))))));
        Keyspace keys = member.keys();
        if (keys.compactRevision() > 0) {
            builder.compacted(keys.compactRevision(), keys.compactRevision());
        }
        records(keys, transactions.uncompacted(keys, keys.compactRevision()))
                .forEach((name, value) -> builder.record("key", name, value, 0));
        return builder;
    }

    private static NavigableMap<byte[], byte[]> records(Keyspace keys, List<Change> changes) {
        var records = new TreeMap<byte[], byte[]>(Arrays::compareUnsigned);
        changes.forEach(change -> records.put(change.name(), change.encoded()));
        if (keys.bumpRevision() > 0) {
            records.put(SnapshotBuilder.revision(keys.bumpRevision(), 0), new byte[0]);
        }
        return records;
    }

    /// Computes HashKV (`server/storage/mvcc/hash.go`).
    static int hash(Keyspace keys, long atRevision, ModelTransactions transactions) {
        var checksum = new CRC32C();
        checksum.update(utf8("key"));
        records(keys, transactions.uncompacted(keys, atRevision))
                .headMap(SnapshotBuilder.revision(atRevision + 1, 0))
                .forEach((name, value) -> {
                    checksum.update(name);
                    checksum.update(value);
                });
        return (int) checksum.getValue();
    }

    /// Writes a `member` directory whose database includes its whole log, so that no etcd must
    /// replay it.
    static void write(MemberImage member, Path directory) throws IOException {
        write(member, records(member), List.of(lastEntry(member)), directory);
    }

    /// Writes a `member` directory whose log ends in a request that only etcd can replay.
    static void writeWithUnappliedPut(MemberImage member, Path directory) throws IOException {
        LogRecord unapplied = entry(member.term(), member.index() + 1, put(0));
        write(member, records(member), List.of(lastEntry(member), unapplied), directory);
    }

    /// Like [#write], but with the log from its first entry, and with the members' attributes.
    static void writeWithHistory(MemberImage member, MemberHistory history, Path directory)
            throws IOException {
        var log = new ArrayList<LogRecord>();
        for (MemberHistory.Logged logged : history.log()) {
            byte[] request =
                    logged.write().isPresent()
                            ? put(logged.write().getAsInt())
                            : otherRequest(logged.request());
            log.add(entry(logged.term(), logged.index(), request));
        }
        if (history.restored()) {
            // A restore takes a Raft snapshot in term 1.
            log.add(new LogRecord(SNAPSHOT, new Message.Writer().number(1, 1).number(2, 1)));
        }
        write(member, records(member, history.members(), new ModelTransactions()), log, directory);
    }

    private record LogRecord(int type, Message.Writer data) {}

    private static LogRecord lastEntry(MemberImage member) {
        return entry(member.term(), member.index(), new byte[0]);
    }

    private static LogRecord entry(long term, long index, byte[] request) {
        var entry = new Message.Writer().number(2, term).number(3, index);
        return new LogRecord(ENTRY, request.length == 0 ? entry : entry.bytes(4, request));
    }

    /// Returns an InternalRaftRequest of `raft_internal.proto`, with a put and a header.
    private static byte[] put(int write) {
        return new Message.Writer()
                .bytes(4, new Message.Writer().bytes(1, utf8(key(write))).toArray())
                .bytes(100, new Message.Writer().number(1, 1).toArray())
                .toArray();
    }

    /// Returns a request without a header, which a rescue does not replay.
    private static byte[] otherRequest(String description) {
        if (description.isEmpty()) {
            return new byte[0];
        }
        return new Message.Writer().bytes(2, utf8(description)).toArray();
    }

    private static void write(
            MemberImage member, SnapshotBuilder database, List<LogRecord> entries, Path directory)
            throws IOException {
        Files.write(
                Files.createDirectories(directory.resolve("snap")).resolve("db"),
                database.build().withoutTrailer().array());
        var records = new ArrayList<LogRecord>();
        records.add(new LogRecord(CHECKSUM, new Message.Writer()));
        records.add(
                new LogRecord(
                        METADATA,
                        new Message.Writer()
                                .number(1, member.memberId())
                                .number(2, member.clusterId())));
        records.addAll(entries);
        records.add(
                new LogRecord(
                        HARD_STATE,
                        new Message.Writer().number(1, member.term()).number(3, member.index())));

        var log = new ByteArrayOutputStream();
        var checksum = new CRC32C();
        for (var record : records) {
            byte[] data = record.data().toArray();
            checksum.update(data);
            appendFrame(
                    log,
                    new Message.Writer()
                            .number(1, record.type())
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
        return read(snapshot, new ModelTransactions());
    }

    /// @param transactions receives the revisions that are no ordinary writes
    static Keyspace read(Path snapshot, ModelTransactions transactions) throws IOException {
        var writes = new TreeMap<Long, Integer>();
        var others = new TreeMap<Long, List<Change>>();
        long bump = 0;
        try (var file = SnapshotFile.open(snapshot)) {
            for (var entry = file.entries(); entry.next(); ) {
                if (entry.bumpMark()) {
                    bump = entry.main();
                    continue;
                }
                String key = new String(entry.key(), StandardCharsets.UTF_8);
                if (key.startsWith(PREFIX)) {
                    writes.put(entry.main(), Integer.parseInt(key.substring(PREFIX.length())));
                } else {
                    others.computeIfAbsent(entry.main(), _ -> new ArrayList<>())
                            .add(
                                    new Change(
                                            entry.main(),
                                            entry.sub(),
                                            key,
                                            entry.createRevision(),
                                            entry.version(),
                                            entry.tombstone(),
                                            new String(entry.value(), StandardCharsets.UTF_8),
                                            entry.lease()));
                }
            }
            others.forEach((revision, changes) -> writes.put(revision, transactions.idOf(changes)));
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
