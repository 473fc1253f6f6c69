package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.state.JournalEntry;

import java.util.Optional;

/// Checks the safety invariants against the model's actual state, not the manager's view of it.
/// [RecoveryPhase] checks liveness.
final class Invariants {
    private final OperationInvariants operations;
    private final MembershipInvariants membership;
    private final DataInvariants data;
    private boolean disabled;
    private boolean services;
    private Optional<NodeInvariants> nodes = Optional.empty();

    Invariants(World world) {
        operations = new OperationInvariants(world);
        membership = new MembershipInvariants(world, operations);
        data = new DataInvariants(world, operations, membership);
    }

    /// Disables the checks, for runs without a manager.
    void disable() {
        disabled = true;
    }

    /// Disables the checks that assume one incarnation, or read the model of the journal. The real
    /// services keep a real journal, and their tests account for the writes.
    void allowServices() {
        services = true;
    }

    /// Adds the checks for an adopted cluster.
    void add(NodeInvariants adopted) {
        nodes = Optional.of(adopted);
    }

    /// Returns the lock epoch of the last journaled membership change.
    long membershipEpoch() {
        return operations.membershipEpoch();
    }

    /// Returns the last change that the manager requested.
    Optional<MembershipChange> lastRequest() {
        return membership.lastRequest();
    }

    /// Returns how many membership changes the manager has requested.
    int changes() {
        return membership.changes();
    }

    /// Returns how often data was quarantined.
    int quarantines() {
        return data.quarantines();
    }

    int replacements() {
        return membership.replacements();
    }

    /// Resets the counts that the manager keeps in its journal, after the journal was lost.
    void forgetCounts() {
        membership.forgetCounts();
        operations.forgetCounts();
    }

    /// Called after a daemon has probed the cluster and reported a status.
    void afterRound(SimulatedProcess program) {
        operations.afterRound(program);
    }

    /// Called when a leader has quorum.
    void committed(Member leader) {
        if (!disabled && !services) {
            data.committed(leader);
        }
    }

    /// Called before the start guard allows a start.
    void beforeGuardedStart(Machine machine, EtcdStartup start) {
        if (!disabled) {
            data.beforeGuardedStart(machine, start);
        }
    }

    /// Called before a member runs.
    ///
    /// @param begins whether its data directory is empty
    void starting(Machine machine, EtcdStartup start, DataDir on, boolean begins) {
        if (!disabled && !machine.hasOwner) {
            data.starting(machine, start, on, begins);
        }
    }

    /// Called before any side effect.
    void beforeEffect(SimulatedProcess program) {
        operations.checkSuspensions(program);
    }

    /// Called before a process changes something on a machine.
    void beforeHostChange(SimulatedProcess program) {
        if (!disabled) {
            operations.checkHoldsLock(program);
        }
    }

    void journaled(SimulatedProcess program, String operation, JournalEntry entry) {
        operations.journaled(program, operation, entry);
        if (!entry.voters().isEmpty() && operations.clears(operation)) {
            membership.fenced(program);
        }
    }

    /// Called before a membership or leadership change is sent.
    void beforeRequest(SimulatedProcess program, Machine machine, MembershipChange change) {
        operations.checkHoldsLock(program);
        nodes.ifPresent(adopted -> adopted.beforeRequest(program, change));
        if (!services) {
            membership.beforeRequest(program, machine, change);
        }
    }

    /// Called when a process requests the member list from a foreign etcd.
    void beforeForeignMemberList(SimulatedProcess program, ForeignEtcd foreignEtcd) {
        membership.beforeForeignMemberList(program, foreignEtcd);
    }

    /// Records the voters before a change.
    void remember(QuorumState truth) {
        membership.remember(truth);
    }

    /// Called before a compaction, a defragmentation or a disarm request is sent.
    void beforeMaintenance(SimulatedProcess program, Machine machine, Etcd.Maintenance request) {
        operations.checkHoldsLock(program);
        if (!services) {
            operations.announced(program, PlanStep.DatabaseStep.class, request.toString());
        }
        if (request instanceof Etcd.Maintenance.Defragment) {
            operations.defragmenting(program, machine);
        }
    }

    /// Called after a membership change has committed.
    void changed(MembershipRequest request, Change change) {
        if (!disabled && !services) {
            membership.changed(request, change);
        }
    }

    /// Called before a member is stopped.
    void stopping(SimulatedProcess program, Machine machine) {
        if (!disabled && !services) {
            membership.stopping(program, machine);
        }
    }

    /// Called before data is quarantined.
    void beforeQuarantine(SimulatedProcess program, Machine machine) {
        if (!disabled && !services) {
            data.beforeQuarantine(program, machine);
        }
    }

    /// Called before a member record is written.
    void beforeRecordWrite(SimulatedProcess program, Machine machine, MemberRecord memberRecord) {
        if (!disabled && !services) {
            data.beforeRecordWrite(program, machine, memberRecord);
        }
    }

    /// Runs the cheap checks that follow every event.
    void check() {
        data.check();
    }
}
