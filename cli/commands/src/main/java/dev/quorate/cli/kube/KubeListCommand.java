package dev.quorate.cli.kube;

import dev.quorate.app.kube.ObjectPresenter;
import dev.quorate.app.kube.ObjectQuery;
import dev.quorate.app.kube.ObjectReport;
import dev.quorate.app.kube.ObjectReport.Listed;
import dev.quorate.backup.kubernetes.LabelSelector;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.RowStream;
import dev.quorate.restore.plan.RestoreTarget;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate kube list`.
@Command(
        name = "list",
        description = {
            "List the Kubernetes objects in a backup",
            "Reads the latest restorable point unless a target is given. Needs no API server. Exits"
                    + " with code 3 if a value cannot be decoded or decrypted."
        },
        footer = {
            "  quorate kube list -c prod -n shop --to-time now-1h",
            "  quorate kube list deployments -c prod -l app=web",
            "  quorate kube list secrets --from-file snapshot.db --encryption-config"
                    + " encryption.yaml"
        })
public final class KubeListCommand extends ObjectCommand {
    @Parameters(paramLabel = "KINDS", arity = "0..1", description = KINDS_HELP)
    private @Nullable String kinds;

    @Option(
            names = {"-l", "--selector"},
            paramLabel = "SELECTOR",
            description = "Only objects with these labels, such as app=web,tier!=cache.")
    private @Nullable String selector;

    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable Target target;

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var labels = labels();
        ObjectQuery query = query(kinds, new ObjectPresenter(false, false));
        RestoreTarget wanted = target(target);
        RowStream rows = terminal().rows("NAMESPACE", "NAME", "REVISION", "CREATED", "NOTE");
        var printer = new ReportPrinter<Listed>(terminal(), output.format, item -> row(rows, item));
        ObjectReport report =
                withKeys(
                        query,
                        wanted,
                        "Objects as of",
                        keys ->
                                printer.print(items ->
                                        services()
                                                .objects(withSavedKeys(query))
                                                .list(keys, labels, items)));
        printer.endTable(rows, "No objects found.");
        return finish(report.warnings());
    }

    private static void row(RowStream rows, Listed item) {
        String remark = "";
        if (item.kind().isEmpty()) {
            remark = "unreadable";
        } else if (item.terminating()) {
            remark = "terminating";
        }
        rows.row(
                item.key().namespace(),
                item.key().qualifiedResource() + "/" + item.key().name(),
                Long.toString(item.revision()),
                item.created().orElse(""),
                remark);
    }

    private LabelSelector labels() {
        try {
            return selector == null ? LabelSelector.ALL : LabelSelector.parse(selector);
        } catch (IllegalArgumentException malformed) {
            throw usageError(String.valueOf(malformed.getMessage()));
        }
    }
}
