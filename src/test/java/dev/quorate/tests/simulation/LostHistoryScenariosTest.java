package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.history.LostHistory;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.ModelOwner;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Lets the owner install an empty etcd on the addresses of a lost cluster, which gives it the same
/// ID.
@Tag("simulation")
class LostHistoryScenariosTest {

    private static final String RESTORE = "quorate restore run -c prod --latest --in-place";

    /// Returns the ID of a new backup.
    private static String backUp(AdoptedStory story, int exitCode) throws Exception {
        return story.run("backup now -o json").expect(exitCode).json().path("id").asString();
    }

    private static void reinstall(AdoptedStory story) {
        story.forgetWrites();
        story.owner.reinstall(ModelOwner.DEFAULT_TOKEN);
        assertThat(story.deployment.serving()).hasSize(3);
    }

    private static List<String> targets(CommandRun refused) {
        return Pattern.compile("--to-revision \\S+")
                .matcher(refused.err())
                .results()
                .map(MatchResult::group)
                .toList();
    }

    /// Returns the ID of the backup from which a target is restored.
    private static String base(AdoptedStory story, String target) throws Exception {
        return story.run("restore plan -o json " + target)
                .expect(0)
                .json()
                .at("/base/id")
                .asString();
    }

    private static long revision(AdoptedStory story) {
        return story.site.served(1).keys().revision();
    }

    private static String status(AdoptedStory story) throws Exception {
        return text(story.run("cluster status"));
    }

    private static List<Path> snapshots(Path store) throws IOException {
        try (Stream<Path> files = Files.walk(store.resolve("prod/snapshots"))) {
            return files.filter(file -> file.endsWith("manifest.json")).toList();
        }
    }

    private static String text(CommandRun run) {
        return (run.out() + run.err()).replaceAll("\\s+", " ");
    }

    @Test
    void emptyClusterDisplacesNothingUntilTheLossIsAccepted() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    String real = "";
                    for (int hour = 0; hour < 3; hour++) {
                        story.deployment.pass(10);
                        real = backUp(story, 0);
                    }
                    long end = Long.parseLong(real.substring(real.indexOf('-') + 1));
                    List<Path> before = snapshots(story.deployment.store());

                    reinstall(story);

                    assertThat(status(story)).contains("lost its data", "Next: " + RESTORE);
                    for (int week = 0; week < 12; week++) {
                        backUp(story, 3);
                        story.deployment.pass(8);
                        story.site.skip(Duration.ofDays(7));
                    }
                    assertThat(revision(story)).isGreaterThan(end);
                    String fresh = backUp(story, 3);
                    story.run("backup prune --yes").expect(0);
                    assertThat(before).allMatch(Files::exists);
                    assertThat(base(story, "--latest")).isEqualTo(real);
                    List<String> both =
                            targets(story.run("restore plan --to-revision " + end).expect(8));
                    assertThat(both).hasSize(2);
                    assertThat(base(story, both.getLast())).isEqualTo(real);
                    assertThat(text(story.run("restore plan --to-backup " + fresh)))
                            .contains("is suspect: the cluster lost its data");
                    assertThat(status(story)).contains("lost its data", "Next: " + RESTORE);

                    story.run("backup accept-loss --yes").expect(0);

                    assertThat(status(story)).doesNotContain("lost its data", "re-created");
                    assertThat(base(story, "--latest")).isEqualTo(fresh);
                    story.deployment.pass(2);
                    assertThat(backUp(story, 0)).isEqualTo(base(story, "--latest"));
                });
    }

    @Test
    void emptyClusterThatHasOvertakenASmallOneIsNotTakenForIt() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    String real = backUp(story, 0);
                    long end = revision(story);

                    reinstall(story);
                    story.passUntil(() -> revision(story) > 2 * end);

                    backUp(story, 3);
                    assertThat(base(story, "--latest")).isEqualTo(real);
                });
    }

    @Test
    void statusNamesAStoppedMemberThatMayHaveMoreThanTheBackups() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    backUp(story, 0);
                    story.node(1).stop();

                    PodStory.emptyTheOthers(story);

                    assertThat(status(story))
                            .contains(
                                    "lost its data",
                                    "quorate dr recover-quorum -c prod --from etcd1");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void realClusterThatReturnsIsTheLatestAgain(boolean takeover) throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path kit = story.deployment.root.resolve("prod.kit");
                    story.run("cluster apply --yes --recovery-kit " + kit).expect(0);
                    story.deployment.pass(30);
                    backUp(story, 0);
                    Runnable returnOfOldDisks = story.site.takeDiskImages();
                    reinstall(story);
                    if (takeover) {
                        Directories.delete(story.deployment.home());
                        story.run("cluster adopt --confirm prod --recovery-kit " + kit).expect(3);
                    }
                    backUp(story, 3);

                    returnOfOldDisks.run();
                    story.forgetWrites();
                    story.deployment.pass(8);

                    String returned = story.run("backup now -o json").json().path("id").asString();
                    assertThat(base(story, "--latest --recovery-kit " + kit)).isEqualTo(returned);
                    assertThat(status(story)).doesNotContain("lost its data");
                });
    }

    @Test
    void rollbackWaitsForTheOperatorsChoice() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    backUp(story, 0);
                    story.deployment.pass(2);
                    Runnable rollBack = story.site.takeDiskImages();
                    story.deployment.pass(8);
                    String earlier = backUp(story, 0);
                    rollBack.run();
                    story.forgetWrites();
                    story.deployment.pass(4);

                    String present = backUp(story, 3);

                    CommandRun refused = story.run("restore plan --latest").expect(6);
                    List<String> targets = targets(refused);
                    assertThat(targets).hasSize(2);
                    assertThat(base(story, targets.getFirst())).isEqualTo(earlier);
                    assertThat(base(story, targets.getLast())).isEqualTo(present);
                    assertThat(status(story))
                            .contains(
                                    "--latest refuses",
                                    "Next: quorate restore run -c prod %s --in-place"
                                            .formatted(targets.getFirst()));
                    assertThat(text(story.run("backup status").expect(3)))
                            .doesNotContain("(latest)", "latest restorable point");
                    assertThat(text(story.run("backup prune --yes").expect(6)))
                            .contains("Nothing was removed.");

                    story.manager.answerWith(_ -> "y");
                    story.run("backup accept-loss --yes").expect(7);
                    story.run("backup accept-loss --yes --backup " + present).expect(7);
                    story.run("backup accept-loss --confirm prod").expect(0);

                    assertThat(base(story, "--latest")).isEqualTo(present);
                    assertThat(status(story)).doesNotContain("re-created");
                    story.run("backup prune --yes").expect(0);
                });
    }

    @Test
    void restoreWithABumpEndsTheLossWithoutADoubtAboutTheEmptyCluster() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    backUp(story, 0);
                    story.stopWriting();
                    Keyspace real = story.site.served(1).keys();
                    reinstall(story);
                    backUp(story, 3);
                    long bumped = real.revision() + LostHistory.REVISION_BUMP;

                    story.owner.restore(
                            ModelOwner.DEFAULT_TOKEN,
                            new Keyspace(real.writes(), bumped, bumped, bumped));

                    assertThat(text(story.run("backup now")))
                            .doesNotContain("suspect", "revision 0");
                    assertThat(story.run("backup status").out()).containsOnlyOnce("(latest)");
                });
    }

    @Test
    void podWithTheOldKeyAndNoStateKeepsTheBackups() throws IOException {
        PodStory.play(story -> {
            Path spec = story.deployment.root.resolve("spec.yaml");
            Files.copy(story.deployment.home().resolve("clusters/prod/cluster.yaml"), spec);
            Path key = story.deployment.root.resolve("key.pem");
            SigningKey.create().save(key);
            Directories.delete(story.deployment.home());
            story.manager.register(spec, key).expect(0);
            story.deployment.pass(30);
            String real = backUp(story, 0);
            reinstall(story);

            for (int pod = 0; pod < 2; pod++) {
                Directories.delete(story.deployment.home());
                story.manager.register(spec, key).expect(0);
                backUp(story, 3);

                assertThat(base(story, "--latest")).isEqualTo(real);
                assertThat(status(story)).contains("lost its data", RESTORE);
                story.deployment.pass(90);
            }
        });
    }

    @Test
    void takeoverOfEncryptedBackupsNoticesAnEmptyClusterThatHasOvertakenThem() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    Path kit = story.deployment.root.resolve("prod.kit");
                    story.run("cluster apply --yes --recovery-kit " + kit).expect(0);
                    String real = backUp(story, 0);
                    long end = revision(story);
                    Directories.delete(story.deployment.home());
                    reinstall(story);
                    story.passUntil(() -> revision(story) > 2 * end);

                    CommandRun adopted =
                            story.run("cluster adopt --confirm prod --recovery-kit " + kit)
                                    .expect(3);

                    assertThat(text(adopted))
                            .contains(
                                    "does not have the data in the backups",
                                    RESTORE + " --recovery-kit " + kit)
                            .doesNotContain("daemon install");
                    assertThat(base(story, "--latest --recovery-kit " + kit)).isEqualTo(real);
                    assertThat(status(story)).contains("Next: " + RESTORE + " --recovery-kit FILE");
                });
    }
}
