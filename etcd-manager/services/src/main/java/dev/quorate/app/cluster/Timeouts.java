package dev.quorate.app.cluster;

import java.time.Duration;

/// The time limits of a change.
///
/// @param operation after this long the change stops at the next safe step
/// @param lock the longest wait for another user's operation
public record Timeouts(Duration operation, Duration lock) {}
