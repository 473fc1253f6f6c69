package dev.quorate.app.activity;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.restore.revert.RevertWindow;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// The commands that answer the questions of the plans outside the daemon. None changes anything.
public final class PlanCommands {
    /// An incident can begin before the minute of its spike, and end after it.
    private static final Duration MARGIN = Duration.ofMinutes(10);

    private PlanCommands() {}

    public static Remedy at(String cluster, Instant time) {
        return Subcommand.RESTORE_PLAN.on(cluster).with("--to-time", Text.exactTime(time));
    }

    public static Remedy deletions(String cluster, Instant from, Instant to) {
        return Subcommand.BACKUP_LOG
                .on(cluster)
                .with("--deleted", "")
                .withAll(window(from.minus(MARGIN), to.plus(MARGIN)))
                .or(
                        Subcommand.KUBE_DELETED
                                .on(cluster)
                                .with("--since", Text.exactTime(from.minus(MARGIN)))
                                .comment("for Kubernetes objects"));
    }

    /// @param prefix with the escapes of `--prefix`
    /// @param now ends the window at the latest, because a revert refuses a time in the future
    public static Remedy changes(
            String cluster, Instant since, Instant until, String prefix, Instant now) {
        return Subcommand.REVERT
                .on(cluster)
                .with("--prefix", prefix)
                .withAll(window(since, until.isAfter(now) ? now : until))
                .with("--dry-run");
    }

    private static List<String> window(Instant since, Instant until) {
        return new RevertWindow.Times(since, until).arguments();
    }
}
