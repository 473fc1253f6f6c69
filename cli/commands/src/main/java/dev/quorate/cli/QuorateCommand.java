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
            "  quorate cluster adopt -c prod --discover --store /srv/backups     # back up the etcd"
                    + " here",
            "  quorate daemon install                                            # keep backing it"
                    + " up",
            "  quorate status                                                    # check health and"
                    + " backups",
            "  quorate backup log --deleted /app/                                # get deleted keys"
                    + " back",
            "  quorate revert -c prod --prefix /app/ --since now-5m --until now  # undo a bad"
                    + " script",
            "  quorate cluster create -c dev --local 3                           # or start a new"
                    + " cluster",
            "  quorate demo                                                      # or watch a demo"
        })
final class QuorateCommand implements Runnable {
    /// Inherited by every subcommand.
    @Option(
            names = {"-v", "--verbose"},
            scope = ScopeType.INHERIT,
            description =
                    "Show details: the reason for each step, all notes of a restore, and stack"
                            + " traces for errors.")
    private boolean verbose;

    @Spec private CommandSpec spec;

    /// Provides the text of `--version`.
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() throws IOException {
            return new String[] {"quorate " + BuildVersion.read()};
        }
    }

    /// Returns whether `-v` was given to a command or to any command above it.
    static boolean isVerbose(CommandSpec command) {
        return command.root().userObject() instanceof QuorateCommand root && root.verbose;
    }

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command");
    }
}
