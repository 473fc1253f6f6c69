package dev.quorate.cli.kube;

import dev.quorate.app.kube.ObjectQuery;
import dev.quorate.app.kube.ObjectReport;
import dev.quorate.cli.output.Documents;
import dev.quorate.cli.output.Format;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import tools.jackson.databind.node.ObjectNode;

import java.io.IOException;

/// Implements `quorate kube get`.
@Command(
        name = "get",
        description = {
            "Print a Kubernetes object from a backup as YAML",
            "Reads the latest restorable point unless a target is given. kubectl apply accepts the"
                    + " output, except for a masked Secret. Exits with code 3 if the value is"
                    + " unreadable or has unknown fields."
        },
        footer = {
            "  quorate kube get deployment/web -c prod -n shop --to-time now-1h",
            "  quorate kube get secret/db -c prod -n shop --identity recovery.txt"
                    + " --show-secrets",
            "  quorate kube get configmap/settings -n shop --from-file snapshot.db -o json"
        })
public final class KubeGetCommand extends ObjectCommand {
    @Parameters(paramLabel = "KIND/NAME", description = KIND_HELP + ", and the object's name.")
    private String object = "";

    @ArgGroup(exclusive = true, multiplicity = "0..1")
    private @Nullable Target target;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description = "Output format: yaml (default) or json.")
    private Format format = Format.YAML;

    @Mixin private FieldOptions fields;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!format.document()) {
            throw usageError("-o must be yaml or json");
        }
        ObjectQuery query = query(requireName(object), fields.presenter());
        ObjectReport report =
                withKeys(
                        query,
                        target(target),
                        "Object as of",
                        keys ->
                                services()
                                        .objects(withSavedKeys(query))
                                        .get(keys, this::print, terminal()));
        return finish(report.warnings());
    }

    private void print(ObjectNode manifest) {
        terminal().stream(out -> {
            if (format == Format.JSON) {
                Documents.printJson(manifest, out);
            } else {
                ManifestYaml.print(manifest, out);
            }
        });
    }
}
