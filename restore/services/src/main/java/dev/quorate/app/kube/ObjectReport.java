package dev.quorate.app.kube;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.backup.kubernetes.ResourceKey;

import java.util.List;
import java.util.Optional;

/// The part of a report that follows the Kubernetes objects that were read from backups.
///
/// @param warnings the values that are unreadable or have unknown fields
public record ObjectReport(List<String> warnings) {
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
}
