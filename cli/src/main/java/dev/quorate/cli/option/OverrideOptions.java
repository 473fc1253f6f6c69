package dev.quorate.cli.option;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.util.Optional;
import java.util.Set;

/// The options that override one named safety check. There is no general `--force`.
public final class OverrideOptions {
    public static final Set<String> NAMES = Set.of("--override", "--reason");

    @Option(
            names = "--override",
            paramLabel = "CHECK",
            description =
                    "Override a safety check. For stop, restart and upgrade, quorum-margin allows"
                        + " the cluster to lose quorum. For destroy and in-place restores,"
                        + " unreachable-hosts leaves lost hosts as they are, and risks a split"
                        + " brain if they still serve clients. For member remove, it removes a"
                        + " member that Quorate cannot stop. For restore keys, kubernetes-keys"
                        + " writes the keys of Kubernetes objects. For rotate-ca, outdated-escrow"
                        + " continues without the store. For take-over and recover-manager,"
                        + " newer-settings goes back to older settings.")
    private @Nullable String check;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Reason for --override, recorded in the history.")
    private @Nullable String reason;

    /// Returns the reason for overriding the named check, or empty if it is not overridden.
    public Optional<String> reasonFor(String name, CommandLine commandLine) {
        if (check == null) {
            return Optional.empty();
        }
        if (!check.equals(name)) {
            throw new ParameterException(
                    commandLine,
                    "--override: unknown safety check \"%s\" (expected %s)".formatted(check, name));
        }
        if (reason == null || reason.isBlank()) {
            throw new ParameterException(commandLine, "--override requires --reason");
        }
        if (reason.equals("REASON")) {
            throw new ParameterException(
                    commandLine,
                    "--reason: replace the placeholder REASON with your reason for the override");
        }
        return Optional.of(reason);
    }
}
