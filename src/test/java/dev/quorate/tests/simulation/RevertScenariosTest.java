package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.tests.local.inspection.PrintedCommands;
import dev.quorate.tests.local.inspection.RevertSite.Mishap;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests the refusals and the output of `revert`, which [RevertSimulationTest] does not reach.
@Tag("simulation")
class RevertScenariosTest {
    private interface Script {
        void play(Day day) throws Exception;
    }

    /// A cluster whose backups have `/app/a` and `/app/b`.
    private static final class Day {
        final Story story;
        final Deployment deployment;
        final ModelRevertSite site;

        Day(Story story) {
            this.story = story;
            this.deployment = story.deployment;
            this.site = new ModelRevertSite(story);
        }

        long put(String key, String value) {
            return deployment.keys.commit(Map.of(key, Optional.of(value)), 0);
        }

        long delete(String key) {
            return deployment.keys.commit(Map.of(key, Optional.empty()), 0);
        }

        void backUp() throws Exception {
            assertThat(story.run("backup now --wait").exitCode()).isIn(0, 3);
        }

        /// Returns the lineage of the newest change in the backups.
        String lineage() throws Exception {
            var items = run(typed("backup log -o json")).json().path("items");
            return items.get(items.size() - 1).path("lineage").asString();
        }

        /// Compacts a revision that no backup has.
        void loseARevision() {
            put("/other/lost", "1");
            site.compact(put("/other/lost", "2"));
        }

        List<String> typed(String format, Object... values) {
            return PrintedCommands.words(
                    format.formatted(values) + " -c prod" + story.day.identity());
        }

        CommandRun revert(String format, Object... values) throws Exception {
            return run(typed("revert " + format, values));
        }

        CommandRun run(List<String> command) throws Exception {
            return deployment.manager.run(command);
        }

        /// Runs all printed commands.
        void follow(CommandRun advice) throws Exception {
            for (List<String> command : PrintedCommands.of(advice)) {
                CommandRun last = run(command);
                assertThat(last.exitCode()).as(last.toString()).isIn(0, 3);
            }
        }

        /// Returns the keys below `/app/` as `a=1 b=2`.
        String app() {
            return deployment.keys.present().values().stream()
                    .filter(put -> put.key().startsWith("/app/"))
                    .map(put -> put.key().substring("/app/".length()) + "=" + put.value())
                    .collect(Collectors.joining(" "));
        }

        /// Restores a revision in place, and backs up the result.
        void restore(long revision) throws Exception {
            backUp();
            story.run("restore run --in-place --to-revision " + revision).expect(0);
            backUp();
        }
    }

    private static void play(Script script) throws IOException {
        Story.play(story -> {
            var day = new Day(story);
            day.put("/app/a", "1");
            day.put("/app/b", "1");
            day.backUp();
            script.play(day);
        });
    }

    private static String revisions(List<String> command) {
        return command.get(command.indexOf("--revisions") + 1);
    }

    @Test
    void revertsExactlyTheChangesThatANamedBackupLacks() throws IOException {
        play(day -> {
            day.put("/app/a", "good");
            day.story.run("backup now --wait --name pre-upgrade").expect(0);
            String window = "--prefix /app/ --from-backup pre-upgrade --until now";
            day.revert("%s --dry-run", window).expect(0);
            day.put("/app/a", "bad");
            day.delete("/app/b");
            day.put("/app/c", "bad");
            day.backUp();

            day.revert("%s --confirm prod", window).expect(0);

            assertThat(day.app()).isEqualTo("a=good b=1");
        });
    }

    @Test
    void refusesAWindowThatABackupCannotStart() throws IOException {
        play(day -> {
            long good = day.put("/app/a", "good");
            day.put("/app/a", "discarded");
            day.story.run("backup now --wait --name old").expect(0);

            day.revert("--prefix /app/ --since old --until now").expectRefusal(2, "--from-backup");
            day.revert("--prefix /app/ --from-backup old").expectRefusal(2, "--until now");
            day.revert("--prefix /app/ --from-backup old --until now-1h")
                    .expectRefusal(2, "is before backup");
            day.revert("--prefix /app/ --from-backup old --since now-1h --until now")
                    .expectRefusal(2, "name one window");
            day.restore(good);
            day.revert("--prefix /app/ --from-backup old --until now")
                    .expectRefusal(8, "was restored within the window");
        });
    }

    @Test
    void refusesAChangeThatMayBeSecondsOlderThanTheWindow() throws IOException {
        play(day -> {
            long early = day.put("/app/a", "good");
            day.site.pass(5);
            Instant since = day.site.now();
            long bad = day.put("/app/b", "bad");
            day.backUp();
            String window = "--prefix /app/ --since %s --until now".formatted(since);

            CommandRun plan = day.revert("%s --dry-run", window);
            CommandRun listed = day.run(day.typed("backup log %s", window)).expect(0);

            plan.expectRefusal(8, "cannot tell which changes", "the narrowest has no changes");
            assertThat(listed.out()).contains("/app/a", "/app/b");
            assertThat(listed.err())
                    .containsOnlyOnce(
                            "outside the window: revisions %d to %d".formatted(early, bad));
        });
    }

    @Test
    void snapshotJustAfterTheWindowDoesNotEndIt() throws IOException {
        play(day -> {
            day.site.pass(30);
            Instant since = day.site.now();
            day.site.pass(30);
            day.backUp();
            long bad = day.put("/app/a", "bad");
            day.backUp();
            day.site.pass(30);
            Instant until = day.site.now();
            day.site.pass(1);
            long late = day.put("/app/b", "good");
            day.backUp();

            CommandRun refused = day.revert("--prefix /app/ --since %s --until %s", since, until);

            refused.expectRefusal(8, "cannot tell which changes");
            assertThat(PrintedCommands.reverts(refused))
                    .map(RevertScenariosTest::revisions)
                    .containsExactly("" + bad, bad + "-" + late);
            day.revert("--prefix /app/a --since %s --until %s", since, until).expect(0);
            assertThat(day.app()).isEqualTo("a=1 b=good");
        });
    }

    @Test
    void revisionThatARollbackHasRewrittenNeedsItsLineage() throws IOException {
        play(day -> {
            Runnable rollBack = day.deployment.site.takeDiskImages();
            long twice = day.delete("/app/a");
            day.site.pass(30);
            day.backUp();
            rollBack.run();
            day.site.pass(10);
            long bad = day.put("/app/b", "bad");
            // Only its archiver gives the rollback of a managed cluster a lineage.
            day.deployment.manager.startDaemon();
            day.site.pass(20);
            day.revert("--prefix /app/ --revisions %s@%d", day.lineage(), bad).expect(8);
            day.story.run("backup accept-loss").expect(0);

            CommandRun plan = day.run(day.typed("restore plan --to-revision %d", twice));
            CommandRun refused = day.revert("--prefix /app/ --revisions %d-%d", twice, bad);

            plan.expectRefusal(8, "is in 2 lineages, with different data");
            assertThat(PrintedCommands.of(plan)).hasSize(2);
            day.follow(plan);
            refused.expectRefusal(8, "is in 2 lineages, with different data");
            day.follow(refused);
            assertThat(day.app()).isEqualTo("a=1 b=1");
        });
    }

    @Test
    void ambiguousTimesGetTheNarrowestAndTheWidestWindow() throws IOException {
        play(day -> {
            long early = day.put("/app/a", "good");
            day.site.pass(30);
            Instant since = day.site.now();
            day.site.pass(30);
            day.backUp();
            long bad = day.put("/app/b", "bad");
            day.backUp();
            day.site.pass(30);
            Instant until = day.site.now();
            day.site.pass(30);
            long late = day.put("/app/c", "good");
            day.backUp();

            CommandRun refused = day.revert("--prefix /app/ --since %s --until %s", since, until);

            refused.expectRefusal(8, "cannot tell which changes", "the narrowest", "the widest");
            List<List<String>> offered = PrintedCommands.reverts(refused);
            assertThat(offered)
                    .map(RevertScenariosTest::revisions)
                    .containsExactly("" + bad, early + "-" + late);
            day.run(offered.getFirst()).expect(0);
            assertThat(day.app()).isEqualTo("a=good b=1 c=good");
        });
    }

    @Test
    void snapshotsServeForTimesIfNoSelectedChangeIsInDoubt() throws IOException {
        play(day -> {
            day.site.pass(30);
            Instant since = day.site.now();
            day.site.pass(30);
            day.backUp();
            day.put("/app/a", "bad");
            day.backUp();
            day.site.pass(30);

            day.revert("--prefix /app/ --since %s --until now", since).expect(0);

            assertThat(day.app()).isEqualTo("a=1 b=1");
        });
    }

    @Test
    void backupsThatEndEarlyNeedABackup() throws IOException {
        play(day -> {
            long bad = day.delete("/app/a");

            CommandRun refused = day.revert("--deleted /app/ --revisions %d", bad);

            refused.expectRefusal(8, "the backups end at revision", "quorate backup now");
            day.follow(refused);
            assertThat(day.app()).isEqualTo("a=1 b=1");
        });
    }

    @Test
    void refusesAGapAndOffersThePartAfterIt() throws IOException {
        play(day -> {
            long first = day.put("/app/a", "bad");
            day.loseARevision();
            long last = day.put("/app/b", "bad");
            day.backUp();

            CommandRun refused = day.revert("--prefix /app/ --revisions %d-%d", first, last);

            refused.expectRefusal(8, "which the backups do not have");
            day.follow(refused);
            assertThat(day.app()).isEqualTo("a=bad b=1");
        });
    }

    @Test
    void gapAfterTheWindowMakesADeletedKeyAConflict() throws IOException {
        play(day -> {
            long first = day.delete("/app/a");
            long last = day.put("/app/b", "bad");
            day.backUp();
            day.loseARevision();
            day.backUp();

            CommandRun refused = day.revert("--prefix /app/ --revisions %d-%d", first, last);

            refused.expectRefusal(
                    6, "1 key has changed, or may have changed, since the window: /app/a");
            day.follow(refused);
            assertThat(day.app()).isEqualTo("a=1 b=1");
        });
    }

    @Test
    void refusesARestoreWithinTheWindowAndOffersEachPart() throws IOException {
        play(day -> {
            Instant since = day.site.now();
            long first = day.put("/app/a", "bad");
            day.restore(first);
            long last = day.put("/app/b", "bad");
            day.backUp();

            CommandRun byTime = day.revert("--prefix /app/ --since %s --until now", since);
            CommandRun refused = day.revert("--prefix /app/ --revisions %d-%d", first, last);

            byTime.expectRefusal(8, "was restored within the window");
            refused.expectRefusal(8, "was restored within the window");
            day.follow(refused);
            assertThat(day.app()).isEqualTo("a=1 b=1");
        });
    }

    @Test
    void refusesAWindowThatARestoreHasDiscarded() throws IOException {
        play(day -> {
            long kept = day.put("/app/a", "2");
            day.backUp();
            day.site.pass(15);
            day.backUp();
            Instant since = day.site.now();
            long discarded = day.put("/app/a", "3");
            Instant until = day.site.now();
            day.restore(kept);

            day.revert("--prefix /app/ --revisions %d", discarded)
                    .expectRefusal(8, "has discarded");
            day.revert("--prefix /app/ --since %s --until %s", since, until)
                    .expectRefusal(8, "has discarded");

            assertThat(day.app()).isEqualTo("a=2 b=1");
        });
    }

    @Test
    void revertsAWindowThatARestoreHasKeptAndIgnoresDiscardedChanges() throws IOException {
        play(day -> {
            long first = day.delete("/app/a");
            long last = day.put("/app/b", "bad");
            day.put("/app/a", "discarded");
            day.restore(last);

            CommandRun reverted =
                    day.revert("--prefix /app/ --revisions %d-%d", first, last).expect(0);

            assertThat(day.app()).isEqualTo("a=1 b=1");
            day.backUp();
            day.follow(reverted);
            assertThat(day.app()).isEqualTo("b=bad");
        });
    }

    @Test
    void refusesAClusterWithAnotherHistory() throws IOException {
        play(day -> {
            Runnable rollBack = day.deployment.site.takeDiskImages();
            long bad = day.put("/app/a", "bad");
            day.backUp();
            rollBack.run();
            day.site.pass(10);
            day.put("/app/a", "other");

            day.revert("--prefix /app/ --revisions %d --on-conflict overwrite", bad)
                    .expectRefusal(8, "has another history");

            assertThat(day.app()).isEqualTo("a=other b=1");
        });
    }

    @Test
    void refusesKubernetesObjectsUnlessTheyAreExcluded() throws IOException {
        play(day -> {
            long created = day.put("/registry/secrets/default/token", "k8s\0secret");
            long deleted = day.delete("/registry/secrets/default/token");
            long last = day.put("/app/a", "bad");
            day.backUp();

            day.revert("--prefix / --revisions %d", created)
                    .expectRefusal(6, "it is a Kubernetes object");
            day.revert("--prefix / --revisions %d-%d", deleted, last)
                    .expectRefusal(6, "it is a Kubernetes object");
            assertThat(day.app()).isEqualTo("a=bad b=1");

            day.revert("--prefix / --exclude /registry/ --revisions %d-%d", deleted, last)
                    .expect(0);
            assertThat(day.app()).isEqualTo("a=1 b=1");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"in the backups", "only in the cluster", "at the prompt"})
    void laterCreationAndDeletionIsAConflict(String where) throws IOException {
        play(day -> {
            Runnable comeAndGo =
                    () -> {
                        day.put("/app/a", "later");
                        day.delete("/app/a");
                    };
            long first = day.put("/app/b", "bad");
            long last = day.delete("/app/a");
            day.backUp();
            if (!where.equals("at the prompt")) {
                comeAndGo.run();
            }
            if (where.equals("in the backups")) {
                day.backUp();
            }

            day.site
                    .run(
                            day.typed("revert --prefix /app/ --revisions %d-%d", first, last),
                            Mishap.WRITE_AT_PROMPT,
                            comeAndGo::run)
                    .expectRefusal(6, "changed");

            assertThat(day.app()).isEqualTo("b=bad");
        });
    }

    @Test
    void takeBackKeepsAWriteThatTheRevertHasOverwrittenInItsSecondRun() throws IOException {
        play(day -> {
            day.deployment.keys.operationsMax = 1;
            long first = day.put("/app/a", "bad");
            long last = day.put("/app/b", "bad");
            day.backUp();
            var transactions = new AtomicInteger();
            day.deployment.keys.network =
                    (_, write) -> {
                        if (transactions.incrementAndGet() == 2) {
                            throw new EtcdException(
                                    EtcdException.Kind.UNREACHABLE, "connection refused");
                        }
                        return write.get();
                    };
            CommandRun failed =
                    day.revert(
                                    "--prefix /app/ --revisions %d-%d --on-conflict overwrite",
                                    first, last)
                            .expectRefusal(10, "connection refused");
            assertThat(day.app()).isEqualTo("a=1 b=bad");
            day.put("/app/a", "good");
            CommandRun continued = day.run(PrintedCommands.reverts(failed).getFirst()).expect(0);
            assertThat(day.app()).isEqualTo("a=1 b=1");
            day.backUp();

            day.follow(continued);

            assertThat(day.app()).isEqualTo("a=good b=bad");
        });
    }

    @Test
    void onlyAPlanThatDeletesKeysNeedsTheName() throws IOException {
        play(day -> {
            long update = day.put("/app/a", "bad");
            long creation = day.put("/app/junk", "bad");
            day.backUp();
            day.deployment.manager.answerWith(_ -> "y");

            day.revert("--prefix /app/ --revisions %d", creation).expect(7);
            day.revert("--prefix /app/ --revisions %d --yes", creation).expect(7);
            assertThat(
                            day.revert("--prefix /app/ --revisions %d --confirm dev", creation)
                                    .exitCode())
                    .isNotZero();
            assertThat(day.app()).isEqualTo("a=bad b=1 junk=bad");

            day.revert("--prefix /app/ --revisions %d", update).expect(0);
            day.revert("--prefix /app/ --revisions %d --confirm prod", creation).expect(0);
            assertThat(day.app()).isEqualTo("a=1 b=1");
        });
    }

    @Test
    void planShowsValuesOnRequestAndJsonHasEveryKey() throws IOException {
        play(day -> {
            long first = day.put("/app/a", "secret");
            day.site.putWithLease("/app/lock", "held", day.site.grantLease());
            IntStream.range(10, 40).forEach(i -> day.put("/app/junk/" + i, "bad"));
            String command =
                    "--prefix /app/ --revisions %d-%d --dry-run"
                            .formatted(first, day.site.revision());
            day.backUp();
            String before = day.app();

            CommandRun plain = day.revert(command).expect(0);
            CommandRun values = day.revert(command + " --values").expect(0);
            CommandRun document = day.revert(command + " -o json").expect(0);
            JsonNode items =
                    day.revert(command + " --values -o json").expect(0).json().path("items");

            assertThat(plain.words())
                    .contains(
                            "/app/junk/ 0 0 30 0 0 0",
                            "update /app/a 6 B 1 B",
                            "leased /app/lock",
                            "and 20 more keys")
                    .doesNotContain("secret");
            assertThat(values.words()).contains("update /app/a 6 B 1 B secret 1");
            assertThat(document.out()).doesNotContain("secret", "Value");
            assertThat(document.json().path("items")).hasSize(32);
            assertThat(items)
                    .filteredOn(item -> item.path("key").asString().equals("/app/a"))
                    .map(item ->
                            item.path("currentValue").asString()
                                    + " "
                                    + item.path("revertedValue").asString())
                    .containsExactly("secret 1");
            assertThat(day.app()).isEqualTo(before);
        });
    }

    @Test
    void jsonOfARefusedPlanNamesItsConflicts() throws IOException {
        play(day -> {
            long bad = day.put("/app/a", "bad");
            day.put("/app/a", "good");
            day.backUp();

            JsonNode plan =
                    day.revert("--prefix /app/ --revisions %d -o json", bad).expect(6).json();

            assertThat(plan.at("/items/0/action").asString()).isEqualTo("conflict");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"--to-revision", "--to-time"})
    void targetToGoBackToGetsTheRightCommand(String option) throws IOException {
        play(day -> {
            day.deployment.manager.startDaemon();
            day.site.pass(15);
            Object target = option.equals("--to-time") ? day.site.now() : day.put("/app/b", "2");
            day.site.pass(15);
            String before = day.app();
            day.put("/app/a", "bad");

            CommandRun refused = day.revert("--prefix /app/ %s %s", option, target);

            refused.expectRefusal(2, "revert has no " + option);
            day.follow(refused);
            assertThat(day.app()).isEqualTo(before);
        });
    }

    @Test
    void historyHasTheUserAndTheRevisions() throws IOException {
        play(day -> {
            long bad = day.put("/app/a", "bad");
            day.backUp();

            String id =
                    day.revert("--key /app/a --revisions %d -o json", bad)
                            .expect(0)
                            .json()
                            .path("operation")
                            .asString();

            long written =
                    Objects.requireNonNull(day.deployment.keys.present().get("/app/a")).main();
            assertThat(day.story.run("cluster history").expect(0).words())
                    .contains(
                            "revert -c prod --key /app/a",
                            System.getProperty("user.name") + " 1 done");
            assertThat(day.run(List.of("ops", "show", id)).expect(0).words())
                    .contains("revert -c prod --key /app/a", "revision " + written);
            assertThat(day.story.run("cluster history -o yaml").out()).contains(id);
            day.revert("--key /app/a --operation unknown")
                    .expectRefusal(5, "quorate cluster history -c prod -o yaml");
        });
    }

    /// The revision before the lock's first release has neither the orders nor the price.
    @Test
    void printedUndoOfADeletionAmongLocksHasTheLatestValues() throws IOException {
        play(day -> {
            day.deployment.manager.startDaemon();
            for (int order = 0; order < 20; order++) {
                day.put("/app/lock", "held");
                day.put("/app/orders/" + order, "new");
                day.delete("/app/lock");
                day.site.pass(3);
            }
            day.put("/app/a", "new price");
            String before = day.app();
            day.site.deletePrefix("/app/");
            long deletion = day.site.revision();
            day.site.awaitArchived(deletion);

            List<String> undo =
                    PrintedCommands.reverts(day.run(day.typed("backup log --deleted /app/")))
                            .getFirst();

            assertThat(revisions(undo)).isEqualTo("" + deletion);
            day.run(undo).expect(0);
            assertThat(day.app()).isEqualTo(before);
        });
    }
}
