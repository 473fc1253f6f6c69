package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

class WalIndexCacheTest {
    @TempDir private Path wal;

    private final List<Path> read = new ArrayList<>();
    private final WalIndexCache logs =
            new WalIndexCache(segment -> {
                read.add(segment);
                return Files.size(segment);
            });

    private Path write(int number, int bytes) throws IOException {
        return Files.write(wal.resolve("%016x-%016x.wal".formatted(number, 0)), new byte[bytes]);
    }

    @Test
    void readsUnchangedWalOnce() throws IOException {
        var first = write(0, 3);
        assertThat(logs.lastIndex(wal)).hasValue(3);
        assertThat(logs.lastIndex(wal)).hasValue(3);
        assertThat(read).containsExactly(first);

        write(0, 5);
        assertThat(logs.lastIndex(wal)).hasValue(5);
        var second = write(1, 5);
        assertThat(logs.lastIndex(wal)).hasValue(5);
        assertThat(read).containsExactly(first, first, second);
    }

    @Test
    void returnsEmptyWithoutSegments() throws IOException {
        assertThat(logs.lastIndex(wal)).isEmpty();
    }
}
