package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Tests the exit codes of commands that read encrypted backups. The cluster has no archive, and
/// therefore no HashKV sample.
@Tag("simulation")
class VerificationScenariosTest {
    @Test
    void warnsOnlyIfAnExplicitLevelIsNotReached() throws IOException {
        Story.play(story -> {
            story.run("backup verify --all").expect(0);
            story.run("backup verify --all --level checksum").expect(0);

            assertThat(story.run("backup verify --all --level hashkv").expect(3).err())
                    .contains("did not reach level hashkv", "--level hashkv -c prod --");
            story.run("backup verify --level structure").expect(3);
        });
    }

    @Test
    void reachesHashKvWithTheConfirmationOfTheSnapshot() throws IOException {
        Story.play(story -> {
            String verify = "backup verify --all --level hashkv -o json" + story.day.identity();

            assertThat(story.run(verify).expect(0).json().findValuesAsString("level"))
                    .containsOnly("hashkv");
        });
    }

    @Test
    void warnsIfTheRequestedContentsCannotBeShown() throws IOException {
        Story.play(story -> {
            story.run("backup show latest").expect(0);
            story.run("backup show latest --top 5").expect(3);
            story.run("backup show latest --top 5" + story.day.identity()).expect(0);
        });
    }
}
