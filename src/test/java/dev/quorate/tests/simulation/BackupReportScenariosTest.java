package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Tests what `backup now` says about its work.
@Tag("simulation")
class BackupReportScenariosTest {
    @Test
    void backupSaysWhyNoMemberHasVerifiedIt() throws IOException {
        Story.play(story -> {
            story.deployment.hashTimesOut = true;

            var run = story.run("backup now");

            run.expect(0);
            assertThat(run.out()).contains("structure verified");
            assertThat(run.err())
                    .contains("warning: the backup is not verified against the cluster")
                    .contains("HashKV timed out");
        });
    }

    @Test
    void smallBackupPrintsOnlyItsResult() throws IOException {
        Story.play(story -> {
            var run = story.run("backup now");

            assertThat(run.out().lines()).hasSize(3);
            assertThat(run.out()).contains("verified against the cluster");
            assertThat(run.err()).doesNotContain("warning");
        });
    }
}
