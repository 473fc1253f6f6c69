package dev.quorate.cli.admin;

import dev.quorate.app.InstallProgress;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

@Command(
        name = "install",
        description = {
            "Put a release of etcd into the cache ahead of time.",
            "Without --from it is fetched: the official archive, else built from Go modules, else"
                    + " unpacked from Debian's packages. With --from nothing is fetched."
        },
        footer = {
            "  quorate etcd install 3.6.16",
            "  quorate etcd install 3.6.16 --from etcd-v3.6.16-linux-amd64.tar.gz"
        })
public final class EtcdInstallCommand extends BaseCommand {
    @Parameters(paramLabel = "VERSION", description = "Three numbers, such as 3.6.16.")
    private String version = "";

    @Option(
            names = "--from",
            paramLabel = "FILE|DIR",
            description = "The release archive, or a directory with its binaries.")
    private @Nullable Path from;

    @Option(
            names = "--sha256",
            paramLabel = "HEX",
            description =
                    "With --from: what the archive's SHA-256, or that of etcd in DIR, must be.")
    private @Nullable String sha256;

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var wanted = version();
        if (sha256 != null && from == null) {
            throw usageError("--sha256 goes with --from: what is fetched is checked by itself");
        }
        var binaries = install(wanted, terminal);
        if (output.format.document()) {
            terminal.data(document(binaries), output.format);
        } else {
            terminal.data(
                    "etcd %s (%s: %s) is in %s"
                            .formatted(
                                    binaries.version(),
                                    binaries.origin().label(),
                                    binaries.detail(),
                                    binaries.directory()));
        }
        return ExitCode.DONE;
    }

    private EtcdBinaries install(EtcdVersion wanted, Terminal terminal)
            throws IOException, InterruptedException {
        try (var progress = new InstallProgress(wanted, terminal)) {
            return from == null
                    ? app().releases().install(wanted, progress)
                    : app().releases().importFrom(wanted, from, sha256, progress);
        }
    }

    private EtcdVersion version() {
        try {
            return EtcdVersion.parse(version);
        } catch (IllegalArgumentException malformed) {
            throw usageError("VERSION: " + malformed.getMessage());
        }
    }

    private static Document document(EtcdBinaries binaries) {
        var digests = new Document();
        binaries.digests()
                .forEach((binary, digest) -> digests.with(binary.fileName(), digest.toString()));
        return new Document()
                .with("version", binaries.version().toString())
                .with("source", binaries.origin().label())
                .with("detail", binaries.detail())
                .with("directory", binaries.directory().toString())
                .with("sha256", digests);
    }
}
