package dev.quorate.backup.snapshot.mvcc;

import java.util.List;

/// An in-memory change log. It starts at the first event above the requested revision, without
/// checking contiguity.
public record ListedEvents(List<Event> all) implements EventSource {

    @Override
    public Cursor after(long revision) {
        var behind = all.stream().filter(event -> event.revision() > revision).iterator();
        return new Cursor() {
            private Event event = all.getFirst();

            @Override
            public boolean next() {
                if (!behind.hasNext()) {
                    return false;
                }
                event = behind.next();
                return true;
            }

            @Override
            public Event event() {
                return event;
            }

            @Override
            public void close() {}
        };
    }
}
