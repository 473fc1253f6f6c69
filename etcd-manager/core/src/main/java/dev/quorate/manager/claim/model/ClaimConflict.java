package dev.quorate.manager.claim.model;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/// The evidence that a manager was replaced, or that its state is outdated.
///
/// @param tokens those that the manager does not admit; at least one
/// @param hasEscrow whether the spec has escrow recipients
/// @param keepsRecipients whether the spec names no recipients, and those of the fencing tokens
///   apply
public record ClaimConflict(
        String cluster,
        ClaimRecord own,
        List<ObservedToken> tokens,
        boolean hasEscrow,
        boolean keepsRecipients) {
    public ClaimConflict {
        tokens = List.copyOf(tokens);
    }

    private ObservedToken newest() {
        return Collections.max(
                tokens, Comparator.comparing(ObservedToken::token, FencingToken.ORDER));
    }

    public boolean replaced() {
        return newest().token().claim().replaces(own.claim());
    }

    /// Returns whether a new backup would be readable by a retired recipient, or not be encrypted.
    public boolean stopsBackups() {
        return lacks(SettingsVersion::recipients) && !keepsRecipients;
    }

    public boolean lacks(Function<SettingsVersion, String> part) {
        return tokens.stream().anyMatch(seen -> own.lacks(seen.token(), part));
    }

    public String problem() {
        FencingToken theirs = newest().token();
        if (replaced()) {
            return "the manager on %s has taken over cluster \"%s\", according to %s"
                    .formatted(theirs.claim().machine(), cluster, newest().source());
        }
        return "this state of cluster \"%s\" is outdated: %s".formatted(cluster, missingSettings());
    }

    /// Says who has which settings that this manager lacks.
    public String missingSettings() {
        var parts = new ArrayList<String>();
        if (lacks(SettingsVersion::cas)) {
            parts.add("CAs");
        }
        if (lacks(SettingsVersion::recipients)) {
            parts.add("recipients");
        }
        long theirs = newest().token().settings().number();
        long ours = own.settings().number();
        String text =
                theirs > ours
                        ? "%s has settings version %d instead of %d"
                                .formatted(newest().source(), theirs, ours)
                        : "%s has settings version %d from another copy of the state"
                                .formatted(newest().source(), theirs);
        return parts.isEmpty() ? text : text + ", with other " + String.join(" and ", parts);
    }

    public Remedy remedy() {
        Remedy retire = Subcommand.CLUSTER_FORGET.on(cluster);
        Remedy takeOver = Subcommand.CLUSTER_TAKE_OVER.on(cluster);
        if (replaced()) {
            return retire.comment("retires this manager; changes no member and no backup")
                    .or(
                            takeOver.comment(
                                    "manage the cluster from here again, if the other manager is"
                                            + " gone"));
        }
        Remedy ifReplaced = retire.comment("retire this manager, if another one is in use");
        if (hasEscrow && lacks(SettingsVersion::cas)) {
            return recovery(cluster)
                    .or(takeOver.comment("see how to continue if the escrow is lost"))
                    .or(ifReplaced);
        }
        return takeOver.comment("updates this state if only the spec is newer")
                .or(
                        hasEscrow
                                ? recovery(cluster)
                                        .comment(
                                                "replace this state with the escrow, if more than"
                                                        + " the spec is newer")
                                : Remedy.NONE)
                .or(ifReplaced);
    }

    /// Returns the command that replaces an outdated state with the escrow.
    public static Remedy recovery(String cluster) {
        return Subcommand.DR_RECOVER_MANAGER
                .on(cluster)
                .with("--store", "URL", "--identity", "FILE", "--trust", "FINGERPRINT")
                .comment("replaces this state with the escrow");
    }

    public ErrorCode code() {
        return replaced() ? ErrorCode.MANAGER_REPLACED : ErrorCode.STATE_OUTDATED;
    }

    public OperatorException error() {
        return code().error(problem(), remedy());
    }
}
