package dev.quorate.cli.command;

import dev.quorate.Text;
import dev.quorate.cli.output.Document;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;

import java.util.ArrayList;
import java.util.List;

/// What a person reads before saying yes to a change: each step with its reason, and the quorum
/// after it.
public final class PlanView {
    private static final String FURTHER = "     ";

    private PlanView() {}

    /// Shows what would be done.
    ///
    /// @param whole what is said of a plan that has steps
    public static void show(Terminal terminal, String command, PlanPreview preview, String whole) {
        print(terminal, command, preview);
        terminal.data(preview.steps().isEmpty() ? nothing(preview.end()) : whole);
        if (preview.end() instanceof Refuse refuse) {
            terminal.note("next:  " + refuse.remedy());
        }
    }

    public static void print(Terminal terminal, String command, PlanPreview preview) {
        if (preview.steps().isEmpty()) {
            return;
        }
        terminal.note("Plan: " + command);
        lines(preview).forEach(terminal::note);
    }

    private static String nothing(Decision end) {
        return switch (end) {
            case Converged(var reason) -> "Nothing to do: " + reason;
            case Refuse(var _, var hazard, var _, var _) -> "Nothing can be done: " + hazard;
            case Wait wait -> "Nothing to do but wait: " + wait.reason();
            case Proceed proceed -> "Next: " + proceed.reason();
        };
    }

    /// The same for programs.
    public static Document document(String cluster, PlanPreview preview) {
        return new Document()
                .with("operation", null)
                .with("cluster", cluster)
                .with("steps", preview.steps().stream().map(PlanView::document).toList())
                .with("end", end(preview.end()));
    }

    private static Object document(Proceed proceed) {
        return new Document()
                .with("step", PlanPreview.summary(proceed.step()))
                .with("reason", proceed.reason())
                .with("quorum", document(proceed.after()))
                .fields();
    }

    private static Object document(Quorum quorum) {
        return new Document()
                .with("voters", quorum.voters())
                .with("healthy", quorum.healthy())
                .with("need", quorum.need())
                .with("tolerate", quorum.tolerate())
                .fields();
    }

    private static String end(Decision end) {
        return switch (end) {
            case Converged(var reason) -> reason;
            case Refuse(var _, var hazard, var _, var _) -> "refused: " + hazard;
            case Wait wait -> wait.reason();
            case Proceed proceed -> proceed.reason();
        };
    }

    static List<String> lines(PlanPreview preview) {
        var lines = new ArrayList<String>();
        var number = 0;
        for (var proceed : preview.steps()) {
            number++;
            lines.addAll(step(number, proceed));
        }
        if (preview.end() instanceof Refuse(var _, var hazard, var _, var _)) {
            lines.addAll(Text.wrapped("  then it stops: " + hazard, FURTHER));
        }
        return lines;
    }

    private static List<String> step(int number, Proceed proceed) {
        var text =
                "  %d. %s: %s"
                        .formatted(number, PlanPreview.summary(proceed.step()), proceed.reason());
        var lines = new ArrayList<>(Text.wrapped(text, FURTHER));
        var quorum = "[%s]".formatted(proceed.after());
        var together = lines.getLast() + "   " + quorum;
        if (together.length() <= Text.COLUMNS_MAX) {
            lines.set(lines.size() - 1, together);
        } else {
            lines.add(FURTHER + quorum);
        }
        return lines;
    }
}
