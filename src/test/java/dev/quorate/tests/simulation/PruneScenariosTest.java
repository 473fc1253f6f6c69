package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.gameday.Manager;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Tests how a prune is confirmed and recorded.
@Tag("simulation")
class PruneScenariosTest {
    private static final String WEAKER = "backup prune --keep 1 --window 1s --no-input";

    /// The prune removes no more than half of the backups, and the newest has every revision.
    @Test
    void weakerPruneNeedsTheNameEvenIfNoRevisionIsLost() throws IOException {
        Story.play(story -> {
            backUpTwice(story);
            JsonNode plan = story.run(WEAKER + " --dry-run -o json").expect(0).json();
            assertThat(plan.path("lostRevisions")).isEmpty();
            assertThat(plan.path("removed").size()).isBetween(1, plan.path("kept").size());

            story.run(WEAKER + " --yes").expectRefusal(7, "keeps less than the spec");
            story.run(WEAKER + " --confirm other").expect(7);
            assertThat(prunes(story)).isEmpty();

            story.run(WEAKER + " --confirm prod").expect(0);

            assertThat(prunes(story))
                    .singleElement()
                    .satisfies(prune -> {
                        assertThat(prune.path("outcome").asString()).isEqualTo("done");
                        assertThat(prune.path("message").asString())
                                .contains("remove 1 backup, 0 segments (keep 1, window 1s) from");
                    });
        });
    }

    @Test
    void historyHasTheRunsOfTheSchedule() throws IOException {
        Story.play(story -> {
            backUpTwice(story);
            story.deployment.site.skip(Duration.ofHours(2));
            story.backUp();
            keepOneBackup(story);

            story.run("backup schedule run retention").expect(0);

            assertThat(story.run("cluster history -o wide").expect(0).out())
                    .containsPattern("backup-prune: remove 2 backups.* done");
        });
    }

    @Test
    void historyHasPruneThatWasKilled() throws IOException {
        Story.play(story -> {
            backUpTwice(story);
            Path events = story.deployment.home().resolve("clusters/prod/records/events.jsonl");
            story.deployment.manager.atEachStep((program, _) -> {
                if (Files.exists(events) && Files.readString(events).contains("backup-prune")) {
                    program.kill();
                }
            });

            story.run(WEAKER + " --confirm prod").expect(Manager.KILLED);
            story.deployment.manager.atEachStep((_, _) -> {});

            assertThat(story.run("cluster history -o wide").expect(0).out())
                    .containsPattern("backup-prune: .* unfinished");
        });
    }

    private static void backUpTwice(Story story) throws Exception {
        story.backUp();
        story.backUp();
    }

    private static void keepOneBackup(Story story) throws Exception {
        String yaml =
                story.run("cluster spec")
                        .out()
                        .replaceAll("keep: \\d+", "keep: 1")
                        .replace("window: 14d", "window: 1h");
        Path file = Files.writeString(story.deployment.root.resolve("short.yaml"), yaml);
        story.run("cluster apply -f " + file).expect(0);
    }

    private static List<JsonNode> prunes(Story story) throws Exception {
        return story.run("cluster history -o json")
                .expect(0)
                .json()
                .path("items")
                .valueStream()
                .filter(item -> item.path("kind").asString().equals("backup-prune"))
                .toList();
    }
}
