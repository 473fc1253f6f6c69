package dev.quorate.manager.state.directory;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Warning;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.StateHeader;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// Moves the state to another store. At no time can commands use both stores:
///
/// 1. The target is marked as incomplete.
/// 2. The state is copied and read back, while all locks of the source are held.
/// 3. The source is marked as moved.
/// 4. The target's mark is removed.
///
/// @param from the URL of the source
/// @param to the URL of the target
public record StateMigration(ManagerState source, String from, ManagerState target, String to) {
    /// Opens a store.
    public interface Opener {
        StateStore open() throws IOException;
    }

    /// Checks that the state can be moved. Changes no cluster.
    ///
    /// @return warnings
    public List<String> check() throws IOException {
        if (!source.clusters().isEmpty()) {
            // A directory that was unpacked from escrows has no header of its own yet.
            var _ = source.managerUid();
        }
        var header = header(source).readEssential();
        if (header.isEmpty()) {
            throw ErrorCode.NO_CLUSTER.error(
                    "there is no state in " + from,
                    StateHeader.select(to).comment("to start with an empty state there"));
        }
        var present = header(target).readEssential();
        var same = present.filter(other -> other.managerUid().equals(header.get().managerUid()));
        if (copied() && same.isPresent() && same.get().movedTo().isEmpty()) {
            return List.of();
        }
        header.get().requireCurrent(source.stateStore());
        source.stateStore().requireWritable();
        if (same.isPresent() ? same.get().current() : !clusters(target).isEmpty()) {
            throw ErrorCode.ALREADY_EXISTS.error(
                    "cannot move the state to %s: it already has other state".formatted(to),
                    Remedy.check("choose another prefix or an empty directory"));
        }
        for (var state : List.of(source, target)) {
            if (state.stateStore().exists(StateHeader.KEY) && !state.daemons().isEmpty()) {
                var daemon = state.daemons().getFirst();
                throw LockManager.busy(daemon)
                        .withRemedy(
                                Remedy.check("stop every daemon, then run the same command again"));
            }
        }
        var check = new SharedStateCheck(source.root(), target.stateStore());
        var warnings = new ArrayList<String>();
        for (var name : source.clusters()) {
            var cluster = source.clusterDirectory(name);
            if (cluster.record().state() != ClusterRecord.State.DESTROYED) {
                var spec = new SpecReader(source.store()).readStored(cluster.specFile()).orThrow();
                check.requireSafe(spec);
                check.warning(spec).map(Warning::text).ifPresent(warnings::add);
            }
        }
        return warnings;
    }

    private boolean copied() throws IOException {
        return header(source).require().movedTo().equals(Optional.of(to));
    }

    /// Moves the state, or completes an interrupted move. Call [#check] first.
    ///
    /// @param readBack opens the target again, with no local copies of its files
    public void run(Opener readBack, String user) throws IOException {
        var header = header(source).require();
        if (!copied()) {
            var locks = new ArrayDeque<Closeable>();
            try {
                var command = "state migrate --to " + to;
                locks.push(source.lockPorts());
                locks.push(source.lock());
                locks.push(source.daemonLocks().take(Role.LEADER, command, user)::close);
                var epochs = new ArrayList<Long>();
                var names = source.clusters();
                for (var name : names) {
                    for (var role : Role.values()) {
                        var lock = source.clusterDirectory(name).locks().take(role, command, user);
                        locks.push(lock::close);
                        if (role == Role.OPERATION) {
                            epochs.add(lock.epoch());
                        }
                    }
                }
                header(target).write(header.arrivingFrom(Optional.of(from)));
                copy(readBack);
                // Hosts reject an epoch below the highest that they have seen.
                for (int i = 0; i < names.size(); i++) {
                    try (var lock =
                            target.clusterDirectory(names.get(i))
                                    .locks()
                                    .take(Role.OPERATION, command, user)) {
                        if (lock.epoch() < epochs.get(i)) {
                            lock.raiseAbove(epochs.get(i));
                        }
                    }
                }
                header(source).write(header.movedTo(to));
            } finally {
                for (var lock : locks) {
                    lock.close();
                }
            }
        }
        header(target).write(header.arrivingFrom(Optional.empty()));
    }

    /// Makes the specs and keys that remain in a former state directory copies of the shared ones.
    /// They are then deleted with their cluster, so that a new cluster of that name gets new keys.
    public static void replaceWithCopies(ManagerState shared) throws IOException {
        for (var key : clusters(shared)) {
            var _ = StateContent.ofCluster(shared.stateStore(), key);
        }
    }

    private void copy(Opener opener) throws IOException {
        var parts = new ArrayList<Part>(List.of(StateContent::ofManager));
        var clusters = clusters(source);
        clusters.addAll(clusters(target));
        clusters.forEach(key -> parts.add(store -> StateContent.ofCluster(store, key)));
        for (var part : parts) {
            part.read(source.stateStore())
                    .replace(part.read(target.stateStore()), target.stateStore());
        }
        var readBack = opener.open();
        // The source is read again, because a few writes, such as a pause, take no lock.
        for (var part : parts) {
            if (!part.read(source.stateStore()).equals(part.read(readBack))) {
                throw ErrorCode.FAILED.error(
                        "the copy in %s differs from the state in %s; another command may have changed the state"
                                .formatted(to, from),
                        "The state was not moved, and commands continue to use it.",
                        Remedy.check("run the same command again"));
            }
        }
    }

    private interface Part {
        StateContent read(StateStore store) throws IOException;
    }

    /// Returns the keys of all clusters, including retired ones.
    private static TreeSet<String> clusters(ManagerState state) throws IOException {
        var keys = new TreeSet<String>();
        state.clusters().forEach(name -> keys.add(ManagerState.CLUSTERS + "/" + name));
        for (var uid : state.stateStore().list(ManagerState.RETIRED)) {
            var directory = ManagerState.RETIRED + "/" + uid;
            for (var name : state.stateStore().list(directory)) {
                if (state.stateStore().exists(directory + "/" + name + "/record.json")) {
                    keys.add(directory + "/" + name);
                }
            }
        }
        return keys;
    }

    private static StateRecord<StateHeader> header(ManagerState state) {
        return new StateRecord<>(state.stateStore(), StateHeader.KEY, StateHeader.class);
    }
}
