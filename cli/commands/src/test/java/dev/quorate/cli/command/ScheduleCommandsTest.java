package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Failure;
import dev.quorate.Remedy;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.ScheduleRunner;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/// Tests the `backup schedule` commands. A snapshot is due at 02:30 in Berlin, on the night before
/// daylight saving time starts and on that night.
class ScheduleCommandsTest {
    private static final String NAME = "dev";

    @TempDir private Path directory;
    private Instant now = Instant.parse("2026-03-27T20:00:00Z");
    private Shell shell;

    @BeforeEach
    void createCluster() throws IOException {
        shell = new Shell(directory.resolve("home"), () -> now);
        shell.register(NAME);
        var file = directory.resolve("home/clusters/dev/cluster.yaml");
        var hourly = "cron: \"0 * * * *\"\n      timeZone: UTC";
        var spec = Files.readString(file);
        assertThat(spec).contains(hourly);
        Files.writeString(
                file, spec.replace(hourly, "cron: \"30 2 * * *\"\n      timeZone: Europe/Berlin"));
    }

    private String run(String... arguments) {
        var result = shell.run(arguments);
        assertThat(result.exit()).as(result.err()).isZero();
        return result.out() + result.err();
    }

    /// Runs what the daemon would run at the given time.
    private Optional<JobRun> daemon(String time) throws IOException, InterruptedException {
        return daemon(time, _ -> Outcome.succeeded("stored"));
    }

    private Optional<JobRun> daemon(String time, Job work)
            throws IOException, InterruptedException {
        now = Instant.parse(time);
        try (var cluster = shell.environment().services().clusters().registry().open(NAME)) {
            return new ScheduleRunner(cluster, JobType.SNAPSHOT, work, "daemon", shell.clock())
                    .runIfDue();
        }
    }

    @Test
    void nextShowsTimesInTheSchedulesTimeZone() {
        assertThat(run("backup", "schedule", "list", "--next", "3", "-c", NAME))
                .contains(
                        "2026-03-28T01:30:00Z  2026-03-28T02:30:00+01:00  snapshot",
                        "2026-03-29T01:00:00Z  2026-03-29T03:00:00+02:00  snapshot",
                        "2026-03-30T00:30:00Z  2026-03-30T02:30:00+02:00  snapshot");
    }

    @Test
    void pausedScheduleShowsItsReasonAndDoesNotRun() throws Exception {
        run("backup", "schedule", "pause", "snapshot", "--reason", "audit", "-c", NAME);

        assertThat(daemon("2026-03-28T01:30:00Z")).isEmpty();
        assertThat(run("backup", "schedule", "list", "-c", NAME))
                .containsPattern("snapshot +30 2 \\* \\* \\* +Europe/Berlin +paused")
                .containsPattern("snapshot was paused by .+ at 2026-03-27T20:00:00Z: audit");
    }

    @Test
    void failingScheduleShowsCauseAndRemedy() throws Exception {
        daemon(
                "2026-03-28T01:30:00Z",
                _ -> {
                    throw dev.quorate.ErrorCode.STORE_UNREACHABLE
                            .error(
                                    "the store does not answer",
                                    "Nothing was stored.",
                                    Remedy.check("mount it"))
                            .as(Failure.STORE_UNREACHABLE);
                });

        var list = shell.run("backup", "schedule", "list", "-c", NAME);

        assertThat(list.exit()).isNotZero();
        assertThat(list.out()).containsPattern("snapshot .+ failing ");
        assertThat(list.err()).contains("the store does not answer", "mount it");
    }

    @Test
    void resumedScheduleSkipsRunsMissedWhilePaused() throws Exception {
        run("backup", "schedule", "pause", "snapshot", "--reason", "audit", "-c", NAME);
        now = Instant.parse("2026-03-28T08:00:00Z");

        assertThat(run("backup", "schedule", "resume", "snapshot", "-c", NAME))
                .contains("Resumed the snapshot schedule of dev; next run at 2026-03-29T01:00:00Z");
        assertThat(daemon("2026-03-28T08:00:01Z")).isEmpty();
        assertThat(daemon("2026-03-29T01:00:00Z")).map(JobRun::result).contains("succeeded");
    }

    /// A directory at the summary's path makes the scan fail.
    @Test
    void runReportsItsResultWhenTheStoreScanFails() throws IOException {
        Files.createDirectories(directory.resolve("home/clusters/dev/records/store.json"));

        assertThat(run("backup", "schedule", "run", "verification", "-c", NAME))
                .contains(
                        "Job verification succeeded: verified 0 backups and 0 segments",
                        "warning: cannot update the summary of the backup store: ");
    }

    @Test
    void catchesUpOnlyTheLastMissedRun() throws Exception {
        assertThat(daemon("2026-03-30T08:00:00Z")).map(JobRun::reason).contains("catch-up");
        assertThat(daemon("2026-03-30T08:00:01Z")).isEmpty();
        assertThat(run("backup", "schedule", "list", "--runs", "5", "-c", NAME))
                .containsPattern("snapshot +2026-03-30T00:30:00Z +2026-03-30T08:00:00Z +catch-up");
    }
}
