package dev.quorate.app.activity;

import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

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
    /// @param creates the puts of new keys
    record Count(double puts, double deletes, double bytes, double creates) {
        /// Estimates the bytes that compaction will not free. A deleted key counts with the average
        /// size.
        double growth() {
            return puts == 0 ? 0 : Math.max(0, creates - deletes) * bytes / puts;
        }

        Count plus(Count other) {
            return new Count(
                    puts + other.puts,
                    deletes + other.deletes,
                    bytes + other.bytes,
                    creates + other.creates);
        }

        Count times(double factor) {
            return new Count(puts * factor, deletes * factor, bytes * factor, creates * factor);
        }
    }

    static RecordFile<PrefixWrites> file(StoredClusterState state) {
        return new RecordFile<>(
                MinuteFile.directory(state).resolve("prefixes.json"), PrefixWrites.class);
    }

    /// Returns the counts if the archiver has watched the cluster in the last hour.
    static Optional<PrefixWrites> current(StoredClusterState state, Instant now)
            throws IOException {
        return file(state)
                .readIfValid()
                .filter(known -> known.seconds() >= 1 && known.at().plus(PERIOD).isAfter(now));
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

    /// Returns the prefix whose new keys explain most of the database's growth. Small keys take up
    /// to about four times their size in the database.
    Optional<String> growing(double bytesPerSecond) {
        if (total(Count::growth) * 4 < bytesPerSecond * seconds) {
            return Optional.empty();
        }
        return majority(Count::growth);
    }

    Optional<String> busiest() {
        return majority(Count::bytes);
    }

    private Optional<String> majority(ToDoubleFunction<Count> amount) {
        double half = total(amount) / 2;
        return prefixes.entrySet().stream()
                .filter(each ->
                        !each.getKey().isEmpty() && amount.applyAsDouble(each.getValue()) > half)
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private double total(ToDoubleFunction<Count> amount) {
        return prefixes.values().stream().mapToDouble(amount).sum();
    }
}
