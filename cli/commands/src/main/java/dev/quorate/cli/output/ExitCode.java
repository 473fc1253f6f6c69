package dev.quorate.cli.output;

import dev.quorate.Failure;
import dev.quorate.app.status.model.Health;

/// Exit codes that report a result. The exit codes of failures are in [Failure].
public final class ExitCode {
    public static final int DONE = 0;

    /// The command succeeded with warnings, or the cluster is degraded.
    public static final int WARNINGS = 3;

    /// A critical condition was found, such as lost quorum or an expired certificate.
    public static final int CRITICAL = 4;

    /// A dry run with `--exit-code` has found something to change.
    public static final int WOULD_CHANGE = 16;

    /// The reader closed standard output. Programs killed by SIGPIPE exit with the same code.
    public static final int OUTPUT_CLOSED = 141;

    private ExitCode() {}

    /// Returns the exit code for the verdict on a cluster.
    public static int of(Health health) {
        return switch (health) {
            case HEALTHY -> DONE;
            case DEGRADED -> WARNINGS;
            case CRITICAL -> CRITICAL;
            case UNKNOWN -> Failure.CLUSTER_UNREACHABLE.exitCode();
        };
    }
}
