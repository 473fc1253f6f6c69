package dev.quorate.restore.rebuild;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.mvcc.HashKv;

import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// How base and changes stand beside what members of the source answered to HashKV.
///
/// @param agreed the newest answer that is the same
/// @param contradiction the newest that is another, where nobody had the same then or later
record HashKvComparison(Optional<HashKvSample> agreed, Optional<Contradiction> contradiction) {
    /// What base and changes give.
    @FunctionalInterface
    interface Content {
        HashKv hashKv(long revision, long compactRevision) throws IOException, InterruptedException;
    }

    record Contradiction(HashKvSample mark, HashKv.Hash computed) {}

    /// A member whose data is damaged contradicts what all others had: of those who were asked
    /// together, one that agrees is enough. An earlier answer says nothing of what came after it.
    ///
    /// @param answers by revision
    static HashKvComparison of(NavigableMap<Long, List<HashKvSample>> answers, Content content)
            throws IOException, InterruptedException {
        var contradiction = Optional.<Contradiction>empty();
        for (var asked : answers.descendingMap().values()) {
            for (var mark : asked) {
                // One that cannot be compared was asked after a compaction that the snapshot has
                // not seen, or before.
                if (content.hashKv(mark.revision(), mark.compactRevision())
                        instanceof HashKv.Hash computed) {
                    if (computed.agreesWith(mark.hash())) {
                        return new HashKvComparison(
                                Optional.of(mark),
                                contradiction.filter(
                                        other -> other.mark().revision() > mark.revision()));
                    }
                    if (contradiction.isEmpty()) {
                        contradiction = Optional.of(new Contradiction(mark, computed));
                    }
                }
            }
        }
        return new HashKvComparison(Optional.empty(), contradiction);
    }

    /// Why nothing may be made of them.
    ///
    /// @param base that they begin with
    Optional<OperatorException> refusal(Manifest base) {
        return contradiction.map(other ->
                new OperatorException(
                        Failure.MISMATCH,
                        ErrorCode.ARCHIVE_CONTRADICTS_CLUSTER,
                        "backup %s and the archive behind it give hash %d at revision %d, where member %s answered %d"
                                .formatted(
                                        base.id(),
                                        Integer.toUnsignedLong(other.computed().value()),
                                        other.mark().revision(),
                                        other.mark().member(),
                                        Integer.toUnsignedLong(other.mark().hash())),
                        "Nothing was made of them.",
                        agreed.map(same ->
                                        "take the last moment that is known to be right: --to-revision %s@%d"
                                                .formatted(base.lineage(), same.revision()))
                                .orElse(
                                        "choose a snapshot after that: quorate backup list -c "
                                                + base.cluster())));
    }
}
