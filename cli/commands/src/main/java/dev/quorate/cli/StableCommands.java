package dev.quorate.cli;

import picocli.CommandLine.Model.CommandSpec;

import java.util.Set;

/// The everyday commands, whose names, options and JSON output later releases keep. Every other
/// command is advanced, and may change in a minor release.
final class StableCommands {
    static final Set<String> NAMES =
            Set.of(
                    "cluster create",
                    "cluster adopt",
                    "cluster forget",
                    "cluster list",
                    "cluster status",
                    "cluster env",
                    "cluster apply",
                    "cluster scale",
                    "cluster upgrade",
                    "cluster defrag",
                    "cluster history",
                    "cluster destroy",
                    "member list",
                    "member add",
                    "member remove",
                    "member replace",
                    "member restart",
                    "member logs",
                    "host trust",
                    "backup now",
                    "backup list",
                    "backup status",
                    "backup verify",
                    "backup prune",
                    "backup log",
                    "restore plan",
                    "restore run",
                    "restore undo",
                    "restore keys",
                    "kube deleted",
                    "kube restore",
                    "dr recover-quorum",
                    "dr recover-manager",
                    "dr drill",
                    "certs status",
                    "certs issue",
                    "daemon install",
                    "daemon run",
                    "doctor",
                    "version");

    private StableCommands() {}

    /// Returns whether this is a stable command, or a group that has one.
    static boolean includes(CommandSpec command) {
        String prefix = command.qualifiedName() + " ";
        return NAMES.stream()
                .anyMatch(name -> String.join(" ", "quorate", name, "").startsWith(prefix));
    }
}
