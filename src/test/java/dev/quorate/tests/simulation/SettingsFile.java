package dev.quorate.tests.simulation;

import dev.quorate.tests.support.AgeKeys;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// The backup settings in a spec file that an operator writes. A zero, an empty list and `false`
/// are omitted from the file.
///
/// @param readers the identity files of the backups' recipients
/// @param escrowReaders the identity files of the escrow's recipients
record SettingsFile(
        int windowDays, int keep, List<Path> readers, List<Path> escrowReaders, boolean secondary) {
    static final SettingsFile ALL_OMITTED = new SettingsFile(0, 0, List.of(), List.of(), false);

    SettingsFile withRetention(int newWindowDays, int newKeep) {
        return new SettingsFile(newWindowDays, newKeep, readers, escrowReaders, secondary);
    }

    SettingsFile withReaders(List<Path> newReaders) {
        return new SettingsFile(windowDays, keep, newReaders, escrowReaders, secondary);
    }

    SettingsFile withEscrowReaders(List<Path> newReaders) {
        return new SettingsFile(windowDays, keep, readers, newReaders, secondary);
    }

    SettingsFile withSecondary(boolean newSecondary) {
        return new SettingsFile(windowDays, keep, readers, escrowReaders, newSecondary);
    }

    /// Returns what the written values promise.
    Protection protection(long revision) {
        return new Protection(
                Duration.ofDays(windowDays), keep, readers.isEmpty() ? Long.MAX_VALUE : revision);
    }

    static Path secondaryStore(Deployment deployment) {
        return deployment.root.resolve("secondary");
    }

    /// Writes the spec, and returns `file`.
    Path write(Path file, Deployment deployment, String endpoint) throws IOException {
        var yaml =
                new StringBuilder(
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: prod}
                        spec:
                          external: {endpoints: ["%s"]}
                          backup:
                            store: file://%s
                        """
                                .formatted(endpoint, deployment.store()));
        if (windowDays > 0) {
            yaml.append("    retention: {window: %dd, keep: %d}\n".formatted(windowDays, keep));
        }
        if (!readers.isEmpty()) {
            yaml.append("    encryption: {recipients: %s}\n".formatted(recipients(readers)));
        }
        if (!escrowReaders.isEmpty()) {
            yaml.append("    escrow: {recipients: %s}\n".formatted(recipients(escrowReaders)));
        }
        if (secondary) {
            yaml.append(
                    "    secondary: {store: \"file://%s\"}\n"
                            .formatted(secondaryStore(deployment)));
        }
        return Files.writeString(file, yaml);
    }

    private static List<String> recipients(List<Path> identities) throws IOException {
        var recipients = new ArrayList<String>();
        for (Path identity : identities) {
            recipients.add(AgeKeys.recipientOf(identity));
        }
        return recipients;
    }

    @Override
    public String toString() {
        return "window %dd, keep %d, readers %s, escrow %s, secondary %s"
                .formatted(
                        windowDays,
                        keep,
                        readers.stream().map(Path::getFileName).toList(),
                        escrowReaders.stream().map(Path::getFileName).toList(),
                        secondary);
    }
}
