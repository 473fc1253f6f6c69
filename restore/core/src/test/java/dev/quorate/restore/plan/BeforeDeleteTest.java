package dev.quorate.restore.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.restore.plan.Resolution.Unreachable;
import dev.quorate.restore.plan.SnapshotHistorySearch.Generation;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests finding the revision before the last deletion of a key.
class BeforeDeleteTest {
    private static final LineageId OTHER = new LineageId("00000000000000c1-bb");

    @TempDir private Path root;
    private TestRepository shelf;

    @BeforeEach
    void open() throws Exception {
        shelf = new TestRepository(root);
    }

    @AfterEach
    void close() {
        shelf.close();
    }

    private RestorePoint chosen(RestoreTarget target) throws Exception {
        return shelf.resolver(Optional.empty()).resolve(target).orThrow();
    }

    private Unreachable unreachable(RestoreTarget target) throws Exception {
        return (Unreachable) shelf.resolver(Optional.empty()).resolve(target);
    }

    @Test
    void findsTheRevisionBeforeTheLastDeletion() throws Exception {
        shelf.deletes(15, "config");
        shelf.deletes(33, "config");
        shelf.deletes(34, "config-other");
        shelf.archived();

        var choice = chosen(beforeDelete(Optional.empty()));

        assertThat(choice.revision()).isEqualTo(32);
        assertThat(choice.explanation().getFirst())
                .contains("'config' was deleted at revision 33", "2026-01-01T12:05:30Z");
        var earlier = chosen(beforeDelete(Optional.of(TestRepository.received(32))));
        assertThat(earlier.revision()).isEqualTo(14);
    }

    @Test
    void searchesSnapshotsForDeletionsMissingFromArchive() throws Exception {
        shelf.archived();
        shelf.base(70);
        var asked = new StringBuilder();

        var choice =
                shelf.resolver(
                                Optional.empty(),
                                (snapshot, _) -> {
                                    asked.append(snapshot.revision()).append(' ');
                                    return List.of(new Generation(3, OptionalLong.of(8)));
                                })
                        .resolve(beforeDelete(Optional.empty()))
                        .orThrow();

        assertThat(choice.revision()).isEqualTo(7);
        assertThat(asked.toString()).isEqualTo("70 ");
    }

    private static RestoreTarget beforeDelete(Optional<Instant> until) {
        return new RestoreTarget.BeforeDelete(
                "config".getBytes(StandardCharsets.UTF_8),
                until.map(at -> new RestoreTarget.Time(at, at.toString())));
    }

    /// Uses the gap of [TestRepository#withAGap], with an earlier deletion in the archive.
    private Resolution beforeLastDeletion(Optional<Instant> until, Generation... lives)
            throws Exception {
        shelf.deletes(15, "config");
        shelf.withAGap();
        return shelf.resolver(Optional.empty(), (_, _) -> List.of(lives))
                .resolve(beforeDelete(until));
    }

    /// The key was deleted again while the archiver was down.
    @Test
    void prefersLaterDeletionInSnapshotToEarlierOneInArchive() throws Exception {
        var outcome = beforeLastDeletion(Optional.empty(), new Generation(16, OptionalLong.of(38)));

        assertThat(outcome.orThrow().revision()).isEqualTo(37);
    }

    @Test
    void refusesWhenGapMayHideLaterDeletion() throws Exception {
        var refused = (Unreachable) beforeLastDeletion(Optional.empty());

        assertThat(refused.code()).isEqualTo(ErrorCode.TARGET_IN_GAP);
        assertThat(refused.problem()).contains("'config'", "revisions 21 to 35");
        assertThat(refused.before().orElseThrow().revision()).isEqualTo(20);
        assertThat(refused.after().orElseThrow().revision()).isEqualTo(35);
    }

    @Test
    void searchesPastGapIfKeyExistedThroughout() throws Exception {
        var outcome =
                beforeLastDeletion(Optional.empty(), new Generation(16, OptionalLong.empty()));

        assertThat(outcome.orThrow().revision()).isEqualTo(14);
    }

    @Test
    void refusesWhenKeyWasRecreatedInGap() throws Exception {
        var outcome =
                beforeLastDeletion(Optional.empty(), new Generation(25, OptionalLong.empty()));

        assertThat(outcome).isInstanceOf(Unreachable.class);
    }

    @Test
    void ignoresGapAfterTimeLimit() throws Exception {
        var outcome = beforeLastDeletion(Optional.of(TestRepository.received(19)));

        assertThat(outcome.orThrow().revision()).isEqualTo(14);
    }

    /// After an outage, the archiver receives hours of changes at once.
    @Test
    void refusesWhenDeletionMayBeOnEitherSideOfTimeLimit() throws Exception {
        shelf.deletes(15, "config");
        shelf.deletes(33, "config");
        shelf.archived();
        var chooser = shelf.resolver(Optional.empty(), (_, _) -> List.of());

        var meanwhile = TestRepository.received(33).minusMillis(500);
        var unsure = (Unreachable) chooser.resolve(beforeDelete(Optional.of(meanwhile)));
        var earlier = chooser.resolve(beforeDelete(Optional.of(TestRepository.received(32))));

        assertThat(unsure.problem()).contains("revision 33");
        assertThat(earlier.orThrow().revision()).isEqualTo(14);
    }

    /// A snapshot does not record when its revisions were committed.
    @Test
    void refusesWhenSnapshotCannotDateDeletion() throws Exception {
        shelf.base(10);
        shelf.base(40);
        var chooser =
                shelf.resolver(
                        Optional.empty(),
                        (_, _) ->
                                List.of(
                                        new Generation(2, OptionalLong.of(5)),
                                        new Generation(6, OptionalLong.of(30))));

        var unsure = chooser.resolve(beforeDelete(Optional.of(TestRepository.received(35))));
        var sure = chooser.resolve(beforeDelete(Optional.of(TestRepository.received(40))));
        var earlier = chooser.resolve(beforeDelete(Optional.of(TestRepository.received(10))));

        assertThat(((Unreachable) unsure).before().orElseThrow().revision()).isEqualTo(29);
        assertThat(sure.orThrow().revision()).isEqualTo(29);
        assertThat(((Unreachable) earlier).problem()).contains("revision 30");
    }

    /// The later lineage was compacted before its first backup.
    @Test
    void usesEarlierLineageOnlyIfLaterOneCannotHideDeletion() throws Exception {
        shelf.deletes(33, "config");
        shelf.archived();
        shelf.base(OTHER, 65, 62);
        shelf.segment(OTHER, 66, 80);
        var restored =
                new LineageManifest(
                        OTHER,
                        new Incarnation("token"),
                        OTHER.clusterId(),
                        Optional.of(new LineageOrigin("dev", TestRepository.LINEAGE, 60)),
                        TestRepository.received(61));
        var last = beforeDelete(Optional.empty());
        var earlier = beforeDelete(Optional.of(TestRepository.received(40)));

        assertThat(unreachable(last).problem()).contains("revisions 2 to 62");
        assertThat(chosen(earlier).revision()).isEqualTo(32);
        shelf.lineages.add(restored);
        assertThat(chosen(last).revision()).isEqualTo(32);
    }

    @Test
    void refusesWhenUnusableLineageMayHideDeletion() throws Exception {
        shelf.deletes(33, "config");
        shelf.archived();
        shelf.suspectBase(OTHER, 65);

        assertThat(unreachable(beforeDelete(Optional.empty())).problem())
                .contains("lineage " + OTHER, "suspect");
        assertThat(chosen(beforeDelete(Optional.of(TestRepository.received(40)))).revision())
                .isEqualTo(32);
    }

    @Test
    void refusesIfTheBackupsAreFarBehindTheCluster() throws Exception {
        shelf.deletes(33, "config");
        shelf.archived();

        var refusal =
                (Resolution.Unreachable)
                        shelf.resolver(
                                        Optional.of(
                                                new LiveRevision(
                                                        75, true, TestRepository.received(80))))
                                .resolve(beforeDelete(Optional.empty()));

        assertThat(refusal.code()).isEqualTo(ErrorCode.DELETION_NOT_ARCHIVED);
        assertThat(refusal.exception().remedy().text()).contains("backup now", "--to-revision 32");
    }

    @Test
    void refusesIfTheKeyWasCreatedAgainAndTheClusterIsAhead() throws Exception {
        shelf.deletes(33, "key-47");
        shelf.archived();
        var target =
                new RestoreTarget.BeforeDelete(
                        "key-47".getBytes(StandardCharsets.UTF_8), Optional.empty());
        Instant now = TestRepository.received(61);

        var refusal =
                (Resolution.Unreachable)
                        shelf.resolver(Optional.of(new LiveRevision(61, true, now)))
                                .resolve(target);
        Resolution idle =
                shelf.resolver(Optional.of(new LiveRevision(60, true, now))).resolve(target);

        assertThat(refusal.code()).isEqualTo(ErrorCode.DELETION_NOT_ARCHIVED);
        assertThat(idle.orThrow().revision()).isEqualTo(32);
    }

    @Test
    void acceptsABusyClusterThatIsSecondsAhead() throws Exception {
        shelf.deletes(33, "config");
        shelf.archived();

        var choice =
                shelf.resolver(Optional.of(new LiveRevision(75, true, TestRepository.received(61))))
                        .resolve(beforeDelete(Optional.empty()))
                        .orThrow();

        assertThat(choice.revision()).isEqualTo(32);
        assertThat(choice.explanation().getLast()).contains("Revisions 61 to 75");
    }

    @Test
    void reportsThatNoDeletionWasFound() throws Exception {
        shelf.archived();

        var refused = unreachable(beforeDelete(Optional.empty()));

        var existing =
                new RestoreTarget.BeforeDelete(
                        "key-33".getBytes(StandardCharsets.UTF_8), Optional.empty());
        assertThat(unreachable(existing).code()).isEqualTo(ErrorCode.NO_SUCH_DELETE);
        assertThat(refused.code()).isEqualTo(ErrorCode.NO_SUCH_KEY);
        assertThat(refused.problem()).contains("config");
    }
}
