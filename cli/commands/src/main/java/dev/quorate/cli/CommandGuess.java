package dev.quorate.cli;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.spec.value.DidYouMean;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Finds the command that an operator meant by a habit from another tool, or by a typo. An operator
/// may run a guess without reading its help, so a guess never deletes, stops or replaces anything.
final class CommandGuess {
    /// The words of restic, pgBackRest, kubectl and etcdctl, and our verbs without their noun.
    static final Map<String, Remedy> HABITS = habits();

    /// The commands that make a change and may still be suggested for a typo.
    private static final Set<String> HARMLESS =
            Set.of(
                    "cluster adopt",
                    "cluster create",
                    "cluster spec",
                    "backup now",
                    "backup verify",
                    "backup export",
                    "backup hold",
                    "dr drill",
                    "dr runbook",
                    "daemon install",
                    "demo");

    private CommandGuess() {}

    private static Map<String, Remedy> habits() {
        var habits = new HashMap<String, Remedy>();
        add(
                habits,
                "init, stanza-create, adopt, backup init, cluster init, cluster add",
                Subcommand.CLUSTER_ADOPT
                        .on("NAME")
                        .with("--discover", "--store", "ADDRESS")
                        .comment("back up the etcd on this machine"));
        add(
                habits,
                "backup, backup create, backup run, backup start, snapshot save, snapshot create",
                Subcommand.BACKUP_NOW.run());
        add(
                habits,
                "snapshots, backups, backup snapshots, backup get, snapshot list, snapshot ls",
                Subcommand.BACKUP_LIST.run());
        add(habits, "info, stats, backup info", Subcommand.BACKUP_STATUS.run());
        add(habits, "backup describe", Subcommand.BACKUP_SHOW.with("latest"));
        add(habits, "check, verify, backup check", Subcommand.BACKUP_VERIFY.run());
        add(habits, "find, log, diff, backup diff", Subcommand.BACKUP_LOG.run());
        add(habits, "backup find", Subcommand.BACKUP_LOG.with("--deleted", "PREFIX"));
        add(
                habits,
                "forget, prune, expire, backup forget, backup expire, backup delete",
                Subcommand.BACKUP_PRUNE.with("--dry-run"));
        add(
                habits,
                "restore, restore latest, backup restore, cluster restore, snapshot restore",
                Subcommand.RESTORE_PLAN
                        .with("--latest")
                        .comment("for single keys: quorate restore keys --help"));
        add(habits, "get, list, ls, clusters", Subcommand.CLUSTER_LIST.run());
        add(
                habits,
                "describe, health, cluster describe, cluster show, cluster info, cluster health",
                Subcommand.CLUSTER_STATUS.run());
        add(
                habits,
                "config, spec, edit, cluster get, cluster config, cluster edit, cluster export",
                Subcommand.CLUSTER_SPEC.run());
        add(habits, "apply", Subcommand.CLUSTER_APPLY.with("-f", "FILE", "--dry-run"));
        add(habits, "logs", Subcommand.MEMBER_LOGS.with("MEMBER"));
        return Map.copyOf(habits);
    }

    private static void add(Map<String, Remedy> habits, String guesses, Remedy ours) {
        for (String guess : guesses.split(", ", -1)) {
            habits.put(guess, ours);
        }
    }

    /// Returns our command for a word that a group lacks.
    ///
    /// @param word empty if the group was run without a command
    static Optional<Remedy> forHabit(CommandSpec group, String word) {
        String typed = (group.qualifiedName() + " " + word).replaceFirst("quorate", "").strip();
        return Optional.ofNullable(HABITS.get(typed));
    }

    /// Returns the command of a group that is most like a word, unless it is destructive.
    static Optional<CommandSpec> forTypo(CommandSpec group, String word) {
        return new DidYouMean(word)
                .among(group.subcommands().keySet())
                .map(group.subcommands()::get)
                .map(CommandLine::getCommandSpec)
                // Every command that changes something has --yes.
                .filter(command ->
                        command.findOption("--yes") == null
                                || HARMLESS.contains(HelpLayout.name(command)));
    }
}
