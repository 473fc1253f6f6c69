package dev.quorate.cli;

import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.app.ExitCleanup;
import dev.quorate.app.Preloading;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.command.WaitNotice;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.QuietOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.QuietOutput;
import dev.quorate.http.HttpRoute;
import dev.quorate.io.DiskReserve;

import picocli.CommandLine;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// The entry point of the `quorate` program.
public final class Main {
    /// Silence is normal for these commands.
    private static final Set<String> LONG_RUNNING =
            Set.of("quorate daemon run", "quorate ui", "quorate demo", "quorate etcdctl");

    private static final Pattern OBSERVING =
            Pattern.compile("(status|cluster status|cluster list|member list)( .*)?");

    private static final Pattern OWN_VARIABLE =
            Pattern.compile(
                    "(QUORATE|ETCDCTL|AWS|AZURE)_.*|XDG_.*_HOME|HOME|KUBECONFIG|SSL_CERT_FILE");

    /// The JVM puts this in place of bytes that it cannot decode.
    private static final int REPLACEMENT_CHARACTER = 0xFFFD;

    private Main() {}

    @SuppressWarnings("SystemOut") // picocli's default writer does not report a closed pipe
    public static void main(String[] args) {
        useSimpleLogger();
        nameUserByIdIfUnknown();
        HttpRoute.allowProxyPasswords();
        Thread.setDefaultUncaughtExceptionHandler(ThreadFailures::failed);
        Preloading libraries = observesCluster(args) ? Preloading.start() : Preloading.NONE;
        var environment = Environment.ofProcess();
        ExitCleanup.install(environment.variables(), new CleanupWarnings());
        var notice = new WaitNotice();
        var commandLine =
                commandLine(environment, args)
                        .setOut(notice.watch(System.out))
                        .setErr(notice.watch(System.err));
        commandLine.setExecutionStrategy(parsed -> {
            libraries.await();
            requireDecoded(parsed, environment.variables());
            var command = parsed.asCommandLineList().getLast();
            Thread.setDefaultUncaughtExceptionHandler(new ThreadFailures(command));
            if (!LONG_RUNNING.contains(command.getCommandSpec().qualifiedName())
                    && !isQuiet(command)) {
                notice.start(command.getErr(), environment.terminal());
            }
            return execute(parsed);
        });
        System.exit(commandLine.execute(args));
    }

    /// Prints directly, because the cleanup belongs to no command.
    private static final class CleanupWarnings implements NoticeListener {
        @Override
        @SuppressWarnings("SystemOut")
        public void warning(String message) {
            System.err.println("warning: " + message);
        }
    }

    /// Java calls a user without an account "?", as in a container with `--user 4242`. Messages and
    /// commands such as `chown` need the ID instead.
    private static void nameUserByIdIfUnknown() {
        if (!"?".equals(System.getProperty("user.name"))) {
            return;
        }
        try {
            System.setProperty("user.name", Files.getOwner(Path.of("/proc/self")).getName());
        } catch (IOException _) {
            // A missing name must not stop the command.
        }
    }

    /// Returns whether the arguments select a command that spends most of its time starting up in
    /// order to probe a cluster once.
    private static boolean observesCluster(String[] args) {
        var words = new ArrayList<>(List.of(args));
        words.removeAll(List.of("-v", "--verbose"));
        return OBSERVING.matcher(String.join(" ", words)).matches()
                && !words.contains("-h")
                && !words.contains("--help");
    }

    /// Refuses text that the JVM could not decode, because it would name another key or file.
    private static void requireDecoded(ParseResult parsed, Map<String, String> variables) {
        var inputs = new LinkedHashMap<String, String>();
        List<String> arguments = parsed.originalArgs();
        for (int i = 0; i < arguments.size(); i++) {
            inputs.put("argument " + (i + 1), arguments.get(i));
        }
        variables.forEach((name, value) -> {
            if (OWN_VARIABLE.matcher(name).matches()) {
                inputs.put("the variable " + name, value);
            }
        });
        inputs.put("the name of the working directory", System.getProperty("user.dir"));

        String encoding = System.getProperty("native.encoding");
        String problem =
                encoding.equals("UTF-8")
                        ? "is not valid UTF-8"
                        : "cannot be read in the locale's encoding %s; set LC_ALL to a UTF-8 locale from `locale -a`"
                                .formatted(encoding);
        inputs.forEach((input, text) -> {
            if (text.indexOf(REPLACEMENT_CHARACTER) >= 0) {
                throw new ParameterException(
                        parsed.asCommandLineList().getLast(), input + " " + problem);
            }
        });
    }

    /// Wraps an `Error`, because picocli passes only exceptions to the error handler.
    private static int execute(ParseResult parsed) {
        requireVersionAlone(parsed);
        try {
            CommandLine command = parsed.asCommandLineList().getLast();
            if (isQuiet(command)) {
                return QuietOutput.run(command, () -> runAndFinish(parsed));
            }
            return runAndFinish(parsed);
        } catch (Error e) {
            throw new ExecutionException(
                    parsed.asCommandLineList().getLast(),
                    e.toString(),
                    new IllegalStateException(e));
        }
    }

    /// Refuses `quorate --version` with a command, which picocli would skip.
    private static void requireVersionAlone(ParseResult parsed) {
        if (parsed.isVersionHelpRequested()
                && (parsed.hasSubcommand() || !parsed.unmatched().isEmpty())) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(),
                    "--version prints the version of Quorate, and takes no command or argument");
        }
    }

    private static boolean isQuiet(CommandLine command) {
        return command.getParseResult().hasMatchedOption(QuietOption.NAME)
                && !command.isUsageHelpRequested();
    }

    private static int runAndFinish(ParseResult parsed) {
        if (!(parsed.asCommandLineList().getLast().getCommand() instanceof BaseCommand command)) {
            return runWithReserve(parsed);
        }
        try {
            command.printFullTimes();
            supplyKeys(parsed, command);
            int code = runWithReserve(parsed);
            return code == ExitCode.DONE && command.unverified() ? ExitCode.WARNINGS : code;
        } finally {
            command.finish();
        }
    }

    private static void supplyKeys(ParseResult parsed, BaseCommand command) {
        CommandLine line = parsed.asCommandLineList().getLast();
        if (line.isUsageHelpRequested()) {
            return;
        }
        try {
            command.supplyKeys();
        } catch (IOException | UncheckedIOException | OperatorException failed) {
            throw new ExecutionException(line, failed.toString(), failed);
        }
    }

    private static int runWithReserve(ParseResult parsed) {
        ParseResult command = parsed.asCommandLineList().getLast().getParseResult();
        var toFile = command.matchedOption("--to-file");
        if (toFile != null && toFile.getValue() instanceof Path file) {
            DiskReserve.register(file.toAbsolutePath().resolveSibling(""), "--to-file");
        }
        if (command.matchedOptionValue(DiskReserveOption.NAME, false)) {
            return DiskReserve.suspendDuring(() -> new RunLast().execute(parsed));
        }
        return new RunLast().execute(parsed);
    }

    /// Selects slf4j-simple, which starts faster than Logback. The daemon selects Logback instead.
    /// Must be called before any logger is created.
    public static void useSimpleLogger() {
        System.setProperty("slf4j.internal.verbosity", "WARN");
        // No library logs to the terminal. Quorate reports each failed call itself.
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "off");
        System.setProperty("org.slf4j.simpleLogger.log.dev.quorate", "info");
        // This leaves java.util.logging without a handler, and System.Logger writes there too.
        System.setProperty("java.util.logging.config.file", "/dev/null");
        System.setProperty("slf4j.provider", "org.slf4j.simple.SimpleServiceProvider");
    }

    /// Returns a new command line that can execute these arguments. Without arguments, it contains
    /// every command.
    public static CommandLine commandLine(Environment environment, String... arguments) {
        var failures = new ErrorHandler();
        return Commands.treeFor(environment, arguments)
                // A key may begin with @.
                .setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setHelpSectionKeys(List.of("page"))
                .setHelpSectionMap(Map.of("page", help -> help(help.commandSpec())))
                .setExecutionStrategy(Main::execute)
                .setExecutionExceptionHandler(failures)
                .setParameterExceptionHandler(failures);
    }

    private static String help(CommandSpec command) {
        var page = new HelpPage(command);
        return QuorateCommand.isVerbose(command) ? page.text() : page.screen();
    }
}
