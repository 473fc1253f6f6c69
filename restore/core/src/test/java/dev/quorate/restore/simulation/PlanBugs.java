package dev.quorate.restore.simulation;

import dev.quorate.backup.retention.PrunePlan;
import dev.quorate.backup.retention.RetentionCandidate;
import dev.quorate.backup.retention.RetentionPlan;
import dev.quorate.backup.retention.RetentionPlan.Verdict;
import dev.quorate.backup.retention.RetentionPolicy;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/// Planted bugs in retention.
final class PlanBugs {
    private PlanBugs() {}

    private static Optional<RetentionCandidate> newest(PrunePlan plan) {
        return plan.catalogEntries().keySet().stream()
                .filter(one -> one.state() == RetentionCandidate.VerificationState.VERIFIED)
                .max(Comparator.comparing(RetentionCandidate::id));
    }

    private static PrunePlan removing(PrunePlan plan, Predicate<RetentionCandidate> which) {
        return new PrunePlan(
                new RetentionPlan(
                        plan.backups().verdicts().stream()
                                .map(verdict ->
                                        new Verdict(
                                                verdict.backup(),
                                                verdict.kept() && which.test(verdict.backup())
                                                        ? RetentionPlan.Disposition.EXPIRED
                                                        : verdict.disposition(),
                                                verdict.reason()))
                                .toList()),
                plan.catalogEntries(),
                plan.log(),
                plan.expiredGaps(),
                plan.orphans(),
                plan.before(),
                plan.after());
    }

    /// Removes the newest verified backup if an older one exists.
    static PrunePlan prunesNewestVerified(PrunePlan plan) {
        return removing(
                plan, one -> newest(plan).equals(Optional.of(one)) && olderVerified(plan, one));
    }

    private static boolean olderVerified(PrunePlan plan, RetentionCandidate than) {
        return plan.catalogEntries().keySet().stream()
                .anyMatch(one ->
                        one.lineage().equals(than.lineage())
                                && one.state() == RetentionCandidate.VerificationState.VERIFIED
                                && !one.equals(than));
    }

    /// Keeps only the newest verified backup of each lineage.
    static PrunePlan prunesWindowBase(PrunePlan plan) {
        return removing(
                plan,
                one ->
                        plan.catalogEntries().keySet().stream()
                                .anyMatch(other ->
                                        other.lineage().equals(one.lineage())
                                                && other.state()
                                                        == RetentionCandidate.VerificationState
                                                                .VERIFIED
                                                && other.id().revision() > one.id().revision()));
    }

    /// Sets the recovery window to zero.
    static RetentionPolicy ignoresRecoveryWindow(RetentionPolicy policy) {
        return new RetentionPolicy(policy.keep(), Duration.ZERO);
    }
}
