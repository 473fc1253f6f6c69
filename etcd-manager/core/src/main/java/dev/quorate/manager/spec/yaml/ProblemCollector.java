package dev.quorate.manager.spec.yaml;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Collects the problems in one file, up to a limit.
public final class ProblemCollector {
    private static final int LISTED_MAX = 100;
    private static final Comparator<SpecProblem> BY_POSITION =
            Comparator.comparingInt(SpecProblem::line)
                    .thenComparingInt(SpecProblem::column)
                    .thenComparing(SpecProblem::path);

    private final String file;
    private final List<SpecProblem> found = new ArrayList<>();

    public ProblemCollector(String file) {
        this.file = file;
    }

    /// @throws TooManyProblemsException if the limit is exceeded
    public void add(Position at, String path, String message, String remedy) {
        if (found.size() == LISTED_MAX) {

            throw new TooManyProblemsException();
        }
        found.add(new SpecProblem(file, at.line(), at.column(), path, message, remedy));
    }

    public boolean isEmpty() {
        return found.isEmpty();
    }

    /// Returns the problems in file order.
    public List<SpecProblem> sorted() {
        return found.stream().sorted(BY_POSITION).toList();
    }

    /// Aborts reading, so that a hostile file cannot cause unbounded work or output.
    public static final class TooManyProblemsException extends RuntimeException {}
}
