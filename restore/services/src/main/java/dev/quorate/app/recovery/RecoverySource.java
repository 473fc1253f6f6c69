package dev.quorate.app.recovery;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.replace.SourceChoice;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rescue.RescueResult;
import dev.quorate.restore.rescue.Verdict;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A member's data or the backups, and the revision that they would recover.
///
/// @param name a member's name, or [#BACKUP]
/// @param location the member's host, or the backup store
/// @param revision empty if the source cannot be used
/// @param verdict how far a member's data can be trusted; empty for the backups
/// @param problem the reason why it cannot be used, or why it is used only on request
/// @param notes what the operator must know if this source is selected
/// @param losses the keys that damage has cost this source
public record RecoverySource(
        String name,
        String location,
        Optional<Long> revision,
        Optional<Verdict> verdict,
        Optional<Problem> problem,
        @JsonIgnore Optional<Point> point,
        @JsonIgnore List<String> notes,
        @JsonIgnore List<String> losses)
        implements SourceChoice.Candidate {
    /// The name of the source that consists of the backups and the archive.
    public static final String BACKUP = "backup";

    /// The name of the source that combines the data of all members.
    static final String COMBINED = "members";

    /// The target that restores a source, and the lineage that its data belongs to.
    public record Point(RestoreTarget target, LineageId lineage) {}

    static RecoverySource usable(String name, String location, long revision, Point point) {
        return new RecoverySource(
                name,
                location,
                Optional.of(revision),
                Optional.empty(),
                Optional.empty(),
                Optional.of(point),
                List.of(),
                List.of());
    }

    static RecoverySource rescued(
            String name, String location, RescueResult result, Point point, List<String> damage) {
        var notes = new ArrayList<>(damage);
        var losses = new ArrayList<String>();
        var problem = Optional.<Problem>empty();
        if (!result.verdict().consistent()) {
            problem = Optional.of(new Problem("damaged; used only with recover-quorum --from"));
            losses.add(
                    "Keys are or may be lost, and %s left out. To list them, run quorate dr rescue on the data directory."
                            .formatted(
                                    Text.count(
                                            result.doubtful().names().keyCount(),
                                            "doubtful key is",
                                            "doubtful keys are")));
        }
        notes.addAll(result.remarks());
        return new RecoverySource(
                name,
                location,
                Optional.of(result.revision()),
                Optional.of(result.verdict()),
                problem,
                Optional.of(point),
                notes,
                losses);
    }

    /// A source that can be restored.
    record Usable(RecoverySource source, long revision, Point point) {}

    Optional<Usable> ifUsable() {
        return revision.flatMap(last -> point.map(at -> new Usable(this, last, at)));
    }

    /// Returns whether this is the data of one member.
    boolean isMember() {
        return !name.equals(BACKUP) && !name.equals(COMBINED);
    }

    RecoverySource withProblem(String text) {
        return new RecoverySource(
                name,
                location,
                revision,
                verdict,
                Optional.of(new Problem(text)),
                point,
                notes,
                losses);
    }

    static RecoverySource unusable(String name, String location, String problem) {
        return new RecoverySource(
                name,
                location,
                Optional.empty(),
                Optional.empty(),
                Optional.of(new Problem(problem)),
                Optional.empty(),
                List.of(),
                List.of());
    }
}
