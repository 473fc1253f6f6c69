package dev.quorate.manager.simulation;

import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.plan.model.PlanStep;

import org.jspecify.annotations.Nullable;

/// Checks the invariants of data directories, member records, member starts and Raft itself.
final class DataInvariants {
    private final World world;
    private final OperationInvariants operations;
    private final MembershipInvariants membership;
    private @Nullable Member lastLeader;
    private long firstClusterId;
    private int quarantines;

    DataInvariants(World world, OperationInvariants operations, MembershipInvariants membership) {
        this.world = world;
        this.operations = operations;
        this.membership = membership;
    }

    /// Returns how often data was quarantined.
    int quarantines() {
        return quarantines;
    }

    /// Checks that there is only one cluster and that its leader has every acknowledged write.
    void committed(Member leader) {
        if (firstClusterId == 0) {
            firstClusterId = leader.data().clusterId();
        }
        if (leader.data().clusterId() != firstClusterId) {
            throw new Violation(
                    "no-second-cluster",
                    "a second cluster is serving on %s".formatted(leader.machine().name()));
        }
        if (leader == lastLeader) {
            return;
        }
        lastLeader = leader;
        var missing = leader.data().firstMissing(world.acknowledged());
        if (missing >= 0) {
            throw new Violation(
                    "no-lost-writes",
                    "acknowledged write %d is missing on leader %s"
                            .formatted(missing, leader.name()));
        }
    }

    /// Checks a start that the start guard is about to allow.
    void beforeGuardedStart(Machine machine, EtcdStartup start) {
        var anyJoined =
                world.machines().stream()
                        .flatMap(at -> at.record().stream())
                        .anyMatch(record -> record.state() == MemberRecord.State.JOINED);
        if (start.fresh() && anyJoined) {
            throw new Violation(
                    "state-new-only-at-bootstrap",
                    "%s is started with initial-cluster-state=new after a member has joined"
                            .formatted(start.name()));
        }
        if (machine.data().isEmpty()
                && machine.record()
                        .filter(record -> record.state() == MemberRecord.State.PERMITTED)
                        .isEmpty()) {
            throw new Violation(
                    "permit-required-for-empty-start",
                    "%s is started on %s without data and without a permit"
                            .formatted(start.name(), machine.name()));
        }
    }

    /// Checks a member that is about to run.
    void starting(Machine machine, EtcdStartup start, DataDir data, boolean begins) {
        var tainted = world.tainted(data.memberId());
        if (tainted.isPresent()) {
            throw new Violation(
                    "no-restart-after-data-loss",
                    "%s runs as %016x on %s: %s"
                            .formatted(
                                    start.name(), data.memberId(), machine.name(), tainted.get()));
        }
        if (begins
                && !start.fresh()
                && world.config().peer(data.memberId()).filter(Peer::started).isPresent()) {
            throw new Violation(
                    "no-restart-after-data-loss",
                    "%016x has run before and starts with an empty data directory on %s"
                            .formatted(data.memberId(), machine.name()));
        }
    }

    /// Checks data that is about to be quarantined.
    void beforeQuarantine(SimulatedProcess program, Machine machine) {
        operations.checkTarget(program, machine, PlanStep.QuarantineData.class, "a quarantine");
        quarantines++;
        membership.harmless("the data on %s is quarantined".formatted(machine.name()));
        var id =
                machine.data()
                        .map(DataDir::memberId)
                        .or(() -> machine.record().flatMap(r -> r.memberId().map(m -> m.value())));
        if (id.isPresent() && world.config().byId().containsKey(id.get())) {
            throw new Violation(
                    "no-quarantine-of-members",
                    "the data of current member %016x on %s is quarantined"
                            .formatted(id.get(), machine.name()));
        }
    }

    /// Checks a member record that is about to be written.
    void beforeRecordWrite(SimulatedProcess program, Machine machine, MemberRecord memberRecord) {
        operations.announced(
                program,
                memberRecord.state() == MemberRecord.State.JOINED
                        ? PlanStep.RecordMemberId.class
                        : PlanStep.PrepareHost.class,
                "a member record");
        var before = machine.record();
        if (memberRecord.state() == MemberRecord.State.PERMITTED
                && before.filter(was -> was.state() == MemberRecord.State.JOINED).isPresent()) {
            throw new Violation(
                    "permit-not-reissued",
                    "%s on %s has already joined".formatted(memberRecord.member(), machine.name()));
        }
    }

    /// Runs the cheap checks that follow every event.
    void check() {
        Member leader = null;
        for (var member : world.raft().members()) {
            if (member.leads() && !member.alone()) {
                if (leader != null
                        && leader.data().term() == member.data().term()
                        && leader.data().clusterId() == member.data().clusterId()) {
                    throw new Violation(
                            "one-leader-per-term",
                            "two leaders in term %d".formatted(member.data().term()));
                }
                leader = member;
            }
        }
    }
}
