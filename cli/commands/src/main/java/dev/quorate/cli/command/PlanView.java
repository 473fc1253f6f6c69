package dev.quorate.cli.command;

import dev.quorate.Text;
import dev.quorate.app.backup.CopyService;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.app.cluster.DryRunResult;
import dev.quorate.cli.output.Format;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.StoreAddress;

import java.util.ArrayList;
import java.util.List;

/// Prints a plan: each step with its reason, and the quorum wherever a step changes it.
public final class PlanView {

    private static final String INDENT = "     ";

    private PlanView() {}

    /// Prints a plan that will not be applied.
    public static void printDryRun(Terminal terminal, ChangePlan plan, Format format) {
        var preview = plan.preview();
        noteUnfinishedDestroy(terminal, plan);
        var changes = plan.changes();
        terminal.print(
                DryRunResult.of(plan.cluster().name(), changes, preview),
                format,
                _ -> {
                    printChanges(terminal, plan.cluster(), plan.current(), plan.desired());
                    var update =
                            "update %s of the spec".formatted(Text.count(changes.size(), "field"));
                    if (!changes.isEmpty()
                            && preview.steps().isEmpty()
                            && preview.end() instanceof Converged) {
                        terminal.data("Would %s. Nothing was changed.".formatted(update));
                    } else {
                        printDryRun(
                                terminal,
                                plan.command(),
                                preview,
                                "Would take %s. Nothing was changed."
                                        .formatted(Text.count(preview.steps().size(), "step")));
                    }
                });
    }

    /// Prints the fields of a spec that change, and what a change of the store means.
    public static void printChanges(
            Terminal terminal, Cluster cluster, ClusterSpec current, ClusterSpec desired) {
        printChanges(terminal, SpecDiff.between(current, desired));
        noteStoreChange(
                terminal,
                cluster.name(),
                cluster.managerState().storeOf(current),
                cluster.managerState().storeOf(desired));
    }

    /// Prints the fields of a spec that change, if any.
    public static void printChanges(Terminal terminal, List<SpecDiff.Change> changes) {
        if (!changes.isEmpty()) {
            terminal.note("Spec changes:");
            changes.forEach(change ->
                    terminal.note("  " + Text.printable(Text.withShortKeys(change.toString()))));
            terminal.noteNewRecipients(changes);
        }
    }

    /// Prints the command that copies the backups, if the stores differ.
    public static void noteStoreChange(
            Terminal terminal, String cluster, StoreAddress from, StoreAddress to) {
        if (!from.id().equals(to.id())) {
            terminal.remark(
                    "older backups stay behind in %s; copy them after the change".formatted(from));
            terminal.next(CopyService.command(cluster, from, to));
        }
    }

    /// Prints the steps of a plan that will not be applied, followed by a summary.
    ///
    /// @param summary used only if the plan has steps
    public static void printDryRun(
            Terminal terminal, String command, PlanPreview preview, String summary) {
        printSteps(terminal, command, preview);
        terminal.data(preview.steps().isEmpty() ? withoutSteps(preview.end()) : summary);
    }

    /// Prints a plan that is about to be confirmed.
    static void print(Terminal terminal, ChangePlan plan) {
        noteUnfinishedDestroy(terminal, plan);
        printChanges(terminal, plan.cluster(), plan.current(), plan.desired());
        printSteps(terminal, plan.command(), plan.preview());
    }

    private static void noteUnfinishedDestroy(Terminal terminal, ChangePlan plan) {
        plan.unfinishedDestroy()
                .ifPresent(found -> {
                    terminal.remark(found.problem());
                    terminal.next(found.remedy());
                });
    }

    private static void printSteps(Terminal terminal, String command, PlanPreview preview) {
        if (!preview.steps().isEmpty()) {
            terminal.note("Plan: " + command);
            lines(preview).forEach(terminal::note);
        }
    }

    private static String withoutSteps(Decision end) {
        return switch (end) {
            case Converged converged -> "Nothing to do: " + converged.reason();
            case Refuse refuse -> "Refused: " + refuse.problem();
            case Decision.Wait wait -> "Nothing to do yet: " + wait.reason();
            case Proceed proceed -> "Next: " + proceed.reason();
        };
    }

    static List<String> lines(PlanPreview preview) {
        var lines = new ArrayList<String>();
        var steps = preview.steps();
        for (int i = 0; i < steps.size(); i++) {
            var quorum = steps.get(i).after();
            var showQuorum =
                    quorum.voters() > 0 && (i == 0 || !quorum.equals(steps.get(i - 1).after()));
            lines.addAll(step(i + 1, steps.get(i), showQuorum));
        }
        if (preview.end() instanceof Refuse refuse) {
            lines.addAll(Text.wrapped("  Then refused: " + refuse.problem(), INDENT));
        }
        return lines;
    }

    private static List<String> step(int number, Proceed proceed, boolean showQuorum) {
        var text =
                "  %d. %s: %s"
                        .formatted(
                                number,
                                capitalized(PlanPreview.summary(proceed.step())),
                                proceed.reason());
        var lines = new ArrayList<>(Text.wrapped(text, INDENT));
        if (!showQuorum) {
            return lines;
        }
        var quorum = "[%s]".formatted(proceed.after());
        var joined = lines.getLast() + "   " + quorum;
        if (joined.length() <= Text.COLUMNS_MAX) {
            lines.set(lines.size() - 1, joined);
        } else {
            lines.add(INDENT + quorum);
        }
        return lines;
    }

    /// Capitalizes a phrase that starts with a verb.
    static String capitalized(String phrase) {
        return Character.toUpperCase(phrase.charAt(0)) + phrase.substring(1);
    }
}
