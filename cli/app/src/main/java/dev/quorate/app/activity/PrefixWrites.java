package dev.quorate.app.activity;

import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/// Recent writes by key prefix. Older writes fade out, so that the counts cover about the last
/// hour.
///
/// @param seconds the observed time that the counts cover, faded like them
/// @param prefixes the busiest prefixes; the empty prefix has all other keys
record PrefixWrites(int format, Instant at, double seconds, Map<String, Count> prefixes) {
    static final PrefixWrites NONE = new PrefixWrites(1, Instant.EPOCH, 0, Map.of());
    static final Duration PERIOD = Duration.ofHours(1);
    private static final int PREFIXES_MAX = 200;

    /// @param bytes the size of the keys and values that were put
    record Count(double puts, double deletes, double bytes) {
        Count plus(Count other) {
            return new Count(puts + other.puts, deletes + other.deletes, bytes + other.bytes);
        }

        Count times(double factor) {
            return new Count(puts * factor, deletes * factor, bytes * factor);
        }
    }

    static RecordFile<PrefixWrites> file(StoredClusterState state) {
        return new RecordFile<>(
                MinuteFile.directory(state).resolve("prefixes.json"), PrefixWrites.class);
    }

    PrefixWrites plus(Map<String, Count> counts, Duration observed, Instant now) {
        double fade =
                Math.exp(
                        -Duration.between(at, now).abs().toSeconds() / (double) PERIOD.toSeconds());
        var sums = new HashMap<>(counts);
        prefixes.forEach((prefix, count) -> sums.merge(prefix, count.times(fade), Count::plus));
        var kept = new HashMap<String, Count>();
        sums.entrySet().stream()
                .filter(each -> each.getValue().puts() + each.getValue().deletes() > 0.01)
                .sorted(
                        Map.Entry.comparingByValue(
                                Comparator.comparingDouble(
                                        count -> -count.puts() - count.deletes())))
                .forEachOrdered(each ->
                        kept.merge(
                                kept.size() < PREFIXES_MAX ? each.getKey() : "",
                                each.getValue(),
                                Count::plus));
        return new PrefixWrites(format, now, seconds * fade + observed.toMillis() / 1000.0, kept);
    }
}
