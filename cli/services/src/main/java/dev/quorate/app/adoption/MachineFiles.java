package dev.quorate.app.adoption;

import dev.quorate.io.UserText;
import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.restore.adopted.ServerSettings;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// The read access to a machine that discovery needs.
interface MachineFiles {
    /// Reads a configuration file with [UserText].
    String read(Path file) throws IOException;

    /// Reads a file in `/proc`, which may contain zero bytes. Replaces bytes that are not UTF-8.
    String readProc(Path file) throws IOException;

    /// Reads the YAML file of etcd's `--config-file`, or that of k3s or RKE2.
    default ServerSettings readConfig(Path file) throws IOException {
        try {
            return ServerSettings.ofYaml(read(file), "is not valid YAML");
        } catch (IllegalArgumentException unknown) {
            throw EtcdDiscovery.unknownSettings("the configuration file " + file, unknown);
        }
    }

    Path readLink(Path link) throws IOException;

    /// Returns the sorted entries of a directory, or none if it does not exist.
    List<Path> list(Path directory) throws IOException;

    /// @throws AccessDeniedException if a closed directory hides the path
    boolean exists(Path path) throws AccessDeniedException;

    boolean isSameFile(Path first, Path second) throws IOException;

    /// Returns the directories in `proc` that may belong to an etcd process.
    List<Path> processes(Path proc) throws IOException;

    /// Asks the system's systemd for the main process of a unit.
    ///
    /// @return `MainPID=PID`, or an empty string if systemd does not answer
    String mainPid(String unit) throws IOException;

    /// Like [Files#exists], returns false for a path that cannot be checked.
    default boolean isVisible(Path path) {
        try {
            return exists(path);
        } catch (AccessDeniedException e) {
            return false;
        }
    }

    /// The files of this machine, with the permissions of this process.
    final class Local implements MachineFiles {
        private static final Duration TIMEOUT = Duration.ofSeconds(30);

        private final String systemctl;

        Local() {
            this("systemctl");
        }

        /// @param systemctl the program that asks systemd
        Local(String systemctl) {
            this.systemctl = systemctl;
        }

        @Override
        public String mainPid(String unit) throws IOException {
            var command = List.of(systemctl, "show", "-p", "MainPID", "--", unit);
            try {
                ExternalCommand.Result result =
                        new ExternalCommand(command, Path.of("/"), Map.of()).run(TIMEOUT);
                return result.succeeded() ? result.lastLine() : "";
            } catch (IOException _) {
                // This machine has no systemd.
                return "";
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
        }

        @Override
        public List<Path> list(Path directory) throws IOException {
            if (!Files.isDirectory(directory)) {
                return List.of();
            }
            try (var entries = Files.list(directory)) {
                return entries.sorted().toList();
            }
        }

        @Override
        public String read(Path file) throws IOException {
            return UserText.read(file);
        }

        @Override
        public String readProc(Path file) throws IOException {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        }

        @Override
        public Path readLink(Path link) throws IOException {
            return Files.readSymbolicLink(link);
        }

        @Override
        public boolean exists(Path path) throws AccessDeniedException {
            try {
                Files.readAttributes(path, BasicFileAttributes.class);
                return true;
            } catch (AccessDeniedException e) {
                throw e;
            } catch (IOException e) {
                return false;
            }
        }

        @Override
        public boolean isSameFile(Path first, Path second) throws IOException {
            return Files.isSameFile(first, second);
        }

        @Override
        public List<Path> processes(Path proc) throws IOException {
            try (var entries = Files.list(proc)) {
                return entries.filter(entry -> entry.getFileName().toString().matches("[0-9]+"))
                        .toList();
            }
        }
    }
}
