package dev.quorate.daemon.metrics;

import java.time.Instant;
import java.util.Map;

/// The state of the daemon at the time of a scrape.
///
/// @param active false on standby
/// @param heartbeatAt the last iteration of the main loop
record DaemonSample(
        String version,
        boolean active,
        int clusters,
        Instant heartbeatAt,
        Map<String, Integer> queueLengths,
        ProcessSample process) {}
