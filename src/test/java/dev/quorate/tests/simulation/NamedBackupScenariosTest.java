package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Checks on the model that the name of a backup works wherever its ID does, and that a hold stays
/// as the operator has placed it, in every store.
@Tag("simulation")
class NamedBackupScenariosTest {
    private static JsonNode backUp(Story story, String options) throws Exception {
        return story.run(("backup now --wait -o json " + options).strip()).expect(0).json();
    }

    private static CommandRun elsewhere(Story story, String command) {
        return new InProcessCli(
                        story.deployment.root.resolve("elsewhere"), story.deployment.site::now)
                .run(command.split(" "));
    }

    @Test
    void listAndShowHaveTheNameReasonAndEnd() throws IOException {
        Story.play(story -> {
            JsonNode backup = backUp(story, "--name pre-upgrade --hold 30d --reason CHG-7");
            Instant end =
                    Instant.parse(backup.path("takenAt").asString()).plus(Duration.ofDays(30));
            String day = end.toString().substring(0, 10);

            assertThat(backup.path("hold").path("expiresAt").asString()).isEqualTo(end.toString());
            assertThat(story.run("backup list").expect(0).out())
                    .containsSubsequence(
                            "NAME", "HELD UNTIL", "REASON", "held", "pre-upgrade", day, "CHG-7");
            assertThat(story.run("backup show pre-upgrade --manifest").expect(0).out())
                    .contains(
                            backup.path("id").asString(),
                            "Name       pre-upgrade",
                            "Held       until " + day,
                            "Reason     CHG-7");

            story.run("backup hold pre-upgrade").expect(0);
            assertThat(story.run("backup show pre-upgrade --manifest").expect(0).out())
                    .contains("Held       until its release");
        });
    }

    @Test
    void refusesInvalidAndUsedNamesBeforeTheSnapshot() throws IOException {
        Story.play(story -> {
            backUp(story, "--name one");
            int count = story.run("backup list -o json").json().path("items").size();

            story.run("backup now --name latest").expectRefusal(2, "cannot be the name");
            story.run("backup now --name 2026").expectRefusal(2, "begin with a letter");
            story.run("backup now --hold 0d").expectRefusal(2, "greater than 0");
            story.run("backup now --reason why").expectRefusal(2, "requires --name or --hold");
            CommandRun used = story.run("backup now --wait --name one");

            assertThat(used.exitCode()).isNotZero();
            assertThat(used.err()).contains("already has the name 'one'", "backup release");
            assertThat(story.run("backup list -o json").json().path("items")).hasSize(count);
            story.run("backup release one --yes").expect(0);
            backUp(story, "--name one");
        });
    }

    @Test
    void nameWorksOnANewMachineAndInACopyAfterAKeyRotation() throws IOException {
        Story.play(story -> {
            Path kit = story.deployment.root.resolve("safe.kit");
            story.run("cluster apply --recovery-kit " + kit).expect(0);
            String id = backUp(story, "--name pre-upgrade").path("id").asString();
            story.run("certs rotate-signing-key --wait --recovery-kit " + kit).expect(0);
            Path copy = Files.createDirectory(story.deployment.root.resolve("copy"));
            story.run("backup copy --to file://" + copy).expect(0);
            String plan = "restore plan --to-backup pre-upgrade --recovery-kit " + kit;
            String inCopy = " -c prod --store file://" + copy;

            assertThat(elsewhere(story, plan).expect(0).out()).contains(id);
            assertThat(elsewhere(story, plan + inCopy).expect(0).out()).contains(id);
            elsewhere(story, "backup show pre-upgrade" + inCopy).expectRefusal(12, "--trust");
        });
    }

    @Test
    void nameWorksInAnEmptyStoreAndSurvivesARestoreInPlace() throws IOException {
        Story.play(story -> {
            Path other = Files.createDirectory(story.deployment.root.resolve("other"));
            backUp(story, "--name pre-upgrade --store file://" + other);
            String id = backUp(story, "--name pre-upgrade --hold 30d").path("id").asString();
            story.deployment.pass(3);

            story.run("restore run --in-place --to-backup pre-upgrade").expect(0);

            assertThat(story.run("backup show pre-upgrade --manifest").expect(0).out())
                    .contains(id);
        });
    }

    @Test
    void restoreHoldsItsOwnSnapshotIfTheNewestBackupIsHeld() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(3);
            JsonNode named = backUp(story, "--name pre-upgrade --hold 30d --reason CHG-7");
            story.deployment.pass(3);
            story.deployment.application.close();

            CommandRun restore = story.run("restore run --in-place --to-backup pre-upgrade");
            Matcher saved =
                    Pattern.compile("current state as backup (\\S+),")
                            .matcher(restore.expect(0).err());
            assertThat(saved.find()).as(restore.err()).isTrue();
            story.run("backup release " + saved.group(1)).expect(0);

            assertThat(hold(story, "pre-upgrade")).isEqualTo(named.path("hold"));
        });
    }

    @Test
    void holdReachesBothStoresWithoutADaemon() throws IOException {
        Story.play(story -> {
            String there = " --store " + addSecondary(story);
            String id = backUp(story, "--name audit --hold 1d").path("id").asString();
            story.run("backup copy").expect(0);

            story.run("backup hold audit --reason CHG-8").expect(0);
            assertThat(hold(story, "audit" + there)).isEqualTo(hold(story, "audit"));
            assertThat(hold(story, "audit").path("expiresAt").isNull()).isTrue();

            story.run("backup release audit" + there).expect(0);
            assertThat(hold(story, id).isNull()).isTrue();

            story.run("backup hold " + id + " --reason CHG-9" + there).expect(0);
            assertThat(hold(story, id).path("reason").asString()).isEqualTo("CHG-9");
        });
    }

    @Test
    void unreachableSecondaryIsAWarningAndLaterPrunesNoHeldBackup() throws IOException {
        Story.play(story -> {
            Path secondary = addSecondary(story);
            Path unmounted = story.deployment.root.resolve("unmounted");
            String id = backUp(story, "").path("id").asString();
            Path file = story.deployment.root.resolve("old.db");
            story.run("backup export %s --to-file %s".formatted(id, file) + story.day.identity())
                    .expect(0);
            // Only its hold keeps an imported backup.
            String imported =
                    story.run("backup import -o json " + file).json().path("id").asString();
            story.run("backup copy").expect(0);
            story.run("backup release " + imported).expect(0);
            String prune = "backup prune --dry-run -o json --store " + secondary;
            assertThat(story.run(prune).json().path("removed").toString()).contains(imported);
            Files.move(secondary, unmounted);

            for (String command :
                    List.of("release " + id, "hold " + imported, "now --wait --hold 1d")) {
                assertThat(story.run("backup " + command).expect(3).err())
                        .contains("in the secondary store");
            }

            Files.createDirectory(secondary);
            assertThat(story.run("backup hold " + imported).expect(3).err())
                    .containsIgnoringWhitespaces("the disk is not mounted");
            Files.delete(secondary);

            Files.move(unmounted, secondary);
            assertThat(story.run(prune).json().path("removed").toString()).doesNotContain(imported);
            Files.move(story.deployment.store(), unmounted);
            story.run("backup prune --store " + secondary).expectRefusal(11, "without the holds");
            Files.move(unmounted, story.deployment.store());
        });
    }

    @Test
    void secondImportKeepsTheOperatorsReason() throws IOException {
        Story.play(story -> {
            Path file = story.deployment.root.resolve("old.db");
            String id = backUp(story, "").path("id").asString();
            story.run("backup export %s --to-file %s".formatted(id, file) + story.day.identity())
                    .expect(0);
            String imported =
                    story.run("backup import -o json " + file).json().path("id").asString();
            story.run("backup hold " + imported + " --reason audit").expect(0);

            story.run("backup import " + file).expect(0);

            assertThat(hold(story, imported).path("reason").asString()).isEqualTo("audit");
        });
    }

    private static JsonNode hold(Story story, String backup) throws Exception {
        return story.run("backup show --manifest -o json " + backup).expect(0).json().path("hold");
    }

    private static Path addSecondary(Story story) throws Exception {
        Path directory = Files.createDirectory(story.deployment.root.resolve("secondary"));
        Optional<StoreAddress> secondary = Optional.of(new StoreAddress.Directory(directory));
        Path spec = story.spec(stored -> stored.withStores(stored.backup().store(), secondary));
        story.run("cluster apply -f " + spec).expect(0);
        return directory;
    }
}
