package dev.quorate.restore.rebuild;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCursor;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.mvcc.EventSource;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The archived changes of one restore, downloaded to this machine.
///
/// @param route the chain that was used; differs from the plan if a segment was corrupt
/// @param spool empty if the snapshot alone is enough; the caller closes it
/// @param marks the HashKV samples in the segments
record StagedChanges(
        RestoreChain route,
        Optional<EventSpool> spool,
        ArchivedLeases leases,
        List<HashKvSample> marks) {
    /// @param file created if there are changes; the caller deletes it
    /// @throws OperatorException [Failure#MISMATCH] if no chain leads to the revision
    static StagedChanges fetch(
            RestoreSource archive,
            RestoreChain route,
            Path file,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException {
        if (route.segments().isEmpty()) {
            return new StagedChanges(route, Optional.empty(), ArchivedLeases.NONE, List.of());
        }
        archive.log().requireOpenable(route.segments());
        listener.begun(
                "fetching %s".formatted(Text.count(route.segments().size(), "segment")),
                route.segmentBytes());
        var from = route.base().manifest().revision();
        RestoreSource left;
        OperatorException refusal;
        try (var cursor = archive.log().read(archive.catalogue(), route.lineage(), from, scratch)) {
            try {
                var spool = EventSpool.fill(file, cursor, route.lineage(), route.revision());
                listener.moved(route.segmentBytes());
                return new StagedChanges(
                        route,
                        Optional.of(spool),
                        archive.leases()
                                .orElseGet(() ->
                                        ArchivedLeases.of(
                                                cursor.leases(),
                                                route.base().manifest().takenAt(),
                                                spool.received())),
                        marks(route, cursor));
            } catch (OperatorException ends) {
                if (cursor.unusable().isEmpty()) {
                    throw ends;
                }
                left = archive.without(cursor.unusable());
                refusal = ends;
            }
        }
        var other = left.insteadOf(route).orElseThrow(() -> refusal);
        Files.deleteIfExists(file);
        scratch.require(other.rawBytes());
        listener.note(
                "warning: %s; falling back to backup %s"
                        .formatted(refusal.problem(), other.base().id()));
        return fetch(left, other, file, scratch, listener);
    }

    EventSource events() {
        return spool.isPresent() ? spool.get() : EventSource.NONE;
    }

    /// Reads the samples from the segment footers, or from the cursor if the segments are
    /// encrypted.
    private static List<HashKvSample> marks(RestoreChain route, LogCursor cursor) {
        return route.segments().stream().anyMatch(entry -> entry.segment().seal().isPresent())
                ? cursor.marks()
                : route.segments().stream()
                        .map(Entry::segment)
                        .flatMap(segment -> segment.marks().stream())
                        .toList();
    }
}
