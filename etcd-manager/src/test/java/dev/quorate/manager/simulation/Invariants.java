package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.state.JournalEntry;

import java.util.Optional;

/// Checks the safety invariants against the model's actual state, not the manager's view of it.
/// [Ending] checks liveness.
final class Invariants {
    private final OperationRules operations;
    private final MembershipRules membership;
    private final DataRules data;
    private boolean away;

    Invariants(World world) {
        operations = new OperationRules(world);
        membership = new MembershipRules(world, operations);
        data = new DataRules(world, operations, membership);
    }

    /// Disables the checks, for runs without a manager.
    void lookAway() {
        away = true;
    }

    /// Returns the lock epoch of the last journaled membership change.
    long membershipEpoch() {
        return operations.membershipEpoch();
    }

    /// Returns the last change that the manager requested.
    Optional<MembershipChange> lastAsked() {
        return membership.lastAsked();
    }

    /// Returns how many membership changes the manager has requested.
    int changes() {
        return membership.changes();
    }

    /// Returns how often data was quarantined.
    int asides() {
        return data.asides();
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
    void concluded(Program program) {
        operations.concluded(program);
    }

    /// Called when a leader has quorum.
    void committed(Member leader) {
        if (!away) {
            data.committed(leader);
        }
    }

    /// Called before the start guard allows a start.
    void guarding(Machine machine, Start start) {
        data.guarding(machine, start);
    }

    /// Called before a member runs.
    ///
    /// @param begins whether its data directory is empty
    void starting(Machine machine, Start start, DataDir on, boolean begins) {
        if (!away) {
            data.starting(machine, start, on, begins);
        }
    }

    /// Called before any side effect.
    void acting(Program program) {
        operations.heedsOrders(program);
    }

    /// Called before a process changes something on a machine.
    void reaching(Program program) {
        operations.stillActs(program);
    }

    void journalled(Program program, String operation, JournalEntry entry) {
        operations.journalled(program, operation, entry);
        if (!entry.voters().isEmpty() && operations.clears(operation)) {
            membership.fenced(program);
        }
    }

    /// Called before a membership or leadership change is sent.
    void asking(Program program, Machine machine, MembershipChange change) {
        operations.stillActs(program);
        membership.asking(program, machine, change);
    }

    /// Called when a process requests the member list from a foreign etcd.
    void believing(Program program, Stranger foreignEtcd) {
        membership.believing(program, foreignEtcd);
    }

    /// Records the voters before a change.
    void remember(Truth truth) {
        membership.remember(truth);
    }

    /// Called after a membership change has committed.
    void changed(Request request, Change change) {
        if (!away) {
            membership.changed(request, change);
        }
    }

    /// Called before a member is stopped.
    void stopping(Program program, Machine machine) {
        membership.stopping(program, machine);
    }

    /// Called before data is quarantined.
    void settingAside(Program program, Machine machine) {
        data.settingAside(program, machine);
    }

    /// Called before an identity record is written.
    void recording(Program program, Machine machine, IdentityRecord identity) {
        data.recording(program, machine, identity);
    }

    /// Runs the cheap checks that follow every event.
    void check() {
        data.check();
    }
}
