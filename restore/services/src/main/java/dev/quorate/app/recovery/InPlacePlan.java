package dev.quorate.app.recovery;

import dev.quorate.app.restore.RestoreService;

import java.time.Duration;
import java.util.Optional;

/// What a restore in place will do.
///
/// @param work empty if it continues an interrupted restore
/// @param named the restore of the target, if the operator has named one
/// @param planning the time since the command began
public record InPlacePlan(
        Optional<ReplacementWork> work,
        Optional<RestoreService.Plan> named,
        Duration planning,
        InPlacePreview preview) {}
