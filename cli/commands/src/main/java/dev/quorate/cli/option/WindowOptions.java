package dev.quorate.cli.option;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.RevertWindow;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.time.Instant;
import java.util.Optional;

/// The options that name the window of a revert.
public final class WindowOptions {
    @Option(
            names = "--since",
            paramLabel = "TIME",
            description =
                    "Start of the window, with a time zone: '2026-01-02 03:04 UTC' or now-15m.")
    private @Nullable String since;

    @Option(
            names = "--from-backup",
            paramLabel = "ID",
            description =
                    "Start the window after the backup with this ID, ID prefix or name, instead of"
                            + " --since.")
    private @Nullable String backup;

    @Option(names = "--until", paramLabel = "TIME", description = "End of the window, or now.")
    private @Nullable String until;

    @Option(
            names = "--revisions",
            paramLabel = "FIRST-LAST",
            converter = RevisionsOption.class,
            description =
                    "The window as revisions, both included, instead of times. One revision and"
                            + " LINEAGE@FIRST-LAST are valid too.")
    private RevertWindow.@Nullable Revisions revisions;

    /// These read as "go back to", so they only get the right command as their error.
    @Option(names = "--to-revision", hidden = true, description = "Refused: use --revisions.")
    private @Nullable String toRevision;

    @Option(names = "--to-time", hidden = true, description = "Refused: use --since and --until.")
    private @Nullable String toTime;

    /// @param command the running command without a window
    public RevertWindow window(Instant now, Remedy command, CommandLine commandLine) {
        refuseTarget(now, command, commandLine);
        boolean timed = since != null || backup != null || until != null;
        if (timed == (revisions != null) || (since != null && backup != null)) {
            throw new ParameterException(
                    commandLine,
                    "name one window: --since TIME --until TIME, or --revisions FIRST-LAST, or"
                            + " --from-backup ID --until TIME");
        }
        if (revisions != null) {
            return revisions;
        }

        if (backup != null) {
            Instant end = end("--from-backup", backup, now, command, commandLine);
            return new RevertWindow.AfterBackup(backup, end, end.equals(now));
        }
        if (since == null) {
            throw new ParameterException(commandLine, "--until requires --since or --from-backup");
        }
        Instant start = start(since, now, commandLine);
        Instant end = end("--since", since, now, command, commandLine);
        if (end.isBefore(start)) {
            throw new ParameterException(
                    commandLine,
                    "--until %s is before --since %s".formatted(Text.time(end), Text.time(start)));
        }
        return new RevertWindow.Times(start, end, end.equals(now));
    }

    private static Instant start(String text, Instant now, CommandLine commandLine) {
        try {
            return TargetOptions.time("--since", text, now, commandLine);
        } catch (ParameterException notTime) {
            if (!HoldTerms.isName(text)) {
                throw notTime;
            }
            throw new ParameterException(
                    commandLine,
                    notTime.getMessage() + "; for the name of a backup, use --from-backup",
                    notTime);
        }
    }

    /// @param startOption with `start`, the beginning of the window as the operator has typed it
    private Instant end(
            String startOption,
            String start,
            Instant now,
            Remedy command,
            CommandLine commandLine) {
        if (until == null) {
            throw ErrorCode.USAGE.error(
                    startOption + " requires --until", Remedy.repeat().with("--until", "now"));
        }
        Instant end = TargetOptions.time("--until", until, now, commandLine);
        if (end.isAfter(now)) {
            throw ErrorCode.USAGE.error(
                    "--until %s is in the future; the time is %s"
                            .formatted(Text.time(end), Text.time(now)),
                    command.with(startOption, start, "--until", "now"));
        }
        return end;
    }

    /// Returns the revision of `--to-revision`, whose error needs the cluster's revision.
    public Optional<RestoreTarget.Revision> targetRevision(CommandLine commandLine) {
        return Optional.ofNullable(toRevision)
                .map(text -> TargetOptions.revision("--to-revision", text, commandLine));
    }

    private void refuseTarget(Instant now, Remedy command, CommandLine commandLine) {
        if (toTime != null) {
            var _ = TargetOptions.time("--to-time", toTime, now, commandLine);
            throw ErrorCode.USAGE.error(
                    "revert has no --to-time: it takes back the changes between two times",
                    command.with("--since", toTime, "--until", "now")
                            .comment("takes back all changes since then"));
        }
    }
}
