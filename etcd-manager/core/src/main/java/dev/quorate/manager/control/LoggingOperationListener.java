package dev.quorate.manager.control;

import dev.quorate.Problem;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.state.JournalEntry.Outcome;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Logs an operation's progress, with one line per step and per wait.
public final class LoggingOperationListener implements OperationListener {
    private static final Logger LOG = LoggerFactory.getLogger(LoggingOperationListener.class);

    private final String cluster;
    private String lastWait = "";
    private String lastProblem = "";

    public LoggingOperationListener(String cluster) {
        this.cluster = cluster;
    }

    @Override
    public void began(Proceed step) {
        LOG.atDebug()
                .addKeyValue("cluster", cluster)
                .addKeyValue("step", step.step().summary())
                .log("step started");
    }

    @Override
    public void ended(Proceed step, Outcome outcome, String problem, Duration took) {
        lastWait = "";
        boolean done = outcome == Outcome.DONE || outcome == Outcome.UNVERIFIED;
        String doubt = outcome == Outcome.UNVERIFIED ? ", not verified: " + problem : "";
        if (!done && problem.equals(lastProblem)) {
            return;
        }
        lastProblem = done ? "" : problem;
        (done ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue("cluster", cluster)
                .addKeyValue("step", step.step().summary())
                .addKeyValue("reason", step.reason())
                .addKeyValue("ms", took.toMillis())
                .log(done ? step.step().completed() + doubt : "step failed: " + problem);
    }

    @Override
    public void hookRan(List<String> endpoints, Optional<Problem> problem) {
        (problem.isEmpty() ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue("cluster", cluster)
                .addKeyValue("endpoints", String.join(",", endpoints))
                .log(problem.map(Problem::text).orElse("ran the endpointsChanged hook"));
    }

    @Override
    public void moved(EndpointsHook.Move move) {
        LOG.atWarn().addKeyValue("cluster", cluster).log(move.text());
    }

    /// Logs each wait once. The text after the first colon is progress, which changes on every
    /// poll.
    @Override
    public void waiting(String reason) {
        var what = reason.split(":", 2)[0];
        if (!what.equals(lastWait)) {
            lastWait = what;
            LOG.atInfo().addKeyValue("cluster", cluster).log(reason);
        }
    }
}
