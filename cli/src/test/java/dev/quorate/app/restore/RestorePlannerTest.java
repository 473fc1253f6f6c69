package dev.quorate.app.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.ClusterManifest;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.cli.Shell;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RevisionBump;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests the generated spec of a cluster that is restored with `--local`.
class RestorePlannerTest {
    private static final String RECIPIENT =
            "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({"32, 32", "2, 8"})
    void inheritsQuotaAndRecipientsOfSource(long sourceGiB, long expectedGiB) throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        var app = shell.environment().app();
        var destination =
                new RestoreRequest.NewCluster("again", 1, Optional.empty(), Optional.empty());
        var request =
                new RestoreRequest(
                        new RestoreTarget.Latest(), destination, Optional.empty(), false, false);
        try (var cluster = app.clusters().open("dev");
                var scope = BackupScope.openConfigured(app.stateDirectory(), cluster)) {
            scope.repository().claim(manifest(cluster, sourceGiB << 30), cluster.pki().signer());

            var spec =
                    new RestorePlanner(app, request)
                            .spec(destination, scope.storedSpec(), plan(), ProgressListener.NONE);

            assertThat(spec.etcd().quotaBytes()).isEqualTo(expectedGiB << 30);
            assertThat(spec.backup().recipients()).containsExactly(RECIPIENT);
        }
    }

    /// Returns the manifest of a cluster with the given quota.
    private static ClusterManifest manifest(Cluster cluster, long quotaBytes) throws Exception {
        return new ClusterManifest(
                cluster.name(),
                cluster.record().uid(),
                DrillServiceTest.BASE.lineage(),
                SpecWriter.yaml(
                        cluster.spec().withQuota(quotaBytes).withRecipients(List.of(RECIPIENT))),
                List.of(),
                Map.of(),
                Instant.EPOCH);
    }

    private static RestorePlan plan() {
        var base =
                new Backup(
                        DrillServiceTest.BASE,
                        new SignatureStatus.Unsigned(),
                        List.of(),
                        false,
                        true);
        var choice =
                new RestorePoint(
                        new RestoreTarget.Latest(),
                        new RestoreChain(base, 100, List.of()),
                        Optional.empty(),
                        new RestorePoint.DataLoss(100, Optional.of(0L), false, List.of()),
                        List.of(),
                        List.of());
        return new RestorePlan(
                choice, new RebuildOptions(RevisionBump.disabled(), false, EtcdVersion.DEFAULT));
    }
}
