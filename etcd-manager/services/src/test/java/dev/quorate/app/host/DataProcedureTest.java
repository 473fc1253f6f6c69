package dev.quorate.app.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class DataProcedureTest {
    @TempDir private Path directory;

    @Test
    void neverLeavesAnOldLogBesideRestoredData() throws Exception {
        Files.writeString(
                Files.createDirectories(directory.resolve("data/member/snap")).resolve("db"),
                "old");
        Files.writeString(Files.createDirectory(directory.resolve("log")).resolve("0.wal"), "old");

        assertThat(install("")).isOne();
        assertThat(directory.resolve("data/member/snap/db")).hasContent("old");

        assertThat(install("WAL=$(pwd -P)/log")).isZero();
        assertThat(directory.resolve("data/member/snap/db")).hasContent("new");
        assertThat(directory.resolve("log/0.wal")).hasContent("new");
    }

    private int install(String variables) throws Exception {
        String tool =
                "etcdutl() { mkdir -p new/member/snap new/member/wal; echo new | tee"
                        + " new/member/snap/db >new/member/wal/0.wal; }";
        String commands =
                DataProcedure.install(
                        new DataProcedure.Tool("etcdutl", false),
                        "/snapshot.db",
                        List.of("--name m"),
                        Optional.empty());
        return new ProcessBuilder(
                        "sh",
                        "-c",
                        String.join("\n", tool, "DATA=$(pwd -P)/data", variables, commands))
                .directory(directory.toFile())
                .start()
                .waitFor();
    }
}
