package dev.quorate.cli.admin;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

/// Installs an etcd release into the cache.
@Command(
        name = "install",
        description = {
            "Install an etcd release into the cache",
            "Quorate tries the official release archive, then a build from Go modules, then"
                    + " Debian's packages. Commands that need a missing release install it"
                    + " automatically, but never run apt. Use --from on machines without network"
                    + " access.",
            "--from-cluster copies the binaries of a healthy member on this machine or on a host of"
                + " the spec, and pins their digests. Drills and restores of that cluster use the"
                + " copy if no release is available. Root runs it as an unprivileged user; any"
                + " other user runs it with their own rights."
        },
        footer = {
            "  quorate etcd install 3.6.18",
            "  quorate etcd install 3.6.18 --from etcd-v3.6.18-linux-amd64.tar.gz",
            "  quorate etcd install 3.6.18 --platform linux-arm64",
            "  quorate etcd install -c prod --from-cluster"
        })
public final class EtcdInstallCommand extends BaseCommand {
    @Parameters(
            paramLabel = "VERSION",
            arity = "0..1",
            description = "etcd version, such as 3.6.18.")
    private @Nullable String version;

    @Option(
            names = "--from-cluster",
            description = "Instead of VERSION: copy the binaries that an adopted cluster runs.")
    private boolean fromCluster;

    @Option(
            names = "--from",
            paramLabel = "FILE|DIR",
            description =
                    "Import a release archive or a directory of binaries instead of downloading.")
    private @Nullable Path from;

    @Option(
            names = "--sha256",
            paramLabel = "HEX",
            description =
                    "Expected SHA-256 of the archive, or of the etcd binary in DIR. Requires"
                            + " --from.")
    private @Nullable String sha256;

    @Option(
            names = "--platform",
            paramLabel = "PLATFORM",
            description =
                    "Install for servers with this platform: linux-amd64 or linux-arm64. Default:"
                            + " this machine's.")
    private @Nullable String platform;

    @Mixin private ClusterOption option;
    @Mixin YesOption yes;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        return fromCluster ? copyFromCluster() : installRelease();
    }

    private int copyFromCluster() throws IOException, InterruptedException {
        if (version != null || from != null || sha256 != null || platform != null) {
            throw usageError(
                    "--from-cluster cannot be used with VERSION, --from, --sha256 or --platform");
        }
        var terminal = terminal();
        var copy = services().clusterBinaries().copy(option.name, terminal);
        String result = "Pinned etcd %s in %s".formatted(copy.version(), copy.directory());
        terminal.print(copy, output.format, _ -> terminal.data(result));
        return ExitCode.DONE;
    }

    private int installRelease() throws IOException, InterruptedException {
        if (option.name != null) {
            throw usageError("-c requires --from-cluster");
        }
        var terminal = terminal();
        var parsed = version();
        if (sha256 != null && from == null) {
            throw usageError("--sha256 requires --from; downloads are verified automatically");
        }
        var installed = services().releases().install(parsed, platform(), from, sha256, terminal);
        terminal.print(
                installed,
                output.format,
                _ ->
                        terminal.data(
                                "Installed etcd %s (%s: %s) in %s"
                                        .formatted(
                                                installed.version(),
                                                installed.source(),
                                                installed.detail(),
                                                installed.directory())));
        return ExitCode.DONE;
    }

    private Platform platform() {
        if (platform == null) {
            return services().machine().platform();
        }
        return Platform.SERVERS.stream()
                .filter(known -> known.toString().equals(platform))
                .findFirst()
                .orElseThrow(() -> usageError("--platform must be linux-amd64 or linux-arm64"));
    }

    private EtcdVersion version() {
        if (version == null) {
            throw usageError("pass either VERSION or --from-cluster");
        }
        try {
            return EtcdVersion.parse(version);
        } catch (IllegalArgumentException malformed) {
            throw usageError("VERSION: " + malformed.getMessage());
        }
    }
}
