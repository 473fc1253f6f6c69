package dev.quorate.manager.release;

import dev.quorate.ErrorText;
import dev.quorate.Problem;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Determines the version of binaries by running them. Binaries for another platform cannot be run,
/// so their content is checked instead.
public final class VersionProbe {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /// The offset of `e_machine` in an ELF header, and its values (elf.h).
    private static final int ELF_MACHINE_OFFSET = 18;

    private static final Map<Platform, String> ELF_MACHINES =
            Map.of(Platform.LINUX_AMD64, "\076\0", Platform.LINUX_ARM64, "\267\0");
    private final Machine machine;
    private final Platform platform;

    /// @param platform the platform that the binaries are for
    public VersionProbe(Machine machine, Platform platform) {
        this.machine = machine;
        this.platform = platform;
    }

    /// Checks that a directory contains the binaries of a version. Returns the problem, if any.
    public Optional<Problem> problem(Path directory, EtcdVersion wanted)
            throws InterruptedException {
        return problem(directory, wanted, ReleaseOrigin.OFFICIAL);
    }

    /// Like [#problem(Path, EtcdVersion)]. Binaries that were copied from a member are not run.
    public Optional<Problem> problem(Path directory, EtcdVersion wanted, ReleaseOrigin origin)
            throws InterruptedException {
        boolean trusted = origin != ReleaseOrigin.COPIED;
        for (var binary : EtcdBinary.of(wanted, origin)) {
            var file = directory.resolve(binary.fileName());
            if (!Files.isRegularFile(file) || !Files.isExecutable(file)) {
                return Optional.of(
                        new Problem(
                                "%s has no executable %s".formatted(directory, binary.fileName())));
            }
        }
        for (var binary : EtcdBinary.of(wanted, origin)) {
            try {
                if (!trusted || !platform.equals(machine.platform())) {
                    checkContent(directory.resolve(binary.fileName()), wanted);
                    continue;
                }
                var found = version(directory, binary);
                if (!found.equals(wanted)) {
                    return Optional.of(
                            new Problem(
                                    "%s is version %s, not %s"
                                            .formatted(
                                                    directory.resolve(binary.fileName()),
                                                    found,
                                                    wanted)));
                }
            } catch (IOException e) {
                return Optional.of(new Problem(ErrorText.of(e)));
            }
        }
        return Optional.empty();
    }

    private void checkContent(Path file, EtcdVersion wanted) throws IOException {
        var content = Files.readString(file, StandardCharsets.ISO_8859_1);
        var elfMachine = ELF_MACHINES.get(platform);
        if (elfMachine == null
                || !content.startsWith("\177ELF")
                || !content.startsWith(elfMachine, ELF_MACHINE_OFFSET)) {
            throw new IOException("%s is not a %s executable".formatted(file, platform));
        }
        // Every etcd program has its version as a string constant.
        if (!content.contains(wanted.toString())) {
            throw new IOException("%s is not version %s".formatted(file, wanted));
        }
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
