package dev.quorate.manager.replace;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.DataReplacementPlanner.Course;
import dev.quorate.manager.replace.DataReport.Activity;
import dev.quorate.manager.replace.DataReport.Copy;
import dev.quorate.manager.replace.DataReport.Data;
import dev.quorate.manager.replace.DataReport.Stage;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.ClusterRecord.State;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Describes each of three hosts with a word; see [#copy].
class DataReplacementPlannerTest {
    private static final Incarnation OLD = new Incarnation("c-00");
    private static final Incarnation NEW = new Incarnation("c-g1800000000-01");
    private static final Incarnation NEWER = new Incarnation("c-g1800000001-02");
    private static final Request RESTORE = new Request(Request.Kind.RESTORE, "revision 7");
    private static final Previous BEFORE = new Previous(OLD, Optional.of("saved"));
    private static final ClusterRecord CREATED =
            new ClusterRecord(1, "c", "uid", OLD, Instant.EPOCH, State.ACTIVE, "");
    private static final ClusterRecord RESTORING = restoring(RESTORE, Optional.empty());

    @ParameterizedTest
    @CsvSource({
        "old old old, true, STAGE",
        "old+staged old+staged old, true, STAGE",
        "old+staged stopped+staged stopped+staged, true, STOP",
        "stopped+staged empty+staged installed, true, SWAP",
        "installed installed installed, true, START",
        "installed installed installed, false, START",
        "started installed installed, true, START",
        "serving serving serving, true, VERIFY",
        "serving serving serving, false, PUBLISH",
        "finished finished finished, true, VERIFY",
        "finished finished finished, false, DONE",
        "finished finished down, false, DONE",
        "finished finished down, true, START",
        "finished finished wiped, true, VERIFY",
        "serving serving empty, true, VERIFY",
        "started installed unknown, true, START",
        "started wiped unknown, true, LOST",
        "finished wiped wiped, true, DONE",
        "wiped wiped wiped, true, DONE"
    })
    void choosesNextPhaseFromTheHosts(String hosts, boolean unverified, Phase expected) {
        assertThat(DataReplacementPlanner.next(RESTORING.restore(), report(hosts), unverified))
                .isEqualTo(expected);
    }

    @Test
    void neverInstallsDataOnceAnyMemberWasStarted() {
        var words =
                List.of(
                        "old",
                        "stopped+staged",
                        "empty",
                        "unknown",
                        "prepared",
                        "installed",
                        "started",
                        "finished",
                        "wiped");
        for (var first : List.of("started", "serving", "finished", "down", "wiped")) {
            for (var second : words) {
                for (var third : words) {
                    var hosts = String.join(" ", first, second, third);
                    assertThat(
                                    DataReplacementPlanner.next(
                                            RESTORING.restore(), report(hosts), true))
                            .as(hosts)
                            .isGreaterThan(Phase.SWAP);
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "old old old, true, RESUME",
        "old old old, false, BEGIN",
        "empty empty stopped, true, RESUME",
        "prepared prepared empty, true, RESUME",
        "stopped stopped unknown, true, BEGIN",
        // These hosts may have been wiped after they served.
        "empty empty empty, true, BEGIN",
        "empty empty installed, true, BEGIN",
        "installed installed installed, false, RESUME",
        "finished finished finished, true, RESUME",
        "started wiped wiped, true, REFUSE",
        "wiped prepared installed, true, BEGIN"
    })
    void resumesOnlyWhatCannotReplaceServedData(String hosts, boolean snapshot, Course expected) {
        assertThat(DataReplacementPlanner.course(RESTORING, report(hosts), RESTORE, snapshot))
                .isEqualTo(expected);
    }

    @Test
    void quorumRecoveryResumesAnyReplacementAndOtherRequestsReplaceIt() {
        var report = report("started installed installed");

        assertThat(DataReplacementPlanner.course(RESTORING, report, Request.RECOVERY, true))
                .isEqualTo(Course.RESUME);
        assertThat(DataReplacementPlanner.course(RESTORING, report, Request.UNDO, true))
                .isEqualTo(Course.BEGIN);
        assertThat(DataReplacementPlanner.course(RESTORING.in(State.ACTIVE), report, RESTORE, true))
                .isEqualTo(Course.BEGIN);
    }

    @Test
    void recoversRestoredMembersOnlyIfTheyMayHaveServed() {
        assertThat(source(RESTORING, "started wiped wiped", Request.RECOVERY)).isEqualTo(NEW);
        assertThat(source(RESTORING, "started installed installed", Request.RECOVERY))
                .isEqualTo(OLD);
        assertThat(source(RESTORING, "empty empty empty", Request.RECOVERY)).isEqualTo(OLD);
    }

    @Test
    void undoReturnsToStateBeforeLatestReplacementUnlessItStartsOver() {
        var undoing =
                restoring(
                        Request.UNDO,
                        Optional.of(new Previous(new Incarnation("c-ff"), Optional.empty())));

        assertThat(source(RESTORING, "finished finished finished", Request.UNDO)).isEqualTo(OLD);
        assertThat(source(undoing, "empty empty empty", Request.UNDO))
                .isEqualTo(new Incarnation("c-ff"));
        assertThat(source(undoing.in(State.ACTIVE), "finished finished finished", Request.UNDO))
                .isEqualTo(OLD);
        assertThat(DataReplacementPlanner.source(CREATED, report("old old old"), Request.UNDO))
                .isEmpty();
    }

    @Test
    void recognizesFinishedRestoreUnlessItRemainsToBeVerified() {
        var finished = report("finished finished finished");

        assertThat(DataReplacementPlanner.current(RESTORING, finished, Set.of(), false))
                .isEqualTo(RESTORING.in(State.ACTIVE));
        assertThat(DataReplacementPlanner.current(RESTORING, finished, Set.of(), true))
                .isEqualTo(RESTORING);
        assertThat(
                        DataReplacementPlanner.current(
                                RESTORING, report("unknown unknown unknown"), Set.of(), false))
                .isEqualTo(RESTORING);
        assertThat(
                        DataReplacementPlanner.current(
                                        RESTORING, report("empty empty empty"), Set.of(NEW), true)
                                .state())
                .isEqualTo(State.ACTIVE);
    }

    @Test
    void adoptsNewestIncarnationAlthoughSupersededMembersHaveQuorum() {
        var record =
                DataReplacementPlanner.current(
                        CREATED, report("old old finished"), Set.of(), false);

        assertThat(record.incarnation()).isEqualTo(NEW);
        assertThat(record.state()).isEqualTo(State.ACTIVE);
        assertThat(record.inPlace().orElseThrow().previous().incarnation()).isEqualTo(OLD);
    }

    @Test
    void adoptsIncarnationsThatOnlyTheBackupsKnow() {
        var record =
                DataReplacementPlanner.current(
                        CREATED, report("empty empty empty"), Set.of(NEW, NEWER), false);

        assertThat(record.incarnation()).isEqualTo(NEWER);
        assertThat(record.inPlace().orElseThrow().previous().incarnation()).isEqualTo(NEW);
    }

    @Test
    void unrecordedRestoreThatNeverStartedIsUnfinished() {
        var hosts = "prepared empty empty";
        var record = DataReplacementPlanner.current(CREATED, report(hosts), Set.of(), false);

        assertThat(record.state()).isEqualTo(State.RESTORING);
        assertThat(DataReplacementPlanner.course(record, report(hosts), Request.RECOVERY, false))
                .isEqualTo(Course.BEGIN);
        assertThat(source(record, hosts, Request.RECOVERY)).isEqualTo(OLD);
    }

    @Test
    void newIncarnationIsNewestEvenIfClockWasSetBack() {
        var next = NEWER.next(new Incarnation("c-00"), Instant.EPOCH, 0);

        assertThat(List.of(OLD, NEW, NEWER, next)).isSorted();
    }

    private static Incarnation source(ClusterRecord record, String hosts, Request asked) {
        return DataReplacementPlanner.source(record, report(hosts), asked)
                .orElseThrow()
                .incarnation();
    }

    private static ClusterRecord restoring(Request request, Optional<Previous> source) {
        var placements =
                Stream.of("h0", "h1", "h2").map(host -> new Placement(host, "c-" + host)).toList();
        return CREATED.restoring(
                NEW,
                "",
                new InPlace(Instant.EPOCH, request, "restore", placements, 7, 8, BEFORE, source));
    }

    private static DataReport report(String hosts) {
        var copies = new ArrayList<Copy>();
        var staged = new HashMap<String, Incarnation>();
        for (var word : hosts.split(" ", -1)) {
            var host = "h" + copies.size();
            copies.add(copy(host, word.replace("+staged", "")));
            if (word.endsWith("+staged")) {
                staged.put(host, NEW);
            }
        }
        return new DataReport(copies, List.of(), staged);
    }

    private static Copy copy(String host, String word) {
        return switch (word) {
            case "unknown" -> Copy.none(host, Stage.UNKNOWN, Activity.STOPPED);
            case "empty" -> Copy.none(host, Stage.EMPTY, Activity.STOPPED);
            case "old" -> copy(host, OLD, Stage.FINISHED, Data.INTACT, Activity.RUNNING);
            case "stopped" -> copy(host, OLD, Stage.FINISHED, Data.INTACT, Activity.STOPPED);
            case "prepared" -> copy(host, NEW, Stage.PLACED, Data.MISSING, Activity.STOPPED);
            case "installed" -> copy(host, NEW, Stage.PLACED, Data.INTACT, Activity.STOPPED);
            case "started" -> copy(host, NEW, Stage.STARTED, Data.INTACT, Activity.RUNNING);
            case "serving" -> copy(host, NEW, Stage.STARTED, Data.INTACT, Activity.SERVING);
            case "finished" -> copy(host, NEW, Stage.FINISHED, Data.INTACT, Activity.SERVING);
            case "down" -> copy(host, NEW, Stage.FINISHED, Data.INTACT, Activity.STOPPED);
            case "wiped" -> copy(host, NEW, Stage.STARTED, Data.MISSING, Activity.STOPPED);
            default -> throw new IllegalArgumentException(word);
        };
    }

    private static Copy copy(
            String host, Incarnation incarnation, Stage stage, Data data, Activity activity) {
        return new Copy(
                host,
                "c-" + host,
                Optional.empty(),
                incarnation,
                stage,
                data,
                activity,
                Optional.empty());
    }
}
