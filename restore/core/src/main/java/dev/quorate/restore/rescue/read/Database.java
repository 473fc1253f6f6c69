package dev.quorate.restore.rescue.read;

import dev.quorate.backup.snapshot.bolt.BucketName;
import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.bolt.PageScanner;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// A database file in any condition: its trees, and the leaves that no tree may refer to.
public final class Database {

    /// Checking a tree reads the whole file, and old roots rarely have their pages anyway.
    private static final int UNREFERENCED_TREES_MAX = 6;

    private static final int ROOTS_MAX = 1000;

    private final FileBytes bytes;
    private final PageScanner pages;
    private long highestRevision = -1;

    Database(FileBytes bytes) {
        this.bytes = bytes;
        this.pages = new PageScanner(bytes);
    }

    public static Database open(Path file, Arena arena) throws IOException {
        return new Database(map(file, arena));
    }

    static FileBytes map(Path file, Arena arena) throws IOException {
        try (var channel = FileChannel.open(file)) {
            return new FileBytes(
                    channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena));
        }
    }

    FileBytes bytes() {
        return bytes;
    }

    /// Returns the size of the file in bytes.
    public long size() {
        return bytes.length();
    }

    public PageScanner pages() {
        return pages;
    }

    /// Returns the tree that etcd would use.
    public Optional<Tree> current() throws IOException {
        var metas = pages.metas();
        return metas.isEmpty()
                ? Optional.empty()
                : Tree.read(this, metas.getFirst().rootPage(), true);
    }

    /// Returns the trees of both meta pages, newest first, and then those of the newest roots that
    /// earlier commits have left behind.
    ///
    /// @param lastIndex the end of the log. A root beyond it may be from before a restore.
    List<Tree> trees(long lastIndex) throws IOException {
        var trees = new ArrayList<Tree>();
        var roots = pages.metas().stream().map(meta -> meta.rootPage()).toList();
        for (long root : roots) {
            Tree.read(this, root, true).ifPresent(trees::add);
        }
        var first = BucketName.ALARM.getBytes(StandardCharsets.US_ASCII);
        var newest =
                Comparator.comparing((Tree tree) -> tree.index() > lastIndex)
                        .thenComparing(Tree::index, Comparator.reverseOrder());
        var unreferenced = new ArrayList<Tree>();
        for (long page = 0, tried = 0; page < pages.pages() && tried < ROOTS_MAX; page++) {
            if (pages.beginsWith(page, first) && !roots.contains(page)) {
                tried++;
                Tree.read(this, page, false).ifPresent(unreferenced::add);
                unreferenced.sort(newest);
                if (unreferenced.size() > UNREFERENCED_TREES_MAX) {
                    unreferenced.removeLast();
                }
            }
        }
        trees.addAll(unreferenced);
        return trees;
    }

    /// Returns the records of a page if it is a leaf of the `key` bucket of any commit.
    ///
    /// @param after skips a leaf that has no later revision
    public List<KeyRecord> leaf(long page, long after) {
        return pages.leaf(page)
                .filter(leaf -> leaf.count() > 0)
                .filter(leaf -> {
                    int last = leaf.count() - 1;
                    return new Bytes(bytes, leaf.keyOffset(last), leaf.keyLength(last)).number()
                            > after;
                })
                .map(leaf -> KeyRecord.of(bytes, leaf))
                .orElse(List.of());
    }

    /// Returns the highest revision on any page, or 0.
    public long highestRevision() {
        if (highestRevision < 0) {
            highestRevision = 0;
            for (long page = pages.pages() - 1; page >= 0; page--) {
                var records = leaf(page, highestRevision);
                highestRevision = records.isEmpty() ? highestRevision : records.getLast().main();
            }
        }
        return highestRevision;
    }
}
