package dev.quorate.app.automation;

import static dev.quorate.manager.control.ClusterReconciler.USER;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.MonotonicClock;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Stopwatch;
import dev.quorate.app.automation.RemoteProbes.Result;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Decides which clusters of a shared state this daemon monitors, and holds their [Role#LEADER]
/// locks.
///
/// A daemon takes a free cluster at once while it has less than its share, after a delay otherwise,
/// and after a longer delay if it cannot do all of the cluster's work. It asks for an idle cluster
/// whose work it can do if the other daemon fails at that work, or has at least two clusters more.
/// One thread calls [#count] and [#assign].
public final class ClusterAssignment {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterAssignment.class);
    private static final String COMMAND = "daemon run";

    /// Gives a daemon with fewer clusters the time to probe a free cluster and take it.
    private static final Duration TAKE_DELAY = Duration.ofSeconds(3);

    /// Gives a daemon that can do the work the time to take a free cluster first.
    private static final Duration UNFIT_TAKE_DELAY = Duration.ofSeconds(6);

    /// The conditions that may be caused by the machine of a cluster's daemon.
    private static final Set<Reason> FAILURES =
            Set.of(
                    Reason.NOT_MONITORED,
                    Reason.UNREACHABLE,
                    Reason.QUORUM_LOST,
                    Reason.SSH_UNREACHABLE,
                    Reason.STORE_UNREACHABLE,
                    Reason.ARCHIVE_FAILING);

    /// A condition outlasts its cause by some seconds.
    private static final Duration FAILURE_DELAY = Duration.ofSeconds(15);

    /// How long a daemon that gave up a failing cluster asks for none. Probes miss some causes,
    /// such as a full disk.
    private static final Duration FAILURE_BACKOFF = Duration.ofMinutes(10);

    private static final Duration BALANCE_PROBE_AGE = Duration.ofMinutes(1);

    private final ManagerState directory;
    private final Probes probes;
    private final MonotonicClock clock;
    private final Map<String, Owned> owned = new ConcurrentHashMap<>();
    private final Set<String> leaving = ConcurrentHashMap.newKeySet();
    private final Map<String, Stopwatch> freeSince = new HashMap<>();

    /// The clusters that this daemon has given up and that no daemon has taken since.
    private final Set<String> released = ConcurrentHashMap.newKeySet();

    /// The clusters that this daemon has asked for, and takes even if it has its share.
    private final Set<String> requested = new HashSet<>();

    private final AtomicInteger openRequests = new AtomicInteger();
    private Map<String, Stopwatch> failingSince = Map.of();
    private Deadline mayRequest = Deadline.EXPIRED;
    private int daemons;
    private int share;

    private record Owned(StoredClusterState state, String uid, HeldLock lock) {}

    /// Tells whether this machine can do a cluster's work. The methods do not block.
    public interface Probes {
        /// Returns whether this machine reaches a quorum, the hosts of the running members and the
        /// backup store; empty until recent probes have finished.
        Optional<Boolean> fit(StoredClusterState state, Duration maxAge) throws IOException;

        Optional<Result> recent(String cluster, Duration maxAge);
    }

    /// The role of this daemon for a cluster.
    public enum Assignment {
        MONITOR,
        /// Stop its workers, and then call [ClusterAssignment#release].
        RELEASE,
        OTHER_DAEMON,
        NO_DAEMON,
        DESTROYED
    }

    public ClusterAssignment(ManagerState directory, Probes probes, MonotonicClock clock) {
        this.directory = directory;
        this.probes = probes;
        this.clock = clock;
    }

    /// Computes this daemon's share, and asks for a cluster if another daemon has too many.
    public void count(List<String> names) throws IOException {
        freeSince.keySet().retainAll(names);
        var requestWasOpen = openRequests.get() > 0;
        var others = new HashMap<String, List<StoredClusterState>>();
        var reporting = new ArrayList<StoredClusterState>();
        for (var name : names) {
            var state = directory.clusterDirectory(name);
            try {
                var holder =
                        owned.containsKey(name)
                                ? Optional.<Holder>empty()
                                : state.locks().holder(Role.LEADER);
                if (holder.isPresent()) {
                    if (reportsFailure(state)) {
                        reporting.add(state);
                    }
                    others.computeIfAbsent(holder.get().process(), _ -> new ArrayList<>())
                            .add(state);
                }
            } catch (OperatorException unreadable) {
                LOG.debug("cannot count {}", name, unreadable);
            }
        }
        int taken = owned.size() + others.values().stream().mapToInt(List::size).sum();
        daemons = Math.max(1, directory.daemons().size());
        share = Math.ceilDiv(taken + freeSince.size(), daemons);
        var failing = failing(reporting);
        // A cluster that has just become free may be the one that this daemon asked for.
        var settled = freeSince.values().stream().allMatch(since -> since.reached(TAKE_DELAY));
        if (!settled || requestWasOpen || !available() || !mayRequest.expired()) {
            return;
        }
        for (var state : failing) {
            if (probes.fit(state, RemoteProbes.FRESH).orElse(false) && unlocked(state)) {
                requestInBackground(state);
            }
        }
        var most =
                others.values().stream().max(Comparator.comparingInt(List::size)).orElse(List.of());
        if (openRequests.get() == 0 && most.size() > owned.size() + 1) {
            balance(most);
        }
    }

    /// Returns the clusters whose daemon has reported for a while that it cannot do their work.
    private List<StoredClusterState> failing(List<StoredClusterState> clusters) {
        var failing = new ArrayList<StoredClusterState>();
        var since = new HashMap<String, Stopwatch>();
        for (var state : clusters) {
            var first = failingSince.getOrDefault(state.name(), Stopwatch.start(clock));
            since.put(state.name(), first);
            if (first.reached(FAILURE_DELAY)) {
                failing.add(state);
            }
        }
        failingSince = since;
        return failing;
    }

    private static boolean reportsFailure(StoredClusterState state) throws IOException {
        return ActiveConditions.read(state).stream()
                .anyMatch(each -> FAILURES.contains(each.reason()));
    }

    private void balance(List<StoredClusterState> clusters) throws IOException {
        for (var state : clusters) {
            var fit = probes.fit(state, BALANCE_PROBE_AGE);
            if (fit.isEmpty()) {
                return;
            }
            if (fit.get() && unlocked(state) && state.journal().open().isEmpty()) {
                requestInBackground(state);
                return;
            }
        }
    }

    private void requestInBackground(StoredClusterState state) {
        openRequests.incrementAndGet();
        requested.add(state.name());
        Thread.ofVirtual().name("yield-request").start(() -> requestYield(state));
    }

    /// Asks the cluster's daemon to yield, and releases the lock at once. A lock from `acquire`
    /// would not yield to the next request.
    private void requestYield(StoredClusterState state) {
        try {
            state.locks().acquire(Role.LEADER, COMMAND, USER, Duration.ZERO).close();
        } catch (IOException | OperatorException refused) {
            LOG.debug("cannot ask the holder of {} to yield", state.name(), refused);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            openRequests.decrementAndGet();
        }
    }

    /// Decides about one cluster, and takes its lock if this daemon is to monitor it.
    ///
    /// @param ready whether this daemon can start another cluster now
    public Assignment assign(StoredClusterState state, boolean ready) throws IOException {
        var name = state.name();
        var record = state.record();
        var since = freeSince.remove(name);
        var mine = owned.get(name);
        if (mine != null) {
            var yields = state.locks().waiter(Role.LEADER).isPresent() && unlocked(state);
            if (yields && reportsFailure(state)) {
                mayRequest = Deadline.after(FAILURE_BACKOFF, clock);
            }
            var keep =
                    record.state() != State.DESTROYED
                            && record.uid().equals(mine.uid())
                            && holds(mine)
                            && !yields;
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
        var free = since == null ? Stopwatch.start(clock) : since;
        freeSince.put(name, free);
        var wanted = requested.contains(name) || (owned.size() < share && !released.contains(name));
        // With many free clusters, a result can wait for longer than it is fresh.
        var probeAge = RemoteProbes.FRESH.plus(free.elapsed());
        var fit = daemons == 1 || probes.fit(state, probeAge).orElse(false);
        var due = fit ? wanted || free.reached(TAKE_DELAY) : free.reached(UNFIT_TAKE_DELAY);
        // A request that is still waiting would make the new holder yield at once.
        if (reachable(state, probeAge)
                && due
                && ready
                && state.locks().waiter(Role.LEADER).isEmpty()
                && available()) {
            return take(state, record.uid());
        }
        return Assignment.NO_DAEMON;
    }

    private Assignment take(StoredClusterState state, String uid) throws IOException {
        try {
            var lock = state.locks().takeYielding(Role.LEADER, COMMAND, USER);
            owned.put(state.name(), new Owned(state, uid, lock));
            freeSince.remove(state.name());
            requested.remove(state.name());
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

    private boolean available() {
        return directory.stateStore().problem().isEmpty();
    }

    /// Returns whether this daemon can monitor the cluster, which is always true of a managed one.
    /// A managed cluster needs a daemon most when it is down, and its credentials are in the state.
    private boolean reachable(StoredClusterState state, Duration maxAge) throws IOException {
        return !state.record().external()
                || probes.recent(state.name(), maxAge)
                        .filter(result -> result.problem().isEmpty())
                        .isPresent();
    }

    /// Returns why this daemon cannot take a cluster that has no daemon.
    public Optional<Problem> obstacle(StoredClusterState state) throws IOException {
        return state.record().external()
                ? probes.recent(state.name(), BALANCE_PROBE_AGE).flatMap(Result::problem)
                : Optional.empty();
    }

    private static boolean unlocked(StoredClusterState state) throws IOException {
        for (var role : List.of(Role.OPERATION, Role.BACKUP, Role.VERIFY)) {
            if (state.locks().holder(role).isPresent()) {
                return false;
            }
        }
        return true;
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

    /// Checks the lock in the store itself. The cache is stale after this process was paused.
    public void confirm(String cluster) throws IOException {
        Optional.ofNullable(owned.get(cluster)).orElseThrow(LockManager::lockLost).lock().check();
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
