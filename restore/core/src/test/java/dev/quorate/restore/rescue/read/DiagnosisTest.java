package dev.quorate.restore.rescue.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.OperatorException;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.restore.rescue.read.Damage.Kind;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;

/// Tests the diagnosis of a data directory, and the directories that are refused.
class DiagnosisTest {

    @TempDir private Path directory;
    private TestMember member;

    @BeforeEach
    void putKeys() throws IOException {
        member = new TestMember(directory.resolve("data"));
        member.putKeys(12);
    }

    @Test
    void findsTheVersionAndNoDamageInIntactFiles() throws IOException {
        member.write();

        try (var data = member.open()) {
            assertThat(data.damage()).isEmpty();
            assertThat(data.version()).contains("3.6");
        }
    }

    @Test
    void reportsAnEmptyOrMissingDatabase() throws IOException {
        member.write(file -> file.resize(0));
        assertDamage(Kind.DATABASE_EMPTY, "0 bytes");

        Files.delete(member.databaseFile());
        assertDamage(Kind.DATABASE_MISSING, "member/snap/db is missing");
    }

    @Test
    void reportsAnInvalidMetaPage() throws IOException {
        member.write(file -> file.flip(32, 0));

        assertDamage(Kind.DATABASE_META, "One meta page");
    }

    @Test
    void reportsATruncatedDatabase() throws IOException {
        member.write(file -> file.resize(file.rootOffset()));

        assertDamage(Kind.DATABASE_TRUNCATED, "truncated");
    }

    @Test
    void reportsARenamedBucket() throws IOException {
        member.write(file -> file.setByte(file.bucketOffset("lease") - 1, 'f'));

        assertDamage(Kind.DATABASE_PAGES, "the bucket lease");
    }

    @Test
    void reportsARecordWithMoreFieldsThanEtcdWrites() throws IOException {
        var record =
                new Message.Writer()
                        .bytes(1, new byte[] {'k'})
                        .number(2, 2)
                        .number(3, 2)
                        .number(4, 1)
                        .bytes(5, new byte[] {'v'})
                        .number(7, 1)
                        .number(7, 1);
        member.database().record("key", SnapshotBuilder.revision(2, 0), record.toArray(), 0);
        member.write();

        var damage = assertDamage(Kind.DATABASE_PAGES, "the bucket key");
        assertThat(damage.etcdErrors()).contains("failed to unmarshal mvccpb.KeyValue");
    }

    @Test
    void reportsAWellFormedTreeThatLacksRevisions() throws IOException {
        member.write(file -> file.collapseTo(file.leafOffsets("key").getLast()));

        assertDamage(Kind.DATABASE_PAGES, "lacks revisions that were never compacted");
    }

    @Test
    void reportsADatabaseThatIsOlderThanAMissingRaftSnapshot() throws IOException {
        member.logPut("later");
        member.logSnapshot();
        member.write();

        try (var data = member.open()) {
            assertThat(data.damage())
                    .extracting(Damage::kind)
                    .containsExactly(Kind.DATABASE_OUTDATED, Kind.RAFT_SNAPSHOT);
        }
    }

    @Test
    void reportsADamagedTornOrMissingLog() throws IOException {
        member.write();
        var log = Files.readString(member.logFile(), ISO_8859_1);
        Files.writeString(member.logFile(), log.replace("key/105", "damaged"), ISO_8859_1);
        assertDamage(Kind.LOG_DAMAGED, "is damaged at byte");

        member.tearLog();
        assertDamage(Kind.LOG_TORN, "ends in an incomplete record");

        Files.delete(member.logFile());
        assertDamage(Kind.LOG_MISSING, "--wal-dir");
    }

    @Test
    void reportsACorruptAlarm() throws IOException {
        member.raiseCorruptAlarm(TestMember.ID);
        member.write();

        assertDamage(Kind.CORRUPT_ALARM, "the data of this member differs");
    }

    @ParameterizedTest
    @CsvSource({"data, it has neither member/snap/db", "absent, it does not exist"})
    void refusesPathThatIsNoDataDirectory(String name, String cause) {
        var path = directory.resolve(name);

        var error =
                catchThrowableOfType(
                        OperatorException.class, () -> StoppedMember.open(path).close());

        assertThat(error).hasMessageContainingAll(path + " is not an etcd data directory", cause);
        assertThat(error.failure().exitCode()).isEqualTo(2);
    }

    @Test
    void refusesFilesThatChangedWhileTheyWereRead() throws IOException {
        member.write();
        try (var data = member.open()) {
            data.requireUnchanged();
            Files.setLastModifiedTime(member.databaseFile(), FileTime.from(Instant.EPOCH));

            assertThatThrownBy(data::requireUnchanged).hasMessageContaining("is in use");
        }
    }

    @ParameterizedTest
    @CsvSource({"1, key/100, false", "2, key/100, true", "1, other, true"})
    void tellsClustersApartByIdAndByLog(long clusterId, String firstKey, boolean foreign)
            throws IOException {
        var other = new TestMember(directory.resolve("other"), clusterId);
        other.logPut(firstKey);
        other.write();
        member.write();

        try (var ours = member.open();
                var theirs = other.open()) {
            assertThat(ours.foreignTo(theirs)).isEqualTo(foreign);
        }
    }

    private Damage assertDamage(Kind kind, String text) throws IOException {
        try (var data = member.open()) {
            assertThat(data.damage()).extracting(Damage::kind).containsExactly(kind);
            assertThat(data.damage().getFirst().description()).contains(text);
            return data.damage().getFirst();
        }
    }
}
