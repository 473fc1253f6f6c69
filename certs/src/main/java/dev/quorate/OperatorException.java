package dev.quorate;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Objects;

/// An error that an operator must act on: what happened, what is unchanged, and what to do next.
///
/// It is thrown where the remedy is known. The CLI prints it and exits with [Failure#exitCode()].
public final class OperatorException extends RuntimeException {
    private final Failure failure;
    private final ErrorCode code;
    private final String unchanged;
    private final String remedy;
    private final Map<String, Object> details;

    /// @param failure the category, which determines the exit code
    /// @param problem the result and its cause, in lowercase and without a final period
    /// @param unchanged a full sentence that says what was not changed
    /// @param remedy the next commands or actions, one per line
    public OperatorException(
            Failure failure, ErrorCode code, String problem, String unchanged, String remedy) {
        this(failure, code, problem, unchanged, remedy, null);
    }

    public OperatorException(
            Failure failure,
            ErrorCode code,
            String problem,
            String unchanged,
            String remedy,
            @Nullable Throwable cause) {
        this(failure, code, problem, unchanged, remedy, Map.of(), cause);
    }

    private OperatorException(
            Failure failure,
            ErrorCode code,
            String problem,
            String unchanged,
            String remedy,
            Map<String, Object> details,
            @Nullable Throwable cause) {
        super(problem, cause);
        this.failure = failure;
        this.code = code;
        this.unchanged = unchanged;
        this.remedy = remedy;
        this.details = Map.copyOf(details);
    }

    /// Returns a copy with one entry for the `details` of the JSON error.
    ///
    /// @param value a string, number, list or record
    public OperatorException with(String name, Object value) {
        return new OperatorException(
                failure, code, problem(), unchanged, remedy, Map.of(name, value), getCause());
    }

    public OperatorException withRemedy(String next) {
        return new OperatorException(
                failure, code, problem(), unchanged, next, details, getCause());
    }

    public OperatorException withUnchanged(String as) {
        return new OperatorException(failure, code, problem(), as, remedy, details, getCause());
    }

    public Failure failure() {
        return failure;
    }

    public ErrorCode code() {
        return code;
    }

    public String problem() {
        return Objects.requireNonNull(getMessage());
    }

    public String unchanged() {
        return unchanged;
    }

    public String remedy() {
        return remedy;
    }

    public Map<String, Object> details() {
        return details;
    }
}
