package dev.quorate;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Objects;

/// A failure that a human has to act on: what happened, what is unchanged, and what to type next.
///
/// It is thrown where the remedy is known and caught once, by the command line, which prints it and
/// exits with [Failure#exitCode()].
public final class OperatorException extends RuntimeException {
    private final Failure failure;
    private final ErrorCode code;
    private final String unchanged;
    private final String remedy;
    private final Map<String, Object> details;

    /// @param failure the kind of failure, which decides the exit code
    /// @param code stable identifier in capitals and underscores, for example `QUORUM_LOST`
    /// @param problem one sentence: what happened, with names and numbers
    /// @param unchanged one sentence: what was left as it was
    /// @param remedy the next command or action
    public OperatorException(
            Failure failure, ErrorCode code, String problem, String unchanged, String remedy) {
        this(failure, code, problem, unchanged, remedy, null);
    }

    /// As above, keeping the cause.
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

    /// The same with a fact for programs, which take it from the error's document.
    ///
    /// @param fact text, number, list or record
    public OperatorException with(String name, Object fact) {
        return new OperatorException(
                failure, code, problem(), unchanged, remedy, Map.of(name, fact), getCause());
    }

    /// The same with another remedy.
    public OperatorException withRemedy(String next) {
        return new OperatorException(
                failure, code, problem(), unchanged, next, details, getCause());
    }

    /// The same with other words on what became of things.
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
