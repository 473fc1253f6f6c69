package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/// Tests a loss of quorum that begins when a learner has been catching up for more than a minute.
@Tag("simulation")
class SlowLearnerScenariosTest {
    /// The transfer of this database takes 90 seconds.
    private static final long DATABASE_BYTES = 1_800_000_000;

    private static final int UNUSED_WRITE_ID = 1_000;
    private static final int FREEZE_AT_SECOND = 70;
    private static final int BRIEF_SECONDS = 25;

    @Test
    void replacementInAManagedClusterOutlastsABriefLossOfQuorum() throws IOException {
        Story.play(story -> {
            ModelSite site = story.deployment.site;
            freezeDuringTransfer(site, () -> site.runs(4), BRIEF_SECONDS);

            CommandRun replace = story.run("member replace prod-1");

            assertThat(replace.expect(0).toString()).contains("for quorum", "3/3 members healthy");
        });
    }

    @Test
    void replacementInAnAdoptedClusterOutlastsABriefLossOfQuorum() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    CommandRun replace = replaceDuringFreeze(story, BRIEF_SECONDS);

                    assertThat(replace.expect(0).toString())
                            .contains("without quorum", "3/3 members healthy");
                });
    }

    @Test
    void lastingLossOfQuorumEndsTheReplacement() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    CommandRun replace = replaceDuringFreeze(story, 90);

                    assertThat(replace.expect(14).err())
                            .contains("error: cannot change a member without quorum");
                });
    }

    private static CommandRun replaceDuringFreeze(AdoptedStory story, int seconds)
            throws IOException, InterruptedException {
        story.empty(1);
        freezeDuringTransfer(story.site, () -> story.owner.changes().contains("start h1"), seconds);
        return story.run("member replace etcd1 --yes");
    }

    /// Freezes the voters on hosts 2 and 3 for `seconds`, late in the learner's transfer.
    private static void freezeDuringTransfer(ModelSite site, BooleanSupplier started, int seconds) {
        site.growDatabase(2, UNUSED_WRITE_ID, DATABASE_BYTES);
        var repairs = new ArrayList<Runnable>();
        var sinceStart = new AtomicInteger();
        site.every(
                Duration.ofSeconds(1),
                () -> {
                    int second = started.getAsBoolean() ? sinceStart.incrementAndGet() : 0;
                    if (second == FREEZE_AT_SECOND) {
                        repairs.add(site.freeze(2));
                        repairs.add(site.freeze(3));
                    } else if (second == FREEZE_AT_SECOND + seconds) {
                        repairs.forEach(Runnable::run);
                    }
                });
    }
}
