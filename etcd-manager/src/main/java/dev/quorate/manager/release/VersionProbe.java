package dev.quorate.manager.release;

import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Determines the version of binaries by running them.
public final class VersionProbe {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final Machine machine;

    public VersionProbe(Machine machine) {
        this.machine = machine;
    }

    /// Checks that a directory contains the binaries of a version. Returns the problem, if any.
    public Optional<String> problem(Path directory, EtcdVersion wanted)
            throws InterruptedException {
        for (var binary : EtcdBinary.of(wanted)) {
            var file = directory.resolve(binary.fileName());
            if (!Files.isRegularFile(file) || !Files.isExecutable(file)) {
                return Optional.of(
                        "%s has no executable %s".formatted(directory, binary.fileName()));
            }
        }
        for (var binary : EtcdBinary.of(wanted)) {
            try {
                var found = version(directory, binary);
                if (!found.equals(wanted)) {
                    return Optional.of(
                            "%s is version %s, not %s"
                                    .formatted(
                                            directory.resolve(binary.fileName()), found, wanted));
                }
            } catch (IOException e) {
                return Optional.of(IoErrorText.of(e));
            }
        }
        return Optional.empty();
    }

    /// @throws IOException if the binary cannot be run or does not print its version
    public EtcdVersion version(Path directory, EtcdBinary binary)
            throws IOException, InterruptedException {
        var file = directory.resolve(binary.fileName());
        var command =
                new ExternalCommand(
                        List.of(file.toString(), binary.versionArgument()),
                        directory,
                        machine.scrubbedEnvironment());
        var result = command.run(LIMIT);
        return binary.versionIn(result.output())
                .orElseThrow(() ->
                        new IOException(
                                "cannot determine the version of %s: %s"
                                        .formatted(file, result.lastLine())));
    }
}
