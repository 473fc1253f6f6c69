package dev.quorate.restore.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.backup.history.LiveRevision;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests restores to a time after the daemon's clock was wrong. The segments end at revisions 30,
/// 45 and 60.
class ClockJumpTest {
    private static final Duration TWO_HOURS = Duration.ofHours(2);

    @TempDir private Path root;
    private TestRepository stored;

    @BeforeEach
    void open() throws Exception {
        stored = new TestRepository(root);
    }

    private static RestoreTarget.Time justAfter(long revision) {
        var time = TestRepository.received(revision).plusSeconds(5);
        return new RestoreTarget.Time(time, time.toString());
    }

    private RestorePointResolver resolver() throws Exception {
        stored.archived();
        return stored.resolver(
                Optional.of(new LiveRevision(60, true, TestRepository.received(70))));
    }

    static List<Arguments> wrongClocks() {
        var cases = new ArrayList<Arguments>();
        for (var range :
                List.of(List.of(20, 22), List.of(29, 32), List.of(31, 45), List.of(58, 60))) {
            for (int seconds : List.of(7200, 90, -90, -7200)) {
                cases.add(Arguments.of(range.getFirst(), range.getLast(), seconds, true));
                // A clock that stays slightly ahead from a restart on leaves no trace in the
                // archive.
                if (range.getLast() < 60 || seconds != 90) {
                    cases.add(Arguments.of(range.getFirst(), range.getLast(), seconds, false));
                }
            }
        }
        return cases;
    }

    @ParameterizedTest(name = "revisions {0} to {1} are {2} s ahead; noticed: {3}")
    @MethodSource("wrongClocks")
    void neverSelectsAWrongRevision(int first, int last, int seconds, boolean noticed)
            throws Exception {

        stored.wrongClock(first, last, Duration.ofSeconds(seconds), noticed);
        var resolver = resolver();

        for (long truth = 12; truth < 60; truth += 3) {
            switch (resolver.resolve(justAfter(truth))) {
                case Resolution.Chosen(var point) -> assertThat(point.revision()).isEqualTo(truth);
                case Resolution.Unreachable refusal -> {
                    assertThat(refusal.code()).isEqualTo(ErrorCode.TIME_AMBIGUOUS);
                    assertThat(truth)
                            .isBetween(
                                    refusal.before().orElseThrow().revision(),
                                    refusal.after().orElseThrow().revision());
                }
            }
        }
    }

    @Test
    void resolvesTimesAfterAShortJumpAheadExactly() throws Exception {
        stored.wrongClock(29, 32, TWO_HOURS, true);
        var resolver = resolver();

        for (long truth : new long[] {28, 33, 44, 55, 60}) {
            var point = resolver.resolve(justAfter(truth)).orThrow();
            assertThat(point.revision()).isEqualTo(truth);
            assertThat(point.explanation()).noneMatch(text -> text.contains("clock"));
        }
        assertThat(((Resolution.Unreachable) resolver.resolve(justAfter(31))).problem())
                .contains("any revision from 28 to 31");
    }

    @Test
    void showsTheCandidatesForEveryTargetWithATime() throws Exception {
        stored.wrongClock(29, 32, TWO_HOURS, false);
        stored.deletes(30, "key-12");
        stored.archived();
        var resolver = stored.resolver(Optional.empty());
        var deletion =
                new RestoreTarget.BeforeDelete(
                        "key-12".getBytes(StandardCharsets.UTF_8), Optional.of(justAfter(55)));

        for (var target : List.of(justAfter(55), deletion)) {
            var refusal = ((Resolution.Unreachable) resolver.resolve(target)).exception();

            assertThat(refusal.code()).isEqualTo(ErrorCode.TIME_AMBIGUOUS);
            assertThat(refusal.remedy().text())
                    .contains("with --to-revision 28", "with --to-revision 55");
        }
    }

    @Test
    void refusesATimeShortlyBeforeTheClockWasSetBack() throws Exception {
        stored.wrongClock(11, 45, Duration.ofSeconds(60), false);

        var refusal = (Resolution.Unreachable) resolver().resolve(justAfter(25));

        assertThat(refusal.code()).isEqualTo(ErrorCode.TIME_AMBIGUOUS);
        assertThat(refusal.problem()).contains("any revision from 19 to 45");
    }

    @Test
    void resolvesATimeHoursAfterAJump() throws Exception {
        stored.wrongClock(11, 20, Duration.ofSeconds(60), false);
        stored.wrongClock(31, 60, TWO_HOURS, false);
        stored.archived();
        Instant time = TestRepository.received(55).plus(TWO_HOURS).plusSeconds(5);
        var live = new LiveRevision(60, true, time.plus(TWO_HOURS));

        var point =
                stored.resolver(Optional.of(live))
                        .resolve(new RestoreTarget.Time(time, ""))
                        .orThrow();

        assertThat(point.revision()).isEqualTo(55);
        assertThat(point.explanation().getLast()).startsWith("The recorded times run backward");
    }

    @Test
    void ignoresContradictedTimesThatAreStillInTheFuture() throws Exception {
        stored.wrongClock(20, 22, Duration.ofDays(365), false);

        assertThat(resolver().resolve(justAfter(55)).orThrow().revision()).isEqualTo(55);
    }

    /// The daemon is killed after revision 25, restarts with its clock ahead, and restarts again
    /// with the right time.
    @ParameterizedTest
    @ValueSource(longs = {27, 31, 35})
    void candidatesIncludeTheChangesThatArrivedAfterARestart(long truth) throws Exception {
        stored.recorded(
                26, 30, TestRepository.received(25), TestRepository.received(30).plus(TWO_HOURS));
        stored.wrongClock(31, 32, TWO_HOURS, false);
        stored.recorded(
                33, 37, TestRepository.received(32).plus(TWO_HOURS), TestRepository.received(37));

        var refusal = (Resolution.Unreachable) resolver().resolve(justAfter(truth));

        assertThat(truth)
                .isBetween(
                        refusal.before().orElseThrow().revision(),
                        refusal.after().orElseThrow().revision());
    }
}
