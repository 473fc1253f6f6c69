package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.InProcessCli;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Checks on the model that the kit of the first day does not restore old data after a move to
/// another store.
@Tag("simulation")
class MovedStoreScenariosTest {
    private static final String LATEST = "restore plan --latest";
    private static final String MOVED = "have moved from";
    private static final String UNMARKED = "cannot record in";
    private static final String CONDITION = "FormerStoreUnmarked";

    /// Gives the cluster a kit and a backup for it, and returns the copy that the operator saves.
    private static Path saveKit(Story story) throws Exception {
        updateKit(story);
        story.backUp();
        return Files.copy(
                story.deployment.root.resolve("prod.kit"),
                story.deployment.root.resolve("saved.kit"));
    }

    private static void updateKit(Story story) throws Exception {
        story.run("cluster apply --recovery-kit " + story.deployment.root.resolve("prod.kit"))
                .expect(0);
    }

    private static StoreAddress store(Story story, String name) throws IOException {
        return new StoreAddress.Directory(
                Files.createDirectories(story.deployment.root.resolve(name)));
    }

    private static StoreAddress firstStore(Story story) {
        return new StoreAddress.Directory(story.deployment.store());
    }

    private static CommandRun move(Story story, StoreAddress to) throws Exception {
        return story.run("cluster apply -f " + story.spec(stored -> stored.withStore(to)))
                .expect(0);
    }

    private static String backUp(Story story) throws Exception {
        return story.run("backup now --wait -o json").json().path("id").asString();
    }

    private static CommandRun withoutState(Story story, String command, Path kit) {
        return new InProcessCli(
                        story.deployment.root.resolve("elsewhere"), story.deployment.site::now)
                .run((command + " --recovery-kit " + kit).split(" "));
    }

    private static CommandRun recover(Story story, Path kit, StoreAddress store) throws Exception {
        return story.day.run(
                List.of(
                        "dr",
                        "recover-manager",
                        "--recovery-kit",
                        kit.toString(),
                        "--store",
                        store.toString()));
    }

    private static String conditions(Story story) throws Exception {
        return story.run("cluster status -o json").json().path("conditions").toString();
    }

    @Test
    void savedKitRefusesTheOldStoreAndPrintsTheNewOne() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            String old = backUp(story);
            StoreAddress next = store(story, "next");
            assertThat(move(story, next).err()).doesNotContain(UNMARKED);
            assertThat(conditions(story)).doesNotContain(CONDITION);
            String newest = backUp(story);
            story.deployment.manager.loseState();

            for (String command :
                    List.of(
                            LATEST,
                            "restore run --latest --to-file "
                                    + story.deployment.root.resolve("x.db"),
                            "dr drill",
                            "dr recover-manager",
                            "cluster adopt -c prod --endpoints 127.0.0.1:1")) {
                withoutState(story, command, kit)
                        .expectRefusal(
                                6,
                                MOVED,
                                "quorate %s --recovery-kit %s --store %s"
                                        .formatted(command, kit, next));
            }

            CommandRun followed = withoutState(story, LATEST + " --store " + next, kit).expect(0);
            assertThat(followed.out()).contains(newest);
            assertThat(followed.err()).doesNotContain("moved");
            for (String command :
                    List.of(
                            LATEST + " --store " + firstStore(story),
                            "restore plan --to-backup " + old,
                            "backup list")) {
                CommandRun older = withoutState(story, command, kit).expect(0);
                assertThat(older.out()).contains(old);
                assertThat(older.err()).contains(MOVED);
            }
            recover(story, kit, next).expect(0);
            assertThat(conditions(story)).contains("KitOutdated");
        });
    }

    @Test
    void adoptionWithTheSavedKitContinuesInTheStoreThatTheRefusalPrints() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path kit = story.deployment.root.resolve("saved.kit");
                    Path next = Files.createDirectory(story.deployment.root.resolve("next"));
                    String newStore = " --store file://" + next;
                    story.run("cluster take-over").expect(0);
                    story.run("cluster apply --recovery-kit " + kit).expect(0);
                    story.run("backup now").expect(0);
                    story.run("cluster adopt" + newStore).expect(0);
                    story.manager.loseState();
                    String adopt = "cluster adopt --recovery-kit " + kit;

                    story.run(adopt).expectRefusal(6, MOVED, adopt + " -c prod" + newStore);

                    assertThat(
                                    story.run(
                                                    adopt
                                                            + " --dry-run --store file://"
                                                            + story.deployment.store())
                                            .err())
                            .containsIgnoringWhitespaces("have moved");
                    story.run(adopt + newStore).expect(0);
                    assertThat(RecoveryKit.read(kit).store().directory()).contains(next);
                });
    }

    @Test
    void managerIsRecoveredFromTheOldStoreIfThatIsNamed() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            move(story, store(story, "next"));
            story.deployment.manager.loseState();

            assertThat(recover(story, kit, firstStore(story)).expect(0).err()).contains(MOVED);

            String newest = backUp(story);
            assertThat(withoutState(story, LATEST, kit).expect(0).out()).contains(newest);
        });
    }

    @Test
    void savedKitLeadsToTheLastOfSeveralStoresAndWorksAfterAMoveBack() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            move(story, store(story, "second"));
            backUp(story);
            move(story, store(story, "third"));
            withoutState(story, LATEST, kit).expectRefusal(6, "--store " + store(story, "third"));

            move(story, firstStore(story));
            String newest = backUp(story);

            assertThat(withoutState(story, LATEST, kit).expect(0).out()).contains(newest);
            assertThat(conditions(story)).doesNotContain("KitOutdated");
            move(story, store(story, "second"));
            withoutState(story, LATEST, kit).expectRefusal(6, "--store " + store(story, "second"));
        });
    }

    @Test
    void markThatTheSavedKitTrustsSurvivesANewSigningKey() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            move(story, store(story, "second"));
            story.run("certs rotate-signing-key --wait").expect(0);

            assertThat(move(story, store(story, "third")).err()).doesNotContain(UNMARKED);

            withoutState(story, LATEST, kit).expectRefusal(6, MOVED);
            assertThat(conditions(story)).doesNotContain(CONDITION);
        });
    }

    @Test
    void oldStoreIsMarkedAlthoughItStaysAsTheSecondary() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            Optional<StoreAddress> next = Optional.of(store(story, "next"));
            Path swapped =
                    story.spec(stored -> stored.withStores(next, Optional.of(firstStore(story))));
            story.run("cluster apply -f " + swapped).expect(0);
            String newest = backUp(story);
            withoutState(story, LATEST, kit).expectRefusal(6, MOVED, "--store " + next.get());
            story.run("backup copy").expect(0);
            withoutState(story, LATEST, kit).expectRefusal(6, MOVED, "--store " + next.get());
            assertThat(
                            withoutState(story, LATEST + " --store " + firstStore(story), kit)
                                    .expect(0)
                                    .out())
                    .contains(newest);

            story.run(
                            "cluster apply -f "
                                    + story.spec(
                                            stored -> stored.withStores(next, Optional.empty())))
                    .expect(0);

            withoutState(story, LATEST, kit).expectRefusal(6, "--store " + next.get());
        });
    }

    @Test
    void copyIsNoMove() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            StoreAddress copy = store(story, "copy");
            story.run("backup copy --to " + copy).expect(0);

            assertThat(withoutState(story, LATEST + " --store " + copy, kit).expect(0).err())
                    .doesNotContain("moved");
        });
    }

    @Test
    void editOfTheStoredSpecIsAMoveToo() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            StoreAddress next = store(story, "next");
            Files.writeString(
                    story.deployment.home().resolve("clusters/prod/cluster.yaml"),
                    Files.readString(story.spec(stored -> stored.withStore(next))));

            backUp(story);

            withoutState(story, LATEST, kit).expectRefusal(6, "--store " + next);
        });
    }

    @Test
    void daemonMarksAStoreThatWasDownDuringTheMove() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            Path unmounted = story.deployment.root.resolve("unmounted");
            Files.move(story.deployment.store(), unmounted);

            assertThat(move(story, store(story, "next")).err()).contains(UNMARKED);
            assertThat(conditions(story)).contains("KitOutdated", UNMARKED);

            Files.move(unmounted, story.deployment.store());
            story.deployment.manager.startDaemon();
            story.deployment.pass(20);
            withoutState(story, LATEST, kit).expectRefusal(6, MOVED);
            assertThat(conditions(story)).contains("KitOutdated").doesNotContain(UNMARKED);
        });
    }

    /// Saves a kit, copies the backups to a secondary store, and loses the manager and the primary.
    private static Path losePrimaryAndManager(Story story) throws Exception {
        Optional<StoreAddress> secondary = Optional.of(store(story, "secondary"));
        Path spec = story.spec(stored -> stored.withStores(stored.backup().store(), secondary));
        story.run("cluster apply -f " + spec).expect(0);
        Path kit = saveKit(story);
        story.run("backup copy").expect(0);
        story.deployment.manager.loseState();
        Files.move(story.deployment.store(), story.deployment.root.resolve("unmounted"));
        return kit;
    }

    private static void mountPrimary(Story story) throws IOException {
        Files.move(story.deployment.root.resolve("unmounted"), story.deployment.store());
    }

    @Test
    void primaryIsMarkedWhenItReturnsAfterARecoveryFromTheSecondary() throws IOException {
        Story.play(story -> {
            Path kit = losePrimaryAndManager(story);
            StoreAddress secondary = store(story, "secondary");
            CommandRun recovery = recover(story, kit, secondary).expect(0);
            story.deployment.pass(10);
            String newest = backUp(story);

            mountPrimary(story);
            story.deployment.manager.startDaemon();
            story.deployment.pass(20);

            withoutState(story, LATEST, kit).expectRefusal(6, MOVED, "--store " + secondary);
            assertThat(recovery.err()).containsIgnoringWhitespaces(UNMARKED);
            assertThat(withoutState(story, "backup list --store " + secondary, kit).expect(0).out())
                    .contains(newest);
        });
    }

    @Test
    void promotedSecondaryIsFoundBeforeThePrimaryIsMarked() throws IOException {
        Story.play(story -> {
            Path kit = losePrimaryAndManager(story);
            StoreAddress secondary = store(story, "secondary");
            recover(story, kit, secondary).expect(0);
            backUp(story);

            mountPrimary(story);

            withoutState(story, LATEST, kit).expectRefusal(6, MOVED, "--store " + secondary);
        });
    }

    @Test
    void restoreFromThePrimaryNeedsNoSecondary() throws IOException {
        Story.play(story -> {
            Path kit = losePrimaryAndManager(story);
            mountPrimary(story);
            withoutState(story, LATEST, kit).expect(0);

            Files.move(
                    story.deployment.root.resolve("secondary"),
                    story.deployment.root.resolve("gone"));

            withoutState(story, LATEST, kit).expect(0);
        });
    }

    @Test
    void markIsRetriedAfterTheKitIsUpdated() throws IOException {
        Story.play(story -> {
            Path kit = losePrimaryAndManager(story);
            recover(story, kit, store(story, "secondary")).expect(0);
            updateKit(story);
            backUp(story);
            assertThat(conditions(story)).doesNotContain("KitOutdated");

            mountPrimary(story);
            story.deployment.pass(300);
            backUp(story);

            withoutState(story, LATEST, kit).expectRefusal(6, MOVED);
        });
    }

    @Test
    void nextManagerContinuesAFailedMark() throws IOException {
        Story.play(story -> {
            Path kit = losePrimaryAndManager(story);
            StoreAddress secondary = store(story, "secondary");
            recover(story, kit, secondary).expect(0);
            story.deployment.manager.loseState();
            mountPrimary(story);

            assertThat(recover(story, kit, secondary).expect(0).err()).doesNotContain(UNMARKED);

            withoutState(story, LATEST, kit).expectRefusal(6, MOVED, "--store " + secondary);
        });
    }

    @Test
    void recoveryMarksAPrimaryWhoseSettingsTheSecondaryNeverReceived() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            StoreAddress copy = store(story, "copy");
            story.run("backup copy --to " + copy).expect(0);
            Optional<StoreAddress> other = Optional.of(store(story, "other"));
            story.run(
                            "cluster apply -f "
                                    + story.spec(stored ->
                                            stored.withStores(stored.backup().store(), other)))
                    .expect(0);
            story.deployment.manager.loseState();

            story.run(
                            "dr recover-manager --override newer-settings --reason lost --recovery-kit %s --store %s"
                                    .formatted(kit, copy))
                    .expect(0);

            withoutState(story, LATEST, kit).expectRefusal(6, MOVED, "--store " + copy);
        });
    }

    @Test
    void adoptionWithTheKitInACopyMarksTheOriginal() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path kit = story.deployment.root.resolve("saved.kit");
                    Path copy = Files.createDirectory(story.deployment.root.resolve("copy"));
                    story.run("cluster take-over").expect(0);
                    story.run("cluster apply --recovery-kit " + kit).expect(0);
                    story.run("backup now").expect(0);
                    story.run("backup copy --to file://" + copy).expect(0);
                    Path old = Files.copy(kit, story.deployment.root.resolve("old.kit"));
                    story.manager.loseState();

                    story.run(
                                    "cluster adopt --recovery-kit %s --store file://%s"
                                            .formatted(kit, copy))
                            .expect(0);

                    new InProcessCli(
                                    story.deployment.root.resolve("elsewhere"),
                                    story.deployment.site::now)
                            .run((LATEST + " --recovery-kit " + old).split(" "))
                            .expectRefusal(6, MOVED, "--store file://" + copy);
                });
    }

    @Test
    void statusWarnsUntilACurrentKitExistsAndTheOldStoreIsGivenUp() throws IOException {
        Story.play(story -> {
            move(story, store(story, "old"));
            saveKit(story);
            assertThat(conditions(story)).doesNotContain("KitOutdated");
            Files.move(story.deployment.root.resolve("old"), story.deployment.root.resolve("gone"));
            move(story, store(story, "next"));
            backUp(story);
            assertThat(conditions(story))
                    .contains(
                            "KitOutdated",
                            UNMARKED,
                            "quorate cluster apply -c prod --recovery-kit FILE");
            updateKit(story);
            assertThat(conditions(story)).doesNotContain("KitOutdated").contains(CONDITION);

            story.run("backup accept-loss --former-store file:///other")
                    .expectRefusal(
                            2, "--former-store file://" + story.deployment.root.resolve("old"));
            runAdvice(story, "backup copy").expectRefusal(11, "backup accept-loss");
            runAdvice(story, "backup accept-loss").expect(0);
            backUp(story);
            assertThat(conditions(story)).doesNotContain(CONDITION);

            story.run("certs rotate-signing-key --wait").expect(0);
            assertThat(conditions(story)).contains("KitOutdated", "the signing key is now");
            updateKit(story);
            assertThat(conditions(story)).doesNotContain("KitOutdated");
        });
    }

    /// Runs a command as the advice of the condition has printed it.
    private static CommandRun runAdvice(Story story, String command) throws Exception {
        Matcher advice =
                Pattern.compile("quorate (%s [^\"#]*)".formatted(command))
                        .matcher(conditions(story));
        assertThat(advice.find()).isTrue();
        return story.day.run(List.of(advice.group(1).strip().split(" ")));
    }

    /// Moves the backups while the first store is unmounted, updates the kit, and mounts the store.
    private static StoreAddress moveWithoutMark(Story story) throws Exception {
        Path unmounted = story.deployment.root.resolve("unmounted");
        Files.move(story.deployment.store(), unmounted);
        StoreAddress next = store(story, "next");
        move(story, next);
        updateKit(story);
        backUp(story);
        mountPrimary(story);
        assertThat(conditions(story)).contains(CONDITION);
        return next;
    }

    @Test
    void operatorMarksTheOldStoreWithThePrintedCommand() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            StoreAddress next = moveWithoutMark(story);
            story.run("backup copy --mark-moved --store " + next)
                    .expectRefusal(2, "is the current");

            runAdvice(story, "backup copy").expect(0);

            assertThat(conditions(story)).doesNotContain(CONDITION);
            withoutState(story, LATEST, kit).expectRefusal(6, MOVED);
        });
    }

    @Test
    void copyOfTheOlderBackupsMarksTheirStore() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            StoreAddress next = moveWithoutMark(story);

            story.run("backup copy --store %s --to %s".formatted(firstStore(story), next))
                    .expect(0);

            assertThat(conditions(story)).doesNotContain(CONDITION);
            withoutState(story, LATEST, kit).expectRefusal(6, MOVED);
        });
    }

    @Test
    void damagedMarkAndDamagedRecordAreNotTakenForGoodNews() throws IOException {
        Story.play(story -> {
            Path kit = saveKit(story);
            move(story, store(story, "next"));
            Path mark = story.deployment.store().resolve("prod/claim.json");
            Files.delete(mark);
            Files.writeString(mark, "{");
            Files.writeString(
                    story.deployment.home().resolve("clusters/prod/records/former-stores.json"),
                    "{");

            withoutState(story, LATEST, kit)
                    .expectRefusal(6, "cannot tell whether", "--store " + firstStore(story));
            withoutState(story, LATEST + " --store " + firstStore(story), kit).expect(0);
            assertThat(conditions(story)).contains(CONDITION, "former-stores.json is corrupt");
        });
    }
}
