package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.mvcc.RebuildException.Reason;

import java.io.IOException;

/// The history of a base snapshot, followed by later events. Gaps are detectable because every
/// revision has at least one event and the events of a revision are numbered from 0
/// (`server/storage/mvcc/kvstore_txn.go` in 3.5 to 3.7).
///
/// @param baseRevision the revision of the base snapshot
public record MergedHistory(EntryHistory base, long baseRevision, EventSource events)
        implements EntryHistory {

    private static final int INTERRUPT_EVERY_ENTRIES = 4096;

    @Override
    public void forEachUpTo(long revision, EntryVisitor visitor)
            throws IOException, InterruptedException {
        base.forEachUpTo(revision, visitor);
        if (revision <= baseRevision) {
            return;
        }
        try (var cursor = events.after(baseRevision);
                var entry = new EventEntry()) {
            long main = baseRevision;
            long nextSub = 0;
            for (int i = 0; cursor.next(); i++) {
                var event = cursor.event();
                requireNext(event, main, nextSub);
                if (event.revision() > revision) {
                    break;
                }
                main = event.revision();
                nextSub = event.sub() + 1;
                entry.load(event);
                visitor.visit(entry);
                if (i % INTERRUPT_EVERY_ENTRIES == 0 && Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
            if (main < revision) {
                throw new RebuildException(
                        Reason.EVENTS_END,
                        "the events end at revision %d, before %d".formatted(main, revision));
            }
        }
    }

    private void requireNext(Event event, long main, long nextSub) throws RebuildException {
        boolean sameRevision = event.revision() == main && main > baseRevision;
        boolean follows =
                sameRevision
                        ? event.sub() == nextSub
                        : event.revision() == main + 1 && event.sub() == 0;
        if (!follows) {
            throw new RebuildException(
                    Reason.EVENTS_GAP,
                    "revision %d.%d follows %s: events are missing or out of order"
                            .formatted(
                                    event.revision(),
                                    event.sub(),
                                    nextSub == 0
                                            ? "snapshot revision " + main
                                            : "%d.%d".formatted(main, nextSub - 1)));
        }
    }
}
