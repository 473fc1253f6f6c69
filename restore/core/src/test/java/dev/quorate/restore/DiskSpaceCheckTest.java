package dev.quorate.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

class DiskSpaceCheckTest {
    @TempDir private Path root;

    @Test
    void addsUpEverythingWrittenToOneFileSystem() throws Exception {
        var third = Files.getFileStore(root).getUsableSpace() / 3;
        var one = root.resolve("data/dev");

        assertThatCode(new DiskSpaceCheck(third, root, List.of(), 0)::requireSpace)
                .doesNotThrowAnyException();
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(
                        new DiskSpaceCheck(third, root, List.of(one, one, one), 0)::requireSpace)
                .satisfies(refusal ->
                        assertThat(refusal.details())
                                .containsEntry("requiredBytes", 4 * third + 3 * 128_000_000L));
    }
}
