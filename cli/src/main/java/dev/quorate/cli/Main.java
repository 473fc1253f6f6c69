package dev.quorate.cli;

import dev.quorate.cli.command.Environment;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/// The entry point of the `quorate` program.
public final class Main {
    private Main() {}

    @SuppressWarnings("SystemOut") // picocli's default writer does not report a closed pipe
    public static void main(String[] args) {
        useSimpleLogger();
        var out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        System.exit(commandLine(Environment.ofProcess(), args).setOut(out).execute(args));
    }

    /// Selects slf4j-simple, which starts faster than Logback. The daemon selects Logback instead.
    /// Must be called before any logger is created.
    public static void useSimpleLogger() {
        System.setProperty("slf4j.internal.verbosity", "WARN");
        System.setProperty("slf4j.provider", "org.slf4j.simple.SimpleServiceProvider");
    }

    /// Returns a new command line that can execute these arguments. Without arguments, it contains
    /// every command.
    public static CommandLine commandLine(Environment environment, String... arguments) {
        var failures = new ErrorHandler();
        return Commands.treeFor(environment, arguments)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setHelpSectionKeys(List.of("page"))
                .setHelpSectionMap(Map.of("page", help -> new HelpPage(help.commandSpec()).text()))
                .setExecutionExceptionHandler(failures)
                .setParameterExceptionHandler(failures);
    }
}
