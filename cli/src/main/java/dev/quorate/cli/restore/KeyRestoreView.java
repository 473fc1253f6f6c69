package dev.quorate.cli.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.cli.output.Document;
import dev.quorate.restore.keys.KeyDiff;
import dev.quorate.restore.keys.KeyRestorer;
import dev.quorate.restore.keys.OnConflict;

import java.util.ArrayList;
import java.util.List;

/// What is said of keys that go back into a cluster.
///
/// @param again what to type to do the same once more
record KeyRestoreView(String cluster, OnConflict policy, String again) {
    List<String> plan(KeyDiff survey) {
        var lines = new ArrayList<String>();
        lines.add(
                "Into     %s: of %s keys %s are missing there, %s are there as they were, %s have another value"
                        .formatted(
                                cluster,
                                Text.number(survey.keys()),
                                Text.number(survey.absent()),
                                Text.number(survey.same()),
                                Text.number(survey.different().size())));
        lines.add("Writes   " + Text.number(survey.writes(policy)) + " keys");
        if (survey.leased() > 0) {
            lines.add(
                    "Note     %s of them hung on leases: they come back without, and stay until somebody deletes them."
                            .formatted(Text.number(survey.leased())));
        }
        if (survey.sealed() > 0) {
            lines.add(
                    "Note     %s values are encrypted by Kubernetes: its API servers need the key of that time."
                            .formatted(Text.number(survey.sealed())));
        }
        if (survey.writes(policy) > 0) {
            lines.add("Note     They get new revisions; watchers see them as changes of now.");
        }
        return lines;
    }

    OperatorException conflict(KeyDiff survey) {
        var some = survey.different().examples();
        return new OperatorException(
                Failure.REFUSED,
                ErrorCode.KEYS_CONFLICT,
                "%s keys are in %s with another value: %s%s"
                        .formatted(
                                Text.number(survey.different().size()),
                                cluster,
                                String.join(", ", some),
                                survey.different().size() > some.size() ? ", ..." : ""),
                "Nothing was written.",
                "say what becomes of them: --on-conflict skip leaves them, --on-conflict overwrite"
                        + " replaces them");
    }

    List<String> lines(KeyRestorer.Outcome outcome) {
        var lines = new ArrayList<String>();
        lines.add(
                outcome.written() == 0
                        ? "Nothing was written."
                        : "%s keys written into %s"
                                .formatted(Text.number(outcome.written()), cluster));
        if (outcome.skipped() > 0) {
            lines.add("%s were left as they are".formatted(Text.number(outcome.skipped())));
        }
        if (outcome.changed() > 0) {
            lines.add(
                    "%s were changed by somebody else meanwhile and left as they are; to see them: %s"
                            .formatted(Text.number(outcome.changed()), again));
        }
        return lines;
    }

    Document document(KeyDiff survey, KeyRestorer.Outcome outcome) {
        return new Document()
                .with("cluster", cluster)
                .with("keys", survey.keys())
                .with("missing", survey.absent())
                .with("same", survey.same())
                .with("different", survey.different().size())
                .with("leased", survey.leased())
                .with("written", outcome.written())
                .with("skipped", outcome.skipped())
                .with("changedMeanwhile", outcome.changed());
    }
}
