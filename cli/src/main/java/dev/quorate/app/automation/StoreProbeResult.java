package dev.quorate.app.automation;

import java.time.Duration;
import java.util.Optional;

/// The result of probing a cluster's backup store.
///
/// @param clockAhead how far the local clock is ahead of the store's; empty if that is unknown or
///   the store has no clock
public record StoreProbeResult(boolean reachable, Optional<Duration> clockAhead) {
    public static final StoreProbeResult UNREACHABLE =
            new StoreProbeResult(false, Optional.empty());
}
