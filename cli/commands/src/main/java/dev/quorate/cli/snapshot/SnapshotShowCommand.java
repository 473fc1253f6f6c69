package dev.quorate.cli.snapshot;

import dev.quorate.cli.backup.ContentView;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ContentOptions;
import dev.quorate.cli.option.OutputOptions;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;

/// Shows the contents of a snapshot file.
@Command(
        name = "show",
        description = {
            "Show the contents of a snapshot file",
            "Verifies the file, then reports key counts and sizes by prefix, the largest keys,"
                    + " leases and users. Values are never shown. Needs no cluster, etcd binary or"
                    + " state directory."
        },
        footer = {
            "  quorate snapshot show snapshot.db",
            "  quorate snapshot show snapshot.db.gz --depth 3 --top 50"
        })
public final class SnapshotShowCommand extends BaseCommand {
    @Parameters(paramLabel = "FILE", description = SnapshotView.FILE_HELP)
    private Path file = Path.of("");

    @Mixin private ContentOptions summary;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        summary.validate(spec.commandLine());
        var terminal = terminal();
        var details = services().snapshotFiles().show(file, summary.depth, summary.top, terminal);
        terminal.print(
                details,
                output.format,
                _ -> {
                    SnapshotView.lines(details.snapshot()).forEach(terminal::data);
                    new ContentView(details.contents(), summary.top)
                            .lines()
                            .forEach(terminal::data);
                });
        return SnapshotView.warn(details.snapshot(), terminal);
    }
}
