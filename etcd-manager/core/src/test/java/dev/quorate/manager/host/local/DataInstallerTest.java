package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class DataInstallerTest {
    private static final Path MEMORY = Path.of("/dev/shm");

    @TempDir Path scratch;
    FakeMember member;

    @BeforeEach
    void prepare() throws IOException {
        member = new FakeMember(scratch);
    }

    @Test
    void createsDataDirectoryAndMovesData() throws Exception {
        var prepared = prepared(scratch.resolve("tmp/member"));

        member.local.installData(member.host, prepared);

        assertPlaced();
        assertThat(prepared).doesNotExist();
    }

    @Test
    void isIdempotent() throws Exception {
        var prepared = prepared(scratch.resolve("tmp/member"));
        member.local.installData(member.host, prepared);

        member.local.installData(member.host, prepared);

        assertPlaced();
    }

    @Test
    void refusesToOverwriteData() throws Exception {
        member.writeData();
        var prepared = prepared(scratch.resolve("tmp/member"));

        assertThatThrownBy(() -> member.local.installData(member.host, prepared))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.DATA_PRESENT));

        assertThat(prepared.resolve("wal/0.wal")).hasContent("restored");
        assertThat(member.paths.member().resolve("wal/0.wal")).hasContent("log");
    }

    @Test
    void rejectsDirectoryWithoutWal() throws Exception {
        var prepared = Files.createDirectories(scratch.resolve("tmp/member"));

        assertThatThrownBy(() -> member.local.installData(member.host, prepared))
                .isInstanceOf(IllegalArgumentException.class);

        assertThat(member.paths.dataDir()).doesNotExist();
    }

    @Test
    void copiesFromOtherFileSystemAfterInterruptedCopy() throws Exception {
        Assumptions.assumeTrue(
                Files.isWritable(MEMORY)
                        && !Files.getFileStore(MEMORY).equals(Files.getFileStore(scratch)),
                "needs a writable /dev/shm on another file system");
        var elsewhere = Files.createTempDirectory(MEMORY, "placement");
        try {
            var prepared = prepared(elsewhere.resolve("member"));
            var partial = member.paths.dataDir().resolve("member.partial/wal");
            Files.createDirectories(partial);
            Files.writeString(partial.resolve("0.wal"), "half");

            member.local.installData(member.host, prepared);

            assertPlaced();
            assertThat(member.paths.dataDir().resolve("member.partial")).doesNotExist();
        } finally {
            DurableFiles.deleteTree(elsewhere);
        }
    }

    private void assertPlaced() {
        assertThat(member.paths.member().resolve("wal/0.wal")).hasContent("restored");
        assertThat(member.paths.member().resolve("snap/db")).hasContent("pages");
    }

    private static Path prepared(Path directory) throws IOException {
        Files.createDirectories(directory.resolve("wal"));
        Files.createDirectories(directory.resolve("snap"));
        Files.writeString(directory.resolve("wal/0.wal"), "restored");
        Files.writeString(directory.resolve("snap/db"), "pages");
        return directory;
    }
}
