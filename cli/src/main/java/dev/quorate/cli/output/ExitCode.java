package dev.quorate.cli.output;

/// Exit codes that are results, not failures; the failures are in [dev.quorate.Failure].
public final class ExitCode {
    public static final int DONE = 0;

    /// Done with warnings, or the cluster is degraded.
    public static final int WARNINGS = 3;

    /// Members answered without a quorum.
    public static final int CRITICAL = 4;

    /// Nobody took all of the output. Other programs end of it by a signal, with the same code.
    public static final int UNREAD = 141;

    private ExitCode() {}
}
