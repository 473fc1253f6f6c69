package dev.quorate.cli.startup;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DurableFiles;

import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Runs typical commands once while the JVM records its startup cache, so that their classes load
/// faster afterward.
///
/// The JVM maps the whole cache at every start. Help and version therefore use a smaller cache,
/// which is recorded with the argument `help`.
final class StartupTraining {
    private static final String HELP_ONLY = "help";
    private static final String CLUSTER = TrainingCluster.NAME;
    private static final String ADOPTED = "adopted";
    private static final String[][] WITHOUT_CLUSTER = {
        {"--version"}, {"version"}, {"--help"}, {"--no-such"}
    };
    private static final String[][] WITH_CLUSTER = {
        {"cluster", "list"},
        {"cluster", "status", "-c", CLUSTER},
        {"cluster", "status", "-c", CLUSTER, "-o", "json"},
        {"member", "list", "-c", CLUSTER},
        {"cluster", "apply", "--dry-run", "-c", CLUSTER},
        {"cluster", "history", "-c", CLUSTER},
        {"certs", "issue", "trainee", "-c", CLUSTER},
        {"certs", "status", "-c", CLUSTER}
    };

    private StartupTraining() {}

    static void main(String[] arguments) throws IOException {
        Main.useSimpleLogger();
        run(Environment.ofProcess(), WITHOUT_CLUSTER);
        if (List.of(arguments).contains(HELP_ONLY)) {
            return;
        }
        var stateRoot = Files.createTempDirectory("quorate-training");
        try {
            runClusterCommands(stateRoot);
        } finally {
            DurableFiles.deleteTree(stateRoot);
        }
    }

    private static void runClusterCommands(Path stateRoot) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var classPath = System.getProperty("java.class.path");
        var process =
                ChildProcesses.start(
                        new ProcessBuilder(
                                        java,
                                        "-cp",
                                        classPath,
                                        TrainingCluster.class.getName(),
                                        stateRoot.toString())
                                .redirectError(Redirect.DISCARD));
        try (var ready = process.inputReader()) {
            // If the cluster did not start, the cache is smaller and commands start slightly
            // slower.
            if (ready.readLine() != null) {
                run(TrainingCluster.environment(stateRoot), WITH_CLUSTER);
                // These come first in the SDK's chain, so it reads no real credentials.
                System.setProperty("aws.accessKeyId", "training");
                System.setProperty("aws.secretAccessKey", "training");
                try (var bucket = new TrainingBucket()) {
                    run(TrainingCluster.environment(stateRoot), withBackups(stateRoot, bucket));
                }
            }
        } finally {
            process.destroyForcibly();
        }
    }

    /// Returns the training commands that use backups. The imitated members have no processes, so
    /// they are backed up as an adopted cluster.
    static String[][] withBackups(Path stateRoot, TrainingBucket bucket) throws IOException {
        String spec = TrainingCluster.writeAdoptedSpec(stateRoot, ADOPTED).toString();
        String key = stateRoot.resolve("key.pem").toString();
        String file = stateRoot.resolve("restored.db").toString();
        return new String[][] {
            {"certs", "signing-key", "--to-file", key},
            {"cluster", "adopt", "-f", spec, "--signing-key", key},
            {"backup", "now", "-c", ADOPTED},
            {"backup", "list", "-c", ADOPTED},
            {"cluster", "status", "-c", ADOPTED},
            {"restore", "run", "-c", ADOPTED, "--latest", "--to-file", file, "--yes"},
            {
                "backup",
                "list",
                "-c",
                ADOPTED,
                "--store",
                "s3://training",
                "--s3-endpoint",
                bucket.endpoint(),
                "--s3-region",
                "us-east-1"
            }
        };
    }

    private static void run(Environment environment, String[][] commandLines) {
        for (var arguments : commandLines) {
            quietly(Main.commandLine(environment, arguments)).execute(arguments);
        }
    }

    private static CommandLine quietly(CommandLine commandLine) {
        var discard = new PrintWriter(Writer.nullWriter());
        return commandLine.setOut(discard).setErr(discard);
    }
}
