package dev.quorate.cli.admin;

import dev.quorate.Subcommand;
import dev.quorate.app.EtcdReleaseService.Release;
import dev.quorate.app.ResultJson;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.release.InstalledRelease.Pinned;
import dev.quorate.manager.spec.value.EtcdVersion;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.List;
import java.util.Locale;

/// Lists the etcd releases on this machine.
@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List the etcd releases on this machine",
            "Releases are listed in search order. Quorate pins the SHA-256 of a binary on first"
                + " use, and refuses to start a binary that has changed since. Exits with 3 if a"
                + " binary has changed."
        },
        footer = {"  quorate etcd list", "  quorate etcd list -o wide"})
public final class EtcdListCommand extends BaseCommand {
    private static final int DIGEST_DIGITS = 12;

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var releases = services().releases().list();
        terminal.print(new ResultJson.Items<>(releases), output.format, _ -> printText(releases));
        if (releases.isEmpty()) {
            terminal.next(
                    Subcommand.ETCD_INSTALL
                            .with(EtcdVersion.DEFAULT)
                            .comment("optional: 'cluster create' installs etcd automatically"));
        }
        var changed =
                releases.stream().filter(release -> release.pinned() == Pinned.CHANGED).toList();
        for (var release : changed) {
            terminal.warning(
                    "etcd %s in %s has changed since its first use and will not be started"
                            .formatted(release.version(), release.directory()));
            terminal.next(
                    Subcommand.ETCD_INSTALL
                            .with(release.version(), "--from", release.directory())
                            .comment("if the change is intended"));
        }
        return changed.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    private void printText(List<Release> releases) {
        var table = new Table("VERSION", "SOURCE", "PINNED", "SHA256", "DIRECTORY");
        for (var release : releases) {
            var pinned = release.pinned().name().toLowerCase(Locale.ROOT).replace('_', ' ');
            var digest =
                    output.format == Format.WIDE
                            ? release.sha256()
                            : release.sha256().substring(0, DIGEST_DIGITS);
            table.row(release.version(), release.source(), pinned, digest, release.directory());
        }
        terminal().data(table, "No etcd releases found.");
    }
}
