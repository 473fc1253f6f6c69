package dev.quorate.cli.restore;

import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.revert.RevertItem;
import dev.quorate.app.revert.RevertPlan;
import dev.quorate.app.revert.RevertResult;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.DocumentStream;
import dev.quorate.cli.output.Format;
import dev.quorate.restore.keys.ActionCounts;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/// Prints the plan and the result of a revert.
record RevertView(Terminal terminal, Format format, boolean values) {
    /// Prints the plan. With JSON or YAML, it goes to standard error, for the confirmation.
    void plan(RevertPlan plan, ChangeSelection selection) {
        Consumer<String> out = format.document() ? terminal::note : terminal::data;
        RevertResult planned = plan.unapplied(true);
        if (planned.window().isEmpty()) {
            out.accept(
                    "The window has no %s %s."
                            .formatted(
                                    selection.deletionsOnly() ? "deletions of" : "changes to",
                                    selection.keys().text()));
            return;
        }
        ActionCounts counts = planned.counts();
        out.accept(RestoreView.field("Cluster", plan.cluster()));
        out.accept(RestoreView.field("Window", planned.window().get().text()));
        out.accept(
                RestoreView.field(
                        "Keys",
                        "%d to create, %d to update, %d to delete, %d unchanged, %s"
                                .formatted(
                                        counts.create(),
                                        counts.update(),
                                        counts.delete(),
                                        counts.unchanged(),
                                        Text.count(counts.conflict(), "conflict"))));
        if (counts.leased() > 0) {
            out.accept(
                    RestoreView.field(
                            "Left out",
                            Text.count(counts.leased(), "key") + " with a lease, such as locks"));
        }
        for (RevisionRange unknown : planned.unknownLater()) {
            out.accept(
                    RestoreView.field(
                            "Unknown",
                            "the backups lack %s, so each deleted key is a conflict"
                                    .formatted(unknown.text())));
        }
        table(KeyPlanView.prefixes(plan.keys().summary()), out);
        table(
                KeyPlanView.keys(plan.keys().summary(), "REVERTED", values && !format.document()),
                out);
        out.accept("");
    }

    private static void table(List<String> lines, Consumer<String> out) {
        if (!lines.isEmpty()) {
            out.accept("");
            lines.forEach(out);
        }
    }

    /// Prints every key, and then the result.
    void document(RevertPlan plan, RevertResult result) throws IOException, InterruptedException {
        DocumentStream items = terminal.items(format);
        plan.keys().forEach(key -> items.item(RevertItem.of(key, values)));
        items.end(result);
    }

    void result(RevertPlan plan, RevertResult result) throws IOException, InterruptedException {
        if (format.document()) {
            document(plan, result);
            return;
        }
        if (result.written() > 0) {
            terminal.data(
                    "Reverted %s in cluster \"%s\""
                            .formatted(Text.count(result.written(), "key"), result.cluster()));
        } else {
            terminal.data("Nothing was changed.");
        }
        if (result.skipped() > 0 && !result.dryRun()) {
            terminal.data("Skipped " + Text.count(result.skipped(), "conflicting key"));
        }
        if (result.changedMeanwhile() > 0) {
            terminal.data(
                    "Skipped %s that another client changed during the revert"
                            .formatted(Text.count(result.changedMeanwhile(), "key")));
        }
        terminal.next(next(plan, result));
    }

    private static Remedy next(RevertPlan plan, RevertResult result) {
        if (result.window().isEmpty()) {
            return plan.log().comment("lists the changes at other times");
        }
        if (result.dryRun()) {
            return plan.writes() > 0 ? plan.command() : Remedy.NONE;
        }
        if (result.changedMeanwhile() > 0) {
            return plan.command()
                    .with("--dry-run")
                    .comment("shows these keys")
                    .then(result.takeBack());
        }
        return result.takeBack();
    }
}
