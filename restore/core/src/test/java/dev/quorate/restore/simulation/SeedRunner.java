package dev.quorate.restore.simulation;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.simulation.Violation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;

/// Runs seeds sequentially.
final class SeedRunner implements AutoCloseable {
    private static final Path MEMORY = Path.of("/dev/shm");

    private final Path directory;
    private final Path template;

    SeedRunner() throws IOException {
        // Durability is not needed here, and fsync is free on tmpfs.
        directory =
                Files.isWritable(MEMORY)
                        ? Files.createTempDirectory(MEMORY, "quorate-simulation")
                        : Files.createTempDirectory("quorate-simulation");
        template = directory.resolve("template");
        RunDirectory.prepare(template);
    }

    /// Runs a scenario and returns its violation, if any.
    Optional<Violation> execute(Scenario scenario, BugHooks hooks)
            throws IOException, InterruptedException {
        try (var run = new Simulation(scenario, hooks, template, false)) {
            var _ = run.run();
            return Optional.empty();
        } catch (Violation violation) {
            return Optional.of(violation);
        }
    }

    /// Returns the trace of a run. A failing run is first shrunk to a minimal set of steps and
    /// faults.
    String report(Scenario scenario, BugHooks hooks) throws IOException, InterruptedException {
        var violation = execute(scenario, hooks);
        if (violation.isEmpty()) {
            return trace(scenario, hooks);
        }
        var shrunk = shrunk(scenario, hooks, violation.get());
        return "seed %d: %s%n  replay: src/test/simulate --stores --seed %d%n  minimal steps: %d of %d%n%s"
                .formatted(
                        scenario.seed(),
                        violation.get().getMessage(),
                        scenario.seed(),
                        shrunk.steps().size(),
                        scenario.steps().size(),
                        trace(shrunk, hooks));
    }

    String trace(Scenario scenario, BugHooks hooks) throws IOException, InterruptedException {
        try (var run = new Simulation(scenario, hooks, template, true)) {
            var end = "";
            try {
                end = run.run();
            } catch (Violation violation) {
                end = String.valueOf(violation.getMessage());
            }
            return String.join("\n", run.world().trace()) + "\n" + end;
        }
    }

    private Scenario shrunk(Scenario found, BugHooks hooks, Violation violation)
            throws IOException, InterruptedException {
        var shrunk = found;
        for (var at = shrunk.steps().size() - 1; at >= 0; at--) {
            var fewer = new ArrayList<>(shrunk.steps());
            var step = fewer.remove(at);
            if (shows(shrunk.with(fewer), hooks, violation)) {
                shrunk = shrunk.with(fewer);
            } else if (step.fault().isPresent()) {
                fewer.add(at, step.withoutFault());
                if (shows(shrunk.with(fewer), hooks, violation)) {
                    shrunk = shrunk.with(fewer);
                }
            }
        }
        return shrunk;
    }

    private boolean shows(Scenario candidate, BugHooks hooks, Violation violation)
            throws IOException, InterruptedException {
        return execute(candidate, hooks)
                .filter(other -> other.invariant().equals(violation.invariant()))
                .isPresent();
    }

    @Override
    public void close() throws IOException {
        DurableFiles.deleteTree(directory);
    }
}
