package dev.quorate.app.recovery;

import dev.quorate.Text;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.SourceEncryption;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Request;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Writes the notes of a plan that concern the source and the cluster's earlier replacements.
record InPlaceNotes(InPlaceCluster cluster) {
    /// Warns of what the backups of another cluster bring with them.
    List<String> onOtherCluster(RestoreService.Plan source) throws IOException {
        if (cluster.options().fromCluster().isEmpty()) {
            return List.of();
        }
        String other = cluster.options().fromCluster().get();
        String name = cluster.handle().name();
        var notes = new ArrayList<String>();
        if (source.resolver().clusterResponds()) {
            notes.add(
                    "Cluster %s is still running. Stop it before clients use %s, or two of them can hold the same lock."
                            .formatted(other, name));
        }
        if (!cluster.exposure(source).isEmpty()) {
            notes.add(SourceEncryption.describeExposure(other, name));
        }
        return notes;
    }

    /// Says that the plan replaces an unfinished restore, or repeats a finished one.
    Optional<String> onLastReplacement(Request request, SelectedData data, DataReport report) {
        if (cluster.restoring()) {
            return Optional.of(unfinishedRestoreNote(request, report));
        }
        if (repeatsLastRestore(request, data)) {
            return Optional.of(
                    "The same restore began at %s and has finished. This runs it again."
                            .formatted(Text.time(cluster.lastReplacement().at())));
        }
        return Optional.empty();
    }

    private String unfinishedRestoreNote(Request request, DataReport report) {
        if (DataReplacementPlanner.mayHaveServed(cluster.record(), report)) {
            return "This replaces an unfinished restore. Its data is quarantined, and"
                    + " also backed up if its members have quorum.";
        }
        if (request.kind() != Request.Kind.RESTORE) {
            return "This replaces an unfinished restore whose members have never served clients.";
        }
        return "This replaces an unfinished restore. Writes to the old members since"
                + " it began are in no backup, but they are quarantined for an"
                + " undo.";
    }

    private boolean repeatsLastRestore(Request request, SelectedData data) {
        if (request.kind() != Request.Kind.RESTORE || cluster.record().inPlace().isEmpty()) {
            return false;
        }
        InPlace last = cluster.lastReplacement();
        // A relative time can mean another revision than it did the last time.
        boolean samePoint = !data.namedByTime() || last.revision() == data.point().revision();
        return last.request().equals(request) && samePoint;
    }
}
