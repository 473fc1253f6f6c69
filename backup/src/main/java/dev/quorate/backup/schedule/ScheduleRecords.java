package dev.quorate.backup.schedule;

import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.json.RecordLog;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.FileStamp;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Stores a cluster's schedule state in `records/`: the status of each schedule, the pauses, and a
/// size-limited log of runs. Only the holder of a job's lock writes its status.
public record ScheduleRecords(FileClusterState state) {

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
        return read(statusFile(kind), ScheduleStatus.class).orElse(ScheduleStatus.NEW);
    }

    void write(JobType kind, ScheduleStatus status) throws IOException {
        new RecordFile<>(statusFile(kind), ScheduleStatus.class).createDirectory().write(status);
    }

    SchedulePause pauseState(JobType kind) throws IOException {
        return pauses().getOrDefault(kind.text(), SchedulePause.NONE);
    }

    /// Stores a schedule's pause state. Callers must not write concurrently.
    public void write(JobType kind, SchedulePause pauseState) throws IOException {
        var pauses = new TreeMap<>(pauses());
        pauses.put(kind.text(), pauseState);
        new RecordFile<>(pausesFile(), Pauses.class).createDirectory().write(new Pauses(1, pauses));
    }

    private Map<String, SchedulePause> pauses() throws IOException {
        return read(pausesFile(), Pauses.class).map(Pauses::pauses).orElse(Map.of());
    }

    /// Returns stamps that change whenever a file that affects scheduling changes.
    public List<FileStamp> stamp() throws IOException {
        var stamps = new ArrayList<>(state.stamp());
        for (var kind : JobType.values()) {
            stamps.add(FileStamp.of(statusFile(kind)));
        }
        stamps.add(FileStamp.of(pausesFile()));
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

    private static <T> Optional<T> read(Path file, Class<T> type) throws IOException {
        return new RecordFile<>(file, type).read("rm %s  # resets the schedule".formatted(file));
    }

    private Path statusFile(JobType kind) {
        return records().resolve("schedule-" + kind.text() + ".json");
    }

    private Path pausesFile() {
        return records().resolve("schedule-pauses.json");
    }

    private RecordLog<JobRun> runLog() {
        return new RecordLog<>(records().resolve("runs.jsonl"), JobRun.class);
    }

    private Path records() {
        return state.directory().resolve("records");
    }
}
