package dev.quorate.app.activity;

import dev.quorate.app.status.model.MemberFigures;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

/// The figures of one member over time.
///
/// @param buckets the same intervals as in the [ActivitySeries] of the range
public record MemberSeries(String name, List<Interval> buckets) {
    /// The latencies of an interval's worst minute, and its total counts.
    public record Interval(Instant start, MemberFigures figures) {}

    /// Returns the members that were measured in the range of `axis`.
    static List<MemberSeries> read(MemberMinutes files, ActivitySeries axis) throws IOException {
        long first = MinuteFile.number(axis.from());
        long step = axis.stepSeconds().toMinutes();
        var all = new ArrayList<MemberSeries>();
        for (String member : files.members()) {
            var byBucket = new HashMap<Long, List<MemberFigures>>();
            for (MemberMinutes.Row row :
                    files.read(member, first, MinuteFile.number(axis.to()) - 1)) {
                byBucket.computeIfAbsent((row.number() - first) / step, _ -> new ArrayList<>())
                        .add(row.figures());
            }
            if (byBucket.isEmpty()) {
                continue;
            }
            var buckets = new ArrayList<Interval>();
            for (long i = 0; i < axis.buckets().size(); i++) {
                buckets.add(
                        new Interval(
                                MinuteFile.startOf(first + i * step),
                                MemberFigures.worstOf(byBucket.getOrDefault(i, List.of()))));
            }
            all.add(new MemberSeries(member, buckets));
        }
        return all;
    }
}
