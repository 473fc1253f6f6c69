package dev.quorate.restore.rescue.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.manager.observe.data.DataCheck;
import dev.quorate.manager.observe.data.DataCheck.Scope;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// Tests which damage makes a member corrupt, and which damage is left to etcd.
class FatalDamageTest {
    @TempDir private Path directory;
    private TestMember member;

    @BeforeEach
    void putKeys() throws IOException {
        member = new TestMember(directory);
        member.putKeys(12);
    }

    @Test
    void findsDamagedPages() throws IOException {
        member.write(file -> file.setLong(file.leafOffsets("key").getLast(), -1));
        assertCorrupt(Scope.DATABASE, "damaged pages");

        member.write(file -> file.setLong(file.rootOffset(), -1));
        assertCorrupt(Scope.DATABASE, "damaged pages");

        member.write(file -> file.resize(file.rootOffset()));
        assertCorrupt(Scope.DATABASE, "truncated");
    }

    @Test
    void needsOnlyOneMetaPage() throws IOException {
        member.write(file -> file.flip(32, 0));
        assertNotCorrupt();

        member.write(file -> file.flip(32, 0).flip(4096 + 32, 0));
        assertCorrupt(Scope.DATABASE, "no valid meta page");
    }

    @Test
    void findsAWrongChecksumInTheLog() throws IOException {
        member.write();
        replaceInLog("key/105", "damaged");

        assertCorrupt(Scope.LOG, "is damaged at byte");
    }

    @Test
    void acceptsALogThatEndsWithinARecord() throws IOException {
        member.write();
        member.tearLog();

        assertNotCorrupt();
    }

    @Test
    void acceptsUnwrittenSectorsBeforeTheLastRecords() throws IOException {
        member.logPut("x".repeat(1100));
        member.logPut("later");
        member.write();
        replaceInLog("x".repeat(1100), "\0".repeat(1100));

        assertNotCorrupt();
    }

    @Test
    void findsAGapInTheCommittedEntries() throws IOException {
        member.skipEntry();
        member.logPut("later");
        member.write();

        assertCorrupt(Scope.ALL, "lacks the committed entry 113");
    }

    @Test
    void acceptsAnOutdatedDatabaseOnlyDuringASnapshotInstallation() throws IOException {
        member.write();
        byte[] outdated = Files.readAllBytes(member.databaseFile());
        member.putKeys(1);
        member.logSnapshot();
        member.write();
        Path received = member.databaseFile().resolveSibling("%016x.snap.db".formatted(113));
        Files.move(member.databaseFile(), received);
        Files.write(member.databaseFile(), outdated);
        assertNotCorrupt();

        Files.delete(received);
        assertCorrupt(Scope.ALL, "older than the Raft snapshot");
    }

    @Test
    void acceptsTheEmptyLogOfAnAddedLearner() throws IOException {
        var log = new ByteArrayOutputStream();
        int checksum = WalFile.write(log, WalFile.CHECKSUM, 0, new Message.Writer(), Bytes.EMPTY);
        checksum =
                WalFile.write(
                        log,
                        WalFile.METADATA,
                        checksum,
                        new Message.Writer().number(1, 7).number(2, 1),
                        Bytes.EMPTY);
        WalFile.write(
                log,
                WalFile.SNAPSHOT,
                checksum,
                new Message.Writer().always(1, 0).always(2, 0),
                Bytes.EMPTY);
        Files.write(member.logFile(), Arrays.copyOf(log.toByteArray(), 4096));
        assertNotCorrupt();

        Files.createFile(member.databaseFile());
        assertNotCorrupt();

        Files.write(
                member.databaseFile(),
                SnapshotBuilder.empty()
                        .without("meta")
                        .without("lease")
                        .build()
                        .withoutTrailer()
                        .array());
        assertNotCorrupt();
    }

    @Test
    void ignoresLeftoverFilesAndAlarms() throws IOException {
        member.raiseCorruptAlarm(TestMember.ID);
        member.write();
        for (String name :
                List.of(
                        "snap/db.tmp.1",
                        "snap/0000000000000005.snap.db",
                        "snap/1-5.snap",
                        "wal/0.tmp",
                        "wal/1-64.wal.broken")) {
            Files.writeString(directory.resolve("member").resolve(name), "garbage".repeat(2000));
        }

        assertNotCorrupt();
    }

    @Test
    void givesNoResultWithoutTheLog() throws IOException {
        member.write();
        Files.delete(member.logFile());

        assertThatIOException().isThrownBy(() -> FatalDamage.find(directory));
    }

    @Test
    void onlyVersionsThatReadSnapFilesNeedOne() throws IOException {
        member.logSnapshot();
        member.write();
        assertCorrupt(Scope.ALL, "no readable .snap file");

        writeAs("3.7.0");
        assertNotCorrupt();
    }

    @Test
    void givesNoResultForAnUnknownVersion() throws IOException {
        member.logSnapshot();
        writeAs("3.99.0");

        assertThatIOException()
                .isThrownBy(() -> FatalDamage.find(directory))
                .withMessageContaining("etcd 3.99");
        try (var stopped = member.open()) {
            assertThat(stopped.version()).contains("3.99");
            assertThat(stopped.damage()).isEmpty();
        }
    }

    private void writeAs(String version) throws IOException {
        member.database()
                .record("meta", "storageVersion", version.getBytes(StandardCharsets.UTF_8));
        member.write();
    }

    private void replaceInLog(String text, String replacement) throws IOException {
        String log = Files.readString(member.logFile(), StandardCharsets.ISO_8859_1);
        Files.writeString(
                member.logFile(), log.replace(text, replacement), StandardCharsets.ISO_8859_1);
    }

    private void assertNotCorrupt() throws IOException {
        assertThat(FatalDamage.find(directory)).isEmpty();
    }

    private void assertCorrupt(Scope scope, String text) throws IOException {
        DataCheck.Finding finding = FatalDamage.find(directory).orElseThrow();
        assertThat(finding.description()).contains(text);
        assertThat(finding.scope()).isEqualTo(scope);
    }
}
