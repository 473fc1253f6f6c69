package dev.quorate.manager.control;

import dev.quorate.manager.apply.StepExecutor;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.RejoinProgress;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.JournalEntry;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Derives the state of automatic repair from the journal: the voters, the members that an operator
/// stopped, and the daemon's recent actions.
///
/// A step counts from its intent entry, unless it is known to have had no effect. A member's
/// restarts count until an operator starts it or it is replaced.
final class RemediationHistory {
    /// More than any rate limit counts, and more than the members that a cluster can have.
    private static final int SAVED_MAX = 50;

    private final Map<String, List<Instant>> restarts = new HashMap<>();
    private final Set<String> stopped = new HashSet<>();
    private final Set<MemberId> voters = new HashSet<>();
    private final List<Instant> replacements = new ArrayList<>();
    private final List<Instant> additions = new ArrayList<>();
    private final Set<MemberId> learners = new LinkedHashSet<>();
    private final Set<MemberId> removed = new LinkedHashSet<>();
    private boolean lastRemovedVoter;
    private RejoinProgress rejoin = RejoinProgress.NONE;
    private Optional<Integer> applied = Optional.empty();

    RemediationHistory copy() {
        var copy = new RemediationHistory();
        restarts.forEach((host, times) -> copy.restarts.put(host, new ArrayList<>(times)));
        copy.stopped.addAll(stopped);
        copy.voters.addAll(voters);
        copy.replacements.addAll(replacements);
        copy.additions.addAll(additions);
        copy.learners.addAll(learners);
        copy.removed.addAll(removed);
        copy.lastRemovedVoter = lastRemovedVoter;
        copy.applied = applied;
        copy.rejoin = rejoin;
        return copy;
    }

    /// The stored form, in which each list has only its latest elements.
    record Saved(
            Map<String, List<Instant>> restarts,
            Set<String> stopped,
            Set<MemberId> voters,
            List<Instant> replacements,
            List<Instant> additions,
            List<MemberId> learners,
            List<MemberId> removed,
            Optional<Integer> applied,
            Optional<RejoinProgress> rejoin) {}

    Saved save() {
        var recent = new HashMap<>(restarts);
        recent.replaceAll((_, times) -> latest(times));
        return new Saved(
                recent,
                stopped,
                voters,
                latest(replacements),
                latest(additions),
                latest(learners),
                latest(removed),
                applied,
                Optional.of(rejoin));
    }

    static RemediationHistory of(Saved saved) {
        var history = new RemediationHistory();
        saved.restarts.forEach((host, times) -> history.restarts.put(host, new ArrayList<>(times)));
        history.stopped.addAll(saved.stopped);
        history.voters.addAll(saved.voters);
        history.replacements.addAll(saved.replacements);
        history.additions.addAll(saved.additions);
        history.learners.addAll(saved.learners);
        history.removed.addAll(saved.removed);
        history.applied = saved.applied;
        history.rejoin = saved.rejoin.orElse(RejoinProgress.NONE);
        return history;
    }

    static <T> List<T> latest(Collection<T> all) {
        return all.stream().skip(Math.max(0, all.size() - SAVED_MAX)).toList();
    }

    /// @param entries the entries of one operation, in order
    void add(Intent intent, List<JournalEntry> entries) {
        if (intent instanceof Intent.Restore) {
            afterRestore();
        }
        if (intent instanceof Intent.Stop stop && stop.hosts().contains(rejoin.host())) {
            // This needs no step if the repair has already stopped etcd.
            rejoin = RejoinProgress.NONE;
        }
        for (var entry : entries) {
            applied = entry.members().or(() -> applied);
            if (intent.setsVoterCount() && !entry.voters().isEmpty()) {
                // The requested size was reached, so members removed earlier no longer count as
                // missing.
                voters.clear();
                voters.addAll(entry.voters());
            }
            entry.step()
                    .ifPresent(step -> {
                        switch (entry.type()) {
                            case INTENT -> announced(intent, step, entry.at());
                            case DONE -> {
                                done(intent, step);
                                replacedExternally(step, entry.evidence());
                            }
                            case FAILED -> {
                                if (!entry.is(JournalEntry.Outcome.UNKNOWN)) {
                                    undone(intent, step);
                                }
                            }
                            case OPENED, CLOSED -> {}
                        }
                    });
            if (entry.type() == JournalEntry.Type.CLOSED) {
                rejoin = rejoin.afterClose();
            }
        }
    }

    /// Forgets all earlier repairs. The failures of the members before a restore must not limit the
    /// repair of the new ones.
    void afterRestore() {
        restarts.clear();
        stopped.clear();
        replacements.clear();
        additions.clear();
        rejoin = RejoinProgress.NONE;
    }

    RemediationState remediation(
            Map<MemberId, MemberCondition> conditions, Suspensions suspensions) {
        return new RemediationState(
                conditions,
                restarts,
                stopped,
                voters,
                replacements,
                additions,
                suspensions,
                applied,
                rejoin);
    }

    private void announced(Intent intent, PlanStep step, Instant at) {
        rejoin = rejoin.afterIntent(intent, step);
        var automatic = intent instanceof Intent.Repair;
        switch (step) {
            case StartMember start -> {
                stopped.remove(start.member());
                if (!automatic) {
                    restarts.remove(start.host());
                } else if (start.mode() instanceof PlanStep.StartMode.Resume) {
                    restarts.computeIfAbsent(start.host(), _ -> new ArrayList<>()).add(at);
                }
            }
            case StopMember stop -> {
                if (intent instanceof Intent.Stop) {
                    stopped.add(stop.member());
                }
            }
            case QuarantineData quarantine -> stopped.remove(quarantine.member());
            case PrepareHost permit -> {
                stopped.remove(permit.member());
                restarts.remove(permit.host());
                permit.id().filter(id -> !voters.contains(id)).ifPresent(learners::add);
            }
            case RemoveMember remove -> {
                lastRemovedVoter = mayBeVoter(remove);
                voters.remove(remove.id());
                removed.add(remove.id());
                if (lastRemovedVoter) {
                    rejoin = rejoin.afterVoterRemoval();
                }
                if (lastRemovedVoter && automatic) {
                    replacements.add(at);
                }
            }
            case PromoteLearner promote -> learners.remove(promote.id());
            case AddLearner _ -> {
                if (automatic) {
                    additions.add(at);
                }
            }
            case RecordMemberId _,
                    PlanStep.CertificateStep _,
                    PlanStep.DatabaseStep _,
                    PlanStep.SetDowngrade _,
                    PlanStep.MoveLeader _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _ -> {}
        }
    }

    /// Returns whether a removed member may have been a voter. A lost journal or promotion response
    /// can hide a voter, so only known learners and members that never published a name are ruled
    /// out.
    private boolean mayBeVoter(RemoveMember remove) {
        return voters.contains(remove.id())
                || (!learners.contains(remove.id())
                        && !removed.contains(remove.id())
                        && !remove.member().equals(remove.id().toString()));
    }

    private void done(Intent intent, PlanStep step) {
        rejoin = rejoin.afterSuccess(step);
        if (step instanceof PromoteLearner promote) {
            voters.add(promote.id());
            // A successful join clears earlier additions, including those whose result was never
            // journaled.
            if (intent instanceof Intent.Repair) {
                additions.clear();
            }
        }
        if (step instanceof RecordMemberId recordId
                && (intent instanceof Intent.Create || intent instanceof Intent.Restore)) {
            voters.add(recordId.id());
        }
    }

    private void replacedExternally(PlanStep step, Map<String, String> evidence) {
        var before = evidence.get(StepExecutor.REPLACES);
        if (step instanceof RecordMemberId recordId
                && before != null
                && voters.remove(MemberId.parse(before))) {
            voters.add(recordId.id());
            stopped.remove(recordId.member());
        }
    }

    private void undone(Intent intent, PlanStep step) {
        rejoin = rejoin.afterRejection(step);
        var automatic = intent instanceof Intent.Repair;
        if (step instanceof PromoteLearner promote) {
            learners.add(promote.id());
        }
        if (step instanceof RemoveMember remove && lastRemovedVoter) {
            voters.add(remove.id());
            removed.remove(remove.id());
            if (automatic) {
                replacements.removeLast();
            }
        }
        if (step instanceof AddLearner && automatic) {
            additions.removeLast();
        }
    }
}
