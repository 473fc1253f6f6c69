package dev.quorate.cli;

import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

import java.util.Optional;
import java.util.Set;

/// Says what a command cannot have changed, for an error that can occur at any point of it.
final class CommandEffects {
    /// A command that is missing here may have made changes, as far as its errors say.
    static final Set<String> READ_ONLY =
            Set.of(
                    "backup list",
                    "backup log",
                    "backup report",
                    "backup schedule list",
                    "backup show",
                    "backup status",
                    "certs status",
                    "cluster endpoints",
                    "cluster history",
                    "cluster list",
                    "cluster status",
                    "cluster validate",
                    "cluster top",
                    "daemon status",
                    "dr status",
                    "etcd list",
                    "kube deleted",
                    "kube diff",
                    "kube get",
                    "kube history",
                    "kube list",
                    "member list",
                    "member logs",
                    "member quarantine list",
                    "ops list",
                    "ops show",
                    "restore plan",
                    "snapshot show",
                    "snapshot verify",
                    "status");

    /// These write only records, and data of their own.
    static final Set<String> CHECKS = Set.of("backup verify", "dr drill");

    private CommandEffects() {}

    /// Returns full sentences, or nothing if the command may have changed a cluster or a backup.
    static Optional<String> unchanged(CommandLine command) {
        String name = command.getCommandSpec().qualifiedName().replace("quorate ", "");
        ParseResult parsed = command.getParseResult();
        if (READ_ONLY.contains(name) || parsed.matchedOptionValue("--dry-run", false)) {
            return Optional.of("Nothing was changed.");
        }
        if (CHECKS.contains(name) || parsed.hasMatchedOption("--to-file")) {
            return Optional.of("No cluster and no backup was changed.");
        }
        return Optional.empty();
    }
}
