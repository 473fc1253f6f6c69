package dev.quorate.cli.option;

import dev.quorate.SafetyCheck;
import dev.quorate.app.cluster.ChangePlan;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// The options that override a [SafetyCheck].
public final class OverrideOptions {
    public static final Set<String> NAMES = Set.of("--override", "--reason");

    @Option(
            names = "--override",
            paramLabel = "CHECK",
            description = "Override a safety check; repeatable.")
    private List<String> checks = List.of();

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Reason for --override, recorded in the history.")
    private List<String> reasons = List.of();

    /// Declares the checks of a command. Both its help and its `--override` follow this list.
    @Inherited
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Checks {
        SafetyCheck[] value();
    }

    /// Returns the checks that a command has declared.
    public static List<SafetyCheck> offered(CommandSpec command) {
        Checks declared = command.userObject().getClass().getAnnotation(Checks.class);
        return declared == null ? List.of() : List.of(declared.value());
    }

    /// Describes the checks of a command for its help.
    public static String help(CommandSpec command) {
        return offered(command).stream()
                .map(check -> "%s (%s)".formatted(check, effect(check)))
                .collect(Collectors.joining(", ", "Checks: ", "."));
    }

    private static String effect(SafetyCheck check) {
        return switch (check) {
            case QUORUM_MARGIN -> "allow the loss of quorum";
            case UNREACHABLE_HOSTS ->
                    "leave lost hosts as they are; risks a split brain if they still serve clients";
            case SILENT_MEMBERS -> "stop members that run but do not respond";
            case V2_KEYS -> "leave keys of the v2 store behind";
            case AUTH_OFF -> "turn authentication off";
            case RETIRED_KEYS -> "restore Secrets that may be unreadable";
            case DIFFERENT_DATA -> "replace data that differs from its backups";
            case PREFLIGHT -> "stop a member despite a known fault";
            case KUBERNETES_KEYS -> "write the keys of Kubernetes objects";
            case OUTDATED_ESCROW -> "rotate CAs without the store";
            case NEWER_SETTINGS -> "go back to older settings";
            case LOST_KIT ->
                    "write a recovery kit with new keys, which cannot open earlier backups";
        };
    }

    /// Returns the reason for overriding a check, or empty if it is not overridden.
    public Optional<String> reasonFor(SafetyCheck check, CommandLine commandLine) {
        return overridden(commandLine).contains(check) ? Optional.of(reason()) : Optional.empty();
    }

    /// Rejects a check that the command does not have, and an override without a reason.
    public void validate(CommandLine commandLine) {
        var _ = overridden(commandLine);
    }

    /// Returns the plan with the preflight overridden, if the operator has asked for that.
    public ChangePlan applyTo(ChangePlan plan) {
        return checks.contains(SafetyCheck.PREFLIGHT.toString())
                ? plan.overridingPreflight(reason())
                : plan;
    }

    /// Returns the checks that the operator has overridden.
    ///
    /// @throws ParameterException for a check that the command does not have, or if there is no
    ///   reason
    public Set<SafetyCheck> overridden(CommandLine commandLine) {
        List<SafetyCheck> offered = offered(commandLine.getCommandSpec());
        List<String> names = offered.stream().map(SafetyCheck::toString).toList();
        var overridden = EnumSet.noneOf(SafetyCheck.class);
        for (String check : checks) {
            if (!names.contains(check)) {
                throw new ParameterException(
                        commandLine,
                        "--override: unknown safety check \"%s\" (expected %s)"
                                .formatted(check, String.join(" or ", names)));
            }
            overridden.add(offered.get(names.indexOf(check)));
        }
        if (overridden.isEmpty()) {
            new GivenOptions(commandLine).refuse("requires --override", "--reason");
        } else {
            requireReason(commandLine);
        }
        return overridden;
    }

    /// Returns the text of `--reason`, which may be given once for each override.
    public String reason() {
        return String.join("; ", reasons.stream().distinct().toList());
    }

    private void requireReason(CommandLine commandLine) {
        if (reasons.isEmpty() || reasons.stream().anyMatch(String::isBlank)) {
            throw new ParameterException(commandLine, "--override requires --reason");
        }
        if (reasons.contains("REASON")) {
            throw new ParameterException(
                    commandLine,
                    "--reason: replace the placeholder REASON with your reason for the override");
        }
    }
}
