package dev.quorate.restore.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

class RestorePointResolverTest {
    private static final SigningKey OURS = SigningKey.create();
    private static final SigningKey FOREIGN = SigningKey.create();
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");

    private static Manifest manifest(int hour, List<String> suspicions) {
        return manifest(LINEAGE, hour, suspicions);
    }

    private static Manifest manifest(LineageId lineage, int hour, List<String> suspicions) {
        var taken = Instant.parse("2026-01-01T%02d:00:00Z".formatted(hour));
        var digest = new ContentDigest("0".repeat(64), 100);
        return new Manifest(
                "dev",
                "uid",
                lineage,
                ClusterId.parse("00000000000000c1"),
                "3.6.16",
                "3.6.0",
                new Manifest.Source("dev-1", new MemberId(1), hour),
                hour * 100L,
                -1,
                10,
                42,
                digest,
                digest,
                Optional.empty(),
                new Manifest.Auth(false, 1),
                "test",
                taken,
                taken,
                suspicions.stream()
                        .map(text -> new Suspicion(Suspicion.Cause.ROLLBACK, text))
                        .toList(),
                new Manifest.Keyspace(
                        PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                Optional.empty());
    }

    private static Backup backup(int hour, SignatureStatus signing) {
        return new Backup(
                manifest(hour, List.of()),
                signing,
                signing.isSignedBy(OURS.verifyingKey()),
                List.of(),
                false,
                true,
                false);
    }

    private static SignatureStatus by(SigningKey key) {
        return new SignatureStatus.Signed(key.verifyingKey());
    }

    private static Backup damaged(int hour) {
        var manifest = manifest(hour, List.of());
        var proof =
                new VerificationRecord(
                        manifest.id(),
                        LINEAGE,
                        manifest.stored(),
                        VerificationLevel.CORRUPT,
                        Optional.of(new Problem("checksum mismatch")),
                        "test",
                        manifest.takenAt());
        return new Backup(manifest, OURS.verifyingKey(), Optional.of(proof), false);
    }

    private static RestorePointResolver among(Optional<VerifyingKey> trust, Backup... backups) {
        return among(trust, HighWatermark.NONE, backups);
    }

    private static RestorePointResolver among(
            Optional<VerifyingKey> trust, HighWatermark highest, Backup... backups) {
        return among(trust, highest, 0, backups);
    }

    private static RestorePointResolver among(
            Optional<VerifyingKey> trust, HighWatermark highest, int waiting, Backup... backups) {
        var catalog =
                new Catalog(
                        "dev",
                        Optional.empty(),
                        List.of(backups),
                        List.of(),
                        List.of(),
                        UnreadObjects.NONE,
                        List.of());
        return new RestorePointResolver(
                new RestorableCatalog(
                        new StoredHistory(
                                trust.map(catalog::markedFor).orElse(catalog),
                                new LogCatalog(
                                        "dev",
                                        List.of(),
                                        List.of(),
                                        List.of(),
                                        List.of(),
                                        false,
                                        UnreadObjects.NONE),
                                Lineages.NONE),
                        highest,
                        waiting),
                new LogSearch((_, _) -> {
                    throw new AssertionError("there is no log");
                }),
                (_, _) -> List.of(),
                _ -> OptionalLong.empty(),
                Optional.empty(),
                InstantSource.system());
    }

    private static Backup chosen(RestorePointResolver chooser, RestoreTarget target)
            throws Exception {
        return chooser.resolve(target).orThrow().chain().base();
    }

    private static Optional<VerifyingKey> ours() {
        return Optional.of(OURS.verifyingKey());
    }

    private static OperatorException refusal(RestorePointResolver chooser, RestoreTarget target) {
        return catchThrowableOfType(
                OperatorException.class, () -> chooser.resolve(target).orThrow());
    }

    @Test
    void selectsNewestBackup() throws Exception {
        var taken =
                chosen(
                        among(
                                ours(),
                                backup(1, by(OURS)),
                                backup(3, by(OURS)),
                                backup(2, by(OURS))),
                        new RestoreTarget.Latest());

        assertThat(taken.manifest().revision()).isEqualTo(300);
    }

    @Test
    void selectsSpecifiedBackupOverNewerOne() throws Exception {
        var named = backup(1, by(OURS));

        var taken =
                chosen(
                        among(ours(), named, backup(2, by(OURS))),
                        new RestoreTarget.Snapshot(named.id().toString()));

        assertThat(taken).isEqualTo(named);
    }

    @Test
    void skipsCorruptBackup() throws Exception {
        var taken =
                chosen(among(ours(), backup(1, by(OURS)), damaged(2)), new RestoreTarget.Latest());

        assertThat(taken.manifest().revision()).isEqualTo(100);
    }

    @Test
    void resumesTimeTargetWithAnotherChainWhenFirstIsCorrupt() throws Exception {
        var time = new RestoreTarget.Time(Instant.EPOCH, "now-15m");

        var choice = among(ours(), damaged(2), backup(3, by(OURS))).resume(time, LINEAGE, 200);

        assertThat(choice.target()).isEqualTo(time);
        assertThat(choice.revision()).isEqualTo(200);
        assertThat(choice.chain().base().manifest().revision()).isEqualTo(300);
    }

    @Test
    void refusesSpecifiedCorruptBackupAndSuggestsNewestUsableOne() throws Exception {
        var bad = damaged(2);
        var good = backup(1, by(OURS));

        var refusal =
                refusal(among(ours(), good, bad), new RestoreTarget.Snapshot(bad.id().toString()));

        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
        assertThat(refusal.remedy().text()).contains(good.id().toString());
    }

    /// Anyone with write access to the backup store can plant an object.
    @Test
    void reportsForeignObjectInPlaceOfRequiredSegment() throws Exception {
        var name = "%020d-%020d-00000000.qlog.zst".formatted(101, 102);
        var planted =
                new Unusable(
                        new ObjectKey("dev/log/%s/%s".formatted(LINEAGE, name)),
                        "is signed by another key",
                        false);
        var among = among(ours(), backup(1, by(OURS)));
        var log =
                new LogCatalog(
                        "dev",
                        List.of(),
                        List.of(),
                        List.of(planted),
                        List.of(),
                        false,
                        UnreadObjects.NONE);
        var chooser =
                new RestorePointResolver(
                        among.catalog().withLog(log),
                        among.log(),
                        among.bases(),
                        among.digests(),
                        Optional.empty(),
                        among.clock());

        for (long revision : new long[] {101, 103}) {
            var refusal = refusal(chooser, new RestoreTarget.Revision(revision));

            assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
            assertThat(refusal.problem()).endsWith(name + " is signed by another key");
            assertThat(refusal.remedy().text()).contains("--to-revision 100");
        }
        assertThat(refusal(among, new RestoreTarget.Revision(101)).failure())
                .isEqualTo(Failure.TARGET_UNREACHABLE);
    }

    /// The remaining objects do not reveal the removal.
    @Test
    void refusesLatestAndSuggestsOlderBackupWhenNewestWasRemoved() throws Exception {
        var older = backup(1, by(OURS));
        var newest = backup(2, by(OURS));
        var highest = new HighWatermark(Optional.of(newest.id()), Optional.empty());

        var refusal = refusal(among(ours(), highest, older), new RestoreTarget.Latest());
        var without =
                among(ours(), highest, older).resolve(new RestoreTarget.Revision(100)).orThrow();
        var with =
                among(ours(), highest, older, newest).resolve(new RestoreTarget.Latest()).orThrow();

        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
        assertThat(refusal.problem()).contains(newest.id().toString(), "rolled back");
        assertThat(refusal.remedy().text()).contains("--to-revision 100");
        assertThat(without.warnings())
                .anySatisfy(text ->
                        assertThat(text)
                                .contains(
                                        newest.id().toString(),
                                        "is missing from the backup store"));
        assertThat(with.warnings())
                .noneMatch(text -> text.contains("is missing from the backup store"));
    }

    @Test
    void refusesLatestWhenArchivedChangesAreMissing() throws Exception {
        var backup = backup(1, by(OURS));
        var latest = new RestoreTarget.Latest();
        var later = new LineageId("00000000000000c1-bb");

        assertThat(refusal(among(ours(), archived(LINEAGE, 101), backup), latest).code())
                .isEqualTo(ErrorCode.LATEST_NOT_RESTORABLE);
        assertThat(refusal(among(ours(), archived(later, 7), backup), latest).problem())
                .contains("revision 7 of lineage " + later);
        assertThat(chosen(among(ours(), archived(LINEAGE, 100), backup), latest)).isEqualTo(backup);
    }

    @Test
    void refusesLatestWhenDataOfNewestBackupIsMissing() throws Exception {
        var newest =
                new Backup(manifest(2, List.of()), by(OURS), true, List.of(), false, false, false);

        var refusal =
                refusal(among(ours(), backup(1, by(OURS)), newest), new RestoreTarget.Latest());

        assertThat(refusal.problem()).contains("backup %s is missing".formatted(newest.id()));
        assertThat(refusal.remedy().text()).contains("--to-revision 100");
    }

    private static HighWatermark archived(LineageId lineage, long revision) {
        return new HighWatermark(
                Optional.empty(), Optional.of(new HighWatermark.Archived(lineage, revision)));
    }

    /// The backup store was replaced by an incomplete copy.
    @Test
    void warnsThatPreviousStoreHadLaterRevisions() throws Exception {
        var backup = backup(1, by(OURS));
        var revision = backup.manifest().revision();

        assertThat(caveats(revision + 1, backup))
                .anySatisfy(text -> assertThat(text).contains("revision 101 in s3://old;"));
        assertThat(caveats(revision, backup)).noneMatch(text -> text.contains("s3://old"));
    }

    private static List<String> caveats(long elsewhere, Backup backup) throws Exception {
        var before =
                new HighWatermark.Elsewhere(
                        "s3://old", new HighWatermark.Archived(LINEAGE, elsewhere));
        var highest = new HighWatermark(Optional.empty(), Optional.empty(), Optional.of(before));
        return among(ours(), highest, backup)
                .resolve(new RestoreTarget.Latest())
                .orThrow()
                .warnings();
    }

    @Test
    void latestRefusesWhileSegmentsAreNotUploaded() throws Exception {
        var latest = new RestoreTarget.Latest();
        var backup = backup(1, by(OURS));

        var waiting = refusal(among(ours(), HighWatermark.NONE, 2, backup), latest);
        assertThat(waiting.code()).isEqualTo(ErrorCode.LATEST_NOT_RESTORABLE);
        assertThat(waiting.remedy().text()).contains("quorate daemon run", "--to-revision");
        assertThat(
                        among(ours(), HighWatermark.NONE, 2, backup)
                                .resolve(new RestoreTarget.Newest())
                                .orThrow()
                                .warnings())
                .anySatisfy(text ->
                        assertThat(text).contains("2 archive segments", "The daemon uploads them"));
        assertThat(among(ours(), backup).resolve(latest).orThrow().warnings())
                .noneMatch(text -> text.contains("segments"));

        var beyond =
                refusal(
                        among(ours(), HighWatermark.NONE, 2, backup),
                        new RestoreTarget.Revision(backup.manifest().revision() + 1));
        assertThat(beyond.problem()).contains("2 archive segments");
        assertThat(beyond.remedy().text()).contains("quorate daemon run", "--to-revision");
    }

    private static Backup suspect(int hour) {
        return new Backup(
                manifest(hour, List.of("The revision fell.")),
                OURS.verifyingKey(),
                Optional.empty(),
                false);
    }

    /// Quorate suggests this when the first backups were taken during an alarm. A planted backup
    /// must not hide the revision of the running cluster.
    @Test
    void selectsSpecifiedSuspectBackupWhileClusterIsRunning() throws Exception {
        var suspect = suspect(5);
        var other = manifest(new LineageId("00000000000000c2-bb"), 23, List.of());
        var planted = new Backup(other, by(FOREIGN), false, List.of(), false, true, false);
        var among = among(ours(), suspect, planted);
        var live = Optional.of(new LiveRevision(700, true, Instant.EPOCH));

        var choice =
                new RestorePointResolver(
                                among.catalog(),
                                among.log(),
                                among.bases(),
                                among.digests(),
                                live,
                                among.clock())
                        .resolve(new RestoreTarget.Snapshot(suspect.id().toString()))
                        .orThrow();

        assertThat(choice.lost())
                .isEqualTo(new RestorePoint.DataLoss(700, Optional.empty(), true, List.of()));
    }

    @Test
    void skipsSuspectBackup() throws Exception {
        var choice =
                among(ours(), backup(1, by(OURS)), suspect(5))
                        .resolve(new RestoreTarget.Latest())
                        .orThrow();

        assertThat(choice.revision()).isEqualTo(100);
        assertThat(choice.lost().last()).isEqualTo(500);
    }

    @Test
    void skipsBackupSignedByUntrustedKey() throws Exception {
        var taken =
                chosen(
                        among(ours(), backup(1, by(OURS)), backup(2, by(FOREIGN))),
                        new RestoreTarget.Latest());

        assertThat(taken.manifest().revision()).isEqualTo(100);
    }

    @Test
    void neverShowsTheFingerprintOfAnUntrustedKey() throws Exception {
        var refusal =
                refusal(
                        among(Optional.empty(), backup(1, by(FOREIGN))),
                        new RestoreTarget.Latest());

        assertThat(refusal.failure()).isEqualTo(Failure.WRONG_KEY);
        assertThat(refusal.problem())
                .contains("an untrusted key")
                .doesNotContain(FOREIGN.verifyingKey().fingerprint());
        assertThat(refusal.remedy().text()).doesNotContain(FOREIGN.verifyingKey().fingerprint());
    }

    @Test
    void selectsBackupSignedByPredecessorOfTrustedKey() throws Exception {
        var trust = Optional.of(OURS.verifyingKey().succeeding(List.of(FOREIGN.verifyingKey())));

        var taken = chosen(among(trust, backup(1, by(FOREIGN))), new RestoreTarget.Latest());

        assertThat(taken.manifest().revision()).isEqualTo(100);
    }

    @Test
    void refusesUnsignedBackupRegardlessOfTrust() throws Exception {
        var unsigned = backup(1, new SignatureStatus.Unsigned());

        for (var trust : List.of(ours(), Optional.<VerifyingKey>empty())) {
            assertThat(refusal(among(trust, unsigned), new RestoreTarget.Latest()).failure())
                    .isEqualTo(Failure.MISMATCH);
        }
    }

    @Test
    void refusesInvalidSignatureAndGivesReason() throws Exception {
        var forged = backup(1, new SignatureStatus.Invalid("the content was changed"));

        var refusal =
                refusal(among(ours(), forged), new RestoreTarget.Snapshot(forged.id().toString()));

        assertThat(refusal.failure()).isEqualTo(Failure.MISMATCH);
        assertThat(refusal.problem()).contains("the content was changed");
    }

    /// An attacker with write access can sign a manifest again, so the error must not suggest
    /// `--trust`.
    @Test
    void suggestsNewestUsableBackupInsteadOfForeignOne() throws Exception {
        var good = backup(1, by(OURS));
        for (var signing :
                List.of(
                        by(FOREIGN),
                        new SignatureStatus.Unsigned(),
                        new SignatureStatus.Invalid("changed"))) {
            var planted = backup(2, signing);
            var target = new RestoreTarget.Snapshot(planted.id().toString());

            assertThat(refusal(among(ours(), good, planted), target).remedy().text())
                    .endsWith("--to-backup " + good.id());
            assertThat(refusal(among(ours(), planted), target).remedy().text())
                    .isEqualTo("quorate backup list -c dev");
        }
    }

    @Test
    void reportsThatThereAreNoBackups() throws Exception {
        assertThat(refusal(among(ours()), new RestoreTarget.Latest()).failure())
                .isEqualTo(Failure.TARGET_UNREACHABLE);
    }
}
