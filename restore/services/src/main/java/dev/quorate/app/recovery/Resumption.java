package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Request;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Decides whether a command resumes an unfinished replacement, and plans the rest of it.
record Resumption(InPlaceCluster cluster, ClusterBinaries binaries, Stopwatch commandTime) {
    /// Returns whether a request continues the unfinished replacement.
    ///
    /// @throws OperatorException if that replacement has finished meanwhile, or cannot continue
    boolean applies(Request request, DataReport report) throws IOException {
        ClusterRecord record = cluster.record();
        if (request.kind() != Request.Kind.RECOVERY
                && cluster.wasUnfinished(request)
                && !cluster.restoring()) {
            throw cluster.refused(
                    ErrorCode.NOT_APPLICABLE,
                    "the in-place restore of cluster \"%s\" has already finished",
                    Subcommand.CLUSTER_STATUS.on(cluster.record().name()));
        }
        return switch (DataReplacementPlanner.course(
                record, report, request, cluster.hasSnapshot())) {
            case BEGIN -> false;
            case RESUME -> true;
            case REFUSE -> throw DataReplacement.lost(record);
        };
    }

    /// Plans the phases that remain.
    InPlacePlan plan(DataReport report) throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();

        InPlace last = cluster.lastReplacement();
        Phase next = DataReplacementPlanner.next(record.restore(), report, cluster.hasSnapshot());
        boolean installs = next.compareTo(Phase.SWAP) <= 0;
        Intent.Restore request =
                installs
                        ? record.restore()
                        : DataReplacementPlanner.intact(record.restore(), report);
        new InPlacePrerequisites(cluster, binaries).requireToResume(request, report, next);
        var notes =
                new ArrayList<>(
                        next == Phase.STAGE
                                ? cluster.files().plan(FileRebuild.DataTime.RESUMED)
                                : List.of());
        notes.addFirst(
                "This resumes the restore that began at %s.%s"
                        .formatted(
                                Text.time(last.at()),
                                installs ? "" : " The restored members keep their data."));
        Optional<Discards> discards = Optional.empty();
        if (installs && cluster.options().fromCluster().isPresent()) {
            discards = Optional.of(Discards.everything(record.name()));
        } else if (installs) {
            discards = Optional.of(Discards.unknown(last.request(), last.revision()));
        }
        return new InPlacePlan(
                Optional.empty(),
                Optional.empty(),
                commandTime.elapsed(),
                new InPlacePreview(
                        record.name(),
                        cluster.options().fromCluster(),
                        true,
                        List.of(),
                        Optional.empty(),
                        last.revision(),
                        last.served(),
                        discards,
                        List.of(),
                        request.placements(),
                        List.of(),
                        cluster.driver().remaining(request, next),
                        PlanNote.ofAll(notes),
                        Optional.empty(),
                        Optional.empty()));
    }
}
