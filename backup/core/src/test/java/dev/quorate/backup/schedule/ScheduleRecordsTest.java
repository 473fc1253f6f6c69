package dev.quorate.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Arrays;

class ScheduleRecordsTest {
    private static final Instant NOW = Instant.parse("2026-03-01T11:00:00Z");

    @TempDir private Path directory;
    private ScheduleRecords records;

    @BeforeEach
    void open() throws IOException {
        Files.createDirectories(directory.resolve("records"));
        records = new ScheduleRecords(new StoredClusterState(directory));
    }

    @Test
    void missingRecordReadsAsNewSchedule() throws IOException {
        assertThat(records.status(JobType.SNAPSHOT)).isEqualTo(ScheduleStatus.NEW);
        assertThat(records.pauseState(JobType.SNAPSHOT)).isEqualTo(SchedulePause.NONE);
        assertThat(records.runs()).isEmpty();
    }

    @Test
    void roundTripsStatusAndPauses() throws IOException {
        var status =
                ScheduleStatus.NEW
                        .succeeded(NOW, NOW, NOW.plusSeconds(3), "backup x")
                        .started(NOW.plusSeconds(60), NOW.plusSeconds(61))
                        .deferred(NOW.plusSeconds(62), "no quorum");
        var failed =
                ScheduleStatus.NEW.failed(
                        NOW, NOW, "the store is unreachable", Remedy.check("quorate backup list"));
        var pause = SchedulePause.NONE.paused(new SchedulePause.Pause("ann", "audit", NOW));

        records.write(JobType.SNAPSHOT, status);
        records.write(JobType.VERIFICATION, failed);
        records.write(JobType.SNAPSHOT, pause);
        records.write(JobType.RETENTION, pause.resumed(NOW));

        assertThat(records.status(JobType.SNAPSHOT)).isEqualTo(status);
        assertThat(records.status(JobType.VERIFICATION)).isEqualTo(failed);
        assertThat(records.pauseState(JobType.SNAPSHOT)).isEqualTo(pause);
        assertThat(records.pauseState(JobType.RETENTION)).isEqualTo(pause.resumed(NOW));
    }

    @Test
    void lineTornInsideCharacterDoesNotAffectOtherRuns() throws IOException {
        records.append(run("one"));
        var torn = "{\"format\":1,\"note\":\"\u00e4".getBytes(UTF_8);
        Files.write(
                directory.resolve("records/runs.jsonl"),
                Arrays.copyOf(torn, torn.length - 1),
                StandardOpenOption.APPEND);
        records.append(run("two"));

        assertThat(records.runs()).containsExactly(run("one"), run("two"));
    }

    @Test
    void limitsRunLogToTwoMebibytes() throws IOException {
        var filler = "x".repeat(100_000);
        for (int i = 0; i < 40; i++) {
            records.append(run(i + filler));
        }

        var runs = records.runs();

        assertThat(runs.getLast()).isEqualTo(run(39 + filler));
        assertThat(runs).hasSizeBetween(11, 24);
    }

    @Test
    void reportsCorruptRecordWithRemedy() throws IOException {
        Files.writeString(directory.resolve("records/schedule-snapshot.json"), "{");

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> records.status(JobType.SNAPSHOT))
                .satisfies(problem -> {
                    assertThat(problem.code()).isEqualTo(ErrorCode.RECORD_DAMAGED);
                    assertThat(problem.remedy().text()).contains("rm ", "schedule-snapshot.json");
                });
    }

    private static JobRun run(String note) {
        return new JobRun(
                JobRun.FORMAT,
                "snapshot",
                NOW,
                "scheduled",
                NOW,
                NOW,
                "succeeded",
                note,
                Remedy.NONE,
                "daemon");
    }
}
