package dev.quorate.cli.option;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Text;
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
        boolean timed = since != null || until != null;
        if (timed == (revisions != null)) {
            throw new ParameterException(
                    commandLine,
                    "name one window: --since TIME --until TIME, or --revisions FIRST-LAST");
        }
        if (revisions != null) {
            return revisions;
        }

        if (since == null) {
            throw new ParameterException(commandLine, "--until requires --since");
        }
        if (until == null) {
            throw ErrorCode.USAGE.error(
                    "--since requires --until", Remedy.repeat().with("--until", "now"));
        }
        Instant start = TargetOptions.time("--since", since, now, commandLine);
        Instant end = TargetOptions.time("--until", until, now, commandLine);
        if (end.isBefore(start)) {
            throw new ParameterException(
                    commandLine,
                    "--until %s is before --since %s".formatted(Text.time(end), Text.time(start)));
        }
        if (end.isAfter(now)) {
            throw ErrorCode.USAGE.error(
                    "--until %s is in the future; the time is %s"
                            .formatted(Text.time(end), Text.time(now)),
                    command.with("--since", since, "--until", "now"));
        }
        return new RevertWindow.Times(start, end, end.equals(now));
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
