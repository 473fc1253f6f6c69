package dev.quorate.app.activity;

import dev.quorate.app.activity.BackupTimeline.Drill;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The snapshot results of the last 30 days and the recent drills. They are kept here because the
/// log of runs is rotated and retention deletes snapshots.
record BackupResults(int format, List<BackupDay> days, List<Drill> drills) {
    private static final int DAYS = 30;
    private static final int DRILLS_MAX = 100;

    static BackupResults read(StoredClusterState state) throws IOException {
        return file(state).readIfValid().orElse(new BackupResults(1, List.of(), List.of()));
    }

    /// Returns the last 30 days, oldest first.
    List<BackupDay> daysUntil(Instant now) {
        var known = byDate(days.stream());
        return date(now)
                .minusDays(DAYS - 1)
                .datesUntil(date(now).plusDays(1))
                .map(date -> known.getOrDefault(date, new BackupDay(date, 0, 0, 0)))
                .toList();
    }

    /// Merges the current records into the file. The sources overlap, so the highest count applies.
    static void update(StoredClusterState state, Instant now) throws IOException {
        var before = read(state);
        var days = byDate(before.days().stream());
        var runs =
                new ScheduleRecords(state)
                        .runs().stream()
                                .filter(run -> run.kind().equals(JobType.SNAPSHOT.text()))
                                .map(BackupResults::day);
        var stored =
                RepositorySummary.read(state).stream()
                        .flatMap(listing -> listing.snapshots().stream())
                        .filter(snapshot -> !snapshot.suspect())
                        .map(snapshot -> new BackupDay(date(snapshot.takenAt()), 1, 0, 0));
        for (var source : List.of(byDate(runs), byDate(stored))) {
            source.forEach((date, day) -> days.merge(date, day, BackupDay::max));
        }
        days.keySet().removeIf(date -> date.isBefore(date(now).minusDays(DAYS)));
        var drills = new ArrayList<>(before.drills());
        RepositorySummary.lastDrill(state)
                .filter(last -> drills.stream().noneMatch(drill -> drill.at().equals(last.at())))
                .ifPresent(last ->
                        drills.add(
                                new Drill(
                                        last.at(),
                                        last.problem(),
                                        Duration.ofMillis(last.tookMillis()),
                                        last.revision())));
        var after =
                new BackupResults(
                        1,
                        List.copyOf(days.values()),
                        drills.subList(Math.max(0, drills.size() - DRILLS_MAX), drills.size()));
        if (!after.equals(before)) {
            file(state).createDirectory().write(after);
        }
    }

    private static BackupDay day(JobRun run) {
        var date = date(run.startedAt());
        return switch (run.result()) {
            case JobRun.SUCCEEDED -> new BackupDay(date, 1, 0, 0);
            case JobRun.WARNING -> new BackupDay(date, 0, 1, 0);
            default -> new BackupDay(date, 0, 0, 1);
        };
    }

    private static Map<LocalDate, BackupDay> byDate(Stream<BackupDay> days) {
        return days.collect(
                Collectors.toMap(BackupDay::date, day -> day, BackupDay::plus, TreeMap::new));
    }

    private static LocalDate date(Instant time) {
        return LocalDate.ofInstant(time, ZoneOffset.UTC);
    }

    private static RecordFile<BackupResults> file(StoredClusterState state) {
        return new RecordFile<>(
                MinuteFile.directory(state).resolve("results.json"), BackupResults.class);
    }
}
