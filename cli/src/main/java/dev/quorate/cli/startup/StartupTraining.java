package dev.quorate.cli.startup;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;

import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/// What the launcher runs once while the JVM records a start-up cache: the paths that every command
/// takes before it does any work, and those of looking at a cluster. The classes loaded here start
/// faster afterwards. As each start takes in the whole cache, what needs no cluster has one of its
/// own, recorded with the argument `words`.
final class StartupTraining {
    private static final String WORDS = "words";
    private static final String CLUSTER = TrainingCluster.NAME;
    private static final String[][] WITHOUT_CLUSTER = {
        {"--version"}, {"version"}, {"--help"}, {"--no-such"}
    };
    private static final String[][] WITH_CLUSTER = {
        {"cluster", "list"},
        {"cluster", "status", "-c", CLUSTER},
        {"cluster", "status", "-c", CLUSTER, "-o", "json"},
        {"member", "list", "-c", CLUSTER},
        {"cluster", "plan", "-c", CLUSTER},
        {"cluster", "history", "-c", CLUSTER},
        {"certs", "issue", "trainee", "-c", CLUSTER},
        {"certs", "status", "-c", CLUSTER}
    };

    private StartupTraining() {}

    static void main(String[] arguments) throws IOException {
        Main.logSimply();
        run(Environment.ofProcess(), WITHOUT_CLUSTER);
        if (List.of(arguments).contains(WORDS)) {
            return;
        }
        var home = Files.createTempDirectory("quorate-training");
        try {
            lookAtCluster(home);
        } finally {
            delete(home);
        }
    }

    private static void lookAtCluster(Path home) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var classPath = System.getProperty("java.class.path");
        var process =
                new ProcessBuilder(
                                java,
                                "-cp",
                                classPath,
                                TrainingCluster.class.getName(),
                                home.toString())
                        .redirectError(Redirect.DISCARD)
                        .start();
        try (var ready = process.inputReader()) {
            // Without a cluster the cache has less in it, and commands start a little slower.
            if (ready.readLine() != null) {
                run(TrainingCluster.environment(home), WITH_CLUSTER);
            }
        } finally {
            process.destroyForcibly();
        }
    }

    private static void run(Environment environment, String[][] commandLines) {
        for (var arguments : commandLines) {
            quietly(Main.commandLine(environment, arguments)).execute(arguments);
        }
    }

    private static CommandLine quietly(CommandLine commandLine) {
        var nowhere = new PrintWriter(Writer.nullWriter());
        return commandLine.setOut(nowhere).setErr(nowhere);
    }

    private static void delete(Path directory) throws IOException {
        try (var content = Files.walk(directory)) {
            for (var path : content.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
