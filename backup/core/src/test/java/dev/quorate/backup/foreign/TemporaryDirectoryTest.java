package dev.quorate.backup.foreign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.UUID;

class TemporaryDirectoryTest {
    @TempDir private Path parent;

    @Test
    void isPrivateAndExistsOnlyWhileInUse() throws IOException {
        try (var temporary = new TemporaryDirectory(new ScratchDirectory(parent))) {
            assertThat(parent).isEmptyDirectory();
            Path file = Files.writeString(temporary.resolve("file", 6), "secret");

            assertThat(Files.getPosixFilePermissions(file.resolveSibling("")))
                    .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        }
        assertThat(parent).isEmptyDirectory();
    }

    @Test
    void refusesToFillTheDisk() throws IOException {
        long all = Files.getFileStore(parent).getTotalSpace();
        try (var temporary = new TemporaryDirectory(new ScratchDirectory(parent))) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(() -> temporary.resolve("file", all))
                    .satisfies(refused ->
                            assertThat(refused.code()).isEqualTo(ErrorCode.SCRATCH_SPACE));
        }
    }

    @Test
    void scratchCleanupRemovesTheDirectoryOfAKilledProcess() throws IOException {
        var left =
                Files.createDirectory(
                        parent.resolve("snapshot-1-1-1-%s.db".formatted(UUID.randomUUID())));
        Files.writeString(left.resolve("unpacked.db"), "secret");
        Files.setLastModifiedTime(left, FileTime.fromMillis(0));

        ScratchDirectory.at(parent);

        assertThat(parent).isEmptyDirectory();
    }
}
