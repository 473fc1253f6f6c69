package dev.quorate.cli.backup;

import dev.quorate.MarkdownText;
import dev.quorate.Text;
import dev.quorate.backup.history.PeriodReport;
import dev.quorate.backup.history.PeriodReport.Counts;
import dev.quorate.backup.history.PeriodReport.Day;
import dev.quorate.backup.history.PeriodReport.DayStatus;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Renders the result of `backup report` in Markdown.
final class ReportMarkdown {
    private final List<String> lines = new ArrayList<>();

    private ReportMarkdown() {}

    static List<String> lines(BackupReportCommand.Result result) {
        var page = new ReportMarkdown();
        page.lines.add("# Backup report: %s to %s".formatted(result.since(), result.until()));
        page.paragraph(
                "Created at %s from signed records, including those of pruned backups. Days are in UTC."
                        .formatted(Text.time(result.createdAt())));
        result.items().forEach(page::cluster);
        for (var unknown : result.unknown()) {
            page.paragraph("## Cluster " + unknown.cluster());
            page.paragraph("Unknown: " + MarkdownText.literal(unknown.problem()));
        }
        return page.lines;
    }

    private void cluster(PeriodReport report) {
        paragraph("## Cluster " + report.cluster());
        table("Item", "Result");
        row("Store", report.store());
        row("Signing key", report.signer());
        row("Backups on record", report.backups().taken());
        row("Encrypted", report.backups().encrypted());
        row("Verified (structure or higher)", report.backups().verified());
        row("Verified (hashkv or restored)", report.backups().compared());
        row("Corrupt", report.backups().corrupt());
        row("Suspect", report.backups().suspect());
        row("Days with a backup", report.count(DayStatus.BACKED_UP) + "/" + report.days().size());
        row("Days without a backup", report.count(DayStatus.NO_BACKUP));
        row("Days unknown", report.count(DayStatus.UNKNOWN));
        row("Gaps", report.gaps().size());
        row("Drills passed", report.drills().size() - report.failedDrills());
        row("Drills failed", report.failedDrills());
        if (report.ignoredObjects() > 0) {
            paragraph(
                    "**This report is incomplete:** %s untrusted, invalid or unreadable."
                            .formatted(
                                    Text.count(
                                            report.ignoredObjects(), "object is", "objects are")));
        }
        days(report.days());
        gaps(report.gaps());
        drills(report.drills());
        prunes(report.prunes());
    }

    /// Prints consecutive days with the same status as one row.
    private void days(List<Day> days) {
        paragraph("### Days");
        table("From", "To", "Status", "Backups", "Encrypted", "Verified");
        int start = 0;
        for (int end = 1; end <= days.size(); end++) {
            if (end == days.size() || days.get(end).status() != days.get(start).status()) {
                sameDays(days.subList(start, end));
                start = end;
            }
        }
    }

    private void sameDays(List<Day> days) {
        Day first = days.getFirst();
        String status =
                switch (first.status()) {
                    case BACKED_UP -> "backed up";
                    case DOUBTFUL -> "ONLY CORRUPT OR SUSPECT BACKUPS";
                    case NO_BACKUP -> "NO BACKUP";
                    case UNKNOWN -> "UNKNOWN: no records";
                    case IN_PROGRESS -> "no backup yet";
                };
        if (first.status() == DayStatus.UNKNOWN) {
            row(first.date(), days.getLast().date(), status, "-", "-", "-");
            return;
        }
        Counts sum = days.stream().map(Day::backups).reduce(Counts.NONE, Counts::plus);
        row(
                first.date(),
                days.getLast().date(),
                status,
                sum.taken(),
                sum.encrypted(),
                sum.verified());
    }

    private void gaps(List<PeriodReport.Loss> gaps) {
        section("Gaps", gaps, "Detected", "Revisions", "Lineage", "Reason", "Accepted");
        for (var gap : gaps) {
            row(
                    Text.time(gap.detectedAt()),
                    gap.firstRevision() + " to " + gap.lastRevision(),
                    gap.lineage().text(),
                    gap.reason(),
                    gap.accepted() ? "yes" : "no");
        }
    }

    private void drills(List<PeriodReport.Drill> drills) {
        section("Drills", drills, "Started", "Revision", "Result", "Recovery time");
        for (var drill : drills) {
            row(
                    Text.time(drill.at()),
                    drill.revision(),
                    drill.passed() ? "passed" : "FAILED",
                    drill.recoverySeconds().map(Text::seconds).orElse("-"));
        }
    }

    private void prunes(List<PeriodReport.Prune> prunes) {
        section("Prunes", prunes, "Started", "Store", "Backups to delete", "Segments to delete");
        for (var prune : prunes) {
            row(Text.time(prune.at()), prune.store(), prune.backups(), prune.segments());
        }
    }

    private void section(String title, List<?> items, String... headings) {
        paragraph("### " + title);
        if (items.isEmpty()) {
            paragraph("None on record.");
        } else {
            table(headings);
        }
    }

    private void paragraph(String text) {
        lines.add("");
        lines.add(text);
    }

    private void table(String... headings) {
        paragraph("| " + String.join(" | ", headings) + " |");
        lines.add("|---".repeat(headings.length) + "|");
    }

    private void row(Object... cells) {
        lines.add(
                Stream.of(cells)
                        .map(cell -> MarkdownText.cell(cell.toString()))
                        .collect(Collectors.joining(" | ", "| ", " |")));
    }
}
