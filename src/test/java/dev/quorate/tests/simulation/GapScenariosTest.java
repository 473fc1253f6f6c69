package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Tests that `backup status` reports only real losses, and that each report has an end.
@Tag("simulation")
class GapScenariosTest {
    private static void writeAndCompact(Story story) {
        story.deployment.pass(5);
        story.deployment.application.compact();
        story.deployment.pass(2);
    }

    private static void archiveForAWhile(Story story) throws Exception {
        story.deployment.manager.startDaemon();
        story.deployment.pass(15);
        story.deployment.manager.killDaemon();
    }

    @Test
    void compactionBeforeAnyDaemonIsNoLoss() throws IOException {
        Story.play(story -> {
            writeAndCompact(story);
            story.run("backup now").expect(0);

            var status = story.run("backup status -o json").expect(0);

            assertThat(status.json().path("items")).hasSize(2);
            assertThat(status.out() + status.err()).doesNotContain("missing");
        });
    }

    @Test
    void refusesToAcceptAnotherSuspicionThanTheKeyCount() throws IOException {
        Story.play(story -> {
            story.deployment.wrongHashOn = 2;
            var taken = story.run("backup now -o json").expect(3);
            assertThat(taken.err()).doesNotContain("accept-loss");

            var refused =
                    story.run("backup accept-loss --backup " + taken.json().path("id").asString());

            assertThat(refused.expect(6).err())
                    .contains("only a key count or a lost history can be accepted");
        });
    }

    @Test
    void recordedGapCountsUntilItIsAccepted() throws IOException {
        Story.play(story -> {
            archiveForAWhile(story);
            writeAndCompact(story);
            archiveForAWhile(story);
            var status = story.run("backup status -o json").expect(3);
            assertThat(status.err()).contains("quorate backup accept-loss -c prod");
            long lost = status.json().at("/gaps/0/firstRevision").asLong();

            story.run("backup accept-loss --dry-run").expect(0);
            story.run("backup status").expect(3);
            story.run("backup accept-loss").expect(0);

            assertThat(story.run("backup status").expect(0).out()).contains("(accepted)");
            assertThat(story.run("restore plan --to-revision " + lost).err())
                    .contains("is in a gap");
        });
    }

    @Test
    void revisionsThatAStoppedDaemonMissedCanBeAccepted() throws IOException {
        Story.play(story -> {
            archiveForAWhile(story);
            writeAndCompact(story);
            story.run("backup now");
            assertThat(story.run("backup status").expect(3).err())
                    .contains("quorate backup accept-loss -c prod");

            story.run("backup accept-loss").expect(0);
            story.run("backup status").expect(0);

            // Without an archiver, later compactions lose nothing that was promised.
            writeAndCompact(story);
            story.run("backup now");
            story.run("backup status").expect(0);
        });
    }
}
