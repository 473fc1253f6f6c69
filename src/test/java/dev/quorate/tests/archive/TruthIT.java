package dev.quorate.tests.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.catalog.VerificationEvidence.Sampled;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.verify.BackupVerifier;
import dev.quorate.backup.verify.BackupVerifier.Verdict;
import dev.quorate.backup.verify.VerifyOptions;

import org.junit.jupiter.api.Tag;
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

/// A snapshot and the changes behind it, held against what the members themselves said of their
/// data meanwhile.
class TruthIT {
    @TempDir private Path root;

    @Test
    void aSnapshotAndItsChangesAreWhatTwoMembersHad() throws Exception {
        provenBy("3.6.16");
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"3.4.23", "3.5.35", "3.7.3"})
    void theyAreOnOtherVersionsToo(String version) throws Exception {
        provenBy(version);
    }

    private void provenBy(String version) throws Exception {
        var settings =
                ArchiveBench.SETTINGS.withPolling(Duration.ofMillis(200), Duration.ofMillis(700));
        try (var bench = ArchiveBench.start(root, version, 3)) {
            try (var load = Load.later(bench);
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
            var verdict = verify(bench, bench.catalogue());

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
            expectEverySampleIsMet(bench);
            expectAWrongOneIsFound(bench);
        }
    }

    private static void awaitSamples(ArchiveBench bench, long after) {
        await("samples after revision " + after)
                .atMost(ArchiveBench.DEADLINE)
                .pollInterval(Duration.ofMillis(200))
                .until(() ->
                        bench.catalogue().segments().stream()
                                .flatMap(entry -> entry.segment().samples().stream())
                                .anyMatch(mark -> mark.revision() > after));
    }

    private Verdict verify(ArchiveBench bench, LogCatalog catalogue) throws Exception {
        return new BackupVerifier(
                        bench.backups,
                        bench.key.verifyingKey(),
                        new VerifyOptions(
                                Optional.of(bench.key), "test", InstantSource.system(), () -> {}))
                .with(bench.log, catalogue)
                .verify(
                        bench.backups.catalog().backups().getFirst(),
                        VerificationLevel.HASHKV,
                        ScratchDirectory.at(Files.createDirectories(root.resolve("scratch"))),
                        TransferListener.none());
    }

    /// Before and after a compaction, each sample by itself. The member that gave the snapshot
    /// proves nothing alone.
    private void expectEverySampleIsMet(ArchiveBench bench) throws Exception {
        var catalogue = bench.catalogue();
        var source = bench.backups.catalog().backups().getFirst().manifest().source().member();
        for (var entry : catalogue.segments()) {
            if (entry.segment().samples().stream()
                    .anyMatch(mark -> !mark.member().equals(source))) {
                var alone = withMarks(catalogue, entry, entry.segment().samples());
                assertThat(verify(bench, alone).level())
                        .as(entry.segment().samples().toString())
                        .isEqualTo(VerificationLevel.HASHKV);
            }
        }
    }

    /// Two members that say the same are right, and one by itself may be what is damaged.
    private void expectAWrongOneIsFound(ArchiveBench bench) throws Exception {
        var catalogue = bench.catalogue();
        var entry =
                catalogue.segments().stream()
                        .filter(at -> !wrongOnes(at).isEmpty())
                        .findFirst()
                        .orElseThrow();
        var wrong = wrongOnes(entry);

        var alone = verify(bench, withMarks(catalogue, entry, wrong.subList(0, 1)));
        var verdict = verify(bench, withMarks(catalogue, entry, wrong));

        assertThat(verdict.level()).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(verdict.problem()).get().asString().contains("HashKV");
        assertThat(alone.level()).isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(alone.problem()).get().asString().contains("the only sampled member");
    }

    /// Of two members at one revision; empty where no two were asked.
    private static List<HashKvSample> wrongOnes(Entry entry) {
        var marks = entry.segment().samples();
        return marks.stream()
                .filter(mark ->
                        marks.stream()
                                .anyMatch(other ->
                                        other.revision() == mark.revision()
                                                && !other.member().equals(mark.member())))
                .limit(2)
                .map(TruthIT::wrong)
                .toList();
    }

    private static HashKvSample wrong(HashKvSample mark) {
        return new HashKvSample(
                mark.member(), mark.revision(), mark.compactRevision(), mark.hash() ^ 1, mark.at());
    }

    /// A catalogue in which this segment alone has samples.
    private static LogCatalog withMarks(
            LogCatalog catalogue, Entry chosen, List<HashKvSample> marks) {
        return new LogCatalog(
                catalogue.cluster(),
                catalogue.segments().stream()
                        .map(entry ->
                                new Entry(
                                        entry.key(),
                                        entry.name(),
                                        marked(
                                                entry.segment(),
                                                entry.equals(chosen) ? marks : List.of())))
                        .toList(),
                catalogue.gaps(),
                catalogue.unusable());
    }

    private static Segment marked(Segment segment, List<HashKvSample> marks) {
        return new Segment(
                segment.lineage(),
                segment.first(),
                segment.last(),
                segment.before(),
                segment.after(),
                segment.events(),
                segment.leases(),
                segment.notBefore(),
                segment.notAfter(),
                segment.auth(),
                marks,
                segment.objectBytes(),
                segment.bodyBytes(),
                segment.contentSha256(),
                segment.encryption(),
                segment.signer());
    }
}
