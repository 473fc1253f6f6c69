package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.util.List;

/// Tests `backup report` on the command line.
@Tag("simulation")
class AuditReportScenariosTest {
    @Test
    void countsPrunedBackups() throws IOException {
        Story.play(story -> {
            story.backUp();
            story.deployment.pass(2);
            story.backUp();
            story.deployment.pass(2);
            JsonNode before = today(story);

            story.run("backup prune --keep 1 --window 1s --confirm prod").expect(0);

            JsonNode after = today(story);
            assertThat(after.path("backups")).isEqualTo(before.path("backups"));
            assertThat(after.at("/backups/taken").asInt()).isGreaterThanOrEqualTo(2);
            assertThat(after.at("/prunes/0/backups").asInt()).isPositive();
            assertThat(after.at("/prunes/0/store")).isEqualTo(after.path("store"));
            assertThat(after.at("/days/0/status").asString()).isEqualTo("backed_up");
            assertThat(story.run("backup report --since 90d").expect(3).out())
                    .contains(
                            "## Cluster prod",
                            "| Days without a backup | 0 |",
                            "| Days unknown | 90 |",
                            "| UNKNOWN: no records | - | - | - |");
            story.run("backup verify --all" + story.day.identity()).expect(0);
        });
    }

    @Test
    void includesAClusterThatWasDestroyedInThePeriod() throws IOException {
        Story.play(story -> {
            story.backUp();
            story.run("cluster destroy --confirm prod").expect(0);

            JsonNode all =
                    story.day
                            .run(List.of("backup", "report", "--since", "0d", "-o", "json"))
                            .json();
            assertThat(all.at("/items/0/backups/taken").asInt()).isPositive();
        });
    }

    private static JsonNode today(Story story) throws IOException, InterruptedException {
        return story.run("backup report --since 0d -o json").expect(0).json().at("/items/0");
    }

    @Test
    void refusesPeriodThatIsNotWholeDaysOfThePast() throws IOException {
        Story.play(story -> {
            story.run("backup report --since 12h").expectRefusal(2, "is not a day");
            story.run("backup report --since 2026-02-30").expectRefusal(2, "is not a day");
            story.run("backup report --until 2999-01-01").expectRefusal(2, "in the future");
            story.run("backup report --since 1d --until 2d").expectRefusal(2, "after the last day");
        });
    }
}
