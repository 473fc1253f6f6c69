package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Tests that `cluster top` does not pass an archive that has fallen behind for the whole truth.
@Tag("simulation")
class TopScenariosTest {
    @Test
    void namesTheWritesThatAStoppedDaemonHasNotArchived() throws IOException {
        Story.play(story -> {
            String top = "cluster top --since now-10m" + story.day.identity();
            story.deployment.manager.startDaemon();
            story.deployment.pass(20);
            story.deployment.manager.killDaemon();

            story.deployment.pass(3);
            assertThat(story.run(top).expect(0).err()).contains("Not counted: ", "--live");

            story.deployment.pass(40);
            assertThat(story.run(top).expect(3).err()).contains("but the cluster is at revision");
        });
    }
}
