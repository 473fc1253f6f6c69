package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// Tests that invalid arguments are reported and change nothing.
class BackupOptionsTest {
    @TempDir private Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "2 | backup prune | Missing required option: -c",
                "5 | backup now | no clusters found",
                "2 | backup list -c dev --s3-region eu-1 | require --store",
                "2 | backup list -c UPPER | -c UPPER",
                "2 | backup list -c ../x | -c ../x",
                "2 | backup list -c dev --store ftp://x | ftp",
                "2 | backup export 2026 -c dev | --to-file",
                "2 | backup verify 2026 --all -c dev | mutually exclusive",
                "2 | backup verify --level best -c dev | best",
                "2 | backup prune -c dev --keep 0 | at least 1",
                "2 | backup prune -c dev --window 7 | 7",
                "5 | backup list -c dev | cluster \"dev\" not found",
                "5 | backup now -c dev | cluster \"dev\" not found",
                "5 | backup prune -c dev | cluster \"dev\" not found"
            })
    void rejectsInvalidArgumentsWithReason(int code, String line, String reason) throws Exception {
        var err = new StringWriter();
        var stateRoot = directory.resolve("home");
        var environment =
                new Environment(
                        Map.of("QUORATE_HOME", stateRoot.toString()),
                        false,
                        new BufferedReader(Reader.nullReader()),
                        InstantSource.system());

        var arguments = line.strip().split(" ", -1);
        int exitCode =
                Main.commandLine(environment, arguments)
                        .setOut(new PrintWriter(new StringWriter()))
                        .setErr(new PrintWriter(err, true))
                        .execute(arguments);

        assertThat(exitCode).as(err.toString()).isEqualTo(code);
        assertThat(err.toString()).contains(reason).contains("next:");
        assertThat(Files.exists(stateRoot.resolve("clusters"))).isFalse();
    }
}
