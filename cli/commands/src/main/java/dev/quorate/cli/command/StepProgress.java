package dev.quorate.cli.command;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.manager.apply.EndpointsHook;
import dev.quorate.manager.apply.OperationListener;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.state.JournalEntry.Outcome;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Prints one line for each finished step of an operation, and announces steps that are slow.
final class StepProgress implements OperationListener {

    /// A log has one line for each step, unless a step or a wait takes this long.
    private static final Duration LOG_DELAY = Duration.ofSeconds(30);

    private final Terminal terminal;
    private final boolean watched;
    private final boolean verbose;
    private String lastFailure = "";
    private @Nullable SlowTaskNotice notice;

    /// Creates a listener that adds each step's reason and duration if `verbose` is set.
    ///
    /// @param interactive whether the output goes to a terminal
    StepProgress(Terminal terminal, boolean verbose, boolean interactive) {
        this.watched = interactive || verbose;
        this.terminal = terminal;
        this.verbose = verbose;
    }

    @Override
    public void began(Proceed step) {
        finished();
        String text = "In progress: " + step.step().summary();
        notice =
                watched
                        ? SlowTaskNotice.of(terminal, text)
                        : SlowTaskNotice.of(terminal, text, LOG_DELAY);
    }

    @Override
    public void ended(Proceed step, Outcome outcome, String problem, Duration took) {
        finished();

        if (outcome == Outcome.DONE) {
            lastFailure = "";
            var details = verbose ? ": %s (%s)".formatted(step.reason(), Text.seconds(took)) : "";
            terminal.note("  ✔ " + step.step().completed() + details);
        } else if (outcome == Outcome.UNVERIFIED) {
            terminal.note("  ! " + step.step().completed() + ", not verified: " + problem);
        } else if (!problem.equals(lastFailure)) {
            lastFailure = problem;
            terminal.note(
                    "  ! Failed to %s: %s; retrying".formatted(step.step().summary(), problem));
        }
    }

    @Override
    public void hookRan(List<String> endpoints, Optional<Problem> problem) {
        terminal.note(
                problem.map(message -> "warning: " + message)
                        .orElse(
                                "  ✔ Ran the endpointsChanged hook with "
                                        + Text.count(endpoints.size(), "endpoint")));
    }

    @Override
    public void moved(EndpointsHook.Move move) {
        terminal.warning(move.text());
    }

    @Override
    public void waiting(String reason) {
        finished();
        // Other reasons may start with a member's name, which must keep its case.
        String text = reason.replaceFirst("^waiting", "Waiting");
        if (watched) {
            terminal.note("  … " + text);
        } else {
            notice = SlowTaskNotice.of(terminal, text, LOG_DELAY);
        }
    }

    @Override
    public void finished() {
        if (notice != null) {
            notice.close();
        }
    }
}
