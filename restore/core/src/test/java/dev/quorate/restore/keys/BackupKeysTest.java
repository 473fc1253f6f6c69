package dev.quorate.restore.keys;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.snapshot.rebuild.Rebuild;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

class BackupKeysTest {
    @ParameterizedTest
    @ValueSource(ints = {10, 50_000})
    void selectsTheSameKeysAsFilteringAllOfThem(int valueBytes, @TempDir Path root)
            throws Exception {
        var source = new SmallEtcd(new Random(1));
        for (int i = 0; i < 200; i++) {
            source.write(Instant.EPOCH, i + "x".repeat(valueBytes));
        }
        try (var base = SnapshotFile.open(Files.write(root.resolve("db"), source.snapshot()))) {
            var keyspace = Rebuild.from(base).upTo(source.revision() - 20);
            var all = list(BackupKeys.select(keyspace, KeyFilter.ALL));
            var scope = new KeyScope.Prefix(Arrays.copyOf(all.getFirst().key(), 1));

            var keys = BackupKeys.select(keyspace, scope);

            var byPosition = new ArrayList<BackupKey>();
            keys.forEachPosition((_, position) -> byPosition.add(position.read()));
            assertThat(List.of(list(keys), byPosition))
                    .allSatisfy(found ->
                            assertThat(found)
                                    .hasSizeGreaterThan(1)
                                    .usingRecursiveComparison()
                                    .withEqualsForType(Arrays::equals, byte[].class)
                                    .isEqualTo(
                                            all.stream()
                                                    .filter(key -> scope.contains(key.key()))
                                                    .toList()));
        }
    }

    @ParameterizedTest
    @CsvSource({"a/, false", "a/kept, false", "a/deleted, true", "b/, true"})
    void tellsWhetherAScopeIsEmpty(String prefix, boolean empty, @TempDir Path root)
            throws Exception {
        var snapshot =
                SnapshotBuilder.empty()
                        .put(2, 0, "a/kept", 2, 1, "")
                        .put(3, 0, "a/deleted", 3, 1, "")
                        .delete(4, 0, "a/deleted");
        try (var base = SnapshotFile.open(snapshot.build().write(root))) {
            var scope = new KeyScope.Prefix(SnapshotBuilder.utf8(prefix));
            var keyspace = Rebuild.from(base);

            assertThat(BackupKeys.select(keyspace, scope).onlyChangedAfter(4).selectionIsEmpty())
                    .isEqualTo(empty);
        }
    }

    private static List<BackupKey> list(BackupKeys keys) throws Exception {
        var found = new ArrayList<BackupKey>();
        keys.forEach(found::add);
        return found;
    }
}
