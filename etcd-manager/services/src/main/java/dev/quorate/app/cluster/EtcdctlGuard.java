package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Quorum;

import java.io.IOException;
import java.util.List;

/// Keeps `quorate etcdctl` from changing the membership so that the cluster loses quorum.
public final class EtcdctlGuard {
    private EtcdctlGuard() {}

    /// Checks the arguments of etcdctl. It observes the cluster only for `member add` and `member
    /// remove`.
    ///
    /// @throws dev.quorate.OperatorException (refused) if the healthy voters would be no majority
    ///   afterward
    public static void requireQuorumAfter(Cluster cluster, List<String> arguments)
            throws IOException, InterruptedException {
        List<String> words = arguments.stream().dropWhile(word -> !word.equals("member")).toList();
        boolean addsVoter =
                words.contains("add")
                        && words.stream().noneMatch(word -> word.matches("--learner(=true)?"));
        if (!addsVoter && !words.contains("remove")) {
            return;
        }

        ClusterView view = cluster.observe(Cluster.PROBE_TIMEOUT);
        List<MemberView> remaining =
                view.voters().stream()
                        .filter(voter -> addsVoter || !isNamed(voter, words))
                        .toList();
        int healthy = (int) remaining.stream().filter(MemberView::healthy).count();
        var after = new Quorum(remaining.size() + (addsVoter ? 1 : 0), healthy);
        if (!after.held()) {
            throw ErrorCode.UNSAFE.error(
                    "cannot change the members: the cluster would be without quorum (%s)"
                            .formatted(after),
                    "etcdctl was not run.",
                    Subcommand.CLUSTER_STATUS
                            .on(cluster.name())
                            .comment("shows which member to repair first"));
        }
    }

    /// etcdctl prints an ID without leading zeros, and accepts both forms.
    private static boolean isNamed(MemberView voter, List<String> words) {
        String id = withoutZeros(voter.member().id().toString());
        return words.stream().map(EtcdctlGuard::withoutZeros).anyMatch(id::equalsIgnoreCase);
    }

    private static String withoutZeros(String id) {
        return id.replaceFirst("^0+", "");
    }
}
