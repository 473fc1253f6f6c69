package dev.quorate.daemon.metrics;

import java.time.Instant;

/// What a daemon knows of itself when somebody asks for numbers.
///
/// @param watching whether it watches, or stands by
/// @param clusters that it watches
/// @param turnedAt when its main loop last turned
record DaemonSample(
        String version, boolean watching, int clusters, Instant turnedAt, ProcessSample process) {}
