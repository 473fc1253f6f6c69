package dev.quorate.backup.capture;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.spec.value.MemberId;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Selects the member to take a snapshot from. Streaming costs disk reads and bandwidth, so the
/// leader comes last. Learners are excluded because they do not serve linearizable reads.
public final class SourceSelector {
    private SourceSelector() {}

    /// Returns the healthy voters, most up-to-date follower first. Members with a CORRUPT alarm
    /// appear healthy, but come last.
    ///
    /// @throws OperatorException if the cluster has no quorum or no healthy voter
    public static List<MemberView> order(ClusterView view, String cluster) {
        var healthy = view.voters().stream().filter(MemberView::healthy).toList();
        if (healthy.isEmpty() || !view.quorum().held()) {
            throw none(view, cluster);
        }
        var leader = view.leader().map(seen -> seen.member().id());
        var order = new ArrayList<>(healthy);
        var corrupt = corrupt(view);
        order.sort(
                Comparator.comparing((MemberView seen) -> corrupt.contains(seen.member().id()))
                        .thenComparing(seen -> leader.equals(Optional.of(seen.member().id())))
                        .thenComparing(
                                Comparator.comparingLong(SourceSelector::appliedIndex).reversed()));
        return order;
    }

    /// Like [#order], but avoids the watched member if another follower is as good. A member with
    /// wrong data would confirm its own changes.
    ///
    /// @param watched the address of the member that the archiver follows
    static List<MemberView> forSnapshot(ClusterView view, String cluster, String watched) {
        var order = new ArrayList<>(order(view, cluster));
        if (order.size() > 1 && watched.equals(order.getFirst().endpoint().toString())) {
            var next = order.get(1);
            if (!view.leader().equals(Optional.of(next))
                    && !corrupt(view).contains(next.member().id())) {
                Collections.swap(order, 0, 1);
            }
        }
        return order;
    }

    private static long appliedIndex(MemberView seen) {
        return seen.answered().map(Answered::appliedIndex).orElse(0L);
    }

    private static OperatorException none(ClusterView view, String cluster) {
        var answered = !view.answers().isEmpty();
        return (answered ? ErrorCode.NO_QUORUM : ErrorCode.CLUSTER_UNREACHABLE)
                .error(
                        answered
                                ? "cannot back up cluster %s: it has no quorum (%s), so a member's data may be stale"
                                        .formatted(cluster, view.quorum())
                                : "cannot back up cluster %s: no member is reachable%s"
                                        .formatted(cluster, view.endpointProblem()),
                        "No backup was taken. Existing backups are unchanged.",
                        view.hosts().isEmpty()
                                ? Subcommand.CLUSTER_STATUS.on(cluster)
                                : Subcommand.CLUSTER_APPLY.on(cluster));
    }

    /// Returns the members with a CORRUPT alarm. Includes [MemberId#NONE] if etcd could not
    /// identify the member.
    static Set<MemberId> corrupt(ClusterView view) {
        return view.alarms().getOrDefault("CORRUPT", Set.of());
    }
}
