package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.restore.RestorePreflight;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.Phase;
import dev.quorate.restore.DiskSpaceCheck;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.drill.RestoreReadiness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Checks the programs, rights and disk space that a replacement needs, here and on the hosts.
record InPlacePrerequisites(InPlaceCluster cluster, ClusterBinaries binaries) {
    /// Runs the preflight, and records a refusal for status.
    void requireToBegin(Intent.Restore request, RestoreService.Plan source)
            throws IOException, InterruptedException {
        try {
            require(request, source);
        } catch (OperatorException refused) {
            throw RestoreReadiness.recordRefusal(cluster.handle(), refused);
        }
    }

    /// Records for status that the cluster's own hosts are ready, if all of them were checked.
    void recordMet(InPlaceDriver.Layout layout) throws IOException {
        if (layout.unreachable().isEmpty() && cluster.options().specFile().isEmpty()) {
            RestoreReadiness.recordReady(cluster.handle());
        }
    }

    /// A database that has filled its disk with history is far smaller once it is restored, so a
    /// lack of space counts only for the true size.
    private void require(Intent.Restore request, RestoreService.Plan source)
            throws IOException, InterruptedException {
        RestorePreflight preflight = preflight();
        RestorePlan plan = source.restore();
        InPlaceDriver driver = cluster.driver();
        try {
            preflight.require(
                    preflight.toBegin(driver, request, plan, SnapshotRebuilder.bytesMax(plan)));
        } catch (OperatorException refused) {
            if (refused.code() != ErrorCode.SCRATCH_SPACE) {
                throw refused;
            }
            // If not even an empty database fits, measuring would be in vain.
            preflight.require(preflight.toBegin(driver, request, plan, 0));
            preflight.require(preflight.toBegin(driver, request, plan, measureDatabase(source)));
        }
    }

    /// Runs the part of the preflight that the remaining phases need.
    void requireToResume(Intent.Restore request, DataReport report, Phase next)
            throws IOException, InterruptedException {
        RestorePreflight preflight = preflight();
        if (next.compareTo(Phase.SWAP) > 0) {
            preflight.require(List.of(preflight.etcd(cluster.version())));
            return;
        }
        var needed =
                new ArrayList<>(preflight.toInstall(cluster.driver(), request, cluster.version()));
        if (next == Phase.STAGE) {
            long bytes = Files.size(cluster.handle().state().snapshot(request.incarnation()));
            needed.add(
                    cluster.driver()
                            .space(report.unstaged(request), DiskSpaceCheck.memberBytes(bytes)));
        }
        preflight.require(needed);
    }

    private long measureDatabase(RestoreService.Plan source)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.handle().state().scratch());
        Path file = scratch.newFile();
        try (var transfer = cluster.progress().transfer()) {
            var _ =
                    cluster.rebuilder(source)
                            .writeTo(file, Trailer.OMITTED, scratch, scratch, transfer);
            return Files.size(file);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    RestorePreflight preflight() {
        return new RestorePreflight(
                cluster.handle(),
                cluster.spec(),
                binaries,
                RestorePreflight.Depth.FULL,
                cluster.progress());
    }
}
