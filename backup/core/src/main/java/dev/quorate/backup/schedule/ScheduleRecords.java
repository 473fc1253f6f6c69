package dev.quorate.backup.schedule;

import dev.quorate.Remedy;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.RecordLog;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Stores a cluster's schedule state in `records/`: the status of each schedule, the pauses, and a
/// size-limited log of runs. Only the holder of a job's lock writes its status.
public record ScheduleRecords(StoredClusterState state) {

    record Pauses(int format, Map<String, SchedulePause> pauses) {}

    /// Returns the schedules that the spec enables.
    public List<Schedule> schedules(ClusterSpec spec) throws IOException {
        var schedules = new ArrayList<Schedule>();
        for (var kind : JobType.values()) {
            schedule(kind, spec).ifPresent(schedules::add);
        }
        return schedules;
    }

    public Optional<Schedule> schedule(JobType kind, ClusterSpec spec) throws IOException {
        var cronSchedule = kind.schedule(spec);
        return cronSchedule.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Schedule(
                                kind,
                                cronSchedule.get(),
                                state.record().createdAt(),
                                status(kind),
                                pauseState(kind)));
    }

    ScheduleStatus status(JobType kind) throws IOException {
        return read(statusFile(kind)).orElse(ScheduleStatus.NEW);
    }

    void write(JobType kind, ScheduleStatus status) throws IOException {
        statusFile(kind).write(status);
    }

    /// Records a run from before this state directory, unless the job has run since. This needs no
    /// lock: at worst, a job that has just finished runs again.
    public void recordEarlierRun(JobType kind, Instant at) throws IOException {
        if (at.isBefore(state.record().createdAt()) && status(kind).equals(ScheduleStatus.NEW)) {
            write(kind, ScheduleStatus.withoutRuns(at));
        }
    }

    SchedulePause pauseState(JobType kind) throws IOException {
        return pauses().getOrDefault(kind.text(), SchedulePause.NONE);
    }

    /// Stores a schedule's pause state. Callers must not write concurrently.
    public void write(JobType kind, SchedulePause pauseState) throws IOException {
        var pauses = new TreeMap<>(pauses());
        pauses.put(kind.text(), pauseState);
        pausesFile().write(new Pauses(1, pauses));
    }

    private Map<String, SchedulePause> pauses() throws IOException {
        return read(pausesFile()).map(Pauses::pauses).orElse(Map.of());
    }

    /// Returns stamps that change whenever a file that affects scheduling changes.
    public List<StateStamp> stamp() throws IOException {
        var stamps = new ArrayList<>(state.stamp());
        for (var kind : JobType.values()) {
            stamps.add(statusFile(kind).stamp());
        }
        stamps.add(pausesFile().stamp());
        return stamps;
    }

    void append(JobRun run) throws IOException {
        try (var _ = state.appendLock()) {
            runLog().append(run);
        }
    }

    /// Returns the runs, oldest first, skipping torn lines.
    public List<JobRun> runs() throws IOException {
        return runLog().read();
    }

    private static <T> Optional<T> read(StateRecord<T> file) throws IOException {
        return file.read(Remedy.shell("rm").with(file.location()).comment("resets the schedule"));
    }

    private StateRecord<ScheduleStatus> statusFile(JobType kind) {
        return state.record("schedule-" + kind.text() + ".json", ScheduleStatus.class);
    }

    private StateRecord<Pauses> pausesFile() {
        return state.record("schedule-pauses.json", Pauses.class);
    }

    private RecordLog<JobRun> runLog() {
        return state.log("runs.jsonl", JobRun.class);
    }
}
