package dev.quorate.cli.restore;

import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.restore.keys.OnConflict;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// The options and the confirmation that `revert` and `kube revert` share.
public final class RevertOptions {
    @Option(
            names = "--on-conflict",
            paramLabel = "POLICY",
            description =
                    "What to do if a later change would be lost: fail (default; writes nothing),"
                            + " skip or overwrite.")
    public OnConflict policy = OnConflict.FAIL;

    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description = "Name of the cluster, to confirm a plan that deletes something.")
    private @Nullable String confirm;

    @Mixin public ConfirmOptions change;

    /// Asks for confirmation. A plan that deletes something needs the cluster's name.
    ///
    /// @param writes such as `3 keys`
    public void confirm(Terminal terminal, String cluster, String writes, long deletions)
            throws IOException {
        if (deletions > 0 || confirm != null) {
            confirmByName(
                    terminal,
                    cluster,
                    "This writes %s in cluster \"%s\", and deletes %d of them."
                            .formatted(writes, cluster, deletions));
        } else {
            terminal.confirm(change, "Revert %s in cluster \"%s\"".formatted(writes, cluster));
        }
    }

    public void confirmByName(Terminal terminal, String cluster, String consequence)
            throws IOException {
        terminal.confirmByName(change, confirm, cluster, consequence);
    }
}
