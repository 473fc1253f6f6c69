package dev.quorate.cli;

import dev.quorate.cli.command.Environment;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/// The process: arguments in, exit code out.
public final class Main {
    private Main() {}

    @SuppressWarnings("SystemOut") // picocli's own writer does not tell when nobody reads any more
    public static void main(String[] args) {
        logSimply();
        var out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        System.exit(commandLine(Environment.ofProcess(), args).setOut(out).execute(args));
    }

    /// Two logs are on the class path; the one of the commands starts fastest. The daemon chooses
    /// the other. To be called before anything has a logger.
    public static void logSimply() {
        System.setProperty("slf4j.internal.verbosity", "WARN");
        System.setProperty("slf4j.provider", "org.slf4j.simple.SimpleServiceProvider");
    }

    /// As much of the command tree as these arguments can need, ready to execute them; without any,
    /// all of it. Each call makes a new one.
    public static CommandLine commandLine(Environment environment, String... arguments) {
        var failures = new ErrorHandler();
        return Commands.treeFor(environment, arguments)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setExecutionExceptionHandler(failures)
                .setParameterExceptionHandler(failures);
    }
}
