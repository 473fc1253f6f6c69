package dev.quorate.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.Job.Task;
import dev.quorate.backup.schedule.ScheduleDecision.Later;
import dev.quorate.backup.schedule.ScheduleDecision.Reason;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.cron.Cron;
import dev.quorate.manager.spec.cron.CronSchedule;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.PortPair;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/// Simulates a year with a fake clock, daemon restarts, a two-day store outage and a loss of
/// quorum. The recorded runs must equal the expected runs, which are computed without cron
/// expressions.
class YearOfSchedulesTest {
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Instant END = Instant.parse("2027-01-01T00:00:00Z");
    private static final Duration TAKES = Duration.ofSeconds(20);
    private static final Duration HALF_HOUR = Duration.ofMinutes(30);
    private static final Outage NEVER = new Outage(END, END);

    @TempDir private Path directory;

    /// A period during which a component is down.
    record Outage(Instant from, Instant to) {
        static Outage of(String from, String to) {
            return new Outage(Instant.parse(from), Instant.parse(to));
        }

        boolean covers(Instant time) {
            return !time.isBefore(from) && time.isBefore(to);
        }
    }

    /// Simulates a daemon that is killed during a job.
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    /// Runs successive daemons that share only their files on disk.
    private final class World {
        private final ManagerState stateRoot;
        private final JobType kind;
        private final List<Outage> daemons;
        private final Outage store;
        private final Outage quorum;
        private Instant now;
        private Instant killedAt = END;

        World(
                JobType kind,
                String cron,
                Instant begin,
                List<Outage> daemons,
                Outage store,
                Outage quorum)
                throws IOException {
            this.stateRoot = ManagerState.open(directory);
            this.kind = kind;
            this.now = begin;
            this.daemons = daemons;
            this.store = store;
            this.quorum = quorum;
            new ClusterRegistry(stateRoot, ClusterConnector.system(() -> now), new Random(1))
                    .prepare(spec(cron), "", Optional.empty())
                    .close();
        }

        List<JobRun> until(Instant end) throws Exception {
            for (var outage : daemons) {
                live(outage.from());
                now = outage.to();
            }
            live(end);
            return new ScheduleRecords(stateRoot.cluster("c").orElseThrow()).runs();
        }

        private void live(Instant until) throws Exception {
            killedAt = until;
            try (var cluster =
                    ClusterConnector.system(() -> now)
                            .open(stateRoot, stateRoot.cluster("c").orElseThrow())) {
                var records = new ScheduleRecords(cluster.state());
                var runner = new ScheduleRunner(cluster, kind, this::work, "daemon", () -> now);
                while (now.isBefore(until)) {
                    var schedule = records.schedule(kind, cluster.spec()).orElseThrow();
                    if (schedule.at(now) instanceof Later(var next)) {
                        now = next;
                    } else {
                        assertThat(runner.runIfDue()).isPresent();
                    }
                }
            } catch (Killed _) {
                assertThat(now).isBefore(until);
            }
        }

        private Outcome work(Task task) throws IOException {
            if (quorum.covers(now)) {
                throw problem(Failure.REFUSED, ErrorCode.NO_QUORUM);
            }
            task.begin().begin();
            if (store.covers(now)) {
                throw problem(Failure.STORE_UNREACHABLE, ErrorCode.STORE_UNREACHABLE);
            }
            if (now.plus(TAKES).isAfter(killedAt)) {
                throw new Killed();
            }
            now = now.plus(TAKES);
            return Outcome.succeeded("stored");
        }

        private static OperatorException problem(Failure failure, ErrorCode code) {
            return code.error(code.name(), "", Remedy.NONE).as(failure);
        }
    }

    @Test
    void runsNightlyJobThroughOutagesAndRestarts() throws Exception {
        var store = Outage.of("2026-05-04T09:30:00Z", "2026-05-06T14:10:00Z");
        var quorum = Outage.of("2026-07-01T00:15:00Z", "2026-07-01T00:35:00Z");
        var daemons =
                List.of(
                        // Down for one slot, for three days, across both daylight saving changes,
                        // and killed during a job.
                        Outage.of("2026-02-01T01:20:00Z", "2026-02-01T01:40:00Z"),
                        Outage.of("2026-03-10T10:30:00Z", "2026-03-13T08:20:00Z"),
                        Outage.of("2026-03-29T00:30:00Z", "2026-03-29T01:30:00Z"),
                        Outage.of("2026-06-01T00:30:05Z", "2026-06-01T00:30:09Z"),
                        Outage.of("2026-10-25T00:15:00Z", "2026-10-25T01:45:00Z"));

        var runs =
                new World(JobType.SNAPSHOT, "30 2 * * *", START, daemons, store, quorum).until(END);

        var slots = slots();
        var expected = new ArrayList<JobRun>();
        for (var slot : slots) {
            var missed = daemons.stream().filter(outage -> outage.covers(slot)).findFirst();
            if (slot.equals(Instant.parse("2026-06-01T00:30:00Z"))) {
                expected.add(done(slot, Reason.INTERRUPTED, slot.plusSeconds(9)));
            } else if (quorum.covers(slot)) {
                expected.add(run(slot, Reason.SCHEDULED, slot, "deferred", "NO_QUORUM"));
                expected.add(done(slot, Reason.DEFERRED, quorum.to()));
            } else if (missed.isPresent()) {
                if (slot.equals(latest(slots, missed.get().to()))) {
                    expected.add(done(slot, Reason.CATCH_UP, missed.get().to()));
                }
            } else if (!store.covers(slot)) {
                expected.add(done(slot, Reason.SCHEDULED, slot));
            } else if (expected.getLast().reason().equals(Reason.SCHEDULED.text())) {
                expected.addAll(without(store, slot, slots));
            }
        }
        assertThat(runs).isEqualTo(expected);
    }

    /// Otherwise a schedule that always crashes would look healthy.
    @Test
    void recordsUnexpectedExceptionAsFailure() throws Exception {
        var now = START.plus(Duration.ofDays(1));
        try (var cluster = opened(now)) {
            Job work =
                    _ -> {
                        throw new IllegalStateException("unexpected error");
                    };
            var runner = new ScheduleRunner(cluster, JobType.SNAPSHOT, work, "daemon", () -> now);

            assertThatIllegalStateException().isThrownBy(runner::runIfDue);

            var records = new ScheduleRecords(cluster.state());
            assertThat(records.runs())
                    .singleElement()
                    .satisfies(run -> {
                        assertThat(run.result()).isEqualTo("failed");
                        assertThat(run.message()).isEqualTo("unexpected error");
                    });
            assertThat(records.status(JobType.SNAPSHOT).failures()).isEqualTo(1);
        }
    }

    @Test
    void dueJobWaitsForLockAndRunsOnce() throws Exception {
        var now = START.plus(Duration.ofDays(1));
        try (var cluster = opened(now)) {
            var records = new ScheduleRecords(cluster.state());
            Job work = _ -> Outcome.succeeded("stored");
            var runner = new ScheduleRunner(cluster, JobType.SNAPSHOT, work, "daemon", () -> now);

            try (var _ = cluster.state().locks().takeYielding(Role.BACKUP, "a backup", "another")) {
                assertThat(runner.runIfDue()).isEmpty();
                assertThat(records.runs()).isEmpty();
                assertThat(records.status(JobType.SNAPSHOT)).isEqualTo(ScheduleStatus.NEW);
            }

            assertThat(runner.runIfDue()).isPresent();
            assertThat(runner.runIfDue()).isEmpty();
            assertThat(records.runs()).hasSize(1);
        }
    }

    /// Verification can take hours.
    @Test
    void snapshotDoesNotWaitForVerification() throws Exception {
        var now = START.plus(Duration.ofDays(1));
        try (var cluster = opened(now)) {
            Job work = _ -> Outcome.succeeded("stored");
            var runner = new ScheduleRunner(cluster, JobType.SNAPSHOT, work, "daemon", () -> now);

            try (var _ =
                    cluster.state()
                            .locks()
                            .takeYielding(
                                    JobType.VERIFICATION.role(), "a verification", "daemon")) {
                assertThat(runner.runIfDue()).isPresent();
            }
        }
    }

    /// Opens a cluster with nightly snapshots; the first is due by the second day.
    private Cluster opened(Instant now) throws IOException {
        var stateRoot = ManagerState.open(directory);
        new ClusterRegistry(stateRoot, ClusterConnector.system(() -> START), new Random(1))
                .prepare(spec("30 2 * * *"), "", Optional.empty())
                .close();
        return ClusterConnector.system(() -> now)
                .open(stateRoot, stateRoot.cluster("c").orElseThrow());
    }

    /// Covers noon to noon around both daylight saving changes, with no daemon in between.
    @ParameterizedTest(name = "{0}")
    @MethodSource("others")
    void runsOtherSchedulesAcrossDaylightSavingChanges(
            JobType kind, String cron, List<Instant> slots) throws Exception {
        var begin = Instant.parse("2026-03-28T12:10:00Z");
        var summer = Outage.of("2026-03-29T12:10:00Z", "2026-10-24T12:10:00Z");
        var end = Instant.parse("2026-10-25T12:10:00Z");

        var runs = new World(kind, cron, begin, List.of(summer), NEVER, NEVER).until(end);

        var missed = latest(slots, summer.to());
        assertThat(runs)
                .allMatch(run -> run.kind().equals(kind.text()) && run.result().equals("succeeded"))
                .extracting(JobRun::slot)
                .containsExactlyElementsOf(
                        slots.stream()
                                .filter(slot -> slot.isAfter(begin) && slot.isBefore(end))
                                .filter(slot -> slot.equals(missed) || !summer.covers(slot))
                                .toList());
        assertThat(runs)
                .filteredOn(run -> !run.startedAt().equals(run.slot()))
                .extracting(JobRun::startedAt)
                .containsExactly(summer.to());
    }

    private static Stream<Arguments> others() {
        return Stream.of(
                // An hourly job runs in both repeated hours.
                arguments(JobType.SNAPSHOT, "0 * * * *", each(Duration.ofHours(1), START)),
                // Retention has a fixed schedule.
                arguments(
                        JobType.RETENTION,
                        "30 2 * * *",
                        each(Duration.ofDays(1), Instant.parse("2026-01-01T05:15:00Z"))),
                arguments(
                        JobType.VERIFICATION,
                        "0 30 2 ? * SUN",
                        slots().stream()
                                .filter(slot ->
                                        slot.atZone(BERLIN).getDayOfWeek() == DayOfWeek.SUNDAY)
                                .toList()));
    }

    private static List<Instant> each(Duration step, Instant first) {
        return Stream.iterate(first, END::isAfter, slot -> slot.plus(step)).toList();
    }

    /// Returns the nightly slots. One falls in the skipped hour and one in the repeated hour.
    private static List<Instant> slots() {
        var slots = new ArrayList<Instant>();
        for (var day = LocalDate.of(2026, 1, 1); day.getYear() == 2026; day = day.plusDays(1)) {
            slots.add(
                    day.equals(LocalDate.of(2026, 3, 29))
                            ? Instant.parse("2026-03-29T01:00:00Z")
                            : day.atTime(2, 30)
                                    .atZone(BERLIN)
                                    .withEarlierOffsetAtOverlap()
                                    .toInstant());
        }
        return slots;
    }

    /// Retries happen at each slot, and in between after 1, 2, 4, 8, 16 and then every 30 minutes.
    private static List<JobRun> without(Outage store, Instant first, List<Instant> slots) {
        var runs = new ArrayList<JobRun>();
        var pause = Duration.ofMinutes(1);
        var at = first;
        while (store.covers(at)) {
            runs.add(
                    run(
                            latest(slots, at),
                            at.equals(first) ? Reason.SCHEDULED : Reason.RETRY,
                            at,
                            "failed",
                            "STORE_UNREACHABLE"));
            var again = at.plus(pause);
            var slot = latest(slots, again);
            at = slot.isAfter(at) ? slot : again;
            pause = pause.compareTo(Duration.ofMinutes(16)) < 0 ? pause.multipliedBy(2) : HALF_HOUR;
        }
        runs.add(done(latest(slots, at), Reason.RETRY, at));
        return runs;
    }

    private static Instant latest(List<Instant> slots, Instant now) {
        return slots.stream().filter(slot -> !slot.isAfter(now)).toList().getLast();
    }

    private static JobRun done(Instant slot, Reason reason, Instant begun) {
        return run(slot, reason, begun, "succeeded", "stored");
    }

    private static JobRun run(Instant slot, Reason reason, Instant at, String result, String note) {
        return new JobRun(
                JobRun.FORMAT,
                JobType.SNAPSHOT.text(),
                slot,
                reason.text(),
                at,
                result.equals("succeeded") ? at.plus(TAKES) : at,
                result,
                note,
                Remedy.NONE,
                "daemon");
    }

    private ManagedSpec spec(String cron) throws IOException {
        var timetable = new CronSchedule(Cron.parse(cron), BERLIN);
        var spec =
                new LocalClusterSpec((_, _) -> List.of(new PortPair(20_001, 20_002)), Set.of())
                        .create("c", 1, EtcdVersion.DEFAULT, directory.resolve("data"));
        return new ManagedSpec(
                spec.name(),
                spec.version(),
                spec.members(),
                spec.hosts(),
                spec.etcd(),
                spec.tls(),
                List.of(),
                spec.replacement(),
                new ClusterSpec.Policies(
                        new BackupSettings(
                                spec.backup().store(),
                                Optional.empty(),
                                List.of(),
                                false,
                                List.of(),
                                Optional.of(timetable),
                                Optional.empty(),
                                spec.backup().retention(),
                                Optional.of(new VerificationSettings(timetable, 10))),
                        spec.objectives(),
                        spec.drills(),
                        Optional.empty()));
    }
}
