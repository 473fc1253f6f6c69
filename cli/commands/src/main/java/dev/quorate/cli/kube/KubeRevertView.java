package dev.quorate.cli.kube;

import dev.quorate.Text;
import dev.quorate.app.revert.KubeRevertResult;
import dev.quorate.app.revert.KubeRevertResult.Item;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.restore.kubernetes.revert.ObjectRevertPlan;
import dev.quorate.restore.kubernetes.revert.RevertStep.Action;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Prints the plan and the result of a revert of Kubernetes objects.
record KubeRevertView(Terminal terminal, Format format) {
    /// With JSON or YAML, the plan goes to standard error, for the confirmation.
    void plan(KubeRevertResult plan) {
        Consumer<String> out = format.document() ? terminal::note : terminal::data;
        if (plan.window().isEmpty()) {
            out.accept("The window has no changes to the selected objects.");
            return;
        }
        out.accept(field("Cluster", "%s (%s)".formatted(plan.cluster(), plan.server())));
        out.accept(field("Window", plan.window().get().text()));
        out.accept(field("Writers", writers(plan)));
        out.accept(
                field(
                        "Objects",
                        "%d to create, %d to update, %d to delete, %d unchanged, %s"
                                .formatted(
                                        plan.count(Action.CREATE),
                                        plan.count(Action.UPDATE),
                                        plan.count(Action.DELETE),
                                        plan.count(Action.UNCHANGED),
                                        Text.count(plan.conflicts(), "conflict"))));
        if (plan.controllerChanges() > 0) {
            out.accept(
                    field(
                            "Left out",
                            Text.count(plan.controllerChanges(), "change")
                                    + " that controllers make"));
        }

        Table objects = objects(plan);
        if (!objects.isEmpty()) {
            out.accept("");
            objects.lines().forEach(out);
        }
        if (!plan.unattributed().isEmpty()) {
            out.accept("");
            out.accept("These changes have no writer, so --by leaves them out:");
            unattributed(plan).lines().forEach(out);
        }
        out.accept("");
        warn(plan);
    }

    private static String field(String label, String text) {
        return "%-10s %s".formatted(label, Text.printable(text));
    }

    private static String writers(KubeRevertResult plan) {
        var writers = new ArrayList<String>();
        plan.writers().entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .forEach(writer ->
                        writers.add("%s (%d)".formatted(writer.getKey(), writer.getValue())));
        if (plan.changesWithoutWriter() > 0) {
            writers.add("no writer (%d)".formatted(plan.changesWithoutWriter()));
        }
        return writers.isEmpty() ? "none" : String.join(", ", writers);
    }

    private Table objects(KubeRevertResult plan) {
        var table = new Table("ACTION", "NAMESPACE", "OBJECT", "DETAIL");
        for (Item item : plan.items()) {
            if (item.action() == Action.UNCHANGED) {
                continue;
            }
            var lines = new ArrayList<String>();
            if (!item.detail().isEmpty()) {
                lines.add(item.detail());
            }
            item.conflict()
                    .ifPresent(conflict ->
                            lines.add(
                                    item.action() == Action.CONFLICT
                                            ? conflict
                                            : "conflict: " + conflict));
            lines.addAll(ObjectView.lines(item.changes(), format));
            for (String line : lines.isEmpty() ? List.of("") : lines) {
                table.row(item.action().text(), item.key().namespace(), item.object(), line);
            }
        }
        return table;
    }

    private static Table unattributed(KubeRevertResult plan) {
        var table = new Table("NAMESPACE", "OBJECT", "CHANGE");
        for (ObjectRevertPlan.Unattributed object : plan.unattributed()) {
            ResourceKey key = object.key();
            object.changes()
                    .forEach(change ->
                            table.row(
                                    key.namespace(),
                                    key.qualifiedResource() + "/" + key.name(),
                                    change));
        }
        return table;
    }

    /// The terminal prints each warning once.
    private void warn(KubeRevertResult result) {
        for (Item item : result.items()) {
            item.warnings()
                    .forEach(warning ->
                            terminal.warning(Text.printable(item.key().text() + ": " + warning)));
        }
    }

    void result(KubeRevertResult result) {
        warn(result);
        terminal.print(result, format, this::summary);
    }

    private void summary(KubeRevertResult result) {
        if (result.written() == 0) {
            terminal.data("Nothing was changed.");
        } else {
            terminal.data(
                    "Reverted %s in cluster \"%s\""
                            .formatted(Text.count(result.written(), "object"), result.cluster()));
        }
        for (Item item : result.items()) {
            if (item.action() == Action.FAIL) {
                terminal.data(
                        Text.printable(
                                "Cannot revert %s: %s"
                                        .formatted(item.key().text(), item.detail())));
            } else if (item.action() == Action.KEEP) {
                terminal.data(
                        Text.printable("Kept %s: %s".formatted(item.key().text(), item.detail())));
            }
        }
    }
}
