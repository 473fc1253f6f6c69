package dev.quorate.backup.archiver;

import java.time.Duration;

/// Changes the limits and intervals of the archiver for a test.
public final class TestArchiveSettings {
    private TestArchiveSettings() {}

    public static ArchiveSettings withLimits(
            ArchiveSettings settings, long spoolBytes, long catchUpRevisions) {
        return new ArchiveSettings(
                settings.flushEvery(),
                Math.min(settings.flushBytes(), spoolBytes),
                settings.mergeSegments(),
                spoolBytes,
                catchUpRevisions,
                settings.pollEvery(),
                settings.sampleEvery(),
                settings.listEvery(),
                settings.timeout(),
                settings.retryDelay());
    }

    public static ArchiveSettings withPolling(
            ArchiveSettings settings, Duration poll, Duration sample) {
        return new ArchiveSettings(
                settings.flushEvery(),
                settings.flushBytes(),
                settings.mergeSegments(),
                settings.spoolBytesMax(),
                settings.catchUpRevisionsMax(),
                poll,
                sample,
                settings.listEvery(),
                settings.timeout(),
                settings.retryDelay());
    }

    public static ArchiveSettings withLists(ArchiveSettings settings, Duration every) {
        return new ArchiveSettings(
                settings.flushEvery(),
                settings.flushBytes(),
                settings.mergeSegments(),
                settings.spoolBytesMax(),
                settings.catchUpRevisionsMax(),
                settings.pollEvery(),
                settings.sampleEvery(),
                every,
                settings.timeout(),
                settings.retryDelay());
    }
}
