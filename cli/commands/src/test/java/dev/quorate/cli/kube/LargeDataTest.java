package dev.quorate.cli.kube;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.repository.WrittenRepository;
import dev.quorate.cli.Main;
import dev.quorate.cli.Shell;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Runs commands in a process with the launcher's heap, on data that is larger than that heap.
@Tag("slow")
class LargeDataTest {
    @TempDir private Path root;
    private WrittenRepository repository;

    @BeforeEach
    void open() throws Exception {
        repository = new WrittenRepository(root);
    }

    @AfterEach
    void close() {
        repository.close();
    }

    private static String key(int number) {
        return "/registry/configmaps/team-%d/settings-of-application-%d"
                .formatted(number % 500, number);
    }

    private static String configMap(int version, int bytes) {
        return """
        {"apiVersion": "v1", "kind": "ConfigMap", "data": {"text": "%d %s"},
         "metadata": {"creationTimestamp": "2026-01-02T12:00:00Z", "managedFields": [
           {"manager": "script-%d", "operation": "Update", "fieldsV1": {"f:data": {"f:text": {}}}}]}}
        """
                .formatted(version, "x".repeat(bytes), version % 2);
    }

    private void putAll(int objects, int version, int bytes) throws Exception {
        String value = configMap(version, bytes);
        for (int number = 0; number < objects; number++) {
            repository.put(key(number), value);
            if (number % 100 == 0) {
                repository.commit();
            }
        }
        repository.segment();
    }

    @Test
    void listsAndComparesHalfAMillionObjects() throws Exception {
        putAll(500_000, 0, 10);
        repository.snapshot();
        long before = repository.commit();
        putAll(3, 1, 10);

        assertThat(countLines("configmaps/", "kube list")).isEqualTo(500_000);
        assertThat(countLines("\"ConfigMap\"", "kube list -o json")).isEqualTo(500_000);
        assertThat(countLines("update ", "kube diff --from-revision " + before)).isEqualTo(3);
    }

    @Test
    void comparesAHundredThousandChangedObjects() throws Exception {
        putAll(100_000, 0, 3000);
        repository.snapshot();
        long before = repository.commit();
        putAll(100_000, 1, 3000);
        putAll(100_000, 2, 3000);

        assertThat(countLines("by script-1, script-0", "kube diff --from-revision " + before))
                .isEqualTo(100_000);
    }

    @Test
    void showsSixteenThousandVersionsOfOneObject() throws Exception {
        putAll(1, 0, 20_000);
        repository.snapshot();
        for (int version = 1; version <= 16_000; version++) {
            repository.put(key(0), configMap(version, 20_000)).commit();
        }
        repository.delete(key(0)).segment();
        String history = "kube history cm/settings-of-application-0";

        assertThat(countLines("data.text", history)).isEqualTo(16_000);
        assertThat(countLines("\"update\"", history + " -o json")).isEqualTo(16_000);
        assertThat(
                        countLines(
                                "16000 x",
                                "kube get cm/settings-of-application-0 --before-delete " + key(0)))
                .isOne();
    }

    @Test
    void logsOneDeletionOfManyLongKeysWithinATimeRange() throws Exception {
        putAll(1, 0, 10);
        repository.snapshot();
        String name = "k".repeat(1_400_000);
        for (int number = 0; number < 300; number++) {
            repository.delete(name + number);
        }
        repository.segment();

        assertThat(countLines(" delete ", "backup log --since 2026-01-02T12:00:00Z"))
                .isEqualTo(300);
    }

    private long countLines(String text, String command) throws Exception {
        var words =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:+UseSerialGC",
                                "--enable-native-access=ALL-UNNAMED",
                                "-cp",
                                System.getProperty("java.class.path"),
                                Main.class.getName()));
        words.addAll(List.of(command.split(" ")));
        words.addAll(repository.options());
        Path errors = root.resolve("errors");
        var builder = new ProcessBuilder(words).redirectError(errors.toFile());
        builder.environment().putAll(new Shell(root.resolve("home")).environment().variables());

        Process process = builder.start();
        try (var out = process.inputReader(StandardCharsets.UTF_8)) {
            long count = out.lines().filter(line -> line.contains(text)).count();
            assertThat(process.waitFor()).as(Files.readString(errors)).isZero();
            return count;
        } finally {
            process.destroyForcibly();
        }
    }
}
