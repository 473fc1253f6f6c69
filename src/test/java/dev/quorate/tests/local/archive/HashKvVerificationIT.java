package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.archiver.TestArchiveSettings;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.verify.BackupVerifier;
import dev.quorate.backup.verify.BackupVerifier.Verdict;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Verifies a snapshot and its archived changes against HashKV samples from the members.
class HashKvVerificationIT {
    @TempDir private Path root;

    @Test
    void snapshotAndChangesMatchHashKvOfTwoMembers() throws Exception {
        verifyOn("3.6.18");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.37", "3.7.5"})
    void snapshotAndChangesMatchHashKvOnOtherVersions(String version) throws Exception {
        verifyOn(version);
    }

    private void verifyOn(String version) throws Exception {
        var settings =
                TestArchiveSettings.withPolling(
                        ArchiveFixture.SETTINGS, Duration.ofMillis(200), Duration.ofMillis(700));
        try (var bench = ArchiveFixture.start(root, version, 3)) {
            try (var load = Load.prepare(bench);
                    var archiver = bench.archiver("spool", settings)) {
                archiver.awaitArchived(1);
                load.begin();
                awaitSamples(bench, 0);
                var member = bench.cluster.member(1);
                bench.cluster.etcdctl(
                        member, "compaction", "" + Math.max(2, bench.revision() - 20));
                var compacted = bench.revision();
                awaitSamples(bench, compacted);
                load.stop();
                archiver.awaitArchived(bench.revision());
            }
            var verdict = verify(bench, bench.catalog());

            assertThat(verdict.problem()).isEmpty();
            assertThat(verdict.level()).isEqualTo(VerificationLevel.HASHKV);
            var backup = bench.backups.catalog().backups().getFirst();
            assertThat(backup.level()).isEqualTo(VerificationLevel.HASHKV);
            assertThat(backup.evidence())
                    .get()
                    .isInstanceOfSatisfying(
                            Sampled.class,
                            sample -> {
                                assertThat(sample.members()).doesNotHaveDuplicates().hasSize(2);
                                assertThat(sample.revision())
                                        .isGreaterThanOrEqualTo(backup.manifest().revision());
                            });
            expectEverySampleMatches(bench);
            expectMismatchIsDetected(bench);
        }
    }

    private static void awaitSamples(ArchiveFixture bench, long after) {
        await("samples after revision " + after)
                .atMost(ArchiveFixture.DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() ->
                        bench.catalog().segments().stream()
                                .flatMap(entry -> entry.segment().samples().stream())
                                .anyMatch(mark -> mark.revision() > after));
    }

    private Verdict verify(ArchiveFixture bench, LogCatalog catalog) throws Exception {
        return new BackupVerifier(
                        bench.backups,
                        bench.key.verifyingKey(),
                        new VerifyOptions(
                                Optional.of(bench.key), "test", InstantSource.system(), () -> {}))
                .with(bench.log, catalog)
                .verify(
                        bench.backups.catalog().backups().getFirst(),
                        VerificationLevel.HASHKV,
                        ScratchDirectory.at(Files.createDirectories(root.resolve("scratch"))),
                        TransferListener.none());
    }

    /// Verifies the samples of each segment separately, before and after a compaction. A sample
    /// from the snapshot's source member is not sufficient on its own.
    private void expectEverySampleMatches(ArchiveFixture bench) throws Exception {
        var catalog = bench.catalog();
        var source = bench.backups.catalog().backups().getFirst().manifest().source().member();
        for (var entry : catalog.segments()) {
            if (entry.segment().samples().stream()
                    .anyMatch(mark -> !mark.member().equals(source))) {
                var alone = withSamples(catalog, entry, entry.segment().samples());
                assertThat(verify(bench, alone).level())
                        .as(entry.segment().samples().toString())
                        .isEqualTo(VerificationLevel.HASHKV);
            }
        }
    }

    /// Two members that contradict the backup show that it is corrupt. A single member may itself
    /// be corrupt.
    private void expectMismatchIsDetected(ArchiveFixture bench) throws Exception {
        var catalog = bench.catalog();
        var entry =
                catalog.segments().stream()
                        .filter(at -> !alteredSamples(at).isEmpty())
                        .findFirst()
                        .orElseThrow();
        var wrong = alteredSamples(entry);

        var alone = verify(bench, withSamples(catalog, entry, wrong.subList(0, 1)));
        var verdict = verify(bench, withSamples(catalog, entry, wrong));

        assertThat(verdict.level()).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(verdict.problem().map(Problem::text)).get().asString().contains("HashKV");
        assertThat(alone.level()).isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(alone.problem().map(Problem::text))
                .get()
                .asString()
                .contains("the only sampled member");
    }

    /// Returns altered samples of two members at one revision, or an empty list if there is no such
    /// pair.
    private static List<HashKvSample> alteredSamples(Entry entry) {
        var marks = entry.segment().samples();
        return marks.stream()
                .filter(mark ->
                        marks.stream()
                                .anyMatch(other ->
                                        other.revision() == mark.revision()
                                                && !other.member().equals(mark.member())))
                .limit(2)
                .map(HashKvVerificationIT::wrong)
                .toList();
    }

    private static HashKvSample wrong(HashKvSample mark) {
        return new HashKvSample(
                mark.member(), mark.revision(), mark.compactRevision(), mark.hash() ^ 1, mark.at());
    }

    /// Returns a catalog in which only the chosen segment has samples.
    private static LogCatalog withSamples(
            LogCatalog catalog, Entry chosen, List<HashKvSample> marks) {
        return new LogCatalog(
                catalog.cluster(),
                catalog.segments().stream()
                        .map(entry ->
                                new Entry(
                                        entry.key(),
                                        entry.name(),
                                        copyWithSamples(
                                                entry.segment(),
                                                entry.equals(chosen) ? marks : List.of())))
                        .toList(),
                catalog.gaps(),
                catalog.unusable(),
                List.of(),
                false,
                UnreadObjects.NONE);
    }

    private static Segment copyWithSamples(Segment segment, List<HashKvSample> marks) {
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
                marks,
                segment.objectBytes(),
                segment.bodyBytes(),
                segment.contentSha256(),
                segment.encryption(),
                segment.signer(),
                new Segment.Keyspace(
                        PublishedDigest.NONE, PublishedDigest.NONE, WriterId.ofThisProcess()));
    }
}
