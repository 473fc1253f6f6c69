package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.ConnectException;
import java.util.List;

/// Tests that the data of a returned member is not declared harmless without evidence.
@Tag("simulation")
class OldDataScenariosTest {
    private static final String OVERRIDE = " --override unreachable-hosts --reason checked";

    /// Restores while h1 is off, and lets it return without further writes.
    private static void restoreWithoutH1(Story story) throws Exception {
        String restore = story.backUp();
        Runnable boot = story.deployment.site.powerOff(1);
        story.deployment.pass(5);
        story.run(restore + OVERRIDE).expect(0);
        boot.run();
    }

    /// Recovers on h3 without h1 and h2, which are off, and lets them return.
    private static void recoverWithoutH1AndH2(Story story) throws Exception {
        List<Runnable> boots =
                List.of(story.deployment.site.powerOff(1), story.deployment.site.powerOff(2));
        story.deployment.pass(5);
        story.run("dr recover-quorum" + OVERRIDE).expect(0);
        boots.forEach(Runnable::run);
    }

    private static void expectUnexamined(Story story, String problem) throws Exception {
        story.run("cluster apply");
        assertThat(story.run("cluster status -o json").out())
                .contains("OldDataUnexamined", problem);
    }

    @Test
    void emptyCopyIsReported() throws IOException {
        Story.play(story -> {
            restoreWithoutH1(story);
            story.deployment.copiedData = (_, member) -> Directories.delete(member);

            expectUnexamined(story, "it has neither a database nor a log");
        });
    }

    @Test
    void copyOfAnotherClusterIsNotMerged() throws IOException {
        Story.play(story -> {
            MemberImage own = story.deployment.site.applied(2).orElseThrow();
            recoverWithoutH1AndH2(story);
            var foreign =
                    new MemberImage(
                            own.clusterId() + 1,
                            7,
                            own.term(),
                            own.index(),
                            List.of(7L),
                            own.minorVersion(),
                            own.keys());
            story.deployment.copiedData =
                    (host, member) -> {
                        if (host.equals("h2")) {
                            Directories.delete(member);
                            MemberFiles.write(foreign, member);
                        }
                    };

            expectUnexamined(story, "it belongs to another etcd cluster");
        });
    }

    @Test
    void copyWithoutItsLogIsNotSettled() throws IOException {
        Story.play(story -> {
            restoreWithoutH1(story);
            story.deployment.copiedData =
                    (host, member) -> {
                        if (host.equals("h1")) {
                            Directories.delete(member.resolve("wal"));
                        }
                    };

            expectUnexamined(story, "it is damaged, and can be read only up to revision");
        });
    }

    @Test
    void lostConnectionPostponesTheComparison() throws IOException {
        Story.play(story -> {
            restoreWithoutH1(story);
            story.deployment.copiedData =
                    (host, _) -> {
                        if (!host.equals("h1")) {
                            throw new ConnectException("Connection refused");
                        }
                    };

            expectUnexamined(story, "cannot compare it with");
        });
    }

    @Test
    void unreachableHostPostponesTheComparison() throws IOException {
        Story.play(story -> {
            recoverWithoutH1AndH2(story);
            story.deployment.site.cutManagement(3);
            story.deployment.manager.startDaemon();
            story.deployment.pass(60);

            expectUnexamined(story, "the host with the data to compare it with is unreachable");
        });
    }

    @Test
    void missingEtcdOnThisMachinePostponesTheComparison() throws IOException {
        Story.play(story -> {
            MemberImage replaced = story.deployment.site.applied(2).orElseThrow();
            restoreWithoutH1(story);
            story.deployment.copiedData =
                    (host, member) -> {
                        if (!host.equals("h1")) {
                            Directories.delete(member);
                            MemberFiles.writeWithUnappliedPut(replaced, member);
                            story.deployment.etcdInstalled = false;
                        }
                    };

            expectUnexamined(story, "cannot download etcd");
        });
    }
}
