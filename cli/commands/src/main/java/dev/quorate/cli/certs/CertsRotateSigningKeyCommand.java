package dev.quorate.cli.certs;

import dev.quorate.app.cluster.KitUpdate;
import dev.quorate.app.takeover.SigningKeyRotation;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.EndorsementView;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.LeakOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/// Implements `quorate certs rotate-signing-key`.
@Command(
        name = "rotate-signing-key",
        description = {
            "Replace the key that signs backups",
            "The new key endorses the objects that are in the backup stores now. With the new"
                + " fingerprint, nothing else that the old key signs is trusted. Takes a backup,"
                + " and updates the recovery kit or prints the recovery command to save.",
            "The members and the daemon keep running. If the command is interrupted, run it again."
        },
        footer = {
            "  quorate certs rotate-signing-key -c prod --recovery-kit prod.kit",
            "  quorate certs rotate-signing-key -c prod --leaked-since now-2d --dry-run"
        })
public final class CertsRotateSigningKeyCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private LeakOption leak;

    @Option(
            names = "--omit-unreadable",
            description =
                    "Continue if objects or the secondary store cannot be read. Restoring those"
                            + " objects then needs the old fingerprint.")
    private boolean omitUnreadable;

    @Option(
            names = "--recovery-kit",
            paramLabel = "FILE",
            converter = IdentityOption.FileName.class,
            description =
                    "Update this recovery kit for the new key. Without it, the kit becomes"
                            + " outdated.")
    private @Nullable Path kitFile;

    @Mixin private ConfirmOptions change;
    @Mixin private WaitOptions waiting;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Terminal terminal = terminal();
        Duration lockTimeout = waiting.lockTimeout();
        SigningKeyRotation rotation = services().signingKeyRotation();
        var request =
                new SigningKeyRotation.Request(
                        leak.since(spec.commandLine(), services().clock().instant()),
                        omitUnreadable);
        try (Cluster cluster = clusters().open(option.required())) {
            KitUpdate kit =
                    kitFile == null
                            ? KitUpdate.NONE
                            : services().kits().forNewSigningKey(kitFile, cluster);
            SigningKeyRotation.Plan plan = rotation.plan(cluster, request, terminal);
            terminal.note("Replace    " + plan.replacedSigner());
            EndorsementView.print(terminal, plan.objects(), request.leakedSince(), cluster.spec());
            plan.warnings().forEach(terminal::warning);
            if (change.dryRun) {
                terminal.print(
                        plan,
                        output.format,
                        _ ->
                                terminal.data(
                                        "Would rotate the signing key of cluster \"%s\". Nothing was changed."
                                                .formatted(cluster.name())));
                return ExitCode.DONE;
            }
            terminal.confirm(
                    change, "Rotate the signing key of cluster \"%s\"".formatted(cluster.name()));
            SigningKeyRotation.Rotated rotated =
                    kit.around(
                            cluster.spec(),
                            terminal,
                            () ->
                                    rotation.rotate(
                                            cluster, request, lockTimeout, caller(), terminal));
            terminal.print(rotated, output.format, this::printResult);
            kit.report(terminal);
            return rotated.backup().isPresent() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void printResult(SigningKeyRotation.Rotated rotated) {
        Terminal terminal = terminal();
        terminal.data(
                "Signing key of cluster \"%s\" rotated%s"
                        .formatted(
                                rotated.done().cluster(),
                                rotated.backup().map(id -> ": first backup " + id).orElse("")));
        terminal.data("Signing key: " + rotated.signer());
        if (kitFile == null) {
            terminal.data("");
            rotated.recoveryCommand().lines().forEach(terminal::data);
        }
    }
}
