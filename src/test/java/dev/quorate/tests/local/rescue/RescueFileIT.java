package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.PlainMember;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.zip.GZIPOutputStream;

/// Tests `dr rescue` on single database and snapshot files.
class RescueFileIT {
    private static final int KEYS = 300;
    private static final int PAGE = 4096;
    private static final int TRAILER = 32;

    private static byte[] snapshot;

    @TempDir private Path scratch;

    @BeforeAll
    static void takeSnapshot(@TempDir Path directory) throws Exception {
        try (var member = PlainMember.create(EtcdTestBinaries.of("3.6.18"), directory)) {
            for (int key = 0; key < KEYS; key++) {
                member.put("key-%03d-".formatted(key) + UUID.randomUUID().toString().repeat(4));
            }
            snapshot = Files.readAllBytes(member.snapshot(directory.resolve("snapshot.db")));
        }
    }

    @Test
    void intactFileIsATrueStateWithoutItsLog() throws IOException {
        Path file = Files.write(scratch.resolve("snapshot.db"), snapshot);

        JsonNode report = rescue(file);

        assertThat(report.path("verdict").asString()).isEqualTo("exact-to-revision");
        assertThat(report.path("keys").asInt()).isEqualTo(KEYS);
        assertThat(report.path("damage")).isEmpty();
        assertThat(report.at("/procedures/etcd").toString()).contains("DATA=DATA_DIR", "ls -d");
        assertThat(file).hasBinaryContent(snapshot);
    }

    @Test
    void alteredKeyIsNeverCalledTrue() throws IOException {
        String altered =
                new String(snapshot, StandardCharsets.ISO_8859_1).replace("key-150", "kex-150");

        JsonNode report = rescueRejected(altered.getBytes(StandardCharsets.ISO_8859_1));

        assertThat(report.path("verdict").asString()).isEqualTo("unproven");
        assertThat(report.at("/damage/0/kind").asString()).isEqualTo("file-checksum");
        assertThat(report.path("keys").asInt()).isEqualTo(KEYS);
    }

    @Test
    void databaseWithoutMetaPagesKeepsItsKeys() throws IOException {
        byte[] database = Arrays.copyOf(snapshot, snapshot.length - TRAILER);
        Arrays.fill(database, 0, 2 * PAGE, (byte) 0);

        assertThat(rescueRejected(database).path("keys").asInt()).isEqualTo(KEYS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void truncatedFileKeepsTheKeysBeforeItsEnd(boolean compressed) throws IOException {
        byte[] whole = compressed ? gzip(snapshot) : snapshot;

        JsonNode report = rescueRejected(Arrays.copyOf(whole, whole.length / 2));

        assertThat(report.path("verdict").asString()).isIn("partial", "unproven");
        assertThat(report.path("keys").asInt()).isBetween(KEYS / 5, KEYS - 1);
    }

    @Test
    void refusesOtherFilesAndMixedSources() throws IOException {
        Path text = Files.writeString(scratch.resolve("notes.txt"), "text ".repeat(10_000));
        Path file = Files.write(scratch.resolve("snapshot.db"), snapshot);

        assertThat(run("snapshot", "verify", text.toString()).expect(2).err())
                .doesNotContain("dr rescue");
        Rescue.command(scratch, text, "--dry-run").expectRefusal(2, "no page of a database");
        Rescue.command(scratch, file, scratch, "--dry-run").expectRefusal(2, "rescued alone");
    }

    /// Checks that the commands which read a file suggest the rescue, and runs it.
    private JsonNode rescueRejected(byte[] content) throws IOException {
        String file = Files.write(scratch.resolve("damaged"), content).toString();
        for (CommandRun rejected :
                List.of(
                        run("snapshot", "verify", file),
                        run("snapshot", "show", file),
                        run(
                                "restore",
                                "run",
                                "--from-file",
                                file,
                                "--as",
                                "copy",
                                "--local",
                                "1",
                                "--yes"))) {
            assertThat(rejected.exitCode()).isNotZero();
            assertThat(rejected.err())
                    .contains("quorate dr rescue %s --to-file rescued.db".formatted(file));
        }
        return rescue(Path.of(file));
    }

    private JsonNode rescue(Path file) {
        Path rescued = scratch.resolve("rescued.db");
        JsonNode report =
                Rescue.command(
                                scratch,
                                file,
                                "--to-file",
                                rescued,
                                "--include-doubtful",
                                "-o",
                                "json")
                        .expect(3)
                        .json();
        run("snapshot", "verify", rescued.toString()).expect(0);
        return report;
    }

    private CommandRun run(String... arguments) {
        return new InProcessCli(scratch.resolve("state")).run(arguments);
    }

    private static byte[] gzip(byte[] content) throws IOException {
        var compressed = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(compressed)) {
            out.write(content);
        }
        return compressed.toByteArray();
    }
}
