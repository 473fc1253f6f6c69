package dev.quorate.cli;

import dev.quorate.app.BuildVersion;

import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

import java.io.IOException;

/// The root command. Running it without a subcommand is a usage error.
@Command(
        name = "quorate",
        description = "Manage etcd clusters, back them up, and restore them to any point in time",
        mixinStandardHelpOptions = true,
        versionProvider = QuorateCommand.Version.class,
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "  quorate demo                                               # see a failure and a"
                    + " restore",
            "  quorate cluster create -c dev --local 3                    # start a cluster on this"
                    + " machine",
            "  quorate cluster status -c dev                              # check its health",
            "  quorate backup now -c dev                                  # take a backup",
            "  quorate restore run -c dev --latest --as dev2 --local 3    # restore it as a new"
                    + " cluster"
        })
final class QuorateCommand implements Runnable {
    /// Inherited by every subcommand.
    @Option(
            names = {"-v", "--verbose"},
            scope = ScopeType.INHERIT,
            description = "Show details: the reason for each step, and stack traces for errors.")
    private boolean verbose;

    @Spec private CommandSpec spec;

    /// Provides the text of `--version`.
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() throws IOException {
            return new String[] {"quorate " + BuildVersion.read()};
        }
    }

    boolean verbose() {
        return verbose;
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }
}
