package dev.quorate.manager.spec.codec;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.yaml.SpecProblem;

import java.util.List;
import java.util.stream.Collectors;

/// The result of reading a spec.
public sealed interface SpecResult {
    record Valid(ClusterSpec spec) implements SpecResult {}

    /// @param file the file name as the user gave it
    /// @param problems at least one, in file order
    /// @param truncated true if reading stopped early because there were too many problems
    record Invalid(String file, List<SpecProblem> problems, boolean truncated)
            implements SpecResult {
        public Invalid {
            problems = List.copyOf(problems);
        }

        /// Returns an error that lists all problems, one per line.
        public OperatorException toException() {
            var lines = problems.stream().map(SpecProblem::toString);
            var rest = truncated ? "\n… and more" : "";
            return ErrorCode.SPEC_INVALID
                    .error(
                            lines.collect(Collectors.joining("\n")) + rest,
                            Remedy.check(
                                    "fix %s and run the command again"
                                            .formatted(file.equals("-") ? "the spec" : file)))
                    .with("problems", problems);
        }
    }

    /// @throws OperatorException (bad input, `SPEC_INVALID`) that lists all problems
    default ClusterSpec orThrow() {
        return switch (this) {
            case Valid(var spec) -> spec;
            case Invalid invalid -> throw invalid.toException();
        };
    }
}
