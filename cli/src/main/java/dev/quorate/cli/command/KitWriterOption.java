package dev.quorate.cli.command;

import dev.quorate.app.kit.KitUpdate;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.cli.option.IdentityOption;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;

/// The option of the commands that write a recovery kit. See [RecoveryKits] for the methods.
public final class KitWriterOption {
    @Option(
            names = "--recovery-kit",
            paramLabel = "FILE",
            converter = IdentityOption.FileName.class,
            description =
                    "Encrypt the backups and the escrow for the keys in this file, with which they"
                            + " can be recovered on any machine. Creates the file, or updates this"
                            + " cluster's kit.")
    private @Nullable Path file;

    public KitUpdate forCluster(RecoveryKits kits, String name) throws IOException {
        return file == null ? KitUpdate.NONE : kits.forCluster(file, name);
    }

    public KitUpdate forAdoption(RecoveryKits kits, String name, boolean replacesKey)
            throws IOException {
        return file == null ? KitUpdate.NONE : kits.forAdoption(file, name, replacesKey);
    }
}
