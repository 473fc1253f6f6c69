package dev.quorate.cli.option;

import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.restore.revert.RevertWindow;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.time.Instant;

/// The options that limit a history search by time or revision.
public final class HistoryRangeOptions {
    @Option(
            names = "--since",
            paramLabel = "TIME",
            description =
                    "Skip changes before this time. Include a time zone: 2026-01-02T03:04:05Z,"
                            + " 2026-01-02T03:04:05+01:00, '2026-01-02 03:04 Europe/Berlin' or"
                            + " now-15m.")
    private @Nullable String since;

    @Option(names = "--until", paramLabel = "TIME", description = "Skip changes after this time.")
    private @Nullable String until;

    @Option(
            names = "--from-revision",
            paramLabel = "REVISION",
            description = "First revision to include, in each lineage.")
    private @Nullable Long first;

    @Option(
            names = "--to-revision",
            paramLabel = "REVISION",
            description = "Last revision to include, in each lineage.")
    private @Nullable Long last;

    @Option(
            names = "--revisions",
            paramLabel = "FIRST-LAST",
            converter = RevisionsOption.class,
            description = "Only these revisions. Use LINEAGE@FIRST-LAST for one lineage.")
    private RevertWindow.@Nullable Revisions revisions;

    public HistoryQuery query(KeyScope keys, Instant now, CommandLine commandLine) {
        if (revisions != null && (first != null || last != null)) {
            throw new ParameterException(
                    commandLine,
                    "--revisions cannot be used with --from-revision or --to-revision");
        }
        long from = first == null ? 0 : first;
        long to = last == null ? Long.MAX_VALUE : last;
        var begin =
                since == null
                        ? Instant.MIN
                        : TargetOptions.time("--since", since, now, commandLine);
        var end =
                until == null
                        ? Instant.MAX
                        : TargetOptions.time("--until", until, now, commandLine);
        if (from < 0 || to < from) {
            throw new ParameterException(
                    commandLine, "invalid revision range: %d to %d".formatted(from, to));
        }
        if (end.isBefore(begin)) {
            throw new ParameterException(
                    commandLine, "--until %s is before --since %s".formatted(end, begin));
        }
        HistoryQuery query = HistoryQuery.of(keys).times(begin, end);
        if (revisions == null) {
            return query.revisions(from, to);
        }
        if (revisions.lineage().isEmpty()) {
            return query.revisions(revisions.first(), revisions.last());
        }
        return query.revisions(
                new RevisionRange(revisions.lineage().get(), revisions.first(), revisions.last()));
    }
}
