package dev.quorate.tests.local.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.mvcc.HashKv;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Compares the snapshot reader's results with the responses of the member that provided the
/// snapshot.
class ReaderAgainstEtcdIT {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final long SEED = TestTier.seed(20_261_124);
    private static final int CHANGES = 240;
    private static final int CHANGES_LONG = 6_000;
    private static final int SNAPSHOTS = 6;
    private static final int SNAPSHOTS_LONG = 60;
    private static final int CHANGES_BETWEEN_SAMPLES = 4;
    private static final int FLIPS = 100;

    @TempDir private Path directory;

    static List<String> versions() {
        return EtcdTestBinaries.SUPPORTED;
    }

    @ParameterizedTest
    @MethodSource("versions")
    void matchesMember(String version) throws Exception {
        compare(version, CHANGES, SNAPSHOTS);
    }

    @Tag("explore")
    @ParameterizedTest
    @MethodSource("versions")
    void matchesMemberAfterLongHistory(String version) throws Exception {
        compare(version, CHANGES_LONG, SNAPSHOTS_LONG);
    }

    /// A snapshot and the member's state immediately after it was taken.
    ///
    /// @param sample the HashKV at the snapshot's revision
    private record Saved(Path file, long revision, long keys, MemberHash sample) {}

    private void compare(String version, int changes, int snapshots) throws Exception {
        var samples = new ArrayList<MemberHash>();
        var saved = new ArrayList<Saved>();
        try (var cluster = EtcdProcesses.start(EtcdTestBinaries.of(version), directory, 1)) {
            var member = cluster.member(1);
            try (var etcd = new GrpcEtcd(cluster.tls());
                    var keys =
                            KeyValueClient.of(List.of(member.endpoint()), cluster.tls(), DEADLINE);
                    var random = RandomChanges.of(member.endpoint(), cluster.tls(), SEED)) {
                var choice = new Random(SEED);
                for (var change = 1; change <= changes; change++) {
                    random.next();
                    if (change % CHANGES_BETWEEN_SAMPLES == 0) {
                        sample(version, etcd, member, random, choice, samples);
                    }
                    if (change % (changes / snapshots) == 0) {
                        // etcd 3.4 rejects HashKV at the compact revision.
                        while (random.revision() == random.compactRevision()) {
                            random.next();
                        }
                        saved.add(save(etcd, member, keys, saved.size()));
                    }
                }
                sample(version, etcd, member, random, choice, samples);
            }
        }
        assertThat(saved).hasSize(snapshots);
        for (var each : saved) {
            expectEqual(each, samples);
        }
        expectBitFlipsDetected(saved.getLast().file());
    }

    private static void sample(
            String version,
            Etcd etcd,
            EtcdProcess member,
            RandomChanges changes,
            Random choice,
            List<MemberHash> samples)
            throws Exception {
        var least = changes.compactRevision() + (version.startsWith("3.4.") ? 1 : 0);
        if (Math.max(least, 1) <= changes.revision()) {
            var revision = choice.nextLong(Math.max(least, 1), changes.revision() + 1);
            var sample = etcd.hash(member.endpoint(), revision, DEADLINE);
            if (revision > changes.compactRevision()) {
                // At the compact revision, etcd 3.5.5 and later return the hash that the compaction
                // computed, with the previous compact revision.
                assertThat(Math.max(sample.compactRevision(), 0))
                        .isEqualTo(changes.compactRevision());
            }
            samples.add(sample);
        }
    }

    private Saved save(Etcd etcd, EtcdProcess member, KeyValueClient keys, int number)
            throws Exception {
        var file = directory.resolve("saved-%d.db".formatted(number));
        try (var out = Files.newOutputStream(file)) {
            etcd.snapshot(member.endpoint(), out, DEADLINE);
        }
        var revision = etcd.probe(member.endpoint(), DEADLINE).status().orElseThrow().revision();
        return new Saved(
                file,
                revision,
                TestKeys.count(keys, ""),
                etcd.hash(member.endpoint(), revision, DEADLINE));
    }

    private static void expectEqual(Saved saved, List<MemberHash> samples) throws Exception {
        try (var snapshot = SnapshotFile.open(saved.file())) {
            var report = verifiedReport(snapshot);
            assertThat(report.revision()).as("%s", saved).isEqualTo(saved.revision());
            assertThat(Math.max(report.compactRevision(), 0))
                    .as("%s", saved)
                    .isEqualTo(Math.max(saved.sample().compactRevision(), 0));
            assertThat(report.keys()).as("%s", saved).isEqualTo(saved.keys());
            expectHash(snapshot, report, saved.sample());
            for (var sample : samples) {
                expectHash(snapshot, report, sample);
            }
        }
    }

    private static SnapshotReport verifiedReport(SnapshotFile snapshot) throws Exception {
        var verification = snapshot.verify(TrailerRule.REQUIRED);
        assertThat(verification).isInstanceOf(SnapshotVerdict.Intact.class);
        return ((SnapshotVerdict.Intact) verification).report();
    }

    /// A sample is comparable if the file contains its revision and all the history that the member
    /// had at that time.
    private static void expectHash(SnapshotFile snapshot, SnapshotReport report, MemberHash sample)
            throws Exception {
        var hash = snapshot.hashKv(sample.revision(), sample.compactRevision());
        var covered =
                sample.revision() <= report.revision()
                        && sample.compactRevision() <= sample.revision()
                        && Math.max(sample.compactRevision(), 0)
                                >= Math.max(report.compactRevision(), 0);
        if (covered) {
            assertThat(hash)
                    .as("%s of the file at %d", sample, report.revision())
                    .isInstanceOfSatisfying(
                            HashKv.Hash.class,
                            computed ->
                                    assertThat(computed.matches(sample.hash()))
                                            .as("%s: %s", sample, computed)
                                            .isTrue());
        } else {
            assertThat(hash).as("%s", sample).isInstanceOf(HashKv.NotComparable.class);
        }
    }

    private void expectBitFlipsDetected(Path file) throws Exception {
        var whole = Files.readAllBytes(file);
        var random = new Random(SEED);
        var damaged = directory.resolve("damaged.db");
        for (var flip = 0; flip < FLIPS; flip++) {
            var offset = random.nextInt(whole.length);
            var bit = (byte) (1 << random.nextInt(8));
            whole[offset] ^= bit;
            Files.write(damaged, whole);
            whole[offset] ^= bit;
            assertThat(isIntact(damaged)).as("bit %d of byte %d", bit, offset).isFalse();
        }
        Files.write(damaged, whole);
        assertThat(isIntact(damaged)).isTrue();
    }

    private static boolean isIntact(Path file) throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            return snapshot.verify(TrailerRule.REQUIRED) instanceof SnapshotVerdict.Intact;
        } catch (SnapshotException unreadable) {
            return false;
        }
    }
}
