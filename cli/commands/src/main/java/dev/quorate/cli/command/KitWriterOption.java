package dev.quorate.cli.command;

import dev.quorate.SafetyCheck;
import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.kit.AdoptionKit;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OverrideOptions;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// The option of the commands that write a recovery kit. See [RecoveryKits] for the methods.
public final class KitWriterOption {
    @Option(
            names = "--recovery-kit",
            paramLabel = "FILE",
            converter = IdentityOption.FileName.class,
            description =
                    "Encrypt the backups and the escrow for the keys in this file, with which they"
                        + " can be recovered on any machine. Updates this cluster's kit, or creates"
                        + " the file if the cluster has none.")
    private @Nullable Path file;

    public KitUpdate forCluster(BaseCommand command, String name) throws IOException {
        Optional<RecoveryKits.Request> request = request(command);
        if (request.isEmpty()) {
            return KitUpdate.NONE;
        }
        return command.services().kits().forCluster(request.get(), name);
    }

    public AdoptionKit forAdoption(BaseCommand command, String name, boolean replacesKey)
            throws IOException {
        Optional<RecoveryKits.Request> request = request(command);
        if (request.isEmpty()) {
            return AdoptionKit.NONE;
        }
        return command.services().kits().forAdoption(request.get(), name, replacesKey);
    }

    /// Reads the override from the command, which must offer it.
    private Optional<RecoveryKits.Request> request(BaseCommand command) {
        Optional<String> lost =
                KitInput.mixins(command.spec, OverrideOptions.class)
                        .findFirst()
                        .orElseThrow()
                        .reasonFor(SafetyCheck.LOST_KIT, command.spec.commandLine());
        return Optional.ofNullable(file)
                .map(path -> new RecoveryKits.Request(path, lost, command.caller().user()));
    }
}
