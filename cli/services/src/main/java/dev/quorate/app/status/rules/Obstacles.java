package dev.quorate.app.status.rules;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.status.model.ClusterFacts;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.restore.DiskSpaceCheck;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Knows which conditions make which commands refuse or fail, so that status advises and promises
/// only what works now.
final class Obstacles {
    /// The conditions that must end before a command can work, in the order in which to end them.
    private static final Map<Subcommand, List<Reason>> OF_COMMAND =
            new EnumMap<>(
                    Map.of(
                            Subcommand.CLUSTER_DEFRAG,
                            List.of(
                                    Reason.DISK_FULL,
                                    Reason.BACKUPS_DENIED,
                                    Reason.MEMBER_UNHEALTHY),
                            // Membership changes need the same role as backups.
                            Subcommand.MEMBER_REPLACE,
                            List.of(Reason.BACKUPS_DENIED),
                            Subcommand.MEMBER_ADD,
                            List.of(Reason.BACKUPS_DENIED),
                            Subcommand.MEMBER_PROMOTE,
                            List.of(Reason.BACKUPS_DENIED),
                            // A renewal writes to every host.
                            Subcommand.CERTS_RENEW,
                            List.of(Reason.DISK_FULL)));

    private static final Set<Reason> OF_RESTORE =
            EnumSet.of(
                    Reason.MANAGER_REPLACED,
                    Reason.STATE_OUTDATED,
                    Reason.CERTIFICATE_INVALID,
                    Reason.ACCESS_REFUSED,
                    Reason.NO_RESTORE_POINT,
                    Reason.DISK_FULL,
                    Reason.STORE_UNREACHABLE);

    private Obstacles() {}

    /// Returns a remedy, preceded by the remedies of the conditions that would refuse one of its
    /// steps.
    static Remedy before(Remedy remedy, List<Condition> conditions) {
        Optional<Condition> obstacle = toRemedy(remedy, conditions);
        if (obstacle.isEmpty()) {
            return remedy;
        }
        List<Condition> others =
                conditions.stream().filter(each -> !each.equals(obstacle.get())).toList();
        return before(obstacle.get().remedy().orElseThrow(), others).then(remedy);
    }

    private static Optional<Condition> toRemedy(Remedy remedy, List<Condition> conditions) {
        return OF_COMMAND.entrySet().stream()
                .filter(entry ->
                        remedy.steps().stream().anyMatch(step -> step.runs(entry.getKey())))
                .flatMap(entry -> entry.getValue().stream())
                .flatMap(reason -> conditions.stream().filter(each -> each.reason() == reason))
                .filter(each -> each.remedy().isPresent())
                .findFirst();
    }

    /// Returns why an in-place restore would be refused now, whatever its last preflight found.
    static Optional<String> toRestore(ClusterFacts facts, List<Condition> conditions) {
        boolean restoreRenewsLogin =
                switch (facts.spec()) {
                    case ManagedSpec _ -> true;
                    case AdoptedSpec _ -> false;
                };
        for (Condition condition : conditions) {
            boolean denied = condition.reason() == Reason.BACKUPS_DENIED && !restoreRenewsLogin;
            if (denied || OF_RESTORE.contains(condition.reason())) {
                return Optional.of(condition.message().split(": ", 2)[0]);
            }
        }

        long bytes =
                facts.view().answers().stream().mapToLong(Answered::dbSizeInUse).max().orElse(0);
        for (HostView host : facts.view().hosts()) {
            boolean hasMember =
                    facts.view().membership().isEmpty()
                            || facts.view().memberAt(host.peerUrl()).isPresent();
            if (hasMember && !host.reachable()) {
                return Optional.of("host %s cannot be inspected".formatted(host.name()));
            }
            long free = host.diagnostics().freeBytes().orElse(Long.MAX_VALUE);
            if (host.owned() && !DiskSpaceCheck.memberFits(bytes, free)) {
                return Optional.of("host %s has too little free space".formatted(host.name()));
            }
        }
        if (mayHideQuorum(facts.view())) {
            return Optional.of("members may be running, but do not respond");
        }
        return Optional.empty();
    }

    /// Returns whether a quorum may exist behind probes that have timed out. A stopped member
    /// refuses the connection, so a timeout means a blocked path or a hung member.
    private static boolean mayHideQuorum(ClusterView view) {
        return view.answers().stream().noneMatch(Answered::linearizable)
                && view.probes().values().stream()
                        .anyMatch(probe -> probe instanceof NoResponse && probe.late());
    }
}
