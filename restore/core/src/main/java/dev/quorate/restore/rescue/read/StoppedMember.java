package dev.quorate.restore.rescue.read;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.foreign.DamagedFile;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.rescue.read.Damage.Kind;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Stream;

/// The files of one stopped member, mapped read-only, and the damage in them.
public final class StoppedMember implements Closeable {

    private static final int LOG_FILES_MAX = 1000;
    private static final int OTHER_FILES_MAX = 5;

    /// The remedy for data that is in use, if the service that runs etcd is unknown.
    public static final Remedy STOP =
            Remedy.shell("systemctl stop etcd")
                    .comment("with kubeadm: systemctl stop kubelet; pkill -x etcd");

    private final Path path;
    private final Arena arena = Arena.ofConfined();
    private final RaftLog log = new RaftLog(arena);
    private final SequencedMap<String, Database> databases = new LinkedHashMap<>();
    private final List<Tree> trees = new ArrayList<>();
    private final List<Damage> damage = new ArrayList<>();
    private final Map<Path, FileTime> modified = new HashMap<>();
    private Optional<String> snapVersion = Optional.empty();
    private boolean declaredCorrupt;
    private boolean readableSnapshot;
    private Optional<Problem> brokenLog = Optional.empty();

    private StoppedMember(Path path) {
        this.path = path;
    }

    /// Returns the data directory that a path is, or whose `member/snap/db` it is.
    public static Optional<Path> containing(Path path) throws IOException {
        var file = path.toAbsolutePath().normalize();
        var directory =
                file.endsWith("snap/db") && Files.isDirectory(file.resolveSibling("../wal"))
                        ? file.resolveSibling("..").normalize()
                        : path;
        return hasData(directory) ? Optional.of(directory) : Optional.empty();
    }

    /// Returns whether a directory has a database or a log file.
    public static boolean hasData(Path path) throws IOException {
        return !logs(path).isEmpty() || Files.isRegularFile(member(path).resolve("snap/db"));
    }

    private static List<Path> logs(Path path) throws IOException {
        var wal = member(path).resolve("wal");
        return list(
                Files.isDirectory(wal) ? wal : path,
                "\\p{XDigit}+-\\p{XDigit}+\\.wal",
                LOG_FILES_MAX);
    }

    /// Sorts by the last term, and then by the last index.
    public static List<StoppedMember> mostRecentFirst(Collection<StoppedMember> directories) {
        return directories.stream()
                .sorted(Comparator.comparing(StoppedMember::log, RaftLog.ORDER.reversed()))
                .toList();
    }

    private static Path member(Path path) {
        return Files.isDirectory(path.resolve("member")) ? path.resolve("member") : path;
    }

    /// Reads the log and diagnoses the files.
    ///
    /// @param path etcd's `--data-dir`, its `member` directory, or a separate `--wal-dir`
    /// @throws OperatorException [Failure#BAD_INPUT] if the path has no etcd data, or etcd is using
    ///   it
    public static StoppedMember open(Path path) throws IOException {
        var directory = new StoppedMember(path);
        try {
            directory.read();
            return directory;
        } catch (Throwable failed) {
            directory.close();
            throw failed;
        }
    }

    /// Opens a directory whose database is the file that a cluster was restored from. Its index and
    /// term belong to the log of the earlier cluster, so the whole new log follows it.
    public static StoppedMember openRestored(Path path) throws IOException {
        var directory = open(path);
        directory.trees.retainAll(directory.trees.stream().limit(1).toList());
        directory.trees.forEach(Tree::precedeLog);
        return directory;
    }

    /// Opens a database or snapshot file, which has no log.
    public static StoppedMember open(DamagedFile file) throws IOException {
        var member = new StoppedMember(file.file());
        try {
            member.read(file);
            return member;
        } catch (Throwable failed) {
            member.close();
            throw failed;
        }
    }

    private void read(DamagedFile file) throws IOException {
        var database = new Database(track(file.database()));
        databases.put("db", database);
        trees.addAll(database.trees(log.lastIndex()));
        diagnose(database);
        file.failedCheck()
                .ifPresent(check ->
                        found(
                                Kind.FILE_CHECKSUM,
                                "The file fails its own check, so any key or value may be altered: %s."
                                        .formatted(check)));
        // Without a log, it is unknown which member a CORRUPT alarm is about.
        declaredCorrupt =
                file.failedCheck().isPresent()
                        || damage.stream().anyMatch(found -> found.kind() == Kind.CORRUPT_ALARM);
    }

    private void read() throws IOException {
        if (Files.isDirectory(path)) {
            // Without access, the directory would seem to be empty.
            var provider = path.getFileSystem().provider();
            provider.checkAccess(path, AccessMode.READ, AccessMode.EXECUTE);
            provider.checkAccess(member(path), AccessMode.READ, AccessMode.EXECUTE);
        }
        var snap = member(path).resolve("snap");
        var wal = member(path).resolve("wal");
        var files = list(snap, "db", 1);
        if (!hasData(path)) {
            throw ErrorCode.USAGE.error(
                    "%s is not an etcd data directory: %s"
                            .formatted(
                                    path,
                                    Files.exists(path)
                                            ? "it has neither member/snap/db nor member/wal/*.wal"
                                            : "it does not exist"),
                    Remedy.check(
                            "pass the directory that etcd's --data-dir names, such as"
                                    + " /var/lib/etcd"));
        }
        readLog(logs(path));
        var snapshots = list(snap, ".*\\.snap", OTHER_FILES_MAX);
        for (var file : snapshots.reversed()) {
            readableSnapshot = readableSnapshot || snapshotData(file).length() > 0;
            snapVersion = snapVersion.isPresent() ? snapVersion : version(snapshotData(file));
        }
        // A database from the leader, or the copy of an unfinished defragmentation, may be whole.
        var copies = list(snap, ".*\\.snap\\.db|db\\.tmp.*", OTHER_FILES_MAX);
        for (var file : Stream.concat(files.stream(), copies.stream()).toList()) {
            var database = new Database(track(file));
            databases.put(String.valueOf(file.getFileName()), database);
            trees.addAll(database.trees(log.lastIndex()));
        }
        if (!files.isEmpty()) {
            diagnose(databases.firstEntry().getValue());
        } else if (Files.isDirectory(wal)) {
            found(Kind.DATABASE_MISSING, "The database member/snap/db is missing.");
        }
        if (snapshots.isEmpty()
                ? log.snapshot() > 0 && Files.isDirectory(snap) && needsSnapFiles()
                : snapshotData(snapshots.getLast()).length() == 0) {
            found(
                    Kind.RAFT_SNAPSHOT,
                    "The newest Raft snapshot, member/snap/*.snap, is missing or unreadable. These"
                            + " files hold no keys.");
        }
    }

    /// Returns the last regular files with matching names. Opening a pipe would block.
    private static List<Path> list(Path directory, String names, int countMax) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (var all = Files.list(directory)) {
            return all.filter(file -> String.valueOf(file.getFileName()).matches(names))
                    .filter(Files::isRegularFile)
                    .sorted(Comparator.reverseOrder())
                    .limit(countMax)
                    .toList()
                    .reversed();
        }
    }

    private FileBytes track(Path file) throws IOException {
        modified.put(file, Files.getLastModifiedTime(file));
        return Database.map(file, arena);
    }

    private void readLog(List<Path> files) throws IOException {
        for (var file : files) {
            // etcd locks the log files that it needs (`fileutil/lock_linux.go`).
            try (var channel = FileChannel.open(file)) {
                if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
                    throw inUse("a running etcd has locked " + file);
                }
            }
        }
        for (var file : files) {
            FileBytes bytes = track(file);
            var reading = log.read(bytes);
            var name = file.getFileName();
            boolean newest = file.equals(files.getLast());
            long at = reading.damagedAt() >= 0 ? reading.damagedAt() : reading.end();
            boolean invalid = reading.damagedAt() >= 0 || reading.torn();
            // etcd syncs the first records of a file before it gives the file its name.
            if (invalid
                    && brokenLog.isEmpty()
                    && !(newest && at > 0 && WalFile.tornAt(bytes, at))) {
                brokenLog =
                        Optional.of(
                                new Problem(
                                        "member/wal/%s is damaged at byte %d".formatted(name, at)));
            }
            if (reading.damagedAt() >= 0 || (reading.torn() && !newest)) {

                found(
                        Kind.LOG_DAMAGED,
                        "The log file %s is damaged at byte %d.".formatted(name, at));
            }
            if (newest && !log.complete()) {
                var end =
                        reading.torn()
                                ? "ends in an incomplete record"
                                : "was cut off at some time, and ends";
                found(
                        Kind.LOG_TORN,
                        "The newest log file %s %s at byte %d."
                                .formatted(name, end, reading.end()));
            }
        }
        if (files.isEmpty()) {
            found(
                    Kind.LOG_MISSING,
                    "The log member/wal/*.wal is missing, so the last writes are lost. If etcd has"
                            + " a --wal-dir, pass that directory too.");
        }
    }

    /// Returns the JSON in a `.snap` file (`snap/snappb`), or nothing if the file is damaged.
    private Bytes snapshotData(Path file) throws IOException {
        var bytes = Database.map(file, arena);
        var outer = new Message(new Bytes(bytes, 0, bytes.length()));
        return WalFile.checksum(0, outer.bytes(2)) == (int) outer.number(1)
                ? outer.bytes(2)
                : Bytes.EMPTY;
    }

    private void diagnose(Database database) throws IOException {
        var metas = database.pages().metas();
        long length = database.size();
        if (length == 0) {
            found(Kind.DATABASE_EMPTY, "The database member/snap/db has 0 bytes.");
            return;
        }
        if (metas.size() < 2) {
            found(
                    Kind.DATABASE_META,
                    (metas.isEmpty()
                                    ? "Both meta pages of the database are"
                                    : "One meta page of the database is")
                            + " invalid. Meta pages point to the data, and hold no keys.");
        }
        if (metas.isEmpty()) {
            return;
        }
        if (length < metas.getFirst().usedBytes()) {
            found(
                    Kind.DATABASE_TRUNCATED,
                    "The database is truncated: it has %s of %s."
                            .formatted(Text.size(length), Text.size(metas.getFirst().usedBytes())));
        } else if (database.current().isPresent()) {
            diagnose(trees.getFirst());
        } else if (metas.getFirst().highWaterMark() > 8) {
            found(
                    Kind.DATABASE_PAGES,
                    "The root page of the database's last commit is damaged, or was not written.");
        } else if (log.snapshot() > 0 || database.highestRevision() > 0) {
            found(Kind.DATABASE_EMPTY, "The database was replaced by a new, empty database.");
        }
    }

    private void diagnose(Tree tree) throws IOException {
        var buckets = tree.damagedBuckets();
        if (!buckets.isEmpty()) {
            found(
                    Kind.DATABASE_PAGES,
                    "The database has damaged or stale pages in %s %s."
                            .formatted(
                                    buckets.size() == 1 ? "the bucket" : "the buckets",
                                    String.join(", ", buckets)));
        } else if (!tree.keys().contiguous()) {
            found(Kind.DATABASE_PAGES, "The database lacks revisions that were never compacted.");
        }
        if (tree.index() < log.snapshot()) {
            found(
                    Kind.DATABASE_OUTDATED,
                    "The database is older than etcd expects: it ends at log entry %d, and the newest Raft snapshot is at entry %d."
                            .formatted(tree.index(), log.snapshot()));
        }
        var corrupt = new ArrayList<Long>();
        tree.records(BucketName.ALARM).keySet().stream()
                .map(alarm -> new Message(Bytes.of(alarm.getBytes(StandardCharsets.ISO_8859_1))))
                .filter(alarm -> alarm.number(2) == 2)
                .forEach(alarm -> corrupt.add(alarm.number(1)));
        declaredCorrupt = corrupt.contains(log.memberId());
        if (!corrupt.isEmpty()) {
            found(
                    Kind.CORRUPT_ALARM,
                    "The database has a CORRUPT alarm: etcd found that the data of %s differs from the others."
                            .formatted(declaredCorrupt ? "this member" : "a member"));
        }
    }

    private void found(Kind kind, String description) {
        damage.add(new Damage(path.toString(), kind, description));
    }

    private OperatorException inUse(String cause) {
        return ErrorCode.USAGE.error("%s is in use: %s".formatted(path, cause), STOP);
    }

    /// Refuses a result if etcd was started in the meantime, as a service manager would do.
    public void requireUnchanged() throws IOException {
        for (var file : modified.keySet()) {
            if (Files.notExists(file)
                    || !Files.getLastModifiedTime(file).equals(modified.get(file))) {
                throw inUse(file + " changed while it was being read");
            }
        }
    }

    /// Returns whether the two directories cannot be from one cluster. Clusters that were created
    /// with the same cluster token and addresses have the same ID.
    public boolean foreignTo(StoppedMember other) throws IOException {
        if (log.clusterId() != 0 && other.log.clusterId() != 0) {
            return log.clusterId() != other.log.clusterId() || log.conflictsWith(other.log);
        }
        return !members().isEmpty()
                && !other.members().isEmpty()
                && Collections.disjoint(members().keySet(), other.members().keySet());
    }

    /// Returns the JSON of the cluster's members by hexadecimal ID, or none if they are unknown.
    public Map<String, Bytes> members() throws IOException {
        return trees.isEmpty() ? Map.of() : trees.getFirst().records(BucketName.MEMBERS);
    }

    /// Returns the minor version of the data, such as `3.6`.
    public Optional<String> version() throws IOException {
        for (var tree : trees) {
            var storage = tree.meta().getOrDefault("storageVersion", Bytes.EMPTY);
            var cluster =
                    tree.records(BucketName.CLUSTER).getOrDefault("clusterVersion", Bytes.EMPTY);
            var found = version(storage).or(() -> version(cluster));
            if (found.isPresent()) {
                return found;
            }
        }
        return log.entries(0, Long.MAX_VALUE)
                .filter(entry -> entry.request().kind() == RaftRequest.Kind.NOT_REPLAYED)
                .flatMap(entry -> version(entry.data()).stream())
                .reduce((_, later) -> later)
                .or(() -> snapVersion);
    }

    private static Optional<String> version(Bytes text) {
        return EtcdVersion.lineIn(text.text());
    }

    public Path path() {
        return path;
    }

    /// Returns the absolute path that etcd's `--data-dir` would name.
    public Path dataDir() {
        var member = member(path).toAbsolutePath().normalize();
        return member.endsWith("member") ? member.resolve("..").normalize() : member;
    }

    /// Returns whether etcd has raised a CORRUPT alarm for this member, or a file fails its
    /// checksum.
    public boolean declaredCorrupt() {
        return declaredCorrupt;
    }

    /// Returns whether this is a separate `--wal-dir`.
    public boolean onlyLog() {
        return databases.isEmpty() && !Files.isDirectory(member(path).resolve("wal"));
    }

    /// Returns whether this is a single file instead of a directory.
    public boolean onlyFile() {
        return Files.isRegularFile(path);
    }

    public RaftLog log() {
        return log;
    }

    public List<Database> databases() {
        return List.copyOf(databases.values());
    }

    /// Returns a database by its name in `member/snap`.
    Optional<Database> database(String name) {
        return Optional.ofNullable(databases.get(name));
    }

    /// Describes the first damage in the log that is not a torn write in the newest file.
    Optional<Problem> brokenLog() {
        return brokenLog;
    }

    /// Returns whether the data is known to be of a version that reads `.snap` files.
    private boolean needsSnapFiles() throws IOException {
        return version().map(EtcdVersion::ofLine).filter(EtcdVersion::readsSnapFiles).isPresent();
    }

    /// Returns whether this version of etcd reads `.snap` files, and none is readable.
    boolean lacksRaftSnapshots() throws IOException {
        return !readableSnapshot && needsSnapFiles();
    }

    /// Returns the trees of all database files. That of `member/snap/db`'s last commit is first.
    public List<Tree> trees() {
        return trees;
    }

    public List<Damage> damage() {
        return damage;
    }

    @Override
    public void close() {
        arena.close();
    }
}
