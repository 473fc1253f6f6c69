package dev.quorate.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.JournalEntry;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;

class StepProgressTest {
    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 2"})
    void onlyATerminalShowsBriefWaits(boolean interactive, int lines) {
        var output = new StringWriter();
        var terminal =
                new Terminal(
                        new CommandLine(CommandLine.Model.CommandSpec.create())
                                .setErr(new PrintWriter(output)),
                        new Shell(directory).environment());
        var progress = new StepProgress(terminal, false, interactive);
        var step =
                new Decision.Proceed(
                        new PlanStep.StopMember("h1", "prod-1"),
                        "requested",
                        new Quorum(3, 3),
                        new Quorum(3, 2));

        progress.waiting("waiting for a leader");
        progress.ended(step, JournalEntry.Outcome.DONE, "", Duration.ZERO);
        progress.finished();

        assertThat(output.toString().lines()).hasSize(lines).endsWith("  ✔ Stopped prod-1");
    }
}
