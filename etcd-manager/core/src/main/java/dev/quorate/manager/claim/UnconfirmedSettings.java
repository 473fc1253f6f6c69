package dev.quorate.manager.claim;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The changes by which a stored spec weakens protection without an operator's confirmation.
///
/// @param changes at least one
/// @param keptRecipients the recipients that still apply, although the spec names none
/// @param fromFile whether the spec is the file of `daemon run --spec`
/// @param fromStore whether only the store attests to the earlier values
public record UnconfirmedSettings(
        String cluster,
        List<SpecDiff.Change> changes,
        List<String> keptRecipients,
        boolean fromFile,
        boolean fromStore) {

    /// Returns the words with which every command announces a weakening.
    public static String warning(String cluster, List<SpecDiff.Change> weakenings) {
        return "this weakens the protection of cluster \"%s\": %s"
                .formatted(cluster, join(weakenings, SpecDiff.Change::summary));
    }

    public String problem() {
        boolean unreadable = changes.stream().anyMatch(SpecDiff.Change::isFromUnknown);
        String cause =
                unreadable
                        ? "the settings in the store cannot be read, so the spec may weaken the"
                                + " protection"
                        : "the spec weakens the protection";
        String effect = "Quorate prunes nothing, and keeps the settings in the store";
        if (!keptRecipients.isEmpty()) {
            effect += "; backups stay encrypted for " + String.join(", ", keptRecipients);
        }
        return "%s of cluster \"%s\" without confirmation: %s; %s"
                .formatted(cause, cluster, join(changes, SpecDiff.Change::summary), effect);
    }

    public Remedy remedy() {
        List<SpecDiff.Change> known =
                changes.stream().filter(change -> !change.isFromUnknown()).toList();
        String before = join(known, SpecDiff.Change::settingBefore);
        Remedy keep;
        Remedy confirm;
        if (fromFile) {
            keep = inFile("to keep the protection", before);
            confirm =
                    inFile(
                            "if the change is intended",
                            join(changes, SpecDiff.Change::settingAfter));
        } else {
            keep =
                    Subcommand.CLUSTER_APPLY
                            .on(cluster)
                            .with("-f", "SPEC")
                            .comment("keeps the protection, if the file has " + before);
            confirm =
                    Subcommand.CLUSTER_APPLY
                            .on(cluster)
                            .comment("confirm the change, if it is intended");
        }
        if (known.isEmpty()) {
            return confirm;
        }
        if (!fromStore) {
            return keep.or(confirm);
        }
        return keep.or(confirm)
                .then(
                        Remedy.check(
                                "if no operator has chosen the earlier values, the signing key has"
                                        + " leaked; see docs/guide/leaked-key.md"));
    }

    private static Remedy inFile(String purpose, String settings) {
        return Remedy.check(
                "%s, write %s in the daemon's spec file, and restart the daemon"
                        .formatted(purpose, settings));
    }

    public OperatorException error() {
        return ErrorCode.SETTINGS_UNCONFIRMED.error(
                problem(), "The backups are unchanged.", remedy());
    }

    private static String join(
            List<SpecDiff.Change> changes, Function<SpecDiff.Change, String> text) {
        return changes.stream().map(text).distinct().collect(Collectors.joining(", "));
    }
}
