package dev.quorate.cli.command;

import dev.quorate.Text;
import dev.quorate.manager.control.OperationListener;
import dev.quorate.manager.plan.model.Decision.Proceed;

import org.jspecify.annotations.Nullable;

import java.time.Duration;

/// Tells a person each step of an operation when it is over, and before that when it takes long.
public final class StepProgress implements OperationListener {
    private final Terminal terminal;
    private String lastProblem = "";
    private @Nullable SlowTaskNotice underWay;

    public StepProgress(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void began(Proceed step) {
        underWay = SlowTaskNotice.of(terminal, step.step().summary());
    }

    @Override
    public void ended(Proceed step, String result, Duration took) {
        if (underWay != null) {
            underWay.close();
        }
        if (result.equals(lastProblem)) {
            return;
        }
        lastProblem = result.equals("done") ? "" : result;
        terminal.note(
                "  %s %s: %s (%s)%s"
                        .formatted(
                                result.equals("done") ? "✔" : "!",
                                step.step().summary(),
                                step.reason(),
                                Text.seconds(took),
                                result.equals("done") ? "" : ": " + result + "; trying again"));
    }

    @Override
    public void waiting(String reason) {
        terminal.note("  … " + reason);
    }
}
