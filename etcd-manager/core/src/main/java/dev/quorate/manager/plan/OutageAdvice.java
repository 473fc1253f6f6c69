package dev.quorate.manager.plan;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.RestoreSuggestion;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Chooses the commands for an outage. The planner's refusals and the status both take them from
/// here, so that an operator reads one procedure.
public record OutageAdvice(ClusterSpec spec, ClusterView view) {

    /// Returns the steps for a managed cluster that shows no quorum and has no member to start.
    public Remedy withoutQuorum() {
        if (quorumMayExist()) {
            return regainAccess().ifAny().orElseGet(this::inspectVoters);
        }
        return Remedy.check(
                        "check whether the missing data still exists, as on an unmounted volume,"
                                + " and put it back")
                .then(recoverQuorum().comment("if it is gone; shows the loss and asks"))
                .or(
                        RestoreSuggestion.latest(spec)
                                .comment(
                                        "restore into a new cluster, if this one must stay"
                                                + " untouched"));
    }

    /// Returns whether most voters may be alive. Frozen members and network partitions, including
    /// one that isolates Quorate, look like a lost quorum, but lose no data.
    boolean quorumMayExist() {
        long alive =
                voterHosts().stream()
                        .filter(host -> host.map(OutageAdvice::mayBeAlive).orElse(true))
                        .count();
        return 2 * alive > voterHosts().size();
    }

    /// Returns the host of each voter. Without a member list, uses the hosts that have a member
    /// record or are unreachable, because the spec may list more members than exist.
    List<Optional<HostView>> voterHosts() {
        return view.voters().isEmpty()
                ? view.hosts().stream()
                        .filter(host ->
                                !host.reachable()
                                        || host.dataOwner().map(DataOwner::ours).orElse(false))
                        .map(Optional::of)
                        .toList()
                : view.voters().stream().map(MemberView::host).toList();
    }

    static boolean mayBeAlive(HostView host) {
        return host.running() || !host.reachable();
    }

    /// Returns the steps for the hosts whose SSH or etcd answers, but refuses Quorate. Such a host
    /// is not lost.
    private Remedy regainAccess() {
        return view.hosts().stream()
                .filter(host -> mayBeAlive(host) && host.answered().isEmpty())
                .flatMap(host ->
                        host
                                .sshRemedy()
                                .or(() ->
                                        host.probe().refusal().map(refusal -> refusal.remedy(spec)))
                                .stream())
                .collect(Remedy.inOrder());
    }

    /// Returns the steps for the voters that do not respond, or else for the first voter. Reachable
    /// hosts come first, because a frozen member may restore the quorum without a loss.
    private Remedy inspectVoters() {
        List<HostView> alive =
                voterHosts().stream()
                        .flatMap(Optional::stream)
                        .filter(OutageAdvice::mayBeAlive)
                        .sorted(Comparator.comparing(HostView::name))
                        .toList();
        List<HostView> silent = alive.stream().filter(host -> host.answered().isEmpty()).toList();
        return (silent.isEmpty() ? alive.stream().limit(1) : silent.stream())
                .sorted(Comparator.comparing(host -> !host.reachable()))
                .map(host ->
                        forSilentMember(
                                view.memberAt(host.peerUrl())
                                        .map(seen -> seen.member().label())
                                        .orElse(PlanContext.memberOf(host)),
                                Optional.of(host)))
                .collect(Remedy.inOrder())
                .ifAny()
                .orElse(command(Subcommand.DOCTOR));
    }

    /// Returns the steps for a member of a managed cluster that does not answer in time, and may be
    /// healthy.
    public Remedy forSilentMember(String member, Optional<HostView> host) {
        if (host.isEmpty() || host.get().spec().local() || host.get().reachable()) {
            return command(Subcommand.MEMBER_LOGS)
                    .with(member)
                    .comment("if the log has stopped, etcd is frozen or its disk hangs");
        }
        Remedy check = command(Subcommand.DOCTOR).comment("checks SSH and the network");
        // If no server is reachable, the cause is probably on this machine.
        if (host.get().answered().isPresent()
                || view.hosts().stream().noneMatch(HostView::reachable)) {
            return check;
        }
        if (view.quorum().held()) {
            return check.then(
                    command(Subcommand.MEMBER_REPLACE).with(member).comment("if its host is lost"));
        }
        // A linearizable read needs a quorum, even if too few members answer this machine.
        if (!regainAccess().isEmpty() || view.answers().stream().anyMatch(Answered::linearizable)) {
            return check;
        }
        return check.then(
                recoverQuorum().comment("only if the hosts are lost; power them off first"));
    }

    private Remedy recoverQuorum() {
        return RestoreSuggestion.rendererFor(spec).render(command(Subcommand.DR_RECOVER_QUORUM));
    }

    /// Returns the recovery of a StatefulSet, in which any pod may have the only copy of the data.
    public static Remedy recoverPods(String cluster) {
        return Subcommand.DR_RECOVER_QUORUM
                .on(cluster)
                .comment("compares the volumes, and asks before it replaces data");
    }

    /// Returns the steps for a NOSPACE alarm. They also apply once the member that raised the alarm
    /// is removed, because every member has the same history. A defragmentation needs every voter,
    /// and one that has never responded has no remedy of its own.
    public Remedy forFullDatabase() {
        Remedy reach =
                Remedy.check(
                        "start the members whose health is unknown, or make them reachable from"
                                + " this machine");
        return stopWriter(spec.name())
                .then(view.partlyObserved() ? reach : Remedy.NONE)
                .then(command(Subcommand.CLUSTER_DEFRAG));
    }

    /// Returns the first step for a database that fills up. It precedes a compaction, which
    /// discards the evidence if there is no archive.
    public static Remedy stopWriter(String cluster) {
        return Subcommand.CLUSTER_TOP
                .on(cluster)
                .comment("shows who fills the database; stop that writer first");
    }

    /// Returns the steps for a CORRUPT alarm, which ignore the member that the alarm names
    /// (`server/etcdserver/corrupt.go`). In 3.6 and 3.7, PeriodicCheck names the first follower
    /// that differs from the leader, even if the leader is wrong. A replacement would then copy the
    /// leader's data, and give it the majority. CompactHashCheck names the minority, but the alarm
    /// does not say which check raised it. Current releases of 3.4 and 3.5 name no member.
    ///
    /// @param last the last comparison of the members, which may have shown that no majority agrees
    public Remedy forCorruption(Optional<DataComparison> last) {
        if (last.isPresent() && !last.get().majority() && !last.get().inDoubt(view).isEmpty()) {
            return withoutMajority();
        }
        Remedy etcdctl = Subcommand.ETCDCTL.on(spec.name()).with("--");
        Remedy start =
                view.voters().stream().allMatch(voter -> voter.answered().isPresent())
                        ? Remedy.NONE
                        : Remedy.check(
                                "start the members that are down, but replace none before the"
                                        + " comparison");
        Remedy replace =
                spec.can(Capability.CHANGE_MEMBERS)
                        ? command(Subcommand.MEMBER_REPLACE)
                                .with("MEMBER")
                                .comment("each member whose hash differs from the majority")
                        : command(Subcommand.DR_RUNBOOK)
                                .comment(
                                        "replace each member whose hash differs from the majority");
        Remedy restore =
                switch (spec) {
                    case ManagedSpec _ ->
                            RestoreSuggestion.latest(spec).comment("if no majority agrees");
                    case AdoptedSpec _ ->
                            command(Subcommand.DR_RUNBOOK)
                                    .comment("restore a backup, if no majority agrees");
                };
        return start.then(
                        etcdctl.with("endpoint", "hashkv", "--cluster")
                                .comment("the alarm may name a healthy member"))
                .then(replace)
                .then(etcdctl.with("alarm", "disarm").comment("once all hashes are equal"))
                .or(restore);
    }

    /// Returns the step for a member whose data differs from the majority's.
    Remedy replaceMember(String member) {
        if (!spec.can(Capability.CHANGE_MEMBERS)) {
            return command(Subcommand.DR_RUNBOOK).comment("shows how to replace " + member);
        }
        return command(Subcommand.MEMBER_REPLACE).with(member);
    }

    /// Returns the steps for members that disagree without a majority. Nothing shows which of them
    /// is right, so the steps name none. The backups were compared when they were taken.
    public Remedy withoutMajority() {
        String file = spec.name() + "-kept.db";
        Remedy save =
                Subcommand.ETCDCTL
                        .on(spec.name())
                        .with("--", "--endpoints", "URL", "snapshot", "save", file)
                        .comment("if you know that the member at URL has the right data");
        Remedy keep =
                spec.can(Capability.REPLACE_DATA)
                        ? command(Subcommand.RESTORE_RUN)
                                .with("--from-file", file, "--in-place")
                                .comment("gives that data to all members")
                        : command(Subcommand.DR_RUNBOOK).comment("shows how to restore that file");
        return command(Subcommand.BACKUP_STATUS)
                .comment("shows what the backups can restore")
                .then(RestoreSuggestion.afterLoss(spec, "--latest"))
                .or(save.then(keep));
    }

    /// Returns the command that keeps etcd from running on an adopted node, also after a reboot.
    public static Remedy stopNode(AdoptedAccess access) {
        return Remedy.shell(
                access.systemdUnit()
                        .map("sudo systemctl disable --now "::concat)
                        .orElse(
                                "sudo sh -c 'mv /etc/kubernetes/manifests/*.yaml"
                                        + " /etc/kubernetes/'"));
    }

    /// Like [#stopNode], but for a member that may join again. Quorate finds a manifest in that
    /// directory.
    public static Remedy stopMember(AdoptedAccess access) {
        return access.systemdUnit().isPresent()
                ? stopNode(access)
                : Remedy.shell(
                        "sudo sh -c 'cd /etc/kubernetes/manifests && mkdir -p .quorate-stopped &&"
                                + " mv etcd.yaml .quorate-stopped/'");
    }

    /// Returns the commands that save the writes of nodes that have outlived an in-place restore.
    ///
    /// @param restored the revision that was restored
    public static Remedy saveReturnedWrites(String cluster, long restored) {
        String file = "split-brain.db";
        Remedy rescue =
                Subcommand.DR_RESCUE
                        .with("DATA_DIR", "--to-file", file)
                        .comment(
                                "with a copy of each stopped node's data directory, to save the"
                                        + " writes of a split brain");
        Remedy store = Subcommand.BACKUP_IMPORT.on(cluster).with(file).comment("prints the ID");
        Remedy list =
                Subcommand.RESTORE_KEYS
                        .on(cluster)
                        .with("--to-backup", "ID", "--prefix", "", "--changed-after", restored)
                        .comment("lists those writes; --into restores them");
        return rescue.then(store).then(list);
    }

    private Remedy command(Subcommand command) {
        return command.on(spec.name());
    }
}
