package dev.quorate.app.top;

import dev.quorate.Text;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Counts the changes of the key history, and records which period they really cover.
final class PeriodCounter implements HistoryVisitor {
    private final HistoryQuery query;
    private final WriteCounter counter;
    private final List<String> gaps = new ArrayList<>();
    private Instant from = Instant.MAX;
    private Instant to = Instant.MIN;
    private long maybeOutside;

    PeriodCounter(HistoryQuery query, TopRequest request) {
        this.query = query;
        this.counter = new WriteCounter(request);
    }

    @Override
    public void startLineage(LineageHistory lineage) {}

    @Override
    public void change(KeyEvent change) {
        boolean deletion = change.kind() == KeyEvent.Kind.DELETED;
        counter.add(change.revision(), change.key(), change.value(), deletion, change.notBefore());
        boolean exact = change.hasExactTime();
        Instant start = exact ? change.notAfter() : change.notBefore();
        from = start.isBefore(from) ? start : from;
        to = change.notAfter().isAfter(to) ? change.notAfter() : to;
        if (query.mayExclude(change)) {
            maybeOutside++;
        }
    }

    @Override
    public void missing(TimelinePart.Missing gap) {
        gaps.add(
                "the counts lack %s: %s"
                        .formatted(gap.revisions().text(), String.join("; ", gap.reasons())));
    }

    TopReport report(List<String> otherWarnings) {
        var warnings = new ArrayList<>(gaps);
        if (maybeOutside > 0) {
            warnings.add(
                    "the counts include %s without an exact time, which may be outside the requested period"
                            .formatted(Text.count(maybeOutside, "write")));
        }
        warnings.addAll(otherWarnings);
        return counter.report("backups", from, to, warnings);
    }
}
