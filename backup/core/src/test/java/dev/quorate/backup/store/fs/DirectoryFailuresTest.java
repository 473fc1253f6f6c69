package dev.quorate.backup.store.fs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.FileSystemException;
import java.nio.file.Path;

class DirectoryFailuresTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Operation not permitted",
                "Operation not supported",
                "Function not implemented"
            })
    void namesAFileSystemWithoutHardLinks(String reason) {
        var refusal = new FileSystemException("/mnt/a", "/mnt/b", reason);

        OperatorException error = DirectoryFailures.noLinks(Path.of("/mnt/a"), refusal);

        assertThat(DirectoryFailures.refusesLinks(refusal)).isTrue();
        assertThat(error.problem()).containsIgnoringCase(reason).contains("has no hard links");
        assertThat(error.remedy().text()).contains("a file system with hard links");
    }

    @Test
    void failingDiskIsNoLackOfHardLinks() {
        assertThat(
                        DirectoryFailures.refusesLinks(
                                new FileSystemException("a", "b", "Input/output error")))
                .isFalse();
    }
}
