package dev.quorate.cli.maintenance;

import dev.quorate.Text;
import dev.quorate.app.top.Ranking;
import dev.quorate.app.top.TopReport;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;

/// Prints the period of a [TopReport], and a table for each ranking that has rows.
record TopView(Terminal terminal, Format format, Ranking.Order order) {
    void print(TopReport report) {
        terminal.data(
                report.source().equals("member")
                        ? "Source  snapshot of one member, since its last compaction"
                        : "Source  backups");
        report.period().ifPresent(period -> terminal.data("Period  " + text(period)));
        terminal.data(
                "Writes  %s (%s), including %s"
                        .formatted(
                                Text.number(report.writes()),
                                Text.size(report.bytes()),
                                Text.count(report.deletions(), "deletion")));
        long total = order.of(report.writes(), report.bytes());
        TopReport.Rankings rankings = report.rankings();
        print("FIELD MANAGER", rankings.fieldManagers(), "(unknown)", total);
        print("KIND", rankings.kinds(), "", total);
        print("NAMESPACE", rankings.namespaces(), "(cluster-scoped)", total);
        print("OBJECT", rankings.objects(), "", total);
        print("PREFIX", rankings.prefixes(), "(none)", total);
        print("KEY", rankings.keys(), "", total);
    }

    private static String text(TopReport.Period period) {
        String revisions = RevisionRange.text(period.firstRevision(), period.lastRevision());
        if (period.to().isEmpty()) {
            return revisions + ", times unknown";
        }
        return "%s, from %s to %s"
                .formatted(
                        revisions,
                        period.from().map(Text::time).orElse("an unknown time"),
                        Text.time(period.to().get()));
    }

    /// @param unnamed stands for the empty name
    private void print(String heading, Ranking ranking, String unnamed, long total) {
        if (ranking.items().isEmpty()) {
            return;
        }
        var table =
                new Table("SHARE", "BYTES", "WRITES", "DELETIONS", heading)
                        .fitting(format, heading);
        for (Ranking.Row row : ranking.items()) {
            table.row(
                    Math.round(100.0 * order.of(row.writes(), row.bytes()) / total) + "%",
                    Text.size(row.bytes()),
                    Text.number(row.writes()),
                    Text.number(row.deletions()),
                    row.name().isEmpty() ? unnamed : row.name());
        }
        terminal.data("");
        terminal.data(table);
        if (ranking.undercountMax() > 0) {
            terminal.data(
                    "Approximate: too many names to count all. Any name may lack up to %s. Narrow with --prefix."
                            .formatted(amount(ranking.undercountMax())));
        }
    }

    private String amount(long measure) {
        return order == Ranking.Order.BYTES ? Text.size(measure) : Text.count(measure, "write");
    }
}
