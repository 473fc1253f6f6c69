package dev.quorate.app.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.app.TestState;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.repository.Stores;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests how drills are recorded and what they verify about a backup at revision 100.
public class DrillServiceTest {
    private static final Instant TAKEN = Instant.parse("2026-01-02T03:00:00Z");
    private static final ContentDigest DIGEST = new ContentDigest("0".repeat(64), 100);
    public static final Manifest BASE =
            new Manifest(
                    "dev",
                    "uid",
                    new LineageId("00000000000000c1-aa"),
                    ClusterId.parse("00000000000000c1"),
                    "3.6.18",
                    "3.6.0",
                    new Manifest.Source("dev-1", new MemberId(1), 100),
                    100,
                    -1,
                    7,
                    42,
                    DIGEST,
                    DIGEST,
                    Optional.empty(),
                    new Manifest.Auth(false, 1),
                    "test",
                    TAKEN,
                    TAKEN,
                    List.of(),
                    new Manifest.Keyspace(
                            PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                    Optional.empty());

    @TempDir Path directory;

    /// Returns the record of a scheduled drill of encrypted backups.
    public static DrillRecord drill(long revision, long keys, Optional<Problem> problem) {
        return drill(revision, keys, problem, Optional.empty());
    }

    public static DrillRecord drill(
            long revision,
            long keys,
            Optional<Problem> problem,
            Optional<DrillRecord.Kubernetes> kubernetes) {
        var second = Duration.ofSeconds(1);
        return new DrillRecord(
                "dev",
                BASE.lineage(),
                BASE.id(),
                revision,
                "latest",
                "3.6.18",
                1,
                keys,
                0,
                problem,
                kubernetes,
                new DrillRecord.Timing(
                        new DrillRecord.Phases(second, second, second, second, second),
                        keys == 0 ? Duration.ZERO : second),
                100,
                "test",
                TAKEN.plusSeconds(3600));
    }

    @Test
    void savesResultLocallyWhenBackupStoreIsUnreachable() throws Exception {
        var state = new TestState(directory.resolve("home"));
        state.register("dev");
        var services = state.services();
        try (var cluster = services.clusters().registry().open("dev");
                var scope = BackupScope.openConfigured(Stores::open, cluster)) {
            Files.move(services.clusters().managerState().store(), directory.resolve("away"));

            assertThatThrownBy(() -> services.drills(scope).save(drill(100, 9, Optional.empty())))
                    .isInstanceOf(OperatorException.class);

            assertThat(LatestDrill.read(cluster.state())).map(LatestDrill::revision).contains(100L);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {100, 140})
    void drillAtOrAfterBackupRevisionVerifiesBackup(long revision) {
        var verification =
                DrillService.verification(drill(revision, 9, Optional.empty()), BASE).orElseThrow();

        assertThat(verification.id()).isEqualTo(BASE.id());
        assertThat(verification.level()).isEqualTo(VerificationLevel.RESTORED);
        assertThat(verification.evidence())
                .contains(new VerificationEvidence.Restored("3.6.18", revision, 9, 5000));
    }

    @Test
    void drillOfEarlierRevisionDoesNotVerifyBackup() {
        assertThat(DrillService.verification(drill(99, 9, Optional.empty()), BASE)).isEmpty();
    }

    @Test
    void failedDrillDoesNotVerifyBackup() {
        assertThat(
                        DrillService.verification(
                                drill(140, 9, Optional.of(new Problem("keys differ"))), BASE))
                .isEmpty();
    }
}
