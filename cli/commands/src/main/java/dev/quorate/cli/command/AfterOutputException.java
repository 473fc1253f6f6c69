package dev.quorate.cli.command;

/// Wraps a failure that occurred after the JSON or YAML result was printed, so that no error
/// document follows the result.
public final class AfterOutputException extends RuntimeException {
    private final Exception problem;

    public AfterOutputException(Exception problem) {
        super(problem);
        this.problem = problem;
    }

    public Exception problem() {
        return problem;
    }
}
