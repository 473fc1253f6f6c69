package dev.quorate.cli;

import dev.quorate.Text;
import dev.quorate.app.BuildVersion;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.value.EtcdVersion;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

@Command(
        name = "version",
        description = "Print the version of this program, its build and the Java that runs it.",
        footer = "  quorate version -o json")
final class VersionCommand extends BaseCommand {
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        var version = BuildVersion.read();
        var java = Runtime.version().toString();
        var build = BuildVersion.builtAt().map(Text::time).orElse(null);
        if (output.format.document()) {
            terminal.data(
                    new Document()
                            .with("version", version)
                            .with("java", java)
                            .with("build", build)
                            .with("etcd", EtcdVersion.DEFAULT.toString()),
                    output.format);
        } else {
            terminal.data("quorate " + version);
            terminal.data("build   " + (build == null ? "not packaged" : build));
            terminal.data("java    " + java);
            terminal.data("etcd    %s for new clusters".formatted(EtcdVersion.DEFAULT));
        }
        return ExitCode.DONE;
    }
}
