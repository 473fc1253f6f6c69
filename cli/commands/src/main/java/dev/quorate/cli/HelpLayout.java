package dev.quorate.cli;

import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ConfirmOptions;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.HistoryRangeOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.KeyOptions;
import dev.quorate.cli.option.OverrideOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TargetOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.option.WindowOptions;
import dev.quorate.cli.option.YesOption;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

import java.lang.reflect.Member;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Assigns commands and options to the headings under which help lists them, and selects the common
/// options.
final class HelpLayout {
    /// A heading and its subcommands, in display order.
    record Group(String heading, List<String> commands) {
        Group(String heading, String commands) {
            this(heading, List.of(commands.split(" ")));
        }
    }

    /// The headings of options, in display order.
    static final List<String> OPTION_HEADINGS =
            List.of(
                    "Options",
                    "Key selection",
                    "Restore target",
                    "History range",
                    "Backup store",
                    "Encryption and signatures",
                    "Safety overrides",
                    "Confirmation",
                    "Timeouts",
                    "Output");

    /// Headings for options that several classes declare. These take precedence over [#BY_CLASS].
    private static final Map<String, String> BY_NAME =
            Map.ofEntries(
                    Map.entry("--recipient", "Encryption and signatures"),
                    Map.entry("--no-encryption", "Encryption and signatures"),
                    Map.entry("--recovery-kit", "Encryption and signatures"),
                    Map.entry("--deleted-before", "Restore target"),
                    Map.entry("--from-file", "Restore target"),
                    Map.entry(DiskReserveOption.NAME, "Safety overrides"),
                    Map.entry("--confirm", "Confirmation"),
                    Map.entry("--timeout", "Timeouts"),
                    Map.entry("--wait", "Timeouts"),
                    Map.entry("--output", "Output"),
                    Map.entry("--verbose", "Output"),
                    Map.entry("--help", "Output"),
                    Map.entry("--version", "Output"));

    private static final Map<Class<?>, String> BY_CLASS =
            Map.ofEntries(
                    Map.entry(KeyOptions.class, "Key selection"),
                    Map.entry(TargetOptions.class, "Restore target"),
                    Map.entry(HistoryRangeOptions.class, "History range"),
                    Map.entry(WindowOptions.class, "History range"),
                    Map.entry(StoreOptions.class, "Backup store"),
                    Map.entry(IdentityOption.class, "Encryption and signatures"),
                    Map.entry(TrustOption.class, "Encryption and signatures"),
                    Map.entry(OverrideOptions.class, "Safety overrides"),
                    Map.entry(YesOption.class, "Confirmation"),
                    Map.entry(ChangeOptions.class, "Confirmation"),
                    Map.entry(ConfirmOptions.class, "Confirmation"));

    /// Groups of stable subcommands, for the commands that have many.
    private static final Map<String, List<Group>> GROUPS =
            Map.of(
                    "quorate",
                    List.of(
                            new Group("Clusters", "cluster member host certs"),
                            new Group("Backup and restore", "backup restore kube dr"),
                            new Group("Operations", "daemon doctor version")),
                    "quorate cluster",
                    List.of(
                            new Group("Inspect", "status list history env"),
                            new Group("Existing clusters", "adopt forget"),
                            new Group("Create and change", "create apply scale destroy"),
                            new Group("Maintain", "upgrade defrag")));

    /// The commands whose real run needs `-c`; see `ClusterOption.required()`. picocli cannot tell,
    /// because all commands share one `-c` option.
    private static final Set<String> CLUSTER_REQUIRED =
            Set.of(
                    "cluster apply",
                    "cluster scale",
                    "cluster defrag",
                    "cluster upgrade",
                    "cluster loadtest",
                    "cluster pause",
                    "cluster resume",
                    "cluster leader move",
                    "cluster destroy",
                    "cluster forget",
                    "cluster take-over",
                    "kube restore",
                    "kube revert",
                    "revert",
                    "certs rotate-ca start",
                    "certs rotate-ca finish",
                    "certs rotate-ca rollback",
                    "certs rotate-signing-key",
                    "member add",
                    "member remove",
                    "member replace",
                    "member promote",
                    "member start",
                    "member stop",
                    "member restart",
                    "member maintenance",
                    "member quarantine purge",
                    "backup import",
                    "backup prune",
                    "backup hold",
                    "backup release",
                    "backup accept-loss",
                    "backup choose-branch",
                    "backup schedule pause",
                    "backup schedule resume",
                    "backup schedule run",
                    "restore undo",
                    "dr recover-quorum",
                    "dr drill",
                    "certs renew",
                    "certs issue");

    /// The options that only `--help -v` shows if a command's help exceeds a screen. All others are
    /// common. An entry is a regular expression for an option's long name, or for a command and
    /// that name.
    private static final List<String> ADVANCED_OPTIONS =
            List.of(
                    "--(help|verbose|yes|no-input|timeout|wait)",
                    "--(override|use-disk-reserve|leaked-since)",
                    "(?!backup hold).* --reason",
                    "--(to-)?s3-(region|path-style|ca|profile|sse|kms-key-id|storage-class)",
                    "(?!cluster (adopt|create)).* --s3-endpoint",
                    "--(to-)?azure-endpoint",
                    "--(store-time|trust|recipient|escrow-recipient|no-encryption)",
                    "--(branch|allow-mismatch|files-at|accept-file|from-cluster|deleted-before)",
                    "(?!certs ).* --ca-dir",
                    "--(no-bump|keep-history|etcd-prefix|all-fields|quiet-period)",
                    "(restore|kube) .* --(store|identity|output)",
                    "restore .* --etcd-version",
                    "cluster top --(store|identity|encryption-config|(from-|to-)?revisions?)",
                    "revert --(store|identity|output|operation)",
                    "kube revert --(context|show-secrets|include-unknown)",
                    "kube diff --(before-delete|from-backup|to-backup|from-time|to-time|latest)",
                    "cluster adopt"
                        + " --(signing-key|deployment|context|installation|file|confirm|output)");

    private HelpLayout() {}

    static boolean isCommon(CommandSpec command, OptionSpec option) {
        String name = option.longestName();
        String qualified = name(command) + " " + name;
        return ADVANCED_OPTIONS.stream()
                .noneMatch(entry -> name.matches(entry) || qualified.matches(entry));
    }

    static String heading(OptionSpec option) {
        var byClass =
                option.userObject() instanceof Member field
                        ? BY_CLASS.getOrDefault(field.getDeclaringClass().getNestHost(), "Options")
                        : "Options";
        return BY_NAME.getOrDefault(option.longestName(), byClass);
    }

    /// Returns the groups of a command's subcommands, or an empty list if they are not grouped.
    static List<Group> groups(CommandSpec command) {
        return GROUPS.getOrDefault(command.qualifiedName(), List.of());
    }

    static boolean requiresCluster(CommandSpec command) {
        return CLUSTER_REQUIRED.contains(name(command));
    }

    /// Returns the words after `quorate`.
    static String name(CommandSpec command) {
        return command.qualifiedName().replaceFirst("quorate ", "");
    }
}
