package dev.quorate.cli.snapshot;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

/// Verifies a snapshot file.
@Command(
        name = "verify",
        description = {
            "Check a snapshot file for damage",
            "Checks the checksum, if the file has one, and every page and key. Needs no cluster,"
                + " etcd binary or state directory. Exits with code 13 if the file is damaged, and"
                + " with code 2 if it is not a snapshot."
        },
        footer = {
            "  quorate snapshot verify snapshot.db",
            "  quorate snapshot verify etcd-snapshot-node1-1767323045.zip -o json"
        })
public final class SnapshotVerifyCommand extends BaseCommand {
    @Parameters(paramLabel = "FILE", description = SnapshotView.FILE_HELP)
    private Path file = Path.of("");

    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var verified = services().snapshotFiles().verify(file, terminal);
        terminal.print(
                verified, output.format, _ -> SnapshotView.lines(verified).forEach(terminal::data));
        return SnapshotView.warn(verified, terminal);
    }
}
