package dev.quorate.web.pages;

import dev.quorate.Text;
import dev.quorate.app.activity.BackupDay;
import dev.quorate.app.status.LiveStatus;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/// One cluster on the overview.
///
/// @param causes why the verdict is not `HEALTHY`
record OverviewRow(
        LiveStatus.Entry entry, HealthLabel verdict, List<String> causes, List<BackupDay> days) {
    static final Comparator<OverviewRow> PROBLEMS_FIRST =
            Comparator.comparing(OverviewRow::verdict).thenComparing(row -> row.entry().name());

    static OverviewRow of(LiveStatus.Entry entry, List<BackupDay> days, Instant now) {
        List<String> causes = entry.findings(now).stream().map(Text::printable).toList();
        return new OverviewRow(entry, HealthLabel.of(entry, now), causes, days);
    }

    /// Says in words what the strip of backup results shows.
    String backups() {
        var failed = days.stream().mapToInt(BackupDay::failed).sum();
        var succeeded = days.stream().mapToInt(day -> day.succeeded() + day.warnings()).sum();
        if (days.isEmpty()) {
            return "unknown";
        }
        return Text.number(succeeded)
                + " taken"
                + (failed > 0 ? ", " + Text.number(failed) + " failed" : "");
    }

    static String describe(BackupDay day) {
        return "%s: %d succeeded, %d with warnings, %d failed"
                .formatted(day.date(), day.succeeded(), day.warnings(), day.failed());
    }
}
