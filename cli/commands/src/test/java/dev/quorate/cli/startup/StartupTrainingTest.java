package dev.quorate.cli.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

class StartupTrainingTest {
    /// The training ignores failures, and a command that fails early would leave its classes out of
    /// the cache.
    @Test
    void backsUpRestoresAndListsABucket(@TempDir Path stateRoot) throws IOException {
        Environment environment = TrainingCluster.environment(stateRoot);
        Properties before = (Properties) System.getProperties().clone();
        System.setProperty("aws.accessKeyId", "training");
        System.setProperty("aws.secretAccessKey", "training");
        try (var _ = TrainingCluster.serve(environment, 3);
                var bucket = new TrainingBucket()) {
            for (String[] arguments : StartupTraining.withBackups(stateRoot, bucket)) {
                var output = new StringWriter();
                var writer = new PrintWriter(output);
                int code =
                        Main.commandLine(environment, arguments)
                                .setOut(writer)
                                .setErr(writer)
                                .execute(arguments);
                assertThat(code).as("%s%n%s", List.of(arguments), output).isIn(0, 3);
            }
        } finally {
            System.setProperties(before);
        }
        assertThat(stateRoot.resolve("restored.db")).isNotEmptyFile();
    }
}
