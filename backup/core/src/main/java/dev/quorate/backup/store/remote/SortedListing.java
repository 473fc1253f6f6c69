package dev.quorate.backup.store.remote;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.store.ObjectKey;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/// Puts the pages of a listing in key order, with bounded memory.
///
/// Not every server sorts by the full key: SeaweedFS sorts each folder. Entries are therefore held
/// back until the listing ends or the window is full. A key that arrives too late even for that
/// fails the listing.
public final class SortedListing<T> {
    /// About 25 MiB. Anyone who can write to the store decides how long a listing is.
    public static final int WINDOW_KEYS = 100_000;

    /// Fetches the pages of one listing.
    public interface Pages<T> {
        /// Passes on the entries of the next page, and returns whether more pages follow.
        boolean fetch(BiConsumer<ObjectKey, T> entries) throws IOException;
    }

    private final Pages<T> pages;
    private final BinaryOperator<T> merge;
    private final TreeMap<ObjectKey, T> window = new TreeMap<>();
    private boolean morePages = true;
    private @Nullable ObjectKey returned;

    private SortedListing(Pages<T> pages, BinaryOperator<T> merge) {
        this.pages = pages;
        this.merge = merge;
    }

    /// Fills the window immediately, so that a denied listing fails here.
    ///
    /// @param merge chooses between an earlier and a later entry with the same key
    public static <T> Stream<T> of(Pages<T> pages, BinaryOperator<T> merge) throws IOException {
        var listing = new SortedListing<>(pages, merge);
        listing.fill();
        return Stream.iterate(listing.next(), Optional::isPresent, _ -> listing.next())
                .map(Optional::orElseThrow);
    }

    private Optional<T> next() {
        try {
            fill();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Map.Entry<ObjectKey, T> first = window.pollFirstEntry();
        if (first == null) {
            return Optional.empty();
        }
        returned = first.getKey();
        return Optional.of(first.getValue());
    }

    private void fill() throws IOException {
        while (morePages && window.size() <= WINDOW_KEYS) {
            morePages = pages.fetch(this::add);
        }
    }

    private void add(ObjectKey key, T entry) {
        if (returned != null && key.compareTo(returned) <= 0) {
            throw unusable(
                    "more than %d keys are out of order (%s after %s)"
                            .formatted(WINDOW_KEYS, key, returned),
                    "copy the objects to a server or bucket type that lists keys in order, such as"
                            + " an S3 general purpose bucket");
        }
        window.merge(key, entry, merge);
    }

    public static OperatorException unusable(String what, String advice) {
        return ErrorCode.STORE_FAILED.error(
                "invalid listing from the backup store: " + what,
                "No object in the backup store was changed.",
                Remedy.check(advice));
    }
}
