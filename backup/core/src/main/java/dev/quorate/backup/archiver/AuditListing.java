package dev.quorate.backup.archiver;

import dev.quorate.Deadline;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.store.ObjectKey;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/// Finds out with three listings whether another writer has added anything to a lineage.
///
/// It lists all lineage records and snapshots, but only the end of the archive, and all of the
/// archive once an hour. A writer begins at the store's last segment or at its own snapshot, so its
/// first objects are listed even if it then falls behind. The end reaches back [#OVERLAP_SEGMENTS]
/// from the previous listing, for a writer whose uploads were delayed. A writer that is further
/// behind finds this archiver's segments ahead of its own, and records a lineage.
final class AuditListing {
    /// Half a page, and 40 minutes of a busy cluster.
    static final int OVERLAP_SEGMENTS = 500;

    private static final Duration FULL_INTERVAL = Duration.ofHours(1);

    /// Anyone who can write to the store can add names. A longer listing always counts as news.
    private static final int NAMES_MAX = 50_000;

    private final ArchiverSetup setup;
    private final ArchiverProgress progress;
    private final LineageId lineage;

    /// The objects that were compared or that this manager has written.
    private Set<ObjectKey> knownRecords = Set.of();

    private final Set<SegmentName> knownSegments = new HashSet<>();

    /// The first revision of the end of the archive.
    private long endFrom;

    private Deadline fullDue = Deadline.EXPIRED;

    /// @param segments those that were listed, and those that were just uploaded
    /// @param from the revision from which the segments were listed, or 0
    /// @param received the chain's revision before the listing
    record Result(
            boolean hasNews,
            Set<ObjectKey> records,
            Set<SegmentName> segments,
            long from,
            long received,
            Deadline nextFull) {}

    AuditListing(ArchiverSetup setup, ArchiverProgress progress, LineageId lineage) {
        this.setup = setup;
        this.progress = progress;
        this.lineage = lineage;
    }

    Result list() throws IOException {
        long received = progress.receivedRevision();
        long from = fullDue.expired() ? 0 : endFrom;
        Deadline nextFull = from == 0 ? Deadline.after(FULL_INTERVAL, setup.clock()) : fullDue;
        var records = new HashSet<ObjectKey>();
        setup.repository()
                .forEachRecord(
                        lineage,
                        key -> {
                            if (records.size() < NAMES_MAX) {
                                records.add(key);
                            }
                        });
        Set<SegmentName> segments;
        try (var names = setup.log().namesFrom(lineage, from)) {
            segments = names.limit(NAMES_MAX).collect(Collectors.toCollection(HashSet::new));
        }
        // This manager's objects are read last, because it may have added some during the listing.
        Set<SegmentName> uploaded = progress.takeUploadedSegments(lineage);
        knownSegments.addAll(uploaded);
        var otherRecords = new HashSet<>(records);
        otherRecords.removeAll(ownManifests());
        boolean hasNews =
                !knownRecords.containsAll(otherRecords)
                        || !knownSegments.containsAll(segments)
                        || Math.max(records.size(), segments.size()) == NAMES_MAX;
        segments.addAll(uploaded);
        return new Result(hasNews, records, segments, from, received, nextFull);
    }

    private Set<ObjectKey> ownManifests() throws IOException {
        var layout = new RepositoryLayout(setup.repository().cluster());
        return setup.ledger().snapshots(lineage).stream()
                .flatMap(snapshot -> snapshot.backup().stream())
                .map(id -> layout.manifest(lineage, id))
                .collect(Collectors.toSet());
    }

    /// Records that the objects of a listing were compared with the chain, and forgets deleted
    /// ones.
    void compared(Result listed) {
        knownRecords = listed.records();
        knownSegments.removeIf(name -> name.first() >= listed.from());
        knownSegments.addAll(listed.segments());
        long[] starts =
                knownSegments.stream()
                        .mapToLong(SegmentName::first)
                        .filter(first -> first <= listed.received())
                        .sorted()
                        .toArray();
        endFrom = starts.length > OVERLAP_SEGMENTS ? starts[starts.length - OVERLAP_SEGMENTS] : 0;
        fullDue = listed.nextFull();
    }
}
