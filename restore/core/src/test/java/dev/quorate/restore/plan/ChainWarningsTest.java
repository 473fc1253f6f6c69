package dev.quorate.restore.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Gap;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

class ChainWarningsTest {
    private static List<String> caveats(TestRepository shelf) throws IOException {
        var holdings = shelf.restorableCatalog();
        return ChainWarnings.of(holdings, holdings.newest().orElseThrow());
    }

    @Test
    void ignoresCorruptSegmentInRangeRemovedByRetention(@TempDir Path root) throws Exception {
        try (var shelf = new TestRepository(root)) {
            shelf.segment(1, 20);
            shelf.base(50);
            var segment = shelf.log().catalog().segments().getFirst().key().text();
            var file = shelf.directory().resolve(segment);
            var bytes = Files.readAllBytes(file);
            Files.delete(file);
            Files.write(file, Arrays.copyOf(bytes, bytes.length / 2));
            assertThat(caveats(shelf))
                    .anyMatch(text -> text.startsWith("1 archive object is unusable"));

            shelf.log()
                    .recordRemoved(
                            Gap.ofRetention(TestRepository.LINEAGE, 30, TestRepository.NOON),
                            shelf.key);

            assertThat(caveats(shelf)).noneMatch(text -> text.contains("unusable"));
        }
    }
}
