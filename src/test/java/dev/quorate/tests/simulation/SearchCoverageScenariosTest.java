package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.inspection.PrintedCommands;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/// Tests that a search of the backups says what it has not covered.
@Tag("simulation")
class SearchCoverageScenariosTest {
    private static CommandRun search(Story story, String command)
            throws IOException, InterruptedException {
        return story.run(command + story.day.identity()).expect(0);
    }

    /// Runs the suggested command that names a revision.
    private static CommandRun follow(Story story, CommandRun refused)
            throws IOException, InterruptedException {
        String line =
                refused.err()
                        .lines()
                        .filter(each -> each.contains("quorate "))
                        .findFirst()
                        .orElseThrow();
        return story.day.run(List.of(line.replaceAll("^.*?quorate | +#.*$", "").split(" ")));
    }

    @Test
    void everySearchWarnsOfTheChangesSinceTheLastBackup() throws IOException {
        Story.play(story -> {
            story.backUp();

            for (String command :
                    List.of(
                            "backup log",
                            "backup log --key none",
                            "backup log --deleted /",
                            "backup log --deleted / -o json",
                            "backup log --json-lines",
                            "kube deleted")) {
                assertThat(search(story, command).err())
                        .as(command)
                        .contains(
                                "the running cluster is ahead of the backups",
                                "next:  quorate backup now -c prod");
            }
        });
    }

    @Test
    void searchOfAnEarlierRangeHasNoWarning() throws IOException {
        Story.play(story -> {
            Instant earlier = story.deployment.site.now();
            story.deployment.pass(2);
            story.backUp();

            for (String range : List.of("--to-revision 3", "--until " + earlier)) {
                assertThat(search(story, "backup log " + range).err())
                        .contains("History ends at")
                        .doesNotContain("warning", "unknown");
            }
        });
    }

    @Test
    void searchWithoutARunningClusterSaysThatLaterChangesAreUnknown() throws IOException {
        Story.play(story -> {
            story.backUp();
            for (int host = 1; host <= 3; host++) {
                story.deployment.site.kill(host);
            }

            assertThat(search(story, "backup log --deleted /").err())
                    .contains("it is unknown whether the cluster has changed since")
                    .doesNotContain("backup now");
        });
    }

    @Test
    void timeBetweenTwoSnapshotsGetsACommandForEach() throws IOException {
        Story.play(story -> {
            long earlier = story.run("backup now -o json").json().path("revision").asLong();
            story.deployment.pass(3);
            Instant between = story.deployment.site.now();
            story.deployment.pass(3);
            long later = story.run("backup now -o json").json().path("revision").asLong();

            CommandRun refused = story.run("restore plan --to-time " + between).expect(8);

            List<List<String>> commands = PrintedCommands.of(refused);
            assertThat(commands).hasSize(3);
            assertThat(story.deployment.manager.run(commands.get(1)).expect(0).out())
                    .contains("Target     revision " + earlier);
            assertThat(story.deployment.manager.run(commands.get(2)).expect(0).out())
                    .contains("Target     revision " + later);
        });
    }

    @Test
    void deletionThatIsInNoBackupGetsTheSearchAndNoRollback() throws IOException {
        Story.play(story -> {
            story.backUp();

            CommandRun refused = story.run("restore plan --before-delete none").expect(5);

            assertThat(refused.err())
                    .containsIgnoringWhitespaces(
                            "later changes were not searched",
                            "quorate backup log -c prod --deleted ''")
                    .doesNotContain("--to-revision");
        });
    }

    @Test
    void restoreInPlaceOfTheLatestBackupGetsTheCommandWithItsId() throws IOException {
        Story.play(story -> {
            String byId = story.backUp();

            CommandRun refused = story.run("restore run --in-place --to-backup latest").expect(2);

            assertThat(refused.err())
                    .contains(byId.replaceFirst(".*--to-backup", "--to-backup"))
                    .doesNotContain("--to-backup latest");
        });
    }
}
