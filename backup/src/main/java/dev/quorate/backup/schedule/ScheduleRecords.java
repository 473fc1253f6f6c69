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

/// What the manager keeps about the schedules of one cluster, in `records/`: each schedule's
/// standing, which only the holder of its role writes; what persons told them; and all runs, of
/// which the older half goes at a size.
public record ScheduleRecords(FileClusterState home) {

    record Orders(int format, Map<String, SchedulePause> orders) {}

    /// The schedules that a specification asks for.
    public List<Schedule> schedules(ClusterSpec spec) throws IOException {
        var schedules = new ArrayList<Schedule>();
        for (var kind : JobType.values()) {
            schedule(kind, spec).ifPresent(schedules::add);
        }
        return schedules;
    }

    public Optional<Schedule> schedule(JobType kind, ClusterSpec spec) throws IOException {
        var timetable = kind.timetable(spec);
        return timetable.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Schedule(
                                kind,
                                timetable.get(),
                                home.record().createdAt(),
                                standing(kind),
                                order(kind)));
    }

    ScheduleStatus standing(JobType kind) throws IOException {
        return read(standingFile(kind), ScheduleStatus.class).orElse(ScheduleStatus.NEW);
    }

    void write(JobType kind, ScheduleStatus standing) throws IOException {
        new RecordFile<>(standingFile(kind), ScheduleStatus.class)
                .createDirectory()
                .write(standing);
    }

    SchedulePause order(JobType kind) throws IOException {
        return orders().getOrDefault(kind.text(), SchedulePause.NONE);
    }

    /// Tells a schedule something. By one person at a time.
    public void write(JobType kind, SchedulePause order) throws IOException {
        var orders = new TreeMap<>(orders());
        orders.put(kind.text(), order);
        new RecordFile<>(ordersFile(), Orders.class).createDirectory().write(new Orders(1, orders));
    }

    private Map<String, SchedulePause> orders() throws IOException {
        return read(ordersFile(), Orders.class).map(Orders::orders).orElse(Map.of());
    }

    /// Changes whenever one of the files does that decide what is due.
    public List<FileStamp> stamp() throws IOException {
        var stamps = new ArrayList<>(home.stamp());
        for (var kind : JobType.values()) {
            stamps.add(FileStamp.of(standingFile(kind)));
        }
        stamps.add(FileStamp.of(ordersFile()));
        return stamps;
    }

    void append(JobRun run) throws IOException {
        try (var _ = home.appending()) {
            runLog().append(run);
        }
    }

    /// Oldest first. A torn line is left out.
    public List<JobRun> runs() throws IOException {
        return runLog().read();
    }

    private static <T> Optional<T> read(Path file, Class<T> type) throws IOException {
        return new RecordFile<>(file, type).read("rm %s  # resets the schedule".formatted(file));
    }

    private Path standingFile(JobType kind) {
        return records().resolve("schedule-" + kind.text() + ".json");
    }

    private Path ordersFile() {
        return records().resolve("schedule-orders.json");
    }

    private RecordLog<JobRun> runLog() {
        return new RecordLog<>(records().resolve("runs.jsonl"), JobRun.class);
    }

    private Path records() {
        return home.directory().resolve("records");
    }
}
