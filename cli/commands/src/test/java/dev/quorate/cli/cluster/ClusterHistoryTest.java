package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Text;
import dev.quorate.cli.Shell;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.Journal;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;

class ClusterHistoryTest {
    private static final String COMMAND = "member stop dev-1 dev-2 dev-3 -c dev " + "x".repeat(40);
    private static final String RESULT = "refused: cannot stop dev-1: quorum " + "y".repeat(40);

    @TempDir Path directory;

    @Test
    void tableFitsTheLineWidthAndWideTableIsComplete() throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var now = Instant.now();
            var intent = new Intent.Reconcile();
            cluster.state()
                    .journal()
                    .begin(Journal.id(intent, now), intent, "a".repeat(32), COMMAND, 1, now)
                    .close(RESULT, now);
        }

        var table = shell.run("cluster", "history", "dev").out();
        var wide = shell.run("cluster", "history", "dev", "-o", "wide").out();

        assertThat(table).contains("member stop dev-1", "refused: cannot stop dev-1");
        assertThat(table.lines())
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(Text.COLUMNS_MAX));
        assertThat(wide).contains(COMMAND, RESULT);
    }

    @Test
    void leadsWithTheChangeAndFoldsAwayPastWaits() throws IOException {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var now = Instant.now();
            var wait = ClusterEvent.of(now, "wait", "grace period", "daemon");
            cluster.state().append(wait);
            cluster.state().append(wait.ended(now));
            cluster.state().append(ClusterEvent.of(now, "wait", "still waiting", "daemon"));
            var intent = new Intent.Repair();
            Journal.Writer repair =
                    cluster.state()
                            .journal()
                            .begin(Journal.id(intent, now), intent, "daemon", "repair", 1, now);
            repair.done(new PlanStep.RemoveMember(new MemberId(3), "dev-3"), Map.of(), now);
            repair.done(new PlanStep.AddLearner("h3", "dev-4", "https://h3:2380"), Map.of(), now);
            repair.done(new PlanStep.PromoteLearner(new MemberId(4), "dev-4"), Map.of(), now);
            repair.close("done", now);
        }

        assertThat(shell.run("cluster", "history", "dev").out())
                .contains(
                        "Z  replaced dev-3 with dev-4 (repair)",
                        "still waiting",
                        "1 period in which the daemon only waited")
                .doesNotContain("grace period");
        assertThat(shell.run("cluster", "history", "dev", "--waits").out())
                .contains("grace period");
        assertThat(shell.run("cluster", "history", "dev", "-o", "json").out())
                .contains("grace period");
    }
}
