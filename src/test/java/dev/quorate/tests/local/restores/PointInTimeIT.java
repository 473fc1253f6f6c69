package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.within;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RebuiltSnapshot;
import dev.quorate.restore.rebuild.RevisionBump;
import dev.quorate.restore.rebuild.StagedInputs;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Restores many revisions of an archived cluster through the CLI, and compares each result key by
/// key with the cluster's data at that revision.
class PointInTimeIT {
    private static final String VERSION = "3.6.18";
    private static final long BUMP = 1_000_000_000L;
    private static final int CHANGES = 60;

    @TempDir private static Path root;
    private static RestoreFixture bench;
    private static Instant betweenChanges = Instant.EPOCH;
    private static long beforeTime;
    private static long deletedAt;

    @BeforeAll
    static void archiveAHistory() throws Exception {
        bench = history(root, VERSION, 7);
        beforeTime = bench.change("put", "time", "before");
        bench.awaitArchived(beforeTime);
        betweenChanges = Instant.now();
        bench.change("put", "time", "after");
        bench.change("put", "k8s", "k8s:enc:aescbc:v1:key1:secret");
        bench.change("put", "config", "kept");
        deletedAt = bench.change("del", "config");
        bench.awaitArchived(bench.change("put", "last", "1"));
    }

    /// Makes random changes and takes a snapshot partway through.
    private static RestoreFixture history(Path directory, String version, long seed)
            throws Exception {
        var started = RestoreFixture.start(directory.resolve("home"), version);
        started.makeRandomChanges(seed, CHANGES, 6);
        started.manager.succeed("backup", "now", "-c", "dev");
        started.makeRandomChanges(seed + 1, CHANGES / 2, 6);
        started.changeUntilSampled();
        started.awaitArchived(started.expectedStates.getLast().revision());
        return started;
    }

    @AfterAll
    static void tearDown() throws Exception {
        bench.close();
    }

    private static CommandRun restore(RestoreFixture on, String verb, String... arguments) {
        var command = new ArrayList<>(List.of("restore", verb, "-c", "dev"));
        command.addAll(List.of(arguments));
        if (verb.equals("run")) {
            command.add("--yes");
        }
        command.addAll(List.of("-o", "json"));
        return on.manager.run(command.toArray(String[]::new));
    }

    private static JsonNode toFile(Path file, String... target) {
        var arguments = new ArrayList<>(List.of(target));
        arguments.addAll(List.of("--to-file", file.toString()));
        return restore(bench, "run", arguments.toArray(String[]::new)).expect(0).json();
    }

    private static JsonNode plan(String... target) {
        var arguments = new ArrayList<>(List.of(target));
        arguments.addAll(List.of("--as", "x", "--local", "3"));
        return restore(bench, "plan", arguments.toArray(String[]::new)).expect(0).json();
    }

    private static RestoreFixture.ExpectedState expected(int number) {
        return bench.expectedStates.get(number);
    }

    @Test
    void restoresEveryRecordedRevisionExactly(@TempDir Path files) throws Exception {
        expectEveryRevisionRestored(bench, files);
    }

    private static void expectEveryRevisionRestored(RestoreFixture on, Path files)
            throws Exception {
        int leased = 0;
        int verified = 0;
        for (var expected : on.expectedStates) {
            var file = files.resolve(expected.revision() + ".db");

            var restored =
                    restore(
                                    on,
                                    "run",
                                    "--to-revision",
                                    "" + expected.revision(),
                                    "--to-file",
                                    file.toString())
                            .expect(0)
                            .json();

            assertThat(RestoreFixture.pairs(file, 0)).isEqualTo(expected.pairs());
            assertThat(restored.path("verification").path("revision").asLong())
                    .isEqualTo(expected.revision());
            assertThat(restored.path("verification").path("keys").asLong())
                    .isEqualTo(expected.pairs().size());
            leased += RestoreFixture.leases(file).size();
            verified += restored.path("verification").path("sample").isNull() ? 0 : 1;
        }
        assertThat(leased).as("restored leases").isPositive();
        assertThat(verified).as("restores verified against a HashKV sample").isPositive();
        try (var left = Files.list(files)) {
            assertThat(left).hasSize(on.expectedStates.size());
        }
    }

    @Test
    @Tag("journey")
    void restoredClusterStartsAboveHighestSourceRevision() throws Exception {
        expectClusterAtRevision(bench, expected(7));
    }

    private static void expectClusterAtRevision(
            RestoreFixture on, RestoreFixture.ExpectedState expected) throws Exception {
        var highest = on.change("put", "highest", "1");

        var restored =
                restore(
                                on,
                                "run",
                                "--to-revision",
                                "" + expected.revision(),
                                "--as",
                                "served",
                                "--local",
                                "1")
                        .expect(0)
                        .json();

        assertThat(on.pairs("served")).isEqualTo(expected.pairs());
        assertThat(restored.path("revision").asLong()).isEqualTo(highest + BUMP);
        assertThat(restored.path("verification").path("served").path("compactRevision").asLong())
                .isEqualTo(highest + BUMP);
        double[] phases =
                Stream.of("plan", "fetch", "rebuild", "install", "start", "verify")
                        .mapToDouble(phase -> restored.path("phaseSeconds").path(phase).asDouble())
                        .toArray();
        assertThat(phases).doesNotContain(0);
        assertThat(Arrays.stream(phases).sum())
                .isCloseTo(restored.path("phaseSeconds").path("total").asDouble(), within(0.001));
        for (var pair : expected.pairs()) {
            var lease = Long.parseLong(pair.substring(pair.lastIndexOf(' ') + 1));
            if (lease != 0) {
                assertThat(on.grantedSeconds("served", lease)).isEqualTo(3600);
            }
        }
        var origin =
                Files.readString(on.manager.stateRoot().resolve("clusters/served/record.json"));
        assertThat(origin).contains("@" + expected.revision());
        on.manager.succeed("cluster", "destroy", "served", "--confirm", "served");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.7.5"})
    void restoresEveryRecordedRevisionOnOtherVersions(String version, @TempDir Path directory)
            throws Exception {
        try (var other = history(directory, version, VERSION.length())) {
            expectEveryRevisionRestored(other, Files.createDirectory(directory.resolve("files")));
            expectClusterAtRevision(other, other.expectedStates.get(3));
        }
    }

    @Test
    @Tag("journey")
    void resolvesTimeToLastRevisionReceivedByThen(@TempDir Path files) throws Exception {
        var file = files.resolve("time.db");

        var plan = plan("--to-time", betweenChanges.toString());
        toFile(file, "--to-time", betweenChanges.toString());

        assertThat(plan.path("target").path("revision").asLong()).isEqualTo(beforeTime);
        assertThat(Instant.parse(plan.path("target").path("notAfter").asString()))
                .isBeforeOrEqualTo(betweenChanges);
        assertThat(plan.path("explanation").toString()).contains("next");
        assertThat(RestoreFixture.pairs(file, 0))
                .anyMatch(pair -> pair.contains("mod " + beforeTime + " "));
    }

    @Test
    void beforeDeleteRestoresDeletedKey(@TempDir Path files) throws Exception {
        var file = files.resolve("before.db");

        var plan = plan("--before-delete", "config");
        toFile(file, "--before-delete", "config");

        assertThat(plan.path("target").path("revision").asLong()).isEqualTo(deletedAt - 1);
        assertThat(plan.path("explanation").toString())
                .contains("revision %d".formatted(deletedAt));
        assertThat(RestoreFixture.pairs(file, 0)).anyMatch(pair -> pair.startsWith("Y29uZmln="));
        restore(bench, "plan", "--before-delete", "never", "--as", "x", "--local", "1").expect(5);
    }

    @Test
    void planShowsDataLossAndRequirements() {
        var plan = plan("--to-revision", "" + expected(3).revision());

        assertThat(plan.path("restorable").asBoolean()).isTrue();
        assertThat(plan.path("lost").path("firstRevision").asLong())
                .isEqualTo(expected(3).revision() + 1);
        assertThat(plan.path("lost").path("lastRevision").asLong())
                .isGreaterThanOrEqualTo(deletedAt);
        assertThat(plan.path("lost").path("revisionCompared").asBoolean()).isTrue();
        assertThat(plan.path("segments").path("count").asInt()).isPositive();
        assertThat(plan.path("estimateSeconds").asDouble()).isPositive();
        assertThat(plan.path("contents").path("keys").asInt())
                .isEqualTo(expected(3).pairs().size());
        assertThat(plan("--latest").path("contents").path("encryptionKeys").toString())
                .contains("aescbc", "key1");
    }

    @Test
    void keepHistoryPreservesEarlierRevisionsInFile(@TempDir Path files) throws Exception {
        var file = files.resolve("history.db");
        var last = bench.expectedStates.getLast();

        var restored = toFile(file, "--to-revision", "" + last.revision(), "--keep-history");

        assertThat(restored.path("revision").asLong()).isEqualTo(last.revision());
        var compacted = restored.path("verification").path("compactRevision").asLong();
        var earlier =
                bench.expectedStates.stream()
                        .filter(expected -> expected.revision() >= Math.max(1, compacted))
                        .toList();
        assertThat(earlier).hasSizeGreaterThan(1);
        for (var expected : earlier) {
            assertThat(RestoreFixture.pairs(file, expected.revision())).isEqualTo(expected.pairs());
        }
    }

    @Test
    void keepHistoryPreservesEarlierRevisionsInCluster() throws Exception {
        restore(bench, "run", "--latest", "--as", "old", "--local", "1", "--keep-history")
                .expect(0);

        var before = "--rev=" + (deletedAt - 1);
        assertThat(bench.etcdctlOf("old", "get", "config", before)).isEqualTo("config\nkept\n");
        assertThat(bench.manager.stateRoot().resolve("clusters/old/cluster.yaml"))
                .content()
                .doesNotContain("auto-compaction");
        bench.manager.succeed("cluster", "destroy", "old", "--confirm", "old");
    }

    @Test
    void noBumpFileKeepsSourceRevisionAndWorksWithEtcdutl(@TempDir Path files) throws Exception {
        var file = files.resolve("same.db");
        var expected = expected(5);

        var restored = toFile(file, "--to-revision", "" + expected.revision(), "--no-bump");

        assertThat(restored.path("revision").asLong()).isEqualTo(expected.revision());
        assertThat(restored.path("verification").path("compactRevision").asLong())
                .isEqualTo(expected.revision());
        assertThat(etcdutl(files, "snapshot", "status", file.toString(), "-w", "json"))
                .contains("\"revision\":" + expected.revision());
        etcdutl(files, "snapshot", "restore", file.toString(), "--data-dir=" + files.resolve("d"));
        assertThat(files.resolve("d/member/snap/db")).exists();
    }

    private static String etcdutl(Path directory, String... arguments) throws Exception {
        var command = new ArrayList<String>();
        command.add(EtcdTestBinaries.of(VERSION).directory().resolve("etcdutl").toString());
        command.addAll(List.of(arguments));
        var tool = new ProcessBuilder(command).directory(directory.toFile());
        var run = tool.redirectErrorStream(true).start();
        var output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(run.waitFor()).as(output).isZero();
        return output;
    }

    @Test
    void refusesRevisionInGapAndSuggestsNearestPoints(@TempDir Path directory) throws Exception {
        try (var gapped = RestoreFixture.start(directory.resolve("home"), VERSION)) {
            var archived = gapped.change("put", "a", "1");
            gapped.awaitArchived(archived);
            gapped.stopArchiver();
            gapped.change("put", "a", "2");
            var lost = gapped.change("put", "a", "3");
            var compacted = gapped.change("put", "a", "4");
            gapped.etcdctl("compact", "" + compacted);
            gapped.startArchiver();
            gapped.awaitArchived(gapped.change("put", "a", "5"));

            var refused =
                    restore(gapped, "plan", "--to-revision", "" + lost, "--as", "x", "--local", "1")
                            .expect(8);
            assertThat(refused.json().path("restorable").asBoolean()).isFalse();
            assertThat(refused.json().path("reason").asString()).isEqualTo("TARGET_IN_GAP");
            var nearest = refused.json().path("nearest");
            assertThat(nearest.path("before").path("revision").asLong()).isEqualTo(archived);
            assertThat(nearest.path("after").path("revision").asLong()).isEqualTo(compacted);
            assertThat(refused.err()).contains("compacted at revision " + compacted);
            for (var point : new long[] {archived, compacted}) {
                restore(gapped, "plan", "--to-revision", "" + point, "--as", "x", "--local", "1")
                        .expect(0);
            }
            gapped.manager
                    .run(
                            "restore",
                            "run",
                            "-c",
                            "dev",
                            "--to-revision",
                            "" + lost,
                            "--as",
                            "x",
                            "--local",
                            "1",
                            "--yes")
                    .expectRefusal(8, "gap");
        }
    }

    /// Alters the HashKV samples, which has the same effect as altering the archived changes.
    @Test
    void writesNothingIfArchiveContradictsHashKvSample(@TempDir Path files) throws Exception {
        var target = files.resolve("wrong.db");

        assertThat(rebuild(files.resolve("right.db"), marks -> marks).sample()).isPresent();
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> rebuild(target, PointInTimeIT::divergent))
                .satisfies(refusal ->
                        assertThat(refusal.code())
                                .isEqualTo(ErrorCode.ARCHIVE_CONTRADICTS_CLUSTER));
        assertThat(target).doesNotExist();
    }

    /// @param transform transforms the HashKV samples of each segment
    private static RebuiltSnapshot rebuild(Path target, UnaryOperator<List<HashKvSample>> transform)
            throws Exception {
        var route = bench.chain(deletedAt);
        var altered =
                new RestoreChain(
                        route.base(),
                        route.revision(),
                        route.segments().stream()
                                .map(entry ->
                                        new Entry(
                                                entry.key(),
                                                entry.name(),
                                                withSamples(entry.segment(), transform)))
                                .toList());
        var scratch =
                ScratchDirectory.at(Files.createDirectories(target.resolveSibling("scratch")));
        try (var inputs =
                StagedInputs.fetch(bench.archived(), altered, scratch, TransferListener.none())) {
            return RebuiltSnapshot.write(
                    inputs,
                    new RebuildOptions(RevisionBump.disabled(), false, EtcdVersion.parse(VERSION)),
                    target,
                    Trailer.APPENDED);
        }
    }

    private static List<HashKvSample> divergent(List<HashKvSample> marks) {
        return marks.stream()
                .map(mark ->
                        new HashKvSample(
                                new MemberId(mark.member().value() + 1),
                                mark.revision(),
                                mark.compactRevision(),
                                mark.hash() + 1,
                                mark.at()))
                .toList();
    }

    private static Segment withSamples(
            Segment segment, UnaryOperator<List<HashKvSample>> transform) {
        return new Segment(
                segment.lineage(),
                segment.first(),
                segment.last(),
                segment.before(),
                segment.after(),
                segment.events(),
                segment.leases(),
                segment.notBefore(),
                segment.lastNotBefore(),
                segment.notAfter(),
                segment.auth(),
                transform.apply(segment.samples()),
                segment.objectBytes(),
                segment.bodyBytes(),
                segment.contentSha256(),
                segment.encryption(),
                segment.signer(),
                new Segment.Keyspace(
                        PublishedDigest.NONE, PublishedDigest.NONE, WriterId.ofThisProcess()));
    }

    @Test
    void refusesATimeThatIsYetToCome() {
        var future = Instant.now().plus(1, ChronoUnit.DAYS).toString();

        restore(bench, "plan", "--to-time", future, "--as", "x", "--local", "1").expect(8);
    }
}
