package dev.quorate;

import org.jspecify.annotations.Nullable;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// An error that an operator must act on: what happened, what is unchanged, and what to do next.
///
/// It is created by [ErrorCode#error] where the remedy is known. The CLI prints it and exits with
/// [Failure#exitCode()].
public class OperatorException extends RuntimeException {
    private static final String NOTHING_CHANGED = "Nothing was changed.";

    private final ErrorCode code;

    // Only a new copy is assigned to, so an instance never changes.
    private Failure failure;
    private @Nullable String unchanged;
    private Remedy remedy;
    private Map<String, Object> details = Map.of();

    protected OperatorException(
            ErrorCode code,
            String problem,
            @Nullable String unchanged,
            Remedy remedy,
            @Nullable Throwable cause) {
        super(ErrorText.plain(problem), cause);
        this.code = code;
        this.failure = code.failure();
        this.unchanged = unchanged;
        this.remedy = remedy;
    }

    /// Returns a copy with one more entry for the `details` of the JSON error.
    ///
    /// @param value a string, number, list or record
    public OperatorException with(String name, Object value) {
        var copy = withProblem(problem());
        var all = new TreeMap<>(details);
        all.put(name, value);
        copy.details = Collections.unmodifiableMap(all);
        return copy;
    }

    public OperatorException withProblem(String problem) {
        var copy = new OperatorException(code, problem, unchanged, remedy, getCause());
        copy.setStackTrace(getStackTrace());
        copy.failure = failure;
        copy.details = details;
        return copy;
    }

    public OperatorException withRemedy(Remedy next) {
        var copy = withProblem(problem());
        copy.remedy = next;
        return copy;
    }

    public OperatorException withUnchanged(String sentences) {
        var copy = withProblem(problem());
        copy.unchanged = sentences;
        return copy;
    }

    /// Returns a copy for an operation that has already had side effects.
    ///
    /// @param completed replaces "Nothing was changed."; a more specific statement is kept
    public OperatorException after(String completed) {
        return unchanged == null ? withUnchanged(completed) : this;
    }

    /// Returns a copy in another category than that of its code, for a problem that a safety check
    /// found in advance or that lies in an argument.
    public OperatorException as(Failure category) {
        var copy = withProblem(problem());
        copy.failure = category;
        return copy;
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
        return unchanged == null ? NOTHING_CHANGED : unchanged;
    }

    public boolean changedNothing() {
        return unchanged().equals(NOTHING_CHANGED);
    }

    public Remedy remedy() {
        return remedy;
    }

    public Map<String, Object> details() {
        return details;
    }
}
