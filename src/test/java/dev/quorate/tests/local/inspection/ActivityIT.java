package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.activity.ActivitySeries.Writes;
import dev.quorate.app.activity.ActivityService;
import dev.quorate.app.activity.BackupDay;
import dev.quorate.app.activity.KeyUsage;
import dev.quorate.app.activity.RestoreAdvice;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.app.status.LiveStatus;
import dev.quorate.app.wiring.Services;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.TestServices;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/// Tests what a daemon records about a cluster, and the restore plans that are based on it.
class ActivityIT {
    private static final String NAME = ArchivedCluster.NAME;
    private static final LiveStatus.Entry UNPROBED =
            new LiveStatus.Entry(NAME, Optional.empty(), Optional.empty(), Optional.empty());
    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final byte[] VALUE = "secret value".getBytes(UTF_8);

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    private final Instant start = Instant.now();

    private Services services() {
        return TestServices.system(quorate.environment(), InstantSource.system());
    }

    private static <T> T until(Callable<T> value, Predicate<T> condition) {
        return await().atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(value, condition);
    }

    private static void awaitArchived(Cluster cluster, long revision) {
        until(
                () -> ArchiverHeartbeat.read(cluster.state()),
                last ->
                        last.filter(each ->
                                        each.state().equals("streaming")
                                                && each.archivedRevision() >= revision)
                                .isPresent());
    }

    private long total(ActivityService activity, ToLongFunction<Writes> count) throws IOException {
        return activity.series(NAME, start, Instant.now(), 100).buckets().stream()
                .flatMap(bucket -> bucket.writes().stream())
                .mapToLong(count)
                .sum();
    }

    /// Puts 30 keys, takes a snapshot, deletes 20 of them, and changes a surviving key.
    private void deleteByMistake(Cluster cluster, KeyValueClient keys) throws Exception {
        awaitArchived(cluster, 1);
        for (int i = 0; i < 30; i++) {
            keys.put("/customers/eu/" + i, VALUE);
        }
        quorate.succeed("backup", "now", "-c", NAME);
        for (int i = 0; i < 20; i++) {
            keys.delete("/customers/eu/" + i);
        }
        awaitArchived(cluster, keys.put("/customers/eu/25", "changed".getBytes(UTF_8)));
    }

    private void run(RestoreAdvice.Command command) {
        var words = (command.command().text() + " --yes").split(" ");
        quorate.succeed(Arrays.copyOfRange(words, 1, words.length));
    }

    @Test
    void recordsHistoryAcrossKillAndPlansRestoreOfDeletedKeys() throws Exception {
        quorate.create(NAME, 1, "3.6.18");
        var daemon = quorate.start("daemon", "run", "--listen", "off");
        var activity = services().activity(AgeIdentities.NONE);
        try (var cluster = services().clusters().open(NAME);
                var keys =
                        KeyValueClient.of(cluster.endpoints(), cluster.credentials(), DEADLINE)) {
            deleteByMistake(cluster, keys);
            until(() -> total(activity, Writes::puts), puts -> puts == 31);
            daemon.kill();
            long revision = keys.put("/other/key", VALUE);
            quorate.start("daemon", "run", "--listen", "off");
            awaitArchived(cluster, revision);

            assertThat(until(() -> total(activity, Writes::puts), puts -> puts > 31)).isEqualTo(32);
            assertThat(total(activity, Writes::deletes)).isEqualTo(20);
            assertThat(activity.series(NAME, start, Instant.now(), 100).buckets())
                    .anyMatch(bucket -> bucket.databaseBytes().isPresent());

            var usage = until(() -> activity.keys(UNPROBED), known -> known.snapshot().isPresent());
            var prefix = usage.prefixes().getFirst();
            assertThat(prefix.prefix()).isEqualTo("/customers/");
            assertThat(prefix.size().orElseThrow().keys()).isEqualTo(30);
            assertThat(prefix.perMinute().orElseThrow().deletes()).isPositive();
            assertThat(usage.notices()).isEmpty();

            var plan = activity.planBeforeDeletions(NAME, start, Instant.now());
            assertThat(plan.deletions())
                    .extracting(DeletionBurst::prefix, DeletionBurst::keys)
                    .containsExactly(tuple("/customers/eu/", 20L));
            assertThat(plan.commands().getFirst().command().text())
                    .isEqualTo("quorate revert -c dev --deleted /customers/eu/ --revisions 32-51");
            assertThat(plan.point().orElseThrow().revision()).isEqualTo(31);
            assertThat(plan.point().orElseThrow().loss())
                    .startsWith("revisions 32 to 53 (22 changes)");
            run(plan.commands().getFirst());
            assertThat(TestKeys.count(keys, "/customers/")).isEqualTo(30);
            assertThat(TestKeys.get(keys, "/customers/eu/25")).contains("changed".getBytes(UTF_8));
            run(plan.commands().getLast());

            var tooEarly = activity.planAt(NAME, start.minusSeconds(3600));
            assertThat(tooEarly.problem()).isPresent();
            assertThat(tooEarly.commands()).isNotEmpty();
            assertThat(
                            activity.planAt(NAME, plan.deletions().getFirst().until())
                                    .point()
                                    .orElseThrow()
                                    .explanation())
                    .anyMatch(sentence -> sentence.contains("resolves to revision"));

            quorate.succeed("dr", "drill", "-c", NAME);
            var timeline =
                    until(
                            () -> activity.timeline(NAME),
                            known ->
                                    !known.drills().isEmpty()
                                            && known.snapshots().stream()
                                                    .anyMatch(each ->
                                                            each.level().equals("restored")));
            assertThat(timeline.coverage())
                    .singleElement()
                    .matches(range -> range.revisions().last() >= 53);
            assertThat(timeline.lineages()).hasSize(1);
            assertThat(activity.backupDays(NAME).stream().mapToInt(BackupDay::succeeded).sum())
                    .isGreaterThanOrEqualTo(2);
        }
    }

    @Test
    void revertOfADeletionLeavesAnUnrelatedDeletionAndAnUpdateJustBeforeIt() throws Exception {
        quorate.create(NAME, 1, "3.6.18");
        quorate.start("daemon", "run", "--listen", "off");
        var activity = services().activity(AgeIdentities.NONE);
        try (var cluster = services().clusters().open(NAME);
                var keys =
                        KeyValueClient.of(cluster.endpoints(), cluster.credentials(), DEADLINE)) {
            awaitArchived(cluster, 1);
            for (String key : List.of("/unrelated", "/app/old", "/app/a", "/app/b", "/app/c")) {
                keys.put(key, VALUE);
            }
            quorate.succeed("backup", "now", "-c", NAME);
            keys.delete("/unrelated");
            keys.delete("/app/old");
            long updated = keys.put("/app/a", "newer".getBytes(UTF_8));
            CreatedCluster dev = quorate.cluster(NAME, "3.6.18");
            dev.etcdctl(dev.endpoints().getFirst(), "del", "--prefix", "/app/");
            awaitArchived(cluster, updated + 1);
            until(() -> total(activity, Writes::deletes), deletes -> deletes == 5);

            var command =
                    activity.planBeforeDeletions(NAME, start, Instant.now()).commands().getFirst();

            assertThat(command.description()).startsWith("Revert 3 deletions under /app/");
            assertThat(command.command().text())
                    .isEqualTo(
                            "quorate revert -c dev --deleted /app/ --revisions " + (updated + 1));
            run(command);
            assertThat(TestKeys.get(keys, "/app/a")).contains("newer".getBytes(UTF_8));
            assertThat(TestKeys.get(keys, "/app/old")).isEmpty();
            assertThat(TestKeys.count(keys, "/")).isEqualTo(3);
        }
    }

    @Test
    void plansForAllBurstsOfAnIncident() throws Exception {
        quorate.create(NAME, 1, "3.6.18");
        quorate.start("daemon", "run", "--listen", "off");
        var activity = services().activity(AgeIdentities.NONE);
        try (var cluster = services().clusters().open(NAME);
                var keys =
                        KeyValueClient.of(cluster.endpoints(), cluster.credentials(), DEADLINE)) {
            awaitArchived(cluster, 1);
            var names = new ArrayList<String>();
            for (int type = 0; type < 10; type++) {
                names.add("/registry/type%d/shop/a".formatted(type));
            }
            names.addAll(
                    List.of(
                            "one",
                            "two",
                            "/registry/pods/shop/a",
                            "/registry/pods/shop/b",
                            "/registry/pods/shop/c"));
            long before = 0;
            for (var name : names) {
                before = keys.put(name, VALUE);
            }
            for (var name : names) {
                keys.delete(name);
            }
            awaitArchived(cluster, before + names.size());
            until(() -> total(activity, Writes::deletes), deletes -> deletes == names.size());

            var plan = activity.planBeforeDeletions(NAME, start, Instant.now());

            assertThat(plan.point().orElseThrow().revision()).isEqualTo(before);
            assertThat(plan.notes()).contains("2 smaller bursts of deletions not shown.");
            // A revert refuses the prefix of Kubernetes, although these keys are not its objects.
            assertThat(plan.commands().getFirst().description())
                    .contains("/registry/pods/shop/", "cannot be reverted", "had a lease");
            assertThat(plan.commands())
                    .filteredOn(each -> each.command().text().contains("restore keys"))
                    .hasSize(9);
            assertThat(plan.commands().get(1).command().text())
                    .isEqualTo(
                            "quorate revert -c dev --deleted '' --revisions %d-%d"
                                    .formatted(before + 11, before + 12));
            run(plan.commands().getFirst());
            run(plan.commands().get(2));
            assertThat(TestKeys.count(keys, "/registry/")).isEqualTo(4);
        }
    }

    @Test
    void explainsWhatEncryptionHidesAndKeepsPrefixesOutOfEscrow(@TempDir Path directory)
            throws Exception {
        var age = EncryptionFixture.in(directory);
        quorate.succeed(
                "cluster",
                "create",
                NAME,
                "-f",
                age.writeSpec(quorate.stateRoot(), 1, "").toString());
        quorate.start("daemon", "run", "--listen", "off");
        var locked = services().activity(AgeIdentities.NONE);
        var unlocked = services().activity(AgeIdentities.read(age.identity()));
        try (var cluster = services().clusters().open(NAME);
                var keys =
                        KeyValueClient.of(cluster.endpoints(), cluster.credentials(), DEADLINE)) {
            deleteByMistake(cluster, keys);
        }
        until(() -> total(locked, Writes::puts), puts -> puts == 31);

        var hidden =
                until(
                        () -> locked.keys(UNPROBED),
                        usage -> !usage.analyzing() && !usage.prefixes().isEmpty());
        assertThat(hidden.snapshot()).isEmpty();
        assertThat(hidden.notices())
                .singleElement()
                .extracting(KeyUsage.Notice::text)
                .asString()
                .contains("encrypted");
        assertThat(hidden.prefixes())
                .singleElement()
                .matches(prefix -> prefix.size().isEmpty() && prefix.perMinute().isPresent());
        assertThat(until(() -> unlocked.keys(UNPROBED), usage -> !usage.analyzing()).snapshot())
                .isPresent();

        var plan = locked.planBeforeDeletions(NAME, start, Instant.now());
        assertThat(plan.deletions()).isEmpty();
        assertThat(plan.point().orElseThrow().revision()).isLessThanOrEqualTo(31);
        assertThat(plan.commands())
                .hasSize(3)
                .allMatch(command -> command.command().text().contains("--identity FILE"));
        assertThat(plan.commands().getFirst().command().text())
                .matches(
                        "quorate revert -c dev --deleted '' --since \\S+ --until \\S+ --dry-run"
                                + " .*");
        assertThat(
                        locked.planBeforePuts(NAME, start, Instant.now())
                                .commands()
                                .getFirst()
                                .command()
                                .text())
                .matches(
                        "quorate revert -c dev --prefix '' --since \\S+ --until \\S+ --dry-run .*");
        revertWithTheOperatorsIdentity(
                locked.planRevert(NAME, start, Instant.now(), "/customers/"), age.identity());
        assertThat(unlocked.planBeforeDeletions(NAME, start, Instant.now()).deletions())
                .extracting(DeletionBurst::keys)
                .containsExactly(20L);
        assertThat(locked.planAt(NAME, Instant.now().minusSeconds(1)))
                .matches(at -> !at.commands().isEmpty());
        // Only the encrypted body of a segment has the times within it.
        Instant withinSegment =
                unlocked.planBeforeDeletions(NAME, start, Instant.now())
                        .deletions()
                        .getFirst()
                        .from();
        assertThat(locked.planAt(NAME, withinSegment).commands())
                .isNotEmpty()
                .allMatch(command -> command.command().text().contains("--identity FILE"));

        // The backup is suspect after the deletions, but it updates the escrow.
        quorate.run("backup", "now", "-c", NAME).expect(3);
        var escrow =
                age.shell(
                        "age -d -i '%s' \"$(find '%s' -name escrow.age)\" | tar -xO"
                                .formatted(age.recovery(), quorate.stateRoot()));
        assertThat(escrow).contains("EtcdCluster").doesNotContain("customers");
    }

    private void revertWithTheOperatorsIdentity(RestoreAdvice plan, Path identity) {
        RestoreAdvice.Command command = plan.commands().getFirst();
        assertThat(command.changes()).isEmpty();
        assertThat(plan.notes())
                .anyMatch(note -> note.contains("plan of the command shows the counts"));
        String text = command.command().text();
        assertThat(text)
                .matches(
                        "quorate revert -c dev --prefix /customers/ --since \\S+ --until \\S+"
                                + " --identity FILE");
        String arguments = text.replace("quorate ", "").replace("FILE", identity.toString());
        assertThat(quorate.succeed((arguments + " --dry-run").split(" ")).out())
                .contains("/customers/");
    }
}
