package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Starts a JVM, and reads from its log which thread has initialized which class.
@Timeout(300)
class PreloadingTest {
    private static final Pattern LINE =
            Pattern.compile("\\[(\\d+) *] \\d+ Initializing '([^']+)'(\\(no method\\))?");

    private static final String PICOCLI = "picocli/";
    private static final String JACKSON = "tools/jackson/";
    private static final String YAML = "org/snakeyaml/";
    private static final String NETTY = "io/netty/";

    /// The first class that a command initializes after its arguments are parsed.
    private static final String COMMAND_BEGINS = "dev/quorate/app/wiring/Services";

    @TempDir private Path directory;

    private record Initialized(String thread, String name, boolean hasInitializer) {}

    @Test
    void statusGivesEachLibraryAThreadOfItsOwnAndWaitsForAll() throws Exception {
        List<Initialized> all = run("-v cluster status");
        List<String> names = all.stream().map(Initialized::name).toList();
        assertThat(names).contains(COMMAND_BEGINS);
        List<Initialized> before = all.subList(0, names.indexOf(COMMAND_BEGINS));

        // Two threads in one library could deadlock on its static initializers.
        String json = onlyThread(before, JACKSON);
        String spec = onlyThread(before, YAML, "dev/quorate/manager/spec/codec/", "org/quartz/");
        String grpc = onlyThread(before, NETTY, "io/grpc/", "com/google/", "sun/security/ssl/");
        assertThat(List.of(onlyThread(before, PICOCLI), json, spec, grpc)).doesNotHaveDuplicates();
        assertThat(all.subList(before.size(), all.size()))
                .extracting(Initialized::thread)
                .doesNotContain(json, spec, grpc);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--version", "cluster status --help", "completion bash"})
    void commandThatObservesNothingPreloadsNothing(String arguments) throws Exception {
        List<Initialized> all = run(arguments);

        assertThat(threads(all, PICOCLI)).hasSize(1);
        assertThat(threads(all, "tools/jackson/databind/", NETTY, "sun/security/ec/")).isEmpty();
    }

    private static String onlyThread(List<Initialized> classes, String... packages) {
        Set<String> threads = threads(classes, packages);
        assertThat(threads).as("the threads that initialize %s", List.of(packages)).hasSize(1);
        return threads.iterator().next();
    }

    private static Set<String> threads(List<Initialized> classes, String... packages) {
        return classes.stream()
                .filter(Initialized::hasInitializer)
                .filter(each -> List.of(packages).stream().anyMatch(each.name()::startsWith))
                .map(Initialized::thread)
                .collect(Collectors.toSet());
    }

    private List<Initialized> run(String arguments) throws IOException, InterruptedException {
        Path log = directory.resolve("classes.log");
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-Xlog:class+init:file=" + log + ":tid"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
        command.addAll(List.of(arguments.split(" ")));
        var builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("output").toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE_"));
        builder.environment().put("QUORATE_HOME", directory.resolve("state").toString());
        Process process = builder.start();
        try {
            process.waitFor();
        } finally {
            process.destroyForcibly();
        }
        assertThat(directory.resolve("output")).content().doesNotContain("error: thread", "SLF4J");
        return LINE.matcher(Files.readString(log))
                .results()
                .map(line -> new Initialized(line.group(1), line.group(2), line.group(3) == null))
                .toList();
    }
}
