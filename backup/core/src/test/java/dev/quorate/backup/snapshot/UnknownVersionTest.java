package dev.quorate.backup.snapshot;

import static dev.quorate.backup.snapshot.SnapshotBuilder.utf8;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.backup.snapshot.rebuild.Rebuild;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests snapshots of a minor version that Quorate does not know.
class UnknownVersionTest {
    private static final String KNOWN = "3.7.0";
    private static final String UNKNOWN = "3.99.0";

    @TempDir private Path directory;

    private static SnapshotBuilder snapshotOf(String version) {
        return SnapshotBuilder.small().record("meta", "storageVersion", utf8(version));
    }

    private SnapshotFile open(byte[] bytes) throws IOException {
        return SnapshotFile.open(Files.write(Files.createTempFile(directory, "", ".db"), bytes));
    }

    private Kind finding(byte[] bytes) throws Exception {
        try (var file = open(bytes)) {
            return ((SnapshotVerdict.Corrupt) file.verify(TrailerRule.REQUIRED))
                    .findings()
                    .getFirst()
                    .kind();
        }
    }

    @Test
    void acceptsNewRecords() throws Exception {
        try (var file =
                open(snapshotOf(UNKNOWN).record("meta", "new", utf8("x")).build().array())) {
            assertThat(file.verify(TrailerRule.REQUIRED))
                    .isInstanceOf(SnapshotVerdict.Intact.class);
        }
    }

    @Test
    void changedRecordsAreUnsupportedRatherThanCorrupt() throws Exception {
        byte[] known = snapshotOf(KNOWN).record("meta", "term", utf8("2")).build().array();
        byte[] unknown = snapshotOf(UNKNOWN).record("meta", "term", utf8("2")).build().array();

        assertThat(finding(known)).isEqualTo(Kind.RECORD_INVALID);
        assertThat(finding(unknown)).isEqualTo(Kind.FORMAT_UNSUPPORTED);
        try (var file = open(unknown)) {
            assertThatExceptionOfType(SnapshotException.class)
                    .isThrownBy(file::revision)
                    .withMessageContaining("does not know the format of etcd 3.99");
        }
    }

    @Test
    void aWrongChecksumIsCorruptInEveryVersion() throws Exception {
        byte[] bytes = snapshotOf(UNKNOWN).record("meta", "term", utf8("2")).build().array();
        bytes[bytes.length - 1] ^= 1;

        assertThat(finding(bytes)).isEqualTo(Kind.TRAILER_MISMATCH);
    }

    @Test
    void aMembersHashCanConfirmButNotContradict() throws Exception {
        try (var known = open(snapshotOf(KNOWN).build().array());
                var unknown = open(snapshotOf(UNKNOWN).build().array())) {
            var certain = (HashKv.Hash) known.hashKv(0, -1);
            var assumed = (HashKv.Hash) unknown.hashKv(0, -1);
            var rebuilt = (HashKv.Hash) Rebuild.from(unknown).hashKv(0, -1);

            assertThat(certain.contradicts(certain.value() + 1)).isTrue();
            assertThat(assumed.matches(certain.value())).isTrue();
            assertThat(assumed.contradicts(certain.value() + 1)).isFalse();
            assertThat(rebuilt.contradicts(certain.value() + 1)).isFalse();
        }
    }
}
