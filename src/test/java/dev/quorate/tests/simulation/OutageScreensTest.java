package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Compares the status of ten outages with the files in `src/test/outages`. `src/test/run format`
/// rewrites the files.
@Tag("simulation")
class OutageScreensTest {
    private static final int LINES_MAX = 24;
    private static final int COLUMNS_MAX = 100;

    @Test
    void memberLostItsData() throws IOException {
        Story.playOnServers(story -> {
            story.deployment.wipe(2, false);
            story.deployment.pass(5);

            expect("lost-data", story);
        });
    }

    @Test
    void hostIsOffAndTheStoreIsGone() throws IOException {
        Story.playOnServers(story -> {
            story.deployment.manager.startDaemon();
            try (var _ = story.deployment.unmountStore()) {
                story.deployment.pass(150);
                var _ = story.deployment.site.powerOff(3);
                story.deployment.pass(10);

                expect("host-and-store", story);
            }
        });
    }

    @Test
    void diskIsFull() throws IOException {
        Story.playOnServers(story -> {
            story.deployment.manager.startDaemon();
            var _ = story.deployment.site.fillDisk(1);
            story.deployment.pass(20);

            expect("full-disk", story);
        });
    }

    @Test
    void twoMembersExitedWhileRepairIsPaused() throws IOException {
        Story.playOnServers(story -> {
            story.deployment.manager.startDaemon();
            story.run("cluster pause --reason audit").expect(0);
            story.deployment.site.kill(1);
            story.deployment.site.kill(3);
            story.deployment.pass(150);

            expect("two-exited", story);
        });
    }

    @Test
    void twoMembersLostTheirData() throws IOException {
        Story.playOnServers(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);
            story.deployment.pass(30);

            expect("two-lost", story);
        });
    }

    @Test
    void managerIsOnTheMinoritySideOfAPartition() throws IOException {
        Story.playOnServers(story -> {
            story.deployment.manager.startDaemon();
            var _ = story.deployment.site.partition(List.of(2, 3));
            var _ = story.deployment.site.hideHost(2);
            var _ = story.deployment.site.hideHost(3);
            story.deployment.pass(30);

            expect("partition", story);
        });
    }

    @Test
    void everythingFailsAtOnce() throws IOException {
        Story.playOnServers(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(15);
            Directories.delete(story.deployment.store().resolve("prod/snapshots"));
            story.deployment.pass(15);
            story.run("cluster pause --reason audit").expect(0);
            story.deployment.manager.killDaemon();
            var _ = story.deployment.site.fillDisk(1);
            var _ = story.deployment.site.powerOff(2);
            story.deployment.pass(20);

            expect("five-faults", story);
        });
    }

    @Test
    void restoreWasInterrupted() throws IOException {
        Story.play(story -> {
            story.backUp();
            String restore = "restore run --in-place --latest";
            story.deployment.manager.plan(30, ModelProgram::kill);
            story.run(restore).expect(137);

            expect("interrupted-restore", story);
        });
    }

    @Test
    void ownerRolledTheDisksBack() throws IOException {
        Story.playOnServers(story -> {
            story.adopt();
            Runnable rollBack = story.deployment.site.takeDiskImages();
            story.deployment.pass(60);
            story.backUp();
            rollBack.run();
            story.deployment.pass(4);

            expect("rollback", story);
        });
    }

    @Test
    void kubeadmMemberKeepsCrashing() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.manager.startDaemon();
                    story.site.corrupt(3);
                    story.deployment.pass(10);

                    expect("kubeadm-member", story.deployment, story.run("cluster status"));
                });
    }

    private static void expect(String name, Story story) throws IOException, InterruptedException {
        expect(name, story.deployment, story.run("cluster status"));
    }

    private static void expect(String name, Deployment deployment, CommandRun status)
            throws IOException {
        String screen =
                (status.out() + status.err())
                        .replace(deployment.root.toString(), Deployment.SHOWN_ROOT)
                        .replaceAll("paused by \\S+", "paused by root");

        Path file = Checkout.file("src/test/outages/" + name + ".txt");
        if ("apply".equals(System.getProperty("format"))) {
            Files.writeString(file, screen);
        }
        assertThat(screen).isEqualTo(Files.readString(file));
        assertThat(screen.lines())
                .filteredOn(line -> line.startsWith("Next: "))
                .hasSize(1); // Only the terminal may wrap a command, which must run as printed.
        assertThat(screen.lines())
                .allMatch(
                        line -> line.length() <= COLUMNS_MAX || line.startsWith("Next: quorate "));
        assertThat(screen.lines().mapToInt(line -> 1 + (line.length() - 1) / COLUMNS_MAX).sum())
                .isLessThan(LINES_MAX);
    }
}
