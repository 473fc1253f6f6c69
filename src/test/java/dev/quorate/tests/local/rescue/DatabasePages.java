package dev.quorate.tests.local.rescue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// Reads the pages of a bbolt file that may be damaged, independently of Quorate's readers.
final class DatabasePages {
    static final int SIZE = 4096;
    static final int MAGIC = 0xED0CDAED;
    static final int BRANCH = 1;
    static final int LEAF = 2;

    private static final int REVISION_BYTES = 17;

    private final ByteBuffer data;

    /// A missing file has no pages.
    DatabasePages(Path file) throws IOException {
        if (Files.exists(file)) {
            try (var channel = FileChannel.open(file)) {
                data =
                        channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size())
                                .order(ByteOrder.LITTLE_ENDIAN);
            }
        } else {
            data = ByteBuffer.allocate(0);
        }
    }

    boolean hasMetaPages() {
        return count() >= 2 && data.getInt(16) == MAGIC && data.getInt(24) == SIZE;
    }

    /// Returns the pages of the last commit's tree, or of the one before, with their bucket names.
    Map<Integer, String> tree(boolean last) {
        var pages = new LinkedHashMap<Integer, String>();
        if (hasMetaPages()) {
            var firstIsLast = data.getLong(64) > data.getLong(SIZE + 64);
            walk(data.getLong((firstIsLast == last ? 0 : SIZE) + 32), "", pages);
        }
        return pages;
    }

    /// Returns the reachable branch or leaf pages of the key bucket, the top page first.
    List<Integer> keyPages(int kind) {
        return tree(true).entrySet().stream()
                .filter(page -> page.getValue().equals("key"))
                .map(Map.Entry::getKey)
                .filter(page -> kind(page) == kind)
                .toList();
    }

    /// Returns all branch and leaf pages, reachable or not.
    List<Integer> treePages() {
        return IntStream.range(0, count()).filter(page -> kind(page) != 0).boxed().toList();
    }

    /// Returns the revisions of the records on all leaves that are in the file completely.
    Set<Long> survivingRevisions() {
        var revisions = new HashSet<Long>();
        for (int page : treePages()) {
            for (var i = 0; kind(page) == LEAF && i < elements(page); i++) {
                var element = element(page, i);
                if (element.keyLength() == REVISION_BYTES) {
                    revisions.add(Long.reverseBytes(data.getLong(element.key())));
                }
            }
        }
        return revisions;
    }

    /// The position of a key and its value in the file.
    record Element(int key, int keyLength, int valueLength) {
        int value() {
            return key + keyLength;
        }
    }

    Element element(int leaf, int index) {
        var at = leaf * SIZE + 16 + 16 * index;
        return new Element(at + data.getInt(at + 4), data.getInt(at + 8), data.getInt(at + 12));
    }

    byte[] bytes(int offset, int length) {
        var bytes = new byte[length];
        data.get(offset, bytes);
        return bytes;
    }

    private void walk(long number, String bucket, Map<Integer, String> pages) {
        var page = (int) number;
        if (number < 0
                || number >= count()
                || kind(page) == 0
                || pages.putIfAbsent(page, bucket) != null) {
            return;
        }
        for (var i = 0; i < elements(page); i++) {
            if (kind(page) == BRANCH) {
                walk(data.getLong(page * SIZE + 16 + 16 * i + 8), bucket, pages);
            } else if (bucket.isEmpty() && data.getInt(page * SIZE + 16 + 16 * i) == 1) {
                var element = element(page, i);
                walk(
                        data.getLong(element.value()),
                        new String(
                                bytes(element.key(), element.keyLength()), StandardCharsets.UTF_8),
                        pages);
            }
        }
    }

    /// Returns 0 unless the page is a branch or leaf that has its own number and is not cut off.
    private int kind(int page) {
        var kind = data.getShort(page * SIZE + 8);
        var whole =
                data.getLong(page * SIZE) == page && page + data.getInt(page * SIZE + 12) < count();
        return whole && (kind == BRANCH || kind == LEAF) ? kind : 0;
    }

    private int elements(int page) {
        return data.getShort(page * SIZE + 10);
    }

    private int count() {
        return data.limit() / SIZE;
    }
}
