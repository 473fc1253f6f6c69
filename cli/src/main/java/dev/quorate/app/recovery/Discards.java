package dev.quorate.app.recovery;

import dev.quorate.Text;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.rebuild.RevisionBump;

import java.util.Optional;

/// The acknowledged writes that a replacement removes from the cluster.
///
/// @param revisions their number when the plan was made; empty if it is unknown
public record Discards(Optional<Long> revisions, String description) {
    static Discards unknown(Request request, long revision) {
        return new Discards(Optional.empty(), "every revision " + since(request, revision));
    }

    private static String since(Request request, long revision) {
        return request.kind() == Request.Kind.UNDO
                ? "written since the last restore"
                : "after revision " + revision;
    }

    /// Returns empty for a quorum recovery that has every known revision.
    ///
    /// @param revision the revision that is restored
    /// @param current the highest revision that the cluster is known to have reached
    /// @param writable whether clients can still write
    static Optional<Discards> of(
            ClusterRecord record, Request request, long revision, long current, boolean writable) {
        if (request.kind() == Request.Kind.RECOVERY && current <= revision) {
            return Optional.empty();
        }
        var undo = request.kind() == Request.Kind.UNDO;
        long count = current - (undo ? record.inPlace().orElseThrow().served() : revision);
        // The revisions that a restore has skipped are no writes.
        if (count < 0 || count >= RevisionBump.REVISIONS) {
            return Optional.of(unknown(request, revision));
        }
        return Optional.of(
                new Discards(
                        Optional.of(count),
                        "%s %s, and any %s"
                                .formatted(
                                        Text.count(count, "revision"),
                                        since(request, revision),
                                        writable
                                                ? "that follow until the members stop"
                                                : "later ones that Quorate has not seen")));
    }
}
