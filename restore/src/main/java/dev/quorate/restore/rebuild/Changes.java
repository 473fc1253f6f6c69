package dev.quorate.restore.rebuild;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.archive.HashMark;
import dev.quorate.backup.archive.LogCatalogue.Entry;
import dev.quorate.backup.archive.LogCursor;
import dev.quorate.backup.archive.Scratch;
import dev.quorate.backup.archive.TransferListener;
import dev.quorate.backup.snapshot.Events;
import dev.quorate.restore.choose.Route;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The changes of one restore, brought onto this machine.
///
/// @param route that they lead along: another than the chosen one where segments of that proved
///   damaged
/// @param spool empty where the snapshot alone has the revision; the caller closes it
/// @param marks what members of the source answered to HashKV along the way
record Changes(
        Route route, Optional<EventSpool> spool, ArchivedLeases leases, List<HashMark> marks) {
    /// @param file is made where there are changes; the caller deletes it
    /// @throws OperatorException [Failure#MISMATCH] when no way leads to the revision
    static Changes fetch(
            Archive archive, Route route, Path file, Scratch scratch, TransferListener listener)
            throws IOException {
        if (route.segments().isEmpty()) {
            return new Changes(route, Optional.empty(), ArchivedLeases.NONE, List.of());
        }
        archive.log().requireOpenable(route.segments());
        listener.begun(
                "fetching %d segments".formatted(route.segments().size()), route.segmentBytes());
        var from = route.base().manifest().revision();
        Archive left;
        OperatorException refusal;
        try (var cursor = archive.log().read(archive.catalogue(), route.lineage(), from, scratch)) {
            try {
                var spool = EventSpool.fill(file, cursor, route.lineage(), route.revision());
                listener.moved(route.segmentBytes());
                return new Changes(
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
                "%s; another way is taken, from backup %s"
                        .formatted(refusal.problem(), other.base().id()));
        return fetch(left, other, file, scratch, listener);
    }

    Events events() {
        return spool.isPresent() ? spool.get() : Events.NONE;
    }

    /// Footers tell what members answered, unless they are encrypted.
    private static List<HashMark> marks(Route route, LogCursor cursor) {
        return route.segments().stream().anyMatch(entry -> entry.segment().seal().isPresent())
                ? cursor.marks()
                : route.segments().stream()
                        .map(Entry::segment)
                        .flatMap(segment -> segment.marks().stream())
                        .toList();
    }
}
