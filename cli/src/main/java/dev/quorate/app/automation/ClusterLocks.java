package dev.quorate.app.automation;

import static dev.quorate.manager.control.ClusterReconciler.USER;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.automation.RemoteProbes.Result;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StateDirectory;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// Decides which clusters of a shared state this daemon monitors, and holds their [Role#LEADER]
/// locks.
///
/// A daemon takes a free cluster at once while it has less than its share, and after a delay
/// otherwise. It asks a daemon that has at least two clusters more to yield an idle one. One thread
/// calls [#count] and [#assign].
public final class ClusterLocks {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterLocks.class);
    private static final String COMMAND = "daemon run";

    /// Gives a daemon with fewer clusters the time to probe a free cluster and take it.
    private static final Duration TAKE_DELAY = Duration.ofSeconds(3);

    private static final Duration BALANCE_PROBE_AGE = Duration.ofMinutes(1);

    private final StateDirectory directory;
    private final RemoteProbes probes;
    private final Map<String, Owned> owned = new ConcurrentHashMap<>();
    private final Set<String> leaving = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> freeSince = new HashMap<>();

    /// The clusters that this daemon has given up and that no daemon has taken since.
    private final Set<String> released = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean claiming = new AtomicBoolean();
    private int share;

    private record Owned(StoredClusterState state, String uid, HeldLock lock) {}

    /// What this daemon does with a cluster.
    public enum Assignment {
        MONITOR,
        /// Stop its workers, and then call [ClusterLocks#release].
        RELEASE,
        OTHER_DAEMON,
        NO_DAEMON,
        DESTROYED
    }

    public ClusterLocks(StateDirectory directory, RemoteProbes probes) {
        this.directory = directory;
        this.probes = probes;
    }

    /// Computes this daemon's share, and asks for a cluster if another daemon has too many.
    public void count(List<String> names) throws IOException {
        freeSince.keySet().retainAll(names);
        var claimWasOpen = claiming.get();
        var others = new HashMap<String, List<StoredClusterState>>();
        for (var name : names) {
            var state = directory.clusterDirectory(name);
            if (!owned.containsKey(name)) {
                state.locks()
                        .holder(Role.LEADER)
                        .map(Holder::process)
                        .ifPresent(key ->
                                others.computeIfAbsent(key, _ -> new ArrayList<>()).add(state));
            }
        }
        int taken = owned.size() + others.values().stream().mapToInt(List::size).sum();
        share = Math.ceilDiv(taken + freeSince.size(), Math.max(1, directory.daemons().size()));
        var most = others.values().stream().max(Comparator.comparingInt(List::size));
        // A cluster that has just become free may be the one that this daemon asked for.
        var settled = freeSince.values().stream().allMatch(ClusterLocks::delayHasPassed);
        if (settled
                && !claimWasOpen
                && available()
                && most.orElse(List.of()).size() > owned.size() + 1) {
            claimOne(most.orElseThrow());
        }
    }

    private void claimOne(List<StoredClusterState> clusters) throws IOException {
        for (var state : clusters) {
            if (claiming.get()) {
                return;
            }
            var reachable = reachable(state, BALANCE_PROBE_AGE);
            if (reachable.isEmpty()) {
                return;
            }
            if (reachable.get() && idle(state)) {
                claiming.set(true);
                Thread.ofVirtual().name("claim").start(() -> claim(state));
            }
        }
    }

    /// Only frees the cluster, because a lock from a claim would not yield to the next claim.
    private void claim(StoredClusterState state) {
        try {
            state.locks().claim(Role.LEADER, COMMAND, USER, Duration.ZERO).close();
        } catch (IOException | OperatorException refused) {
            LOG.debug("cannot claim {}", state.name(), refused);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            claiming.set(false);
        }
    }

    /// Decides about one cluster, and takes its lock if this daemon is to monitor it.
    public Assignment assign(StoredClusterState state) throws IOException {
        var name = state.name();
        var record = state.record();
        var since = freeSince.remove(name);
        var mine = owned.get(name);
        if (mine != null) {
            var keep =
                    record.state() != State.DESTROYED
                            && record.uid().equals(mine.uid())
                            && holds(mine)
                            && !(state.locks().claimant(Role.LEADER).isPresent() && idle(state));
            return keep ? Assignment.MONITOR : Assignment.RELEASE;
        }
        if (record.state() == State.DESTROYED) {
            return Assignment.DESTROYED;
        }
        var holder = state.locks().holder(Role.LEADER);
        if (holder.isPresent()) {
            if (holder.get().yields()) {
                released.remove(name);
            }
            return Assignment.OTHER_DAEMON;
        }
        long free = since == null ? System.nanoTime() : since;
        freeSince.put(name, free);
        var due = (owned.size() < share && !released.contains(name)) || delayHasPassed(free);
        // A claim that is still waiting would make the new holder yield at once.
        var claimed = state.locks().claimant(Role.LEADER).isPresent();
        if (reachable(state, RemoteProbes.FRESH).orElse(false) && due && !claimed && available()) {
            return take(state, record.uid());
        }
        return Assignment.NO_DAEMON;
    }

    private Assignment take(StoredClusterState state, String uid) throws IOException {
        try {
            var lock = state.locks().takeYielding(Role.LEADER, COMMAND, USER);
            owned.put(state.name(), new Owned(state, uid, lock));
            freeSince.remove(state.name());
            released.remove(state.name());
            LOG.atInfo().addKeyValue("cluster", state.name()).log("monitoring the cluster");
            return Assignment.MONITOR;
        } catch (OperatorException refused) {
            if (refused.failure() != Failure.BUSY
                    && refused.code() != ErrorCode.STATE_UNAVAILABLE) {
                throw refused;
            }
            return Assignment.NO_DAEMON;
        }
    }

    private static boolean delayHasPassed(long since) {
        return System.nanoTime() - since > TAKE_DELAY.toNanos();
    }

    private boolean available() {
        return directory.stateStore().problem().isEmpty();
    }

    /// Returns empty until a probe has finished. A managed cluster needs a daemon most when it is
    /// down, and its credentials are in the state, so it is not probed.
    private Optional<Boolean> reachable(StoredClusterState state, Duration maxAge)
            throws IOException {
        return state.record().external()
                ? probes.last(state.name(), maxAge)
                        .filter(result -> result.newerThan(maxAge))
                        .map(result -> result.problem().isEmpty())
                : Optional.of(true);
    }

    /// Returns why this daemon cannot take a cluster that has no daemon.
    public Optional<String> obstacle(StoredClusterState state) throws IOException {
        return state.record().external()
                ? probes.last(state.name(), RemoteProbes.FRESH).flatMap(Result::problem)
                : Optional.empty();
    }

    private static boolean idle(StoredClusterState state) throws IOException {
        for (var role : List.of(Role.OPERATION, Role.BACKUP, Role.VERIFY)) {
            if (state.locks().holder(role).isPresent()) {
                return false;
            }
        }
        return state.journal().open().isEmpty();
    }

    private static boolean holds(Owned cluster) throws IOException {
        return DaemonLock.holds(cluster.state().locks(), cluster.lock());
    }

    /// Checks the lock in the store's cache, so that monitoring continues while the store is
    /// unavailable. A change also needs another lock, whose check asks the store itself.
    public void check(String cluster) throws IOException {
        var mine = owned.get(cluster);
        if (mine == null || !holds(mine)) {
            throw LockManager.lockLost();
        }
    }

    /// Returns the clusters whose locks are open, even if they are lost.
    public Set<String> names() {
        return Set.copyOf(owned.keySet());
    }

    /// Returns whether the cluster's workers are to continue.
    public boolean monitors(String cluster) {
        return owned.containsKey(cluster) && !leaving.contains(cluster);
    }

    /// Tells the cluster's workers to stop before their next step.
    public void beginRelease(String cluster) {
        leaving.add(cluster);
    }

    /// Closes a cluster's lock. Call this only after its workers have stopped, because the store
    /// rejects their writes only while a lost lock is open.
    public void release(String cluster) {
        var mine = owned.get(cluster);
        try {
            if (mine != null) {
                mine.lock().close();
            }
        } catch (IOException | OperatorException unavailable) {
            LOG.debug("cannot release {}", cluster, unavailable);
        } finally {
            released.add(cluster);
            owned.remove(cluster);
            leaving.remove(cluster);
        }
    }
}
