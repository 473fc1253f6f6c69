package dev.quorate.tests.local.adoption;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.OperatorException;
import dev.quorate.app.adoption.ConnectionCheck;
import dev.quorate.app.adoption.EtcdDiscovery;
import dev.quorate.cli.option.ConnectionOptions;

import picocli.CommandLine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Runs the connection check or discovery in another JVM, for tests that need other privileges or
/// another trust store.
final class AdoptionProgram {
    private AdoptionProgram() {}

    /// @param arguments a root directory for discovery, or connection flags
    public static void main(String[] arguments) throws InterruptedException {
        try {
            if (arguments[0].startsWith("--")) {
                var options = CommandLine.populateCommand(new ConnectionOptions(), arguments);
                var spec =
                        options.resolve(
                                        Optional.empty(),
                                        Map.of(),
                                        Optional.empty(),
                                        Path.of("unused"))
                                .spec();
                System.out.println(ConnectionCheck.run(spec, InstantSource.system()));
            } else {
                System.out.println(new EtcdDiscovery(Path.of(arguments[0])).discover());
            }
        } catch (OperatorException e) {
            System.out.printf(
                    "exit %d: %s%nnext: %s%n",
                    e.failure().exitCode(), e.problem(), e.remedy().text());
        }
    }

    /// Makes a file or directory inaccessible to [#runUnprivileged], and returns its owner.
    static String close(Path file) throws IOException {
        if (isRoot()) {
            Files.setOwner(
                    file,
                    file.getFileSystem()
                            .getUserPrincipalLookupService()
                            .lookupPrincipalByName("65534"));
        }
        Files.setPosixFilePermissions(file, Set.of());
        return Files.getOwner(file).getName();
    }

    /// Runs without root's permission to read all files.
    static String runUnprivileged(List<String> arguments) throws IOException, InterruptedException {
        assumeTrue(
                !isRoot() || Files.exists(Path.of("/usr/bin/setpriv")),
                "root needs setpriv for this test");
        var prefix =
                isRoot()
                        ? List.of("setpriv", "--bounding-set=-dac_override,-dac_read_search")
                        : List.<String>of();
        return run(prefix, arguments);
    }

    static String run(List<String> prefix, List<String> arguments)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(prefix);
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());

        command.addAll(
                List.of(
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        AdoptionProgram.class.getName()));
        command.addAll(arguments);
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var output = process.inputReader()) {
            var printed = output.readAllAsString();
            process.waitFor();
            return printed;
        }
    }

    static boolean isRoot() {
        return System.getProperty("user.name").equals("root");
    }
}
