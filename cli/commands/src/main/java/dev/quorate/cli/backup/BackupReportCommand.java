package dev.quorate.cli.backup;

import dev.quorate.OperatorException;
import dev.quorate.app.Errors;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.StoredCluster;
import dev.quorate.backup.history.PeriodReader;
import dev.quorate.backup.history.PeriodReport;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reports the backups, gaps, drills and prunes of a period.
@Command(
        name = "report",
        description = {
            "Report the backups, gaps, drills and prunes of a period, for an audit",
            "Prints Markdown, or JSON with -o json. Pruned backups count too. If no cluster is"
                + " selected, reports all clusters in --store or in the state directory. Exits with"
                + " 3 if anything in the period is wrong or unknown. It reads no data; `backup"
                + " verify` does."
        },
        footer = {
            "  quorate backup report --since 90d",
            "  quorate backup report -c prod --since 2026-12-01 --until 2026-12-31",
            "  quorate backup report --recovery-kit prod.kit --since 30d -o json"
        })
public final class BackupReportCommand extends RepositoryCommand {
    private static final Pattern DAYS_AGO = Pattern.compile("(?:now-)?(\\d{1,4})d");
    private static final Pattern DATE = Pattern.compile("2\\d{3}-\\d\\d-\\d\\d");

    @Option(
            names = "--since",
            paramLabel = "DAY",
            description =
                    "First day, in UTC: a date such as 2026-12-01, or a number of days ago"
                            + " (default: 90d).")
    private String since = "90d";

    @Option(
            names = "--until",
            paramLabel = "DAY",
            description = "Last day, in the same form (default: today).")
    private String until = "0d";

    /// @param unknown the clusters whose records could not be read
    record Result(
            LocalDate since,
            LocalDate until,
            Instant createdAt,
            List<PeriodReport> items,
            List<Unknown> unknown) {}

    record Unknown(String cluster, String problem) {}

    @Override
    public Integer call() throws IOException {
        PeriodReader.Period period = period(services().clock().instant());
        var reports = new ArrayList<PeriodReport>();
        var unknown = new ArrayList<Unknown>();
        List<String> names = option.name == null ? allClusters() : List.of(option.name);
        if (names.size() <= 1) {
            reports.add(read(names.isEmpty() ? null : names.getFirst(), period));
        } else {
            for (String name : names) {
                try {
                    PeriodReport report = read(name, period);
                    if (report.backups().taken() > 0 || !isDestroyed(name)) {
                        reports.add(report);
                    }
                } catch (OperatorException | IOException failed) {
                    OperatorException failure = Errors.toOperatorException(failed);
                    unknown.add(new Unknown(name, failure.problem()));
                    terminal().warning("cluster %s: %s".formatted(name, failure.problem()));
                    terminal().next(failure.remedy());
                }
            }
        }
        var result = new Result(period.first(), period.last(), period.now(), reports, unknown);
        terminal()
                .print(
                        result,
                        output.format,
                        all -> ReportMarkdown.lines(all).forEach(terminal()::data));
        boolean findings =
                !unknown.isEmpty() || reports.stream().anyMatch(PeriodReport::hasFindings);
        return findings ? ExitCode.WARNINGS : ExitCode.DONE;
    }

    private List<String> allClusters() throws IOException {
        var address = store.address(spec.commandLine());
        if (address.isEmpty()) {
            return clusters().managerState().clusters();
        }
        return StoredCluster.in(services().stores(), address.get()).stream()
                .map(StoredCluster::name)
                .toList();
    }

    /// A destroyed cluster belongs in the report only for a period in which it had backups.
    private boolean isDestroyed(String name) throws IOException {
        return store.address(spec.commandLine()).isEmpty() && !clusters().names().contains(name);
    }

    private PeriodReport read(@Nullable String name, PeriodReader.Period period)
            throws IOException {
        try (BackupScope scope =
                trust.open(services().repositories(), name, store.choice(spec.commandLine()))) {
            return scope.report(period);
        }
    }

    private PeriodReader.Period period(Instant now) {
        LocalDate today = LocalDate.ofInstant(now, ZoneOffset.UTC);
        LocalDate first = day("--since", since, today);
        LocalDate last = day("--until", until, today);
        if (last.isAfter(today)) {
            throw usageError("--until: %s is in the future".formatted(last));
        }
        if (first.isAfter(last)) {
            throw usageError("--since: %s is after the last day, %s".formatted(first, last));
        }
        return new PeriodReader.Period(first, last, now);
    }

    /// Refuses a time of day, because the report would have to round it.
    private LocalDate day(String name, String text, LocalDate today) {
        Matcher ago = DAYS_AGO.matcher(text);
        if (ago.matches()) {
            return today.minusDays(Integer.parseInt(ago.group(1)));
        }
        try {
            if (DATE.matcher(text).matches()) {
                return LocalDate.parse(text);
            }
        } catch (DateTimeParseException _) {
            // A date such as February 30 gets the same message.
        }
        throw usageError(
                "%s: '%s' is not a day: use a date such as %s, or a number of days such as 90d"
                        .formatted(name, text, today));
    }
}
