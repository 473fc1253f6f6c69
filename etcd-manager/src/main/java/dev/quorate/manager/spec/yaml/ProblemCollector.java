package dev.quorate.manager.spec.yaml;

import dev.quorate.manager.spec.codec.SpecResult;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Collects what is wrong with one file, until it is clear that the file is beyond correction.
public final class ProblemCollector {
    private static final int LISTED_MAX = 100;
    private static final Comparator<SpecProblem> BY_PLACE =
            Comparator.comparingInt(SpecProblem::line)
                    .thenComparingInt(SpecProblem::column)
                    .thenComparing(SpecProblem::path);

    private final String file;
    private final List<SpecProblem> found = new ArrayList<>();
    private boolean cut;

    public ProblemCollector(String file) {
        this.file = file;
    }

    /// @throws TooManyProblemsException when enough were found
    public void add(Position at, String path, String message, String remedy) {
        if (found.size() == LISTED_MAX) {
            cut = true;
            throw new TooManyProblemsException();
        }
        found.add(new SpecProblem(file, at.line(), at.column(), path, message, remedy));
    }

    public boolean isEmpty() {
        return found.isEmpty();
    }

    public SpecResult.Invalid toResult() {
        return new SpecResult.Invalid(file, found.stream().sorted(BY_PLACE).toList(), cut);
    }

    /// Ends the reading of a file that may be hostile and would cost much to explain.
    public static final class TooManyProblemsException extends RuntimeException {}
}
