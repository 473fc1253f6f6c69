package dev.quorate.app.top;

import dev.quorate.app.top.Ranking.Order;
import dev.quorate.app.top.Ranking.Row;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/// Counts writes by name in bounded memory.
///
/// A full tally forgets the smaller half of its names. None of them loses more than the median, so
/// the sum of these medians bounds the error of every name.
final class Tally {
    private static final int NAMES_MAX = 100_000;

    /// One key can have a megabyte.
    private static final long CHARACTERS_MAX = 12_000_000;

    private final Order order;
    private final Map<String, Count> counts = new HashMap<>();
    private long characters;
    private long undercountMax;

    private static final class Count {
        long writes;
        long deletions;
        long bytes;
    }

    Tally(Order order) {
        this.order = order;
    }

    void add(String name, long bytes, boolean deletion) {
        Count count = counts.get(name);
        if (count == null) {
            if (counts.size() >= NAMES_MAX || characters >= CHARACTERS_MAX) {
                forgetSmallerHalf();
            }
            count = new Count();
            counts.put(name, count);
            characters += name.length();
        }
        count.writes++;
        count.deletions += deletion ? 1 : 0;
        count.bytes += bytes;
    }

    private void forgetSmallerHalf() {
        long[] sorted = counts.values().stream().mapToLong(this::weight).sorted().toArray();
        long median = sorted[(sorted.length - 1) / 2];
        counts.values().removeIf(count -> weight(count) <= median);
        characters = counts.keySet().stream().mapToLong(String::length).sum();
        undercountMax += median;
    }

    private long weight(Count count) {
        return order.of(count.writes, count.bytes);
    }

    /// @param printable converts the names of the result, which are few
    Ranking top(int limit, UnaryOperator<String> printable) {
        Comparator<Map.Entry<String, Count>> largestFirst =
                Comparator.<Map.Entry<String, Count>>comparingLong(each -> -weight(each.getValue()))
                        .thenComparing(Map.Entry::getKey);
        return new Ranking(
                counts.entrySet().stream()
                        .sorted(largestFirst)
                        .limit(limit)
                        .map(each -> row(printable.apply(each.getKey()), each.getValue()))
                        .toList(),
                undercountMax);
    }

    private static Row row(String name, Count count) {
        return new Row(name, count.writes, count.deletions, count.bytes);
    }
}
