package dev.quorate.manager.apply;

import dev.quorate.Problem;
import dev.quorate.manager.apply.VoterHashes.Hash;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException.Kind;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.DataEvidence;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterState;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// Compares the leader's HashKV with that of all other voters that respond. The planner decides
/// what follows from the result.
public record LeaderComparer(Etcd etcd, ClusterState state, InstantSource clock) {
    /// Returns a runner that executes this comparison and stores its result, and leaves all other
    /// steps to `others`.
    public StepRunner before(StepRunner others) {
        return (step, seen, permission) -> {
            if (!(step instanceof PlanStep.CompareData comparison && step.comparesLeader())) {
                return others.execute(step, seen, permission);
            }
            DataEvidence found = compare(comparison.id(), seen);
            if (found.comparison().isPresent()) {
                permission.check();
                state.write(found.comparison().get());
            }
            return new StepOutcome.Checked(found.attempt().orElseThrow().obstacle());
        };
    }

    /// Compares the voters, and stores nothing. An inconclusive attempt keeps the last result.
    public DataEvidence compare(MemberId leader, ClusterView seen)
            throws IOException, InterruptedException {
        // Hashing the leader pauses all writes, so it comes last.
        List<MemberView> voters =
                seen.voters().stream()
                        .filter(voter -> voter.answered().isPresent())
                        .sorted(Comparator.comparing(voter -> voter.member().id().equals(leader)))
                        .toList();
        Optional<DataComparison> earlier = state.dataComparison();
        if (voters.size() < 2 || !voters.getLast().member().id().equals(leader)) {
            var silent =
                    new Problem("the leader or all other voters do not respond to this machine");
            return new DataEvidence(
                    earlier,
                    Optional.of(
                            new DataEvidence.Attempt(
                                    leader, clock.instant(), Optional.of(silent))));
        }
        VoterHashes read = VoterHashes.read(etcd, voters);
        for (int attempt = 1;
                attempt < VoterHashes.ATTEMPTS && mayImprove(read, leader);
                attempt++) {
            read = VoterHashes.read(etcd, voters);
        }
        Instant now = clock.instant();
        Optional<Problem> obstacle =
                decides(read, leader) ? Optional.empty() : Optional.of(read.obstacle());
        List<MemberId> inDoubt =
                earlier.stream()
                        .flatMap(last -> last.inDoubt(seen).stream())
                        .map(member -> member.member().id())
                        .toList();
        return new DataEvidence(
                conclude(read, inDoubt, now).or(() -> earlier),
                Optional.of(new DataEvidence.Attempt(leader, now, obstacle)));
    }

    /// A request that has timed out has paused its member for minutes, so it is not repeated.
    private static boolean mayImprove(VoterHashes read, MemberId leader) {
        if (read.failure(Kind.DEADLINE).isPresent() || read.failure(Kind.DENIED).isPresent()) {
            return false;
        }
        return !decides(read, leader) || (read.majority().isEmpty() && !read.failures().isEmpty());
    }

    /// Returns whether the hashes confirm the leader, or put it in doubt.
    private static boolean decides(VoterHashes read, MemberId leader) {
        Optional<Hash> own =
                read.hashes().stream().filter(hash -> hash.member().equals(leader)).findFirst();
        if (own.isEmpty()) {
            return false;
        }
        List<Hash> majority = read.majority();
        if (majority.isEmpty()) {
            return read.anyContradict();
        }
        return majority.contains(own.get()) || majority.stream().anyMatch(own.get()::contradicts);
    }

    /// Returns empty if the hashes show nothing.
    ///
    /// @param inDoubt the members that have differed before; only a majority clears them
    private static Optional<DataComparison> conclude(
            VoterHashes read, List<MemberId> inDoubt, Instant now) {
        List<Hash> majority = read.majority();
        if (majority.isEmpty() && !read.anyContradict()) {
            return Optional.empty();
        }
        var differing = new LinkedHashSet<>(inDoubt);
        for (Hash hash : read.hashes()) {
            if (majority.contains(hash)) {
                differing.remove(hash.member());
            } else if (majority.isEmpty() || majority.stream().anyMatch(hash::contradicts)) {
                differing.add(hash.member());
            }
        }
        return Optional.of(
                new DataComparison(
                        DataComparison.FORMAT,
                        now,
                        read.revision(),
                        List.copyOf(differing),
                        !majority.isEmpty()));
    }
}
