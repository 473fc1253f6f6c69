package dev.quorate.web.pages;

import dev.quorate.app.activity.ActivitySeries.Writes;
import dev.quorate.web.Request;

import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/// The kinds of change that the timeline counts. Puts include creations and overwrites.
enum SpikeKind {
    DELETES("Deletes", Mark.DELETES, Mark.LATE_DELETES),
    PUTS("Puts", Mark.SOLID, Mark.PALE);

    final String title;

    final Mark bar;

    /// The bar of changes that were archived later than they were made.
    final Mark lateBar;

    SpikeKind(String title, Mark bar, Mark lateBar) {
        this.title = title;
        this.bar = bar;
        this.lateBar = lateBar;
    }

    /// Reads `spike`, which says that `at` is the minute of a spike and not a point in time.
    static Optional<SpikeKind> of(Request request) {
        return request.parameter("spike").map(SpikeKind::parse);
    }

    private static SpikeKind parse(String text) {
        for (SpikeKind kind : values()) {
            if (kind.text().equals(text)) {
                return kind;
            }
        }
        throw TimeRange.invalid("spike", text, "deletes or puts");
    }

    String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    long peak(Writes writes) {
        return this == PUTS ? writes.peakPuts() : writes.peakDeletes();
    }

    Instant peakAt(Writes writes) {
        return this == PUTS ? writes.peakPutsAt() : writes.peakDeletesAt();
    }
}
