package dev.quorate.app.kube;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.kubernetes.ResourceKey;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The part of a report that follows the changes to Kubernetes objects, between two points or in
/// the history of one object.
///
/// @param controllerChanges the number of changes that are left out as the work of controllers
/// @param warnings the values that are unreadable or have unknown fields, and the gaps in the
///   history
public record ChangeReport(long controllerChanges, List<String> warnings) {
    /// An object that differs between two points.
    ///
    /// @param op `create`, `update` or `delete`
    /// @param writers the field managers that are known to have written the object between them
    /// @param changes empty unless the object was updated and both versions are readable
    public record Difference(
            @JsonUnwrapped ResourceKey key,
            String op,
            List<String> writers,
            List<WrittenField> changes) {}

    /// A field that differs between two points.
    ///
    /// @param writer the field manager that changed it last; empty if that is unknown
    public record WrittenField(@JsonUnwrapped FieldChange change, Optional<String> writer) {}

    /// One write in the history of an object.
    ///
    /// @param time the latest possible time of the write
    /// @param timed false if the write may have been much earlier
    /// @param op `create`, `update` or `delete`
    /// @param writer the field manager; empty if that is unknown
    /// @param changes empty if there is no readable earlier version to compare with
    public record Version(
            LineageId lineage,
            long revision,
            Instant time,
            boolean timed,
            String op,
            Optional<String> writer,
            Optional<List<FieldChange>> changes) {}
}
