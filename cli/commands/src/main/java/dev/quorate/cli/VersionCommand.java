package dev.quorate.cli;

import dev.quorate.app.VersionInfo;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Prints the versions of Quorate, Java and etcd.
@Command(
        name = "version",
        description = "Show the versions of Quorate, Java and etcd",
        footer = {"  quorate version", "  quorate version -o json"})
final class VersionCommand extends BaseCommand {
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException {
        terminal().print(VersionInfo.current(), output.format, this::printText);
        return ExitCode.DONE;
    }

    private void printText(VersionInfo info) {
        var terminal = terminal();
        terminal.data("quorate " + info.version());
        terminal.data("build   " + info.build().orElse("not packaged"));
        terminal.data("java    " + info.java());
        terminal.data("etcd    %s (default for new clusters)".formatted(info.etcd()));
    }
}
