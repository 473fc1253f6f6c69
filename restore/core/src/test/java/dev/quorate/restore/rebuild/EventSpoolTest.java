package dev.quorate.restore.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.WrittenRepository;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.Event;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.restore.plan.TestRepository;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

class EventSpoolTest {
    @TempDir private Path root;
    private TestRepository shelf;

    @BeforeEach
    void archiveTwentyRevisions() throws Exception {
        shelf = new TestRepository(root);
        shelf.deletes(15, "config");
        shelf.segment(11, 20);
        shelf.segment(21, 30);
    }

    @AfterEach
    void close() {
        shelf.close();
    }

    private static List<String> read(EventSpool spool, long after) throws Exception {
        var read = new ArrayList<String>();
        try (var cursor = spool.after(after)) {
            while (cursor.next()) {
                var event = cursor.event();
                read.add(
                        "%d.%d%s"
                                .formatted(
                                        event.revision(),
                                        event.sub(),
                                        event.kind() == Event.Kind.DELETE ? " deleted" : ""));
            }
        }
        return read;
    }

    @Test
    void replaysEventsUpToRevisionRepeatedly() throws Exception {
        try (var cursor =
                        shelf.log()
                                .read(
                                        shelf.log().catalog(),
                                        TestRepository.LINEAGE,
                                        13,
                                        shelf.scratch());
                var spool =
                        EventSpool.fill(
                                root.resolve("spool"),
                                cursor,
                                TestRepository.LINEAGE,
                                16,
                                KeyFilter.ALL)) {
            assertThat(read(spool, 13)).containsExactly("14.0", "15.0 deleted", "16.0");
            assertThat(read(spool, 13)).hasSize(3);
            assertThat(read(spool, 15)).containsExactly("16.0");
            assertThat(cursor.leases()).as("leases of the partly read segment").hasSize(1);
        }
    }

    @Test
    void keepsOnlyTheSelectedValues() throws Exception {
        try (var written = new WrittenRepository(root.resolve("written"));
                var base = SnapshotFile.open(SnapshotBuilder.empty().build().write(root))) {
            written.put("other", "x".repeat(1 << 20)).put("wanted", "value").segment();
            var file = root.resolve("spool");
            var wanted = new KeyScope.Key(SnapshotBuilder.utf8("wanted"));
            var lineage = GoldenBackup.LINEAGE;

            try (var cursor = written.log.read(written.log.catalog(), lineage, 1, shelf.scratch());
                    var spool = EventSpool.fill(file, cursor, lineage, 2, wanted)) {
                var keyspace = Rebuild.from(base).events(spool).upTo(2);
                var values = new ArrayList<byte[]>();
                keyspace.live(wanted).forEach(entry -> values.add(entry.value()));

                assertThat(values).containsExactly(SnapshotBuilder.utf8("value"));
                assertThat(Files.size(file)).isLessThan(200);
                assertThatExceptionOfType(IllegalStateException.class)
                        .isThrownBy(() -> keyspace.forEachLive(entry -> values.add(entry.value())));
            }
        }
    }

    @Test
    void refusesArchiveThatEndsBeforeRevision() throws Exception {
        try (var cursor =
                shelf.log()
                        .read(shelf.log().catalog(), TestRepository.LINEAGE, 10, shelf.scratch())) {
            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(() ->
                            EventSpool.fill(
                                    root.resolve("spool"),
                                    cursor,
                                    TestRepository.LINEAGE,
                                    31,
                                    KeyFilter.ALL))
                    .satisfies(refusal -> {
                        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
                        assertThat(refusal.remedy().text())
                                .endsWith("--to-revision " + TestRepository.LINEAGE + "@30");
                    });
        }
    }

    @Test
    void isReadableOnlyByOwner() throws Exception {
        var file = root.resolve("spool");
        try (var cursor =
                        shelf.log()
                                .read(
                                        shelf.log().catalog(),
                                        TestRepository.LINEAGE,
                                        10,
                                        shelf.scratch());
                var _ = EventSpool.fill(file, cursor, TestRepository.LINEAGE, 12, KeyFilter.ALL)) {
            assertThat(Files.getPosixFilePermissions(file)).hasSize(2);
        }
    }
}
