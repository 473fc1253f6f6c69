package dev.quorate.restore.rebuild;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.LogCursor;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.mvcc.EventSource;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The archived changes of one restore, downloaded to this machine.
///
/// @param chain the chain that was used; differs from the plan if a segment was corrupt
/// @param spool empty if the snapshot alone is enough; the caller closes it
/// @param lastRevisionRead the end of the last segment, which may be after the target
/// @param samples the HashKV samples in the segments
record StagedChanges(
        RestoreChain chain,
        Optional<EventSpool> spool,
        ArchivedLeases leases,
        long lastRevisionRead,
        List<HashKvSample> samples) {
    /// @param file created if there are changes; the caller deletes it
    /// @throws OperatorException [Failure#MISMATCH] if no chain leads to the revision
    static StagedChanges fetch(
            RestoreRepository source,
            RestoreChain chain,
            Path file,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException {
        if (chain.segments().isEmpty()) {
            return new StagedChanges(chain, Optional.empty(), ArchivedLeases.NONE, 0, List.of());
        }
        source.log().requireDecryptable(chain.segments());
        listener.started(
                "fetching %s".formatted(Text.count(chain.segments().size(), "segment")),
                chain.segmentBytes());
        var from = chain.base().manifest().revision();
        RestoreRepository left;
        OperatorException refusal;
        var baseDigest = source.backups().reader().keyspaceDigest(chain.base().manifest());
        try (var cursor =
                source.log()
                        .read(source.catalog(), chain.lineage(), from, scratch)
                        .continuing(baseDigest)
                        .fetchingAhead(chain.revision())
                        .asLastReader()) {
            try {
                var spool =
                        EventSpool.fill(
                                file, cursor, chain.lineage(), chain.revision(), source.selected());
                listener.transferred(chain.segmentBytes());
                return new StagedChanges(
                        chain,
                        Optional.of(spool),
                        source.leases()
                                .orElseGet(() ->
                                        ArchivedLeases.of(
                                                cursor.leases(),
                                                chain.base().manifest().takenAt(),
                                                spool.received())),
                        cursor.revision(),
                        samples(chain, cursor));
            } catch (OperatorException ends) {
                if (cursor.unusable().isEmpty()) {
                    throw ends;
                }
                if (cursor.metOtherHistory() && cursor.revision() == from) {
                    refusal = otherHistory(chain, source);
                    if (!source.catalog().mismatchAllowed()) {
                        throw refusal;
                    }
                    // Even then, the changes are never applied to data that they were not made to.
                    left = source.without(chain.base());
                } else {
                    left = source.without(cursor.unusable());
                    refusal = ends;
                }
            }
        }
        var fallback = left.fallbackFor(chain);
        if (fallback.isEmpty()) {
            throw left.refuse(chain, refusal);
        }
        var other = fallback.get();
        Files.deleteIfExists(file);
        scratch.requireSpace(left.scratchBytes(other));
        listener.warning(RestoreRepository.fallbackWarning(refusal, chain, other));
        return fetch(left, other, file, scratch, listener);
    }

    private static OperatorException otherHistory(RestoreChain chain, RestoreRepository source) {
        var base = chain.base().manifest();
        var remedy = Remedy.check("restore the backup alone with --to-backup " + base.id());
        if (!source.catalog().mismatchAllowed()
                && source.without(chain.base()).fallbackFor(chain).isPresent()) {
            remedy = remedy.then(Resolution.ALLOW_MISMATCH);
        }
        return ErrorCode.ARCHIVE_MISMATCH.error(
                "backup %s and the archive have different data at revision %d"
                        .formatted(base.id(), base.revision()),
                "No data was restored.",
                remedy);
    }

    EventSource events() {
        return spool.isPresent() ? spool.get() : EventSource.NONE;
    }

    /// Reads the samples from the segment footers, or from the cursor if the segments are
    /// encrypted.
    private static List<HashKvSample> samples(RestoreChain chain, LogCursor cursor) {
        return chain.segments().stream().anyMatch(entry -> entry.segment().encryption().isPresent())
                ? cursor.samples()
                : chain.segments().stream()
                        .map(Entry::segment)
                        .flatMap(segment -> segment.samples().stream())
                        .toList();
    }
}
