package dev.quorate.cli.option;

import dev.quorate.SafetyCheck;
import dev.quorate.app.cluster.ChangePlan;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The options that override a [SafetyCheck].
public final class OverrideOptions {
    public static final Set<String> NAMES = Set.of("--override", "--reason");

    @Option(
            names = "--override",
            paramLabel = "CHECK",
            description =
                    "Override a safety check; repeatable. A refusal names its check: quorum-margin"
                        + " (allow the loss of quorum), unreachable-hosts (leave lost hosts as they"
                        + " are; risks a split brain if they still serve clients), silent-members"
                        + " (stop members that run but do not respond), v2-keys (leave keys of the"
                        + " v2 store behind), preflight (stop a member despite a known fault),"
                        + " kubernetes-keys (write the keys of Kubernetes objects), outdated-escrow"
                        + " (rotate CAs without the store) or newer-settings (go back to older"
                        + " settings).")
    private List<String> checks = List.of();

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Reason for --override, recorded in the history.")
    private List<String> reasons = List.of();

    /// Returns the reason for overriding a command's only check, or empty if it is not overridden.
    public Optional<String> reasonFor(SafetyCheck check, CommandLine commandLine) {
        return among(List.of(check), commandLine).isEmpty()
                ? Optional.empty()
                : Optional.of(reason());
    }

    /// Like [#reasonFor], for a command that also offers [SafetyCheck#PREFLIGHT].
    public Optional<String> reasonBesidePreflight(SafetyCheck check, CommandLine commandLine) {
        boolean overridden =
                among(List.of(check, SafetyCheck.PREFLIGHT), commandLine).contains(check);
        return overridden ? Optional.of(reason()) : Optional.empty();
    }

    /// Rejects any override other than [SafetyCheck#PREFLIGHT].
    public void allowOnlyPreflight(CommandLine commandLine) {
        var _ = among(List.of(SafetyCheck.PREFLIGHT), commandLine);
    }

    /// Returns the plan with the preflight overridden, if the operator has asked for that.
    public ChangePlan applyTo(ChangePlan plan) {
        return checks.contains(SafetyCheck.PREFLIGHT.toString())
                ? plan.overridingPreflight(reason())
                : plan;
    }

    /// Returns the checks that the operator has overridden.
    ///
    /// @param offered all checks of the command
    /// @throws ParameterException for any other check, or if there is no reason
    public Set<SafetyCheck> among(List<SafetyCheck> offered, CommandLine commandLine) {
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
        if (!overridden.isEmpty()) {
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
