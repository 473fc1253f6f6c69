package dev.quorate.restore.rescue.read;

import static dev.quorate.backup.snapshot.SnapshotBuilder.bigEndian;
import static dev.quorate.backup.snapshot.SnapshotBuilder.utf8;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotBytes;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;

/// Writes the data directory of a stopped member. The log and the database change separately, so
/// that a test can make them disagree.
public final class TestMember {

    /// The member that [SnapshotBuilder] lists.
    public static final long ID = 0x8e9e05c52164694dL;

    private static final long TERM = 2;

    private final SnapshotBuilder database = SnapshotBuilder.empty().leafRecordsMax(4);
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private final Path directory;
    private int checksum;
    private long revision = 1;

    private long index;

    public TestMember(Path directory) throws IOException {
        this(directory, 1);
    }

    /// Earlier entries are purged, so the log alone cannot rebuild the database.
    public TestMember(Path directory, long clusterId) throws IOException {
        this(directory, clusterId, 100);
    }

    public TestMember(Path directory, long clusterId, long firstIndex) throws IOException {
        this.index = firstIndex;
        this.directory = directory;
        Files.createDirectories(directory.resolve("member/snap"));
        Files.createDirectories(directory.resolve("member/wal"));
        append(WalFile.CHECKSUM, new Message.Writer());
        append(WalFile.METADATA, new Message.Writer().number(1, ID).number(2, clusterId));
        // A new leader appends an empty entry.
        append(WalFile.ENTRY, new Message.Writer().number(2, TERM).number(3, index));
        markApplied();
    }

    public SnapshotBuilder database() {
        return database;
    }

    /// Logs and applies puts of new keys.
    public void putKeys(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            var key = "key/" + index;
            logPut(key);
            store(key);
        }
    }

    /// Adds keys that are older than the log.
    public void storeKeys(int count) {
        for (int i = 0; i < count; i++) {
            store("old/" + revision);
        }
    }

    /// Adds a key to the database at the next revision.
    public void store(String key) {
        revision++;
        database.put(revision, 0, key, revision, 1, "value");
        markApplied();
    }

    /// Empties the `key` bucket, so that the next keys reuse revisions.
    public void loseKeys() {
        database.without("key");
        revision = 1;
    }

    /// Makes the database state that it includes the whole log.
    public void markApplied() {
        database.record("meta", "consistent_index", bigEndian(index));
    }

    public void raiseCorruptAlarm(long memberId) {
        var alarm = new Message.Writer().number(1, memberId).number(2, 2);
        database.record("alarm", alarm.toArray(), new byte[0], 0);
    }

    public void logPut(String key) throws IOException {
        logRequest(new Message.Writer().bytes(4, put(key)));
    }

    /// Logs a put that requires the key to be absent. The log does not show whether it succeeded.
    public void logCreate(String key) throws IOException {
        var absent = new Message.Writer().number(2, 2).bytes(3, utf8(key));
        var success = new Message.Writer().bytes(2, put(key));
        var transaction =
                new Message.Writer().bytes(1, absent.toArray()).bytes(2, success.toArray());
        logRequest(new Message.Writer().bytes(6, transaction.toArray()));
    }

    /// Logs a Raft snapshot at the last entry, without writing its `.snap` file.
    public void logSnapshot() throws IOException {
        append(WalFile.SNAPSHOT, new Message.Writer().number(1, index).number(2, TERM));
    }

    /// Logs the empty entry with which a log begins.
    public void logElection() throws IOException {
        index++;
        append(WalFile.ENTRY, new Message.Writer().number(2, TERM).number(3, index));
    }

    /// Leaves a gap in the log.
    public void skipEntry() {
        index++;
    }

    public void write() throws IOException {
        write(_ -> {});
    }

    /// Writes the files, after damaging the database.
    public void write(Consumer<SnapshotBytes> damage) throws IOException {
        var bytes = database.build().withoutTrailer();
        damage.accept(bytes);
        Files.write(databaseFile(), bytes.array());
        append(WalFile.HARD_STATE, new Message.Writer().number(1, TERM).number(3, index));
        // etcd preallocates its log files.
        Files.write(logFile(), Arrays.copyOf(log.toByteArray(), log.size() + 64));
    }

    /// Cuts the written log off within its last record.
    public void tearLog() throws IOException {
        Files.write(logFile(), Arrays.copyOf(log.toByteArray(), log.size() - 9));
    }

    public Path databaseFile() {
        return directory.resolve("member/snap/db");
    }

    public Path logFile() {
        return directory.resolve("member/wal/1-64.wal");
    }

    public StoppedMember open() throws IOException {
        return StoppedMember.open(directory);
    }

    private static byte[] put(String key) {
        return new Message.Writer().bytes(1, utf8(key)).bytes(2, utf8("value")).toArray();
    }

    private void logRequest(Message.Writer request) throws IOException {
        index++;
        var header = new Message.Writer().number(1, index).toArray();
        var data = request.bytes(100, header).toArray();
        append(WalFile.ENTRY, new Message.Writer().number(2, TERM).number(3, index).bytes(4, data));
    }

    private void append(int type, Message.Writer fields) throws IOException {
        checksum = WalFile.write(log, type, checksum, fields, Bytes.EMPTY);
    }
}
