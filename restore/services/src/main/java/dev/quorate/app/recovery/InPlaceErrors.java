package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.Subcommand;
import dev.quorate.manager.control.ClusterContext;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.util.Set;

/// Explains the failure of an in-place restore that has stopped the old members. The original
/// errors have advice for a new cluster, which can be destroyed and created again.
final class InPlaceErrors {
    private static final Set<Subcommand> DIAGNOSES =
            Set.of(Subcommand.MEMBER_LOGS, Subcommand.DOCTOR, Subcommand.HOST_TRUST);

    private static final String UNVERIFIED =
            "The members are running and serve unverified data. Do not let clients use the cluster."
                    + " No backups are taken. The data from before the restore was not deleted.";

    private InPlaceErrors() {}

    /// Explains a failure of the verification, which runs when the new members already serve.
    static OperatorException unverified(OperatorException failed, ClusterRecord record) {
        var warned = failed.withUnchanged(UNVERIFIED);
        if (record.hasMismatch() || failed.code() == ErrorCode.ETCD_TIMEOUT) {
            return warned.withRemedy(nextSteps(record));
        }
        // Without its snapshot, a restore may have nothing left to resume, and so takes no backup.
        if (failed.code() == ErrorCode.SNAPSHOT_CORRUPT) {
            Remedy backUp =
                    Subcommand.BACKUP_NOW
                            .on(record.name())
                            .comment("if that reports that the restore has already finished");
            Remedy resume = nextSteps(record).first();
            return warned.withRemedy(
                    failed.remedy().then(resume).then(backUp).then(nextSteps(record)));
        }
        // The comparison needs a repair first, such as a role for Quorate's user.
        return warned.withRemedy(failed.remedy().then(nextSteps(record)));
    }

    /// Explains a failure of any other phase, and keeps the advice that shows its cause.
    static OperatorException unfinished(OperatorException failed, ClusterRecord record) {
        if (record.state() != State.RESTORING) {
            // The same command would replace the data again, and a second undo undoes the first.
            Remedy diagnosis = failed.remedy().without(step -> !showsTheCause(step));
            return failed.withUnchanged("The restore has finished.")
                    .withRemedy(diagnosis.then(Subcommand.CLUSTER_STATUS.on(record.name())));
        }
        // The restore cannot be resumed until the members accept Quorate.
        boolean rejected =
                failed.code() == ErrorCode.TLS_FAILED || failed.code() == ErrorCode.ETCD_DENIED;
        Remedy diagnosis = failed.remedy().without(step -> !rejected && !showsTheCause(step));
        return failed.withUnchanged(
                        "The restore has not finished, so the cluster may be stopped, and no"
                                + " backups are taken. The data from before it was not deleted.")
                .withRemedy(diagnosis.then(nextSteps(record)));
    }

    private static boolean showsTheCause(RemedyStep step) {
        return step.kind() == RemedyStep.Kind.SHELL || DIAGNOSES.stream().anyMatch(step::runs);
    }

    private static Remedy nextSteps(ClusterRecord record) {
        return ClusterContext.unfinishedRestore(record).remedy();
    }
}
