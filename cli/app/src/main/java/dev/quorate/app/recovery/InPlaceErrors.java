package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.ClusterContext;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.ClusterRecord.State;

import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Explains the failure of an in-place restore that has stopped the old members. The original
/// errors have advice for a new cluster, which can be destroyed and created again.
final class InPlaceErrors {
    private static final Pattern DIAGNOSIS =
            Pattern.compile("(quorate (member logs|host (check|trust))|ssh|sudo|rm|kubectl) .*");

    private static final String UNVERIFIED =
            "The members are running and serve unverified data. Do not let clients use the cluster."
                    + " No backups are taken. The data from before the restore was not deleted.";

    private InPlaceErrors() {}

    /// Explains a failure of the verification, which runs when the new members already serve.
    static OperatorException unverified(OperatorException failed, ClusterRecord record) {
        var warned = failed.withUnchanged(UNVERIFIED);
        if (failed.code() == ErrorCode.VERIFICATION_FAILED) {
            return warned.withRemedy(replaceWrongData(record));
        }
        if (failed.code() == ErrorCode.ETCD_TIMEOUT) {
            return warned.withRemedy(resume(record));
        }
        // The comparison needs a repair first, such as a role for Quorate's user.
        return warned.withRemedy(failed.remedy() + "\n" + resume(record));
    }

    /// Does not offer to resume. That would keep the wrong data, and after a compaction it would
    /// compare the members only with each other.
    private static String replaceWrongData(ClusterRecord record) {
        var otherPoint =
                """
                quorate backup window -c %1$s  # shows the other points that can be restored
                quorate restore run -c %1$s --to-revision REVISION --in-place  # restores one of them\
                """
                        .formatted(record.name());
        if (record.inPlace().orElseThrow().request().equals(Request.UNDO)) {
            // Another undo would resume this one.
            return otherPoint;
        }
        return "quorate restore undo -c %s  # returns to the state before the restore\n%s"
                .formatted(record.name(), otherPoint);
    }

    /// Explains a failure of any other phase, and keeps the advice that shows its cause.
    static OperatorException unfinished(OperatorException failed, ClusterRecord record) {
        if (record.state() != State.RESTORING) {
            return failed.withUnchanged("The restore has finished.");
        }
        var diagnosis = failed.remedy().lines().filter(DIAGNOSIS.asMatchPredicate());
        return failed.withUnchanged(
                        "The restore has not finished, so the cluster may be stopped, and no"
                                + " backups are taken. The data from before it was not deleted.")
                .withRemedy(
                        Stream.concat(diagnosis, Stream.of(resume(record)))
                                .collect(Collectors.joining("\n")));
    }

    private static String resume(ClusterRecord record) {
        return ClusterContext.unfinishedRestore(record).remedy();
    }
}
