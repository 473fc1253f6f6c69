package dev.quorate.app.kube;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.app.kube.ObjectPresenter.FieldChange;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.kubernetes.ResourceKey;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The result of reading Kubernetes objects from backups.
///
/// @param warnings the values that are unreadable or have unknown fields, and the gaps in the
///   history
public record ObjectReport<T>(List<T> items, List<String> warnings) {
    /// An object in a list.
    ///
    /// @param kind empty if the value is unreadable
    /// @param revision the revision of the last change, which is the object's `resourceVersion`
    public record Listed(
            @JsonUnwrapped ResourceKey key,
            Optional<String> kind,
            long revision,
            Optional<String> created,
            boolean terminating) {}

    /// An object that differs between two points.
    ///
    /// @param op `create`, `update` or `delete`
    /// @param changes empty unless the object was updated and both versions are readable
    public record Difference(
            @JsonUnwrapped ResourceKey key, String op, List<FieldChange> changes) {}

    /// One write in the history of an object.
    ///
    /// @param time the latest possible time of the write
    /// @param timed false if the write may have been much earlier
    /// @param op `create`, `update` or `delete`
    /// @param changes empty if there is no readable earlier version to compare with
    public record Version(
            LineageId lineage,
            long revision,
            Instant time,
            boolean timed,
            String op,
            Optional<List<FieldChange>> changes) {}
}
