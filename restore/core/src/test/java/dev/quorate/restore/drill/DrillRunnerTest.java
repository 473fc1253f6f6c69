package dev.quorate.restore.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.local.FreePorts;
import dev.quorate.manager.spec.local.PortChooser;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RestoredUsers;
import dev.quorate.restore.plan.TestRepository;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RestoreRepository;
import dev.quorate.restore.rebuild.RevisionBump;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/// Tests drills that fail before any member starts.
class DrillRunnerTest {
    private static final InstantSource CLOCK = InstantSource.system();
    private static final int MEMBERS = 3;

    @TempDir private Path root;
    private TestRepository shelf;
    private PortChooser ports = (_, _) -> List.of();
    private final List<OperatorException> damage = new ArrayList<>();

    @BeforeEach
    void fill() throws IOException {
        shelf = new TestRepository(root);
    }

    @AfterEach
    void close() {
        shelf.close();
    }

    private static RestorePlan plan(Backup base) {
        var choice =
                new RestorePoint(
                        new RestoreTarget.Latest(),
                        new RestoreChain(base, 50, List.of()),
                        Optional.empty(),
                        new RestorePoint.DataLoss(50, Optional.of(0L), false, List.of()),
                        RestoredUsers.UNCHANGED,
                        List.of(),
                        List.of());
        return new RestorePlan(
                choice, new RebuildOptions(RevisionBump.disabled(), false, EtcdVersion.DEFAULT));
    }

    private RestoreRepository archive() throws IOException {
        return new RestoreRepository(shelf.backups(), shelf.log(), shelf.log().catalog());
    }

    private DrillRecord runDrill(RestorePlan plan) throws IOException, InterruptedException {
        var digests = new HashMap<EtcdBinary, Sha256>();
        for (var binary : EtcdBinary.values()) {
            digests.put(binary, new Sha256("0".repeat(64)));
        }
        var setting =
                new DrillRunner.Settings(
                        MEMBERS,
                        new EtcdBinaries(
                                EtcdVersion.DEFAULT, root, ReleaseOrigin.CONFIGURED, "", digests),
                        ports,
                        "ann",
                        "test",
                        Duration.ofMinutes(1),
                        CLOCK);
        return new DrillRunner(
                        ManagerState.open(root.resolve("home")),
                        archive(),
                        plan,
                        setting,
                        new ObjectCheck(List.of(), AgeIdentities.NONE))
                .run(
                        new DrillRunner.Listeners(
                                OperationListener.none(), TransferListener.none(), damage::add));
    }

    @Test
    void requiresSpaceForInputsSnapshotAndEveryMember() throws IOException {
        var plan = plan(shelf.tooLarge(50));
        long fetched = plan.point().chain().rawBytes();
        long rebuilt = SnapshotRebuilder.bytesMax(plan);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> runDrill(plan))
                .satisfies(refusal ->
                        assertThat(refusal.details())
                                .containsEntry(
                                        "requiredBytes",
                                        fetched + rebuilt + MEMBERS * (rebuilt + 128_000_000L)));
    }

    @Test
    void refusesAnInvalidFirstPortBeforeItReadsTheBackup() throws IOException {
        ports = FreePorts.from("65000");
        var plan = plan(shelf.base(50));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> runDrill(plan))
                .withMessageContaining("QUORATE_FIRST_PORT is '65000'");
        assertThat(damage).isEmpty();
    }

    /// The fixture stores a manifest without its data.
    @Test
    void corruptBackupFailsDrill() throws Exception {
        var drill = runDrill(plan(shelf.base(50)));

        assertThat(drill.passed()).isFalse();
        assertThat(drill.problem().orElseThrow().text())
                .contains(
                        new Problem("cannot restore the backup").text(),
                        new Problem("is corrupt").text());
        assertThat(damage)
                .extracting(OperatorException::code)
                .containsExactly(ErrorCode.BACKUP_DAMAGED);
    }

    @Test
    void doesNotWriteToStateDirectoryOfNewerFormat() throws IOException {
        var stateRoot = Files.createDirectory(root.resolve("home"));
        Files.writeString(
                stateRoot.resolve("instance.json"), "{\"format\": 99, \"managerUid\": \"x\"}");
        var plan = plan(shelf.tooLarge(50));

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> runDrill(plan))
                .satisfies(
                        refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.STATE_TOO_NEW));
        assertThat(stateRoot.resolve("drills")).doesNotExist();
    }
}
