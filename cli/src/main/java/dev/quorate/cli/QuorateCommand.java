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

/// The root command. It only carries its subcommands: alone it is a usage error.
@Command(
        name = "quorate",
        description = "Keeps etcd clusters alive and makes every moment of them recoverable.",
        mixinStandardHelpOptions = true,
        versionProvider = QuorateCommand.Version.class,
        synopsisSubcommandLabel = "COMMAND",
        footerHeading = "%nExample:%n",
        footer = "  quorate --version")
final class QuorateCommand implements Runnable {
    /// Every command below has it too.
    @Option(
            names = {"-v", "--verbose"},
            scope = ScopeType.INHERIT,
            description = "With an error, show where in the program it came from.")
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
