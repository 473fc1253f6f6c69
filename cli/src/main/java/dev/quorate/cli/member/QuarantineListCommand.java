package dev.quorate.cli.member;

import dev.quorate.Text;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.ArrayList;

@Command(
        name = "list",
        aliases = "ls",
        description = "List what was set aside, with size, time and reason.",
        footer = "  quorate member quarantine list -c dev")
public final class QuarantineListCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var table = new Table("HOST", "NAME", "REASON", "SIZE", "TIME");
        var items = new ArrayList<Document>();
        try (var cluster = app().open(option.name)) {
            for (var host : cluster.spec().hosts()) {
                for (var aside : cluster.hosts().asides(host)) {
                    table.row(
                            host.name(),
                            aside.name(),
                            aside.reason(),
                            Text.size(aside.bytes()),
                            Text.time(aside.when()));
                    items.add(
                            new Document()
                                    .with("host", host.name())
                                    .with("name", aside.name())
                                    .with("reason", aside.reason())
                                    .with("bytes", aside.bytes())
                                    .with("at", aside.when().toString())
                                    .with("path", aside.path().toString()));
                }
            }
        }
        if (output.format.document()) {
            terminal.data(Document.items(items), output.format);
        } else {
            terminal.data(table);
        }
        return ExitCode.DONE;
    }
}
