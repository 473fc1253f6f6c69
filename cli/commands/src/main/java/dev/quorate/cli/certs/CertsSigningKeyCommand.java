package dev.quorate.cli.certs;

import dev.quorate.SafetyCheck;
import dev.quorate.app.certs.CertificateService;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Implements `certs signing-key`.
@Command(
        name = "signing-key",
        description = {
            "Create a key that signs backups",
            "Writes a new Ed25519 key with mode 0600, and prints its fingerprint. A daemon without"
                    + " persistent state needs it: see --signing-key of `daemon run`.",
            "With --recovery-kit, -c and --store, also writes the kit of that daemon, and prints"
                + " the recipients that its spec must have. An existing key is then used as it is."
        },
        footer = {
            "  quorate certs signing-key --to-file key.pem",
            "  quorate certs signing-key --to-file key.pem -c prod --store s3://etcd-backups"
                    + " --recovery-kit prod.kit"
        })
@OverrideOptions.Checks(SafetyCheck.LOST_KIT)
public final class CertsSigningKeyCommand extends BaseCommand {

    @Option(
            names = "--to-file",
            required = true,
            paramLabel = "FILE",
            description = "File to write. It is never overwritten.")
    private Path out = Path.of("");

    @Option(
            names = "--recovery-kit",
            paramLabel = "FILE",
            converter = IdentityOption.FileName.class,
            description = "Create this recovery kit for the key, or update it.")
    private @Nullable Path kitFile;

    @Mixin private ClusterOption cluster;
    @Mixin private StoreOptions store;
    @Mixin private OutputOptions output;
    @Mixin private OverrideOptions override;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException {
        Optional<StoreAddress> address = store.addressForWriting(spec.commandLine());
        Optional<String> lost = override.reasonFor(SafetyCheck.LOST_KIT, spec.commandLine());
        if (kitFile != null && cluster.name != null && address.isPresent()) {
            return writeKit(
                    new RecoveryKits.Request(kitFile, lost, caller().user()),
                    cluster.name,
                    address.get());
        }
        if (kitFile != null || cluster.name != null || address.isPresent()) {
            throw usageError("--recovery-kit, -c and --store must be used together");
        }
        var terminal = terminal();
        var key = CertificateService.createSigningKey(out);
        terminal.note("Wrote a signing key to %s. Keep the file secret.".formatted(key.file()));
        terminal.print(key, output.format, _ -> terminal.data(key.fingerprint()));
        return ExitCode.DONE;
    }

    private int writeKit(RecoveryKits.Request request, String name, StoreAddress address)
            throws IOException {
        try {
            DnsLabel.ofNewCluster(name);
        } catch (IllegalArgumentException malformed) {
            throw usageError("-c: " + malformed.getMessage());
        }
        var terminal = terminal();
        RecoveryKits.PodKit kit =
                services().kits().writeForPod(request, name, address, out, terminal);
        terminal.note(
                "The kit recovers the backups only if the spec has these lines under backup:");
        terminal.print(
                kit,
                output.format,
                _ -> {
                    terminal.data(
                            "encryption: {recipients: [%s]}".formatted(kit.backupRecipient()));
                    terminal.data("escrow: {recipients: [%s]}".formatted(kit.escrowRecipient()));
                });
        return ExitCode.DONE;
    }
}
