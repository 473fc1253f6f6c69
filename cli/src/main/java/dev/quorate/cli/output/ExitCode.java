package dev.quorate.cli.output;

/// Exit codes that report a result. The exit codes of failures are in [dev.quorate.Failure].
public final class ExitCode {
    public static final int DONE = 0;

    /// The command succeeded with warnings, or the cluster is degraded.
    public static final int WARNINGS = 3;

    /// A critical condition was found, such as lost quorum or an expired certificate.
    public static final int CRITICAL = 4;

    /// The reader closed standard output. Programs killed by SIGPIPE exit with the same code.
    public static final int UNREAD = 141;

    private ExitCode() {}
}
