package dev.quorate.tests.local.rescue;

import static dev.quorate.tests.local.rescue.DatabasePages.BRANCH;
import static dev.quorate.tests.local.rescue.DatabasePages.LEAF;
import static dev.quorate.tests.local.rescue.DatabasePages.SIZE;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/// The kinds of damage to a data directory that public reports of etcd failures describe.
public enum Damage {
    /// The last commit's meta page reached the disk, but half of its other pages hold older
    /// content.
    DB_LOST_WRITE,
    /// Eight leaves of the key bucket, of any age, are zeroed.
    DB_ZERO_PAGES,
    /// The key bucket's top page and two other branch pages hold garbage. All leaves are intact.
    DB_BRANCH,
    /// Both meta pages are zeroed.
    DB_META,
    /// The first four pages are those of a new database. The old pages follow, unreferenced.
    DB_RESET,
    /// The file ends after 60% to 90% of its used pages.
    DB_TRUNCATED,
    /// The database is deleted.
    DB_MISSING,
    /// The database is valid, but older than the last raft snapshot.
    DB_ROLLBACK,
    /// One bit is flipped in a value on each of eight leaves. etcd does not notice.
    DB_BITFLIP,
    /// The newest log file ends in the middle of one of its last five entries.
    WAL_TORN,
    /// The log has 512 bytes of garbage halfway between the last raft snapshot and the end.
    WAL_CRC,
    /// Every `.snap` file is empty, as after a full disk.
    SNAP_EMPTY;

    /// Damages a data directory in place. The same files and seed give the same damage.
    ///
    /// @return false if earlier damage left nothing that this kind applies to
    public boolean apply(Path directory, Random random) throws IOException {
        var files = new MemberFiles(directory);
        var db = files.database();
        var pages = new DatabasePages(db);
        var leaves = pages.keyPages(LEAF);
        return switch (this) {
            case DB_LOST_WRITE -> loseWrite(db, pages, random);
            case DB_ZERO_PAGES ->
                    each(sample(leaves, 8, random), page -> patch(db, page * SIZE, new byte[SIZE]));
            case DB_BRANCH -> {
                var branches = pages.keyPages(BRANCH);
                var lost = sample(branches.stream().skip(1).toList(), 2, random);
                branches.stream().limit(1).forEach(lost::add);
                yield each(lost, page -> patch(db, page * SIZE, garbage(SIZE, random)));
            }
            case DB_META -> pages.hasMetaPages() && patch(db, 0, new byte[2 * SIZE]);
            case DB_RESET -> pages.hasMetaPages() && patch(db, 0, emptyDatabase());
            case DB_TRUNCATED ->
                    !leaves.isEmpty()
                            && truncate(
                                    db,
                                    (long) (Collections.max(leaves) * random.nextDouble(0.6, 0.9))
                                            * SIZE);
            case DB_MISSING -> Files.deleteIfExists(db);
            case DB_ROLLBACK -> {
                Files.copy(
                        directory.resolve("earlier.db"), db, StandardCopyOption.REPLACE_EXISTING);
                yield true;
            }
            case DB_BITFLIP -> {
                var spots =
                        leaves.stream()
                                .map(leaf -> pages.element(leaf, 0))
                                .filter(first -> first.valueLength() > 200)
                                .map(first -> first.value() + first.valueLength() - 20)
                                .toList();
                yield each(
                        sample(spots, 8, random),
                        at ->
                                patch(
                                        db,
                                        at,
                                        new byte[] {
                                            (byte)
                                                    (pages.bytes(at, 1)[0]
                                                            ^ (1 << random.nextInt(8)))
                                        }));
            }
            case WAL_TORN -> {
                var entries = files.newestEntries();
                yield entries.size() >= 8
                        && truncate(
                                files.logs().getLast(),
                                entries.reversed().get(random.nextInt(5)).middle());
            }
            case WAL_CRC -> {
                var entries = files.newestEntries();
                var count = entries.size();
                yield count >= 8
                        && patch(
                                files.logs().getLast(),
                                entries.get(random.nextInt(count * 2 / 5, count * 3 / 5)).middle(),
                                garbage(512, random));
            }
            case SNAP_EMPTY -> each(files.raftSnapshots(), file -> truncate(file, 0));
        };
    }

    private static boolean loseWrite(Path db, DatabasePages pages, Random random)
            throws IOException {
        var last = pages.tree(true).keySet();
        var previous = pages.tree(false).keySet();
        var written = last.stream().filter(page -> !previous.contains(page)).toList();
        var stale =
                pages.treePages().stream()
                        .filter(page -> !last.contains(page) && !previous.contains(page))
                        .toList();
        return each(
                sample(written, (written.size() + 1) / 2, random),
                page -> {
                    var content = new byte[SIZE];
                    if (!stale.isEmpty()) {
                        // The earlier content of a page carries the right page number.
                        content = pages.bytes(stale.get(random.nextInt(stale.size())) * SIZE, SIZE);
                        ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).putLong(page);
                    }
                    patch(db, page * SIZE, content);
                });
    }

    /// Returns the two meta pages, the freelist and the empty leaf that bbolt's `init` writes.
    private static byte[] emptyDatabase() {
        var file = ByteBuffer.allocate(4 * SIZE).order(ByteOrder.LITTLE_ENDIAN);
        for (var page = 0; page < 2; page++) {
            file.position(page * SIZE).putLong(page).putLong(4);
            file.putInt(DatabasePages.MAGIC).putInt(2).putInt(SIZE).putInt(0);
            file.putLong(3).putLong(0).putLong(2).putLong(4).putLong(page);
            var fnv = 0xCBF29CE484222325L;
            for (var at = page * SIZE + 16; at < file.position(); at++) {
                fnv = (fnv ^ Byte.toUnsignedInt(file.get(at))) * 0x100000001B3L;
            }
            file.putLong(fnv);
        }
        file.position(2 * SIZE).putLong(2).putLong(0x10);
        return file.position(3 * SIZE).putLong(3).putLong(LEAF).array();
    }

    private interface Change<T> {
        void apply(T target) throws IOException;
    }

    private static <T> boolean each(List<T> targets, Change<T> change) throws IOException {
        for (var target : targets) {
            change.apply(target);
        }
        return !targets.isEmpty();
    }

    static <T> List<T> sample(List<T> all, int count, Random random) {
        var shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, Math.min(count, all.size()));
    }

    private static byte[] garbage(int length, Random random) {
        var bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static boolean patch(Path file, int offset, byte[] bytes) throws IOException {
        try (var open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(offset);
            open.write(bytes);
        }
        return true;
    }

    private static boolean truncate(Path file, long length) throws IOException {
        try (var open = new RandomAccessFile(file.toFile(), "rw")) {
            open.setLength(length);
        }
        return true;
    }
}
