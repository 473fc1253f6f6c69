package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests what `dr recover-manager` says about the notifications of the new manager.
@Tag("simulation")
class RecoveredAlertingTest {
    private static final String WARNING = "daemon.yaml is not recovered";

    @Test
    void warnsUnlessThisMachineHasAChannel() throws IOException {
        Story.play(story -> {
            String recover =
                    story.deployment
                            .manager
                            .transcript()
                            .lines()
                            .map(String::strip)
                            .filter(line -> line.startsWith("quorate dr recover-manager"))
                            .findFirst()
                            .orElseThrow()
                            .replace("quorate ", "")
                            .replace(" -c prod", "")
                            .replace(" FILE", " " + story.deployment.root.resolve("recovery.txt"));
            story.deployment.manager.loseState();
            Path file = story.deployment.home().resolve("daemon.yaml");

            assertThat(story.run(recover + " --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces(WARNING, "put your copy at " + file);

            Files.createDirectories(story.deployment.home());
            Files.writeString(file, "notifications: [{command: [/bin/true]}]");
            assertThat(story.run(recover + " --dry-run").expect(0).err())
                    .doesNotContain("daemon.yaml");

            Files.writeString(file, "notifications: [");
            assertThat(story.run(recover + " --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces(WARNING, "is invalid or unreadable");

            Files.writeString(file, "logFormat: json");
            CommandRun recovered = story.run(recover + " -o json").expect(0);
            assertThat(recovered.err()).contains(WARNING);
            assertThat(recovered.json().at("/alerting/warnings/0").asString()).contains(WARNING);
        });
    }
}
