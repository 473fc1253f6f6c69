package dev.quorate.restore.revert;

import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The part of the history that a revert takes back, as the operator has named it.
public sealed interface RevertWindow {
    /// Returns the equivalent command-line options.
    default List<String> arguments() {
        return switch (this) {
            case Times times ->
                    List.of(
                            "--since",
                            Text.exactTime(times.since()),
                            "--until",
                            Text.exactTime(times.until()));
            case Revisions(Optional<LineageId> lineage, long first, long last) ->
                    List.of(
                            "--revisions",
                            lineage.map(named -> named + "@").orElse("")
                                    + (first == last ? first : first + "-" + last));
            case AfterBackup(String backup, Instant until, _) ->
                    List.of("--from-backup", backup, "--until", Text.exactTime(until));
            case Operation(String id) -> List.of("--operation", id);
        };
    }

    /// The changes between two times, both included.
    ///
    /// @param untilNow whether the window ends with the cluster's present revision. The archive may
    ///   give the newest changes a later time than `until`.
    record Times(Instant since, Instant until, boolean untilNow) implements RevertWindow {
        public Times(Instant since, Instant until) {
            this(since, until, false);
        }
    }

    /// The changes that a backup lacks, up to a time.
    ///
    /// @param backup an ID, an ID prefix or a name
    /// @param untilNow as in [Times]
    record AfterBackup(String backup, Instant until, boolean untilNow) implements RevertWindow {}

    /// @param lineage empty for the history of the running cluster
    record Revisions(Optional<LineageId> lineage, long first, long last) implements RevertWindow {}

    /// The writes of an earlier revert.
    ///
    /// @param id in the cluster's history
    record Operation(String id) implements RevertWindow {}
}
