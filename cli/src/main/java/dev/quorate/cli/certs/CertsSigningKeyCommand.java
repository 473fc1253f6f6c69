package dev.quorate.cli.certs;

import dev.quorate.app.certs.CertificateService;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;

/// Implements `certs signing-key`.
@Command(
        name = "signing-key",
        description = {
            "Create a key that signs backups",
            "Writes a new Ed25519 key with mode 0600, and prints its fingerprint. A daemon without"
                    + " persistent state needs it: see --signing-key of `daemon run`."
        },
        footer = "  quorate certs signing-key --out key.pem")
public final class CertsSigningKeyCommand extends BaseCommand {

    @Option(
            names = "--out",
            required = true,
            paramLabel = "FILE",
            description = "File to write. Fails if it exists.")
    private Path out = Path.of("");

    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var key = CertificateService.createSigningKey(out);
        terminal.note("Wrote a signing key to %s. Keep the file secret.".formatted(key.file()));
        terminal.print(key, output.format, _ -> terminal.data(key.fingerprint()));
        return ExitCode.DONE;
    }
}
