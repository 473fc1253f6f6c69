package dev.quorate.daemon.metrics;

import java.time.Duration;
import java.util.Optional;

/// What came of asking a cluster's store.
///
/// @param answered whether it did
/// @param clockAhead how far this machine's clock is ahead of the store's; empty where that is not
///   known, or where the store has none of its own
public record StoreProbeResult(boolean answered, Optional<Duration> clockAhead) {
    public static final StoreProbeResult NONE = new StoreProbeResult(false, Optional.empty());
}
