package dev.quorate.backup.history;

import static dev.quorate.backup.format.Agreement.DIFFERENT;
import static dev.quorate.backup.format.Agreement.EQUAL;
import static dev.quorate.backup.format.Agreement.NOT_COMPARABLE;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.LineageManifest.Fork;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.Continuity.ArchiveWrong;
import dev.quorate.backup.history.Continuity.Continues;
import dev.quorate.backup.history.Continuity.Forked;
import dev.quorate.backup.history.Continuity.Minority;
import dev.quorate.backup.history.Continuity.RolledBack;
import dev.quorate.backup.history.Continuity.Unconfirmed;
import dev.quorate.backup.history.DataLossHeuristics.SnapshotStats;
import dev.quorate.backup.history.HistoryEvidence.Comparison;
import dev.quorate.backup.history.HistoryEvidence.Place;
import dev.quorate.backup.history.HistoryEvidence.Writer;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests each rule on evidence alone.
class ContinuityRulesTest {
    private static final LineageId FIRST = new LineageId("00000000000000c1-first");
    private static final LineageId NEXT = new LineageId("00000000000000c1-next");
    private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");
    private static final SigningKey KEY = SigningKey.create();
    private static final Fork DIVERGED = new Fork(Fork.Kind.DIVERGED, List.of(), List.of());
    private static final Continuity APART = new Unconfirmed(FIRST, true);

    /// Builds evidence. The manager has written to [#FIRST] unless told otherwise.
    private static final class Given {
        private final List<Comparison> comparisons = new ArrayList<>();
        private final List<LineageManifest> manifests =
                new ArrayList<>(
                        List.of(
                                new LineageManifest(
                                        FIRST,
                                        new Incarnation("prod-first"),
                                        FIRST.clusterId(),
                                        Optional.empty(),
                                        NOW)));
        private final List<Branch> undecided = new ArrayList<>();
        private final List<Branch> abandoned = new ArrayList<>();
        private final List<Suspicion> fromMembers = new ArrayList<>();
        private LineageId lineage = FIRST;
        private boolean minority;
        private boolean rollbackOpensLineage = true;
        private Optional<HistoryEvidence.Sizes> sizes = Optional.empty();

        Given with(Comparison comparison) {
            comparisons.add(comparison);
            return this;
        }

        Given own(long revision, Agreement result) {
            return with(
                    Comparison.ofDigests(
                            snapshot(lineage, revision),
                            Writer.THIS_MANAGER,
                            Place.STORED,
                            result));
        }

        Given other(LineageId in, long revision, Agreement result) {
            return with(
                    Comparison.ofDigests(
                            snapshot(in, revision), Writer.OTHER, Place.STORED, result));
        }

        Given segment(long compactedRevision, Writer writer) {
            return with(
                    Comparison.ofDigests(
                            archived(compactedRevision), writer, Place.CHAIN_END, NOT_COMPARABLE));
        }

        /// Adds the end of this manager's archive.
        Given archive(long revision, Agreement byDigest, Agreement byLastWrites) {
            return with(
                    new Comparison(
                            archived(revision),
                            Writer.THIS_MANAGER,
                            Place.CHAIN_END,
                            byDigest,
                            NOT_COMPARABLE,
                            byLastWrites));
        }

        /// Adds the position of an archiver whose watch was intact, after a compaction.
        Given watchedUntil(long revision) {
            return with(
                    new Comparison(
                            archived(revision),
                            Writer.THIS_MANAGER,
                            Place.NOT_STORED,
                            NOT_COMPARABLE,
                            EQUAL,
                            NOT_COMPARABLE));
        }

        /// Lets [#NEXT] leave the first lineage.
        Given next(Optional<Fork> fork) {
            var origin = Optional.of(new LineageOrigin("prod", FIRST, 10));
            manifests.add(
                    new LineageManifest(
                            NEXT,
                            new Incarnation("prod-first"),
                            FIRST.clusterId(),
                            origin,
                            NOW,
                            fork));
            return this;
        }

        Given undecided(Fork fork, long endOfFirst, long endOfNext) {
            undecided.add(branch(FIRST, endOfFirst));
            undecided.add(branch(NEXT, endOfNext));
            return next(Optional.of(fork));
        }

        Given abandonedFirst(long end) {
            abandoned.add(branch(FIRST, end));
            return next(Optional.of(DIVERGED)).writingToNext();
        }

        Given writingToNext() {
            lineage = NEXT;
            return this;
        }

        Given minority() {
            minority = true;
            return this;
        }

        Given managed() {
            rollbackOpensLineage = false;
            return this;
        }

        Given disputed() {
            fromMembers.add(new Suspicion(Suspicion.Cause.MEMBER_MISMATCH, "another HashKV"));
            return this;
        }

        /// Adds the figures of the snapshot, and a backup with 100 keys at revision 20.
        Given sized(long revision, long keys) {
            Manifest earlier =
                    DataLossHeuristicsTest.manifest(new SnapshotStats(NOW, 20, 100), List.of());
            var backup = new Backup(earlier, KEY.verifyingKey(), Optional.empty(), false);
            var stats = new SnapshotStats(NOW.plusSeconds(60), revision, keys);
            sizes = Optional.of(new HistoryEvidence.Sizes(stats, List.of(backup), 0, List.of()));
            lineage = earlier.lineage();
            return this;
        }

        ContinuityRules.Verdict decide() {
            return ContinuityRules.decide(
                    new HistoryEvidence(
                            lineage,
                            Lineages.of(manifests, List.of()),
                            undecided,
                            abandoned,
                            comparisons,
                            minority,
                            rollbackOpensLineage,
                            fromMembers,
                            sizes));
        }
    }

    private static RecordedState snapshot(LineageId lineage, long revision) {
        var id = new BackupId(NOW.plusSeconds(revision), revision);
        return RecordedState.ofSnapshot(lineage, id, PublishedDigest.plain(revision));
    }

    private static RecordedState archived(long revision) {
        return RecordedState.ofArchive(FIRST, revision, PublishedDigest.plain(revision));
    }

    private static Branch branch(LineageId lineage, long end) {
        return new Branch(
                lineage.text(),
                lineage,
                Branch.Standing.ELIGIBLE,
                false,
                snapshot(lineage, end),
                new WriterId("0a0b0c0d", "ops1"),
                NOW);
    }

    private static Given given() {
        return new Given();
    }

    static Stream<Arguments> oneWriter() {
        var stays = new Unconfirmed(FIRST, false);
        return Stream.of(
                argumentSet("the first backup", given(), new Continues(FIRST)),
                argumentSet("an equal digest", given().own(20, EQUAL), new Continues(FIRST)),
                argumentSet("a compaction", given().own(20, NOT_COMPARABLE), stays),
                argumentSet(
                        "a compaction without a state",
                        given().other(FIRST, 20, NOT_COMPARABLE),
                        stays),
                argumentSet(
                        "an intact watch",
                        given().own(20, NOT_COMPARABLE).watchedUntil(30),
                        new Continues(FIRST)),
                argumentSet(
                        "last writes that outlast a compaction",
                        given().archive(30, NOT_COMPARABLE, EQUAL),
                        new Continues(FIRST)),
                argumentSet(
                        "other last writes",
                        given().archive(30, NOT_COMPARABLE, DIFFERENT),
                        new RolledBack(FIRST, 30, true)),
                argumentSet(
                        "a rollback",
                        given().own(10, EQUAL).own(20, DIFFERENT),
                        new RolledBack(FIRST, 20, true)),
                argumentSet(
                        "a rollback without a state",
                        given().other(FIRST, 20, DIFFERENT),
                        new RolledBack(FIRST, 20, true)),
                argumentSet(
                        "a rollback of a managed cluster",
                        given().own(20, DIFFERENT).managed(),
                        new RolledBack(FIRST, 20, false)),
                argumentSet(
                        "a rollback that a member disputes",
                        given().own(20, DIFFERENT).disputed(),
                        stays),
                argumentSet(
                        "a wrong change",
                        given().own(20, EQUAL).archive(30, DIFFERENT, EQUAL),
                        new ArchiveWrong(FIRST, List.of(archived(30)))),
                argumentSet(
                        "a wrong change that a member disputes",
                        given().archive(30, DIFFERENT, EQUAL).disputed(),
                        stays),
                argumentSet(
                        "an archive with another end",
                        given().own(20, EQUAL).archive(30, DIFFERENT, DIFFERENT),
                        new RolledBack(FIRST, 30, true)));
    }

    static Stream<Arguments> minorities() {
        return Stream.of(
                argumentSet(
                        "an emptied member",
                        given().own(20, DIFFERENT).minority(),
                        new Minority(FIRST, 20)),
                argumentSet(
                        "a minority after a compaction",
                        given().watchedUntil(30).minority(),
                        new Minority(FIRST, 30)),
                argumentSet("a survivor", given().own(20, EQUAL).minority(), new Continues(FIRST)),
                argumentSet(
                        "the return of the majority",
                        given().own(20, EQUAL)
                                .next(Optional.of(Fork.MINORITY))
                                .writingToNext()
                                .own(3, DIFFERENT),
                        new Continues(FIRST)));
    }

    static Stream<Arguments> severalWriters() {
        return Stream.of(
                argumentSet(
                        "a new pod of an abandoned clone",
                        given().abandonedFirst(25)
                                .other(FIRST, 25, EQUAL)
                                .other(FIRST, 30, NOT_COMPARABLE)
                                .other(NEXT, 40, NOT_COMPARABLE),
                        new Unconfirmed(NEXT, true)),
                argumentSet(
                        "a new pod after a choice",
                        given().abandonedFirst(25)
                                .other(FIRST, 25, NOT_COMPARABLE)
                                .other(NEXT, 40, NOT_COMPARABLE),
                        new Unconfirmed(NEXT, false)),
                argumentSet(
                        "a second manager",
                        given().own(20, EQUAL).other(FIRST, 25, EQUAL),
                        new Continues(FIRST)),
                argumentSet(
                        "a clone",
                        given().own(20, EQUAL).other(FIRST, 25, DIFFERENT),
                        new Forked(FIRST, 20, DIVERGED)),
                argumentSet(
                        "a compacted snapshot of another writer",
                        given().own(20, NOT_COMPARABLE).other(FIRST, 25, NOT_COMPARABLE),
                        APART),
                argumentSet(
                        "the same with a confirmed own past",
                        given().archive(20, NOT_COMPARABLE, EQUAL).other(FIRST, 25, NOT_COMPARABLE),
                        APART),
                argumentSet(
                        "a compacted segment of another writer",
                        given().own(20, NOT_COMPARABLE).segment(25, Writer.OTHER),
                        APART),
                argumentSet(
                        "an own segment that a crash has left unrecorded",
                        given().own(20, NOT_COMPARABLE).segment(25, Writer.UNKNOWN),
                        new Unconfirmed(FIRST, false)),
                argumentSet(
                        "a clone and a compacted own past",
                        given().own(20, NOT_COMPARABLE).other(FIRST, 45, DIFFERENT),
                        APART),
                argumentSet(
                        "another writer's snapshot that the archiver has passed",
                        given().own(20, NOT_COMPARABLE)
                                .other(FIRST, 25, NOT_COMPARABLE)
                                .archive(30, NOT_COMPARABLE, NOT_COMPARABLE),
                        new Unconfirmed(FIRST, false)),
                argumentSet(
                        "a rollback that another manager has recorded",
                        given().own(20, DIFFERENT).next(Optional.empty()).other(NEXT, 15, EQUAL),
                        new Continues(NEXT)),
                argumentSet(
                        "the same after a compaction",
                        given().own(20, NOT_COMPARABLE)
                                .next(Optional.empty())
                                .other(NEXT, 15, NOT_COMPARABLE),
                        APART),
                argumentSet(
                        "a clone that takes itself for a rollback",
                        given().own(20, EQUAL).next(Optional.empty()).other(NEXT, 15, DIFFERENT),
                        new Forked(FIRST, 20, DIVERGED)));
    }

    /// The first lineage ends at revision 25, and the next one at 40.
    private static Given duringFork() {
        return given().undecided(DIVERGED, 25, 40);
    }

    static Stream<Arguments> undecidedForks() {
        return Stream.of(
                argumentSet(
                        "a new pod that a branch confirms",
                        duringFork().other(FIRST, 25, NOT_COMPARABLE).other(NEXT, 40, EQUAL),
                        new Continues(NEXT)),
                argumentSet(
                        "a new pod after a compaction",
                        duringFork()
                                .other(FIRST, 25, NOT_COMPARABLE)
                                .other(NEXT, 40, NOT_COMPARABLE),
                        APART),
                argumentSet(
                        "a new pod that one branch contradicts",
                        duringFork().other(FIRST, 25, NOT_COMPARABLE).other(NEXT, 40, DIFFERENT),
                        APART),
                argumentSet(
                        "a new pod that only an idle clone confirms",
                        duringFork().other(FIRST, 25, EQUAL).other(NEXT, 40, NOT_COMPARABLE),
                        APART),
                argumentSet(
                        "a new pod whose side has left objects in the first lineage",
                        duringFork()
                                .other(FIRST, 25, NOT_COMPARABLE)
                                .other(FIRST, 30, EQUAL)
                                .other(NEXT, 40, EQUAL),
                        new Continues(NEXT)),
                argumentSet(
                        "a disputed snapshot",
                        duringFork()
                                .other(FIRST, 25, NOT_COMPARABLE)
                                .other(NEXT, 40, NOT_COMPARABLE)
                                .disputed(),
                        APART),
                argumentSet(
                        "a manager that its branch confirms",
                        duringFork().own(25, EQUAL).other(NEXT, 40, DIFFERENT),
                        new Continues(FIRST)),
                argumentSet(
                        "a manager after a compaction",
                        duringFork().own(25, NOT_COMPARABLE).other(NEXT, 40, NOT_COMPARABLE),
                        APART),
                argumentSet(
                        "a manager that is already apart",
                        given().undecided(Fork.UNCONFIRMED, 25, 40)
                                .other(FIRST, 25, NOT_COMPARABLE)
                                .writingToNext()
                                .own(40, NOT_COMPARABLE),
                        new Unconfirmed(NEXT, false)));
    }

    @ParameterizedTest
    @MethodSource({"oneWriter", "minorities", "severalWriters", "undecidedForks"})
    void decides(Given evidence, Continuity expected) {
        assertThat(evidence.decide().continuity()).isEqualTo(expected);
    }

    @Test
    void snapshotCanContinueAndBeSuspect() {
        var verdict = given().sized(30, 10).own(20, EQUAL).decide();

        assertThat(verdict.continuity()).isInstanceOf(Continues.class);
        assertThat(verdict.suspicions())
                .extracting(Suspicion::cause)
                .containsExactly(Suspicion.Cause.KEY_COUNT);
    }

    @ParameterizedTest
    @ValueSource(longs = {15, 30})
    void rollbackIsSuspectOnlyIfItStaysInTheLineage(long revision) {
        assertThat(given().sized(revision, 100).own(20, DIFFERENT).managed().decide().suspicions())
                .extracting(Suspicion::cause)
                .containsExactly(Suspicion.Cause.ROLLBACK);
        assertThat(given().sized(revision, 100).own(20, DIFFERENT).decide().suspicions()).isEmpty();
    }

    private static Continuity decide(HistoryEvidence evidence) {
        return ContinuityRules.decide(evidence).continuity();
    }

    @Test
    void decidesForTheArchiver() {
        RecordedState state = snapshot(FIRST, 30);

        assertThat(decide(HistoryEvidence.ofOwnSnapshot(state, EQUAL)))
                .isInstanceOf(Continues.class);
        assertThat(decide(HistoryEvidence.ofOwnSnapshot(state, NOT_COMPARABLE)))
                .isInstanceOf(Unconfirmed.class);
        assertThat(decide(HistoryEvidence.ofOwnSnapshot(state, DIFFERENT)))
                .isInstanceOf(ArchiveWrong.class);
        assertThat(decide(HistoryEvidence.ofMember(FIRST, Map.of(state, DIFFERENT))))
                .isInstanceOf(RolledBack.class);
        assertThat(
                        decide(
                                HistoryEvidence.ofOtherWriters(
                                        FIRST, Lineages.NONE, 35, Map.of(archived(30), DIFFERENT))))
                .isInstanceOf(Forked.class);
        assertThat(
                        decide(
                                HistoryEvidence.ofOtherWriters(
                                        FIRST, Lineages.NONE, 25, Map.of(state, NOT_COMPARABLE))))
                .isInstanceOf(Continues.class);
    }
}
