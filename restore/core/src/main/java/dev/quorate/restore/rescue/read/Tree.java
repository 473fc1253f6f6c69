package dev.quorate.restore.rescue.read;

import static dev.quorate.backup.snapshot.bolt.PageScanner.HIGHEST;
import static dev.quorate.backup.snapshot.bolt.PageScanner.LOWEST;

import dev.quorate.backup.snapshot.bolt.BucketHeader;
import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.PageScanner;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// The buckets of one commit of a database, as far as their pages have survived.
public final class Tree {

    private static final int SMALL_RECORDS_MAX = 200;

    private final Database database;
    private final boolean referenced;
    private final Map<String, BucketHeader> buckets = new HashMap<>();
    private Map<String, Bytes> meta = Map.of();
    private @Nullable Keys keys;
    private boolean precedesLog;

    /// Receives a record of a bucket other than `key`, and returns whether it is valid.
    public interface RecordVisitor {
        boolean record(Bytes key, Bytes value) throws IOException;
    }

    private Tree(Database database, boolean referenced) {
        this.database = database;
        this.referenced = referenced;
    }

    /// Returns empty unless the page is the root of etcd's buckets and `meta` is readable.
    static Optional<Tree> read(Database database, long root, boolean referenced)
            throws IOException {
        var tree = new Tree(database, referenced);
        if (tree.readBuckets(root)) {
            tree.meta = tree.records(BucketName.META);
        }
        if (tree.buckets.containsKey(BucketName.KEY)
                && tree.index() > 0
                && tree.index() < KeyRecord.REVISION_MAX) {
            return Optional.of(tree);
        }
        return Optional.empty();
    }

    /// Returns whether all pages of a commit are usable. The database of a new member may still
    /// lack buckets.
    static boolean whole(Database database, long root) throws IOException {
        var tree = new Tree(database, true);
        return tree.readBuckets(root)
                && tree.damagedBuckets().stream().noneMatch(tree.buckets::containsKey);
    }

    private boolean readBuckets(long root) throws IOException {
        RecordVisitor bucket =
                (name, header) -> {
                    if (header.length() < 2 * Long.BYTES || buckets.size() == SMALL_RECORDS_MAX) {
                        return false;
                    }
                    buckets.put(
                            name.text(),
                            database.pages().bucket(name.text(), header.offset(), header.length()));
                    return true;
                };
        return walk(new BucketHeader("", root, 0, 0, 0), true, bucket);
    }

    private boolean walk(BucketHeader bucket, boolean root, RecordVisitor visitor)
            throws IOException {
        var bytes = database.bytes();
        var whole = new AtomicBoolean(true);
        PageScanner.Leaves leaves =
                leaf -> {
                    for (int i = 0; whole.get() && i < leaf.count(); i++) {
                        var key = new Bytes(bytes, leaf.keyOffset(i), leaf.keyLength(i));
                        var value = new Bytes(bytes, leaf.valueOffset(i), leaf.valueLength(i));
                        whole.set(leaf.isBucket(i) == root && visitor.record(key, value));
                    }
                    return true;
                };
        database.pages().walk(bucket, LOWEST, HIGHEST, leaves, (_, _) -> whole.set(false));
        return whole.get();
    }

    /// Visits a bucket up to its first damage, and returns whether it has none.
    public boolean forEach(String bucket, RecordVisitor visitor) throws IOException {
        var header = buckets.get(bucket);
        // etcd creates the state buckets at startup, so one is only missing if its name is damaged.
        return header == null
                ? !BucketName.STATE.contains(bucket)
                : walk(
                        header,
                        false,
                        (key, value) -> fits(bucket, key, value) && visitor.record(key, value));
    }

    public boolean readable(List<String> names) throws IOException {
        for (var name : names) {
            if (!forEach(name, (_, _) -> true)) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether a record has the form of this bucket's records. Nothing bounds a bucket's
    /// top page, so only its records show whether it was reused.
    private static boolean fits(String bucket, Bytes key, Bytes value) {
        return switch (bucket) {
            case BucketName.LEASE ->
                    key.length() == Long.BYTES && new Message(value).number(1) == key.number();
            case BucketName.AUTH_USERS, BucketName.AUTH_ROLES ->
                    new Message(value).bytes(1).sameAs(key);
            case BucketName.AUTH ->
                    value.length() == (key.text().equals("authEnabled") ? 1 : Long.BYTES);
            case BucketName.ALARM -> value.length() == 0 && new Message(key).has(2);
            default -> !KeyRecord.isName(key);
        };
    }

    /// Returns the records of a small bucket by key, or none if it is damaged.
    public Map<String, Bytes> records(String bucket) throws IOException {
        var records = new TreeMap<String, Bytes>();
        RecordVisitor add =
                (key, value) -> {
                    records.put(key.text(), value);
                    return records.size() < SMALL_RECORDS_MAX && key.length() < 256;
                };
        return forEach(bucket, add) ? records : Map.of();
    }

    /// Visits the records and holes that overlap a range of revision keys.
    public void walk(byte[] from, byte[] below, KeyRecord.Sink sink, PageScanner.Holes holes)
            throws IOException {
        PageScanner.Leaves leaves =
                leaf -> {
                    var records = KeyRecord.of(database.bytes(), leaf);
                    for (var record : records == null ? List.<KeyRecord>of() : records) {
                        sink.accept(record);
                    }
                    return records != null;
                };
        var header = buckets.get(BucketName.KEY);
        if (header != null) {
            database.pages().walk(header, from, below, leaves, holes);
        }
    }

    public Database database() {
        return database;
    }

    /// Returns whether an alarm or authentication can make etcd refuse a valid put.
    public boolean mayRefuse() throws IOException {
        var enabled = records(BucketName.AUTH).getOrDefault("authEnabled", Bytes.EMPTY);
        return enabled.text().equals("\1") || !forEach(BucketName.ALARM, (_, _) -> false);
    }

    /// Returns whether a valid meta page refers to this tree.
    public boolean referenced() {
        return referenced;
    }

    /// Returns the records of the `meta` bucket.
    public Map<String, Bytes> meta() {
        return meta;
    }

    /// Returns the index of the last log entry that this commit includes.
    public long index() {
        return precedesLog ? 1 : number("consistent_index");
    }

    /// Returns the term of that entry, or 0 before etcd 3.5.
    public long term() {
        return precedesLog ? 1 : number("term");
    }

    /// Places this commit at the first entry of a restored log, which only adds a member.
    void precedeLog() {
        precedesLog = true;
    }

    /// Returns the revision up to which history may be missing, or 0.
    public long compacted() {
        return Math.max(number("scheduledCompactRev"), finished());
    }

    /// Returns the revision up to which all superseded records have been removed, or 0.
    public long finished() {
        return number("finishedCompactRev");
    }

    private long number(String name) {
        return Math.clamp(meta.getOrDefault(name, Bytes.EMPTY).number(), 0, KeyRecord.REVISION_MAX);
    }

    /// Returns the names of the buckets with damaged pages.
    List<String> damagedBuckets() throws IOException {
        var damaged = new ArrayList<String>();
        for (var name : BucketName.ALL) {
            if (name.equals(BucketName.KEY) ? keys().holes > 0 : !readable(List.of(name))) {
                damaged.add(name);
            }
        }
        return damaged;
    }

    /// Reads the whole `key` bucket, once.
    public Keys keys() throws IOException {
        if (keys == null) {
            keys = new Keys(Math.max(1, compacted()));
            walk(LOWEST, HIGHEST, keys::record, keys::hole);
        }
        return keys;
    }

    /// A summary of the `key` bucket.
    public static final class Keys {

        private final long compacted;
        private @Nullable KeyRecord last;
        private long holes;
        private boolean afterHole;
        private boolean contiguous = true;

        private Keys(long compacted) {
            this.compacted = compacted;
        }

        private void record(KeyRecord record) {
            if (!afterHole && record.main() > compacted) {
                contiguous &=
                        (last != null && record.main() == last.main())
                                ? record.sub() == last.sub() + 1
                                : record.main() == revision() + 1 && record.sub() == 0;
            }
            last = record;
            afterHole = false;
        }

        void hole(byte[] from, byte[] below) {
            holes++;
            afterHole = true;
        }

        /// Returns the store's revision, or a lower one if [#endsInHole].
        public long revision() {
            return Math.max(compacted, last == null ? 0 : last.main());
        }

        public Optional<KeyRecord> last() {
            return Optional.ofNullable(last);
        }

        public long holes() {
            return holes;
        }

        public boolean endsInHole() {
            return afterHole;
        }

        /// Returns whether only holes interrupt the revisions above the compaction. Otherwise a
        /// well-formed page is not the one that this commit wrote.
        public boolean contiguous() {
            return contiguous;
        }
    }
}
