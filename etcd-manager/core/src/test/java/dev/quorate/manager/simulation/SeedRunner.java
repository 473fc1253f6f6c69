package dev.quorate.manager.simulation;

import dev.quorate.manager.simulation.Fault.Kind;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;

/// Runs many seeds on all cores. Runs share no state, so parallelism does not affect their results.
///
/// @param scenarios generates the scenario for a seed
/// @param hooks the planted bug, if any
record SeedRunner(LongFunction<Scenario> scenarios, BugHooks hooks) {
    /// The results of many runs.
    ///
    /// @param outcomes the runs without a violation, by seed
    /// @param failed the violations, lowest seed first
    /// @param faults how often each kind was scheduled
    record Report(
            Map<Long, Outcome> outcomes, Map<Long, Violation> failed, Map<Kind, Integer> faults) {
        Optional<Long> first() {
            return failed.keySet().stream().findFirst();
        }

        /// Counts the runs by final state.
        Map<String, Integer> ends() {
            var ends = new TreeMap<String, Integer>();
            outcomes.values().forEach(outcome -> ends.merge(outcome.end(), 1, Integer::sum));
            return ends;
        }

        /// Counts the runs that became healthy without an operator.
        long recoveredAutomatically() {
            return outcomes.values().stream().filter(Outcome::recoveredAutomatically).count();
        }

        String describe() {
            return "%,d seeds, %,d events, %,d faults of %d kinds: %s, healthy without operator %,d, violations %d"
                    .formatted(
                            outcomes.size() + failed.size(),
                            outcomes.values().stream().mapToLong(Outcome::events).sum(),
                            faults.values().stream().mapToInt(Integer::intValue).sum(),
                            faults.size(),
                            ends(),
                            recoveredAutomatically(),
                            failed.size());
        }
    }

    /// Runs `count` consecutive seeds.
    Report execute(long first, int count) {
        var next = new AtomicLong(first);
        var failed = new ConcurrentSkipListMap<Long, Violation>();
        var outcomes = new ConcurrentSkipListMap<Long, Outcome>();
        var faults = new EnumMap<Kind, Integer>(Kind.class);
        Runnable work =
                () -> {
                    for (var seed = next.getAndIncrement();
                            seed < first + count;
                            seed = next.getAndIncrement()) {
                        var scenario = scenarios.apply(seed);
                        synchronized (faults) {
                            scenario.schedule()
                                    .forEach(fault -> faults.merge(fault.kind(), 1, Integer::sum));
                        }
                        try {
                            outcomes.put(seed, execute(scenario));
                        } catch (Violation violation) {
                            failed.put(seed, violation);
                        }
                    }
                };
        runOnAllCores(work);
        return new Report(outcomes, failed, faults);
    }

    Outcome execute(Scenario scenario) {
        try (var run = new Simulation(scenario, hooks, false)) {
            return run.run();
        }
    }

    /// Runs the work once per core. Uses virtual threads, like the actors, so that switching
    /// between them avoids the kernel.
    static void runOnAllCores(Runnable work) {
        var problems = new ArrayList<Throwable>();
        var workers = new ArrayList<Thread>();
        for (var i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            workers.add(
                    Thread.ofVirtual()
                            .name("seeds-" + i)
                            .uncaughtExceptionHandler((_, problem) -> {
                                synchronized (problems) {
                                    problems.add(problem);
                                }
                            })
                            .start(work));
        }
        joinAll(workers);
        if (!problems.isEmpty()) {
            throw new IllegalStateException(
                    "a seed failed with an unexpected exception", problems.getFirst());
        }
    }

    private static void joinAll(List<Thread> workers) {
        for (var worker : workers) {
            try {
                worker.join();
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while running seeds", interrupted);
            }
        }
    }
}
