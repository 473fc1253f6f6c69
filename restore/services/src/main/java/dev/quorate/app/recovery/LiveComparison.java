package dev.quorate.app.recovery;

import dev.quorate.BackgroundTask;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.history.LiveContent;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Compares the data of the running cluster with its backups, before a restore in place changes
/// anything. One snapshot answers both questions, and is downloaded while the new data is built. It
/// is downloaded first if the scratch directory has no room for both.
///
/// @param archived the result of [ArchivedState#newest]
record LiveComparison(InPlaceCluster cluster, InPlacePlan plan, Optional<RecordedState> archived) {
    /// The work that runs during the download.
    interface Preparation {
        void run() throws IOException, InterruptedException;
    }

    /// Returns the restore of the plan, if that has assumed that the cluster continues its backups.
    private Optional<RestoreService.Plan> assumed() {
        if (cluster.options().fromCluster().isPresent()) {
            return Optional.empty();
        }
        return plan.named().filter(named -> named.lost().revisionCompared());
    }

    private Optional<RecordedState> planned() {
        return assumed().map(named -> named.point().chain().lastState());
    }

    /// Returns whether the plan has counted no lost revision, on that assumption alone.
    private boolean planHasNoLoss() {
        return assumed().filter(named -> named.lost().firstRevision().isEmpty()).isPresent();
    }

    /// Runs the preparation and the comparison. If neither the plan nor the archive depends on the
    /// result, nothing is downloaded: the current state is then backed up anyway.
    ///
    /// @param bytes the scratch space that the preparation needs
    /// @return the archived state, if the cluster has passed through it
    /// @throws OperatorException [ErrorCode#UNSAFE] if the result contradicts the plan
    Optional<RecordedState> during(Preparation preparation, long bytes)
            throws IOException, InterruptedException {
        if (!planHasNoLoss() && archived.isEmpty()) {
            preparation.run();
            return Optional.empty();
        }
        Cluster handle = cluster.handle();
        LiveContent.Ready ready =
                LiveContent.prepare(handle)
                        .orElseGet(() -> new LiveContent.Ready(LiveContent.UNAVAILABLE, 0));
        if (!DiskReserve.hasRoom(handle.state().scratch(), ready.bytes() + bytes)) {
            Optional<RecordedState> confirmed = judge(() -> ready.content().compareAll(states()));
            preparation.run();
            return confirmed;
        }
        try (var download =
                new BackgroundTask<>("comparison", () -> ready.content().compareAll(states()))) {
            preparation.run();
            return judge(download::get);
        }
    }

    private List<RecordedState> states() {
        return Stream.concat(planned().stream(), archived.stream()).distinct().toList();
    }

    private interface Download {
        Map<RecordedState, Agreement> await() throws IOException, InterruptedException;
    }

    private Optional<RecordedState> judge(Download download)
            throws IOException, InterruptedException {
        Map<RecordedState, Agreement> results = resultsOf(download);
        for (RecordedState state : states()) {
            if (results.get(state) == Agreement.DIFFERENT && isAssumed(state)) {
                contradict(state);
                return Optional.empty();
            }
        }
        if (planHasNoLoss() && results.get(planned().orElseThrow()) != Agreement.EQUAL) {
            cluster.progress()
                    .warning(
                            "cannot compare the data of the running cluster with the restore point;"
                                    + " it may have data that is in no backup");
        }
        return archived.filter(state -> results.get(state) == Agreement.EQUAL);
    }

    private Map<RecordedState, Agreement> resultsOf(Download download)
            throws IOException, InterruptedException {
        try (ProgressListener.Scope _ =
                cluster.progress().task("Comparing the running cluster with its backups")) {
            Map<RecordedState, Agreement> results = download.await();
            // If the member has failed, another one can still answer.
            return results.isEmpty()
                    ? LiveContent.of(cluster.handle()).compareAll(states())
                    : results;
        }
    }

    /// The plan has counted its loss from the backups of the restore point's lineage.
    private boolean isAssumed(RecordedState state) {
        return planned().filter(point -> point.lineage().equals(state.lineage())).isPresent();
    }

    private void contradict(RecordedState state) {
        String problem =
                "the running cluster has different data than its backups at revision %d, so the restore discards more than the plan shows"
                        .formatted(state.revision());
        if (cluster.options().overrides().contains(SafetyCheck.DIFFERENT_DATA)) {
            cluster.progress().warning(problem);
            return;
        }
        // Either side may be wrong: the archive can have a change that etcd has never made.
        throw ErrorCode.UNSAFE.error(
                problem,
                "Nothing was changed.",
                Subcommand.BACKUP_NOW
                        .on(cluster.handle().name())
                        .comment("saves the cluster's data, and reports how it differs")
                        .or(
                                Remedy.repeat()
                                        .overriding(SafetyCheck.DIFFERENT_DATA)
                                        .comment("if the backups have the data that you want")));
    }
}
