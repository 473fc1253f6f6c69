package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;

/// Tests what the default output leaves to `-v`, `-o wide` and JSON.
@Tag("simulation")
class DefaultOutputScenariosTest {
    private static final List<String> ROUTINE =
            List.of(
                    "is encrypted for",
                    "revision is bumped",
                    "History is dropped",
                    "Lease TTLs restart");

    @Test
    void planShowsRoutineNotesOnlyOnRequest() throws IOException {
        Story.play(story -> {
            story.backUp();

            for (String plan :
                    List.of("restore plan --latest", "restore plan --latest --in-place")) {
                assertThat(story.run(plan).out())
                        .contains("Data loss", "only revision numbers were compared")
                        .doesNotContain(ROUTINE);
                assertThat(story.run(plan + " -v").out()).contains(ROUTINE);
            }
            assertThat(
                            story.run("restore plan --latest -o json")
                                    .json()
                                    .path("notes")
                                    .valueStream())
                    .hasSameSizeAs(ROUTINE)
                    .allMatch(note -> note.isString());
        });
    }

    @Test
    void planAlwaysSaysWhatWasNotChecked() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(45);

            assertThat(story.run("restore plan --latest --no-bump").out())
                    .contains("no later snapshot has been compared", "Revisions are not bumped");
        });
    }

    @Test
    void lineagesAppearOnceThereAreSeveral() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            String id = restore.substring(restore.lastIndexOf(' ') + 1);
            List<String> commands =
                    List.of(
                            "backup status",
                            "backup log" + story.day.identity(),
                            "backup show --manifest " + id);
            for (String command : commands) {
                assertThat(story.run(command).out()).doesNotContainIgnoringCase("lineage");
                assertThat(story.run(command + " -o wide").out()).containsIgnoringCase("lineage");
            }

            story.run(restore).expect(0);
            story.deployment.pass(3);
            story.backUp();

            for (String command : commands) {
                assertThat(story.run(command).out()).containsIgnoringCase("lineage");
            }
        });
    }
}
