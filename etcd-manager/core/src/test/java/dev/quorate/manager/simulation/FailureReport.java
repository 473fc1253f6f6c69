package dev.quorate.manager.simulation;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// A failing run, shrunk to a minimal set of faults.
///
/// @param original the seed's original scenario
/// @param shrunk the same scenario with only the necessary faults
record FailureReport(Scenario original, Scenario shrunk, Violation violation, List<String> trace) {
    private static final int LINES_MAX = 120;

    FailureReport {
        trace = List.copyOf(trace);
    }

    /// @param invariant the invariant that the shrunk run must also violate
    static FailureReport of(Scenario original, BugHooks flaws, String invariant) {
        var shrunk = original;
        var tried = 0;
        while (tried < shrunk.schedule().size()) {
            var fewer = new ArrayList<>(shrunk.schedule());
            fewer.remove(fewer.size() - 1 - tried);
            var candidate = shrunk.with(fewer);
            if (violation(candidate, flaws)
                    .filter(broken -> broken.invariant().equals(invariant))
                    .isPresent()) {
                shrunk = candidate;
                tried = 0;
            } else {
                tried++;
            }
        }
        return tell(original, shrunk, flaws);
    }

    static Optional<Violation> violation(Scenario scenario, BugHooks flaws) {
        try {
            var _ = new SeedRunner(_ -> scenario, flaws).execute(scenario);
            return Optional.empty();
        } catch (Violation violation) {
            return Optional.of(violation);
        }
    }

    private static FailureReport tell(Scenario original, Scenario shrunk, BugHooks flaws) {
        try (var run = new Simulation(shrunk, flaws, true)) {
            try {
                var outcome = run.run();
                throw new IllegalStateException(
                        "the run is not deterministic; with tracing it ends in " + outcome);
            } catch (Violation violation) {
                return new FailureReport(original, shrunk, violation, run.world().trace());
            }
        }
    }

    /// Formats the failure report.
    String text() {
        var spec = shrunk.spec();
        var text = new StringBuilder();
        text.append("seed %d: %s%n".formatted(original.seed(), violation.getMessage()));
        text.append(
                "  replay: src/test/simulate %s--seed %d%n"
                        .formatted(original.transientOnly() ? "--benign " : "", original.seed()));
        text.append(
                "  etcd %s, members %d, hosts %d, daemons %d, data loss grace %d s, host loss grace %d s, replacements per day %d%s%n"
                        .formatted(
                                spec.version(),
                                spec.members(),
                                spec.hosts().size(),
                                shrunk.daemons(),
                                spec.replacement().dataLost().toSeconds(),
                                spec.replacement().hostLost().toSeconds(),
                                spec.replacement().maxPerDay(),
                                shrunk.bootstrapped() ? "" : ", not yet bootstrapped"));
        text.append(
                "  minimal faults (%d of %d):%n"
                        .formatted(shrunk.schedule().size(), original.schedule().size()));
        shrunk.schedule()
                .forEach(fault -> text.append("    ").append(fault.describe()).append('\n'));
        text.append("  trace (virtual seconds):\n");
        lastLines().forEach(line -> text.append("    ").append(line).append('\n'));
        return text.toString();
    }

    private List<String> lastLines() {
        if (trace.size() <= LINES_MAX) {
            return trace;
        }
        var lines = new ArrayList<>(Collections.singletonList("..."));
        lines.addAll(trace.subList(trace.size() - LINES_MAX, trace.size()));
        return lines;
    }
}
