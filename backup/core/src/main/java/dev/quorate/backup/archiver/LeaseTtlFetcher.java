package dev.quorate.backup.archiver;

import dev.quorate.Deadline;
import dev.quorate.backup.log.segment.LeaseGrant;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Fetches the TTL of each lease when it first appears in an event, because the TTL is unavailable
/// after the lease expires. The watch does not wait for the result.
///
/// Leases without keys appear in no event, so all leases are also listed periodically, which
/// reveals expired leases too. A client can reuse a lease ID with another TTL without any event. A
/// listed lease is therefore queried again if it had expired or has appeared in another event.
final class LeaseTtlFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseTtlFetcher.class);
    private static final int SEEN_MAX = 100_000;

    /// The maximum number of TTL queries per listing, to limit the load on the cluster.
    private static final int LISTED_MAX = 1000;

    private static final Duration POLL = Duration.ofMillis(500);

    private final WatchClient changes;
    private final InstantSource clock;
    private final ArchiveSettings settings;
    private final BlockingQueue<Long> pending = new LinkedBlockingQueue<>(SEEN_MAX);
    private final BlockingQueue<LeaseGrant> answered = new LinkedBlockingQueue<>();
    private final AtomicInteger open = new AtomicInteger();

    /// The results from listings, which segment finalization does not wait for.
    private final BlockingQueue<LeaseGrant> found = new LinkedBlockingQueue<>();

    private final Map<Long, Answer> seen =
            Collections.synchronizedMap(
                    new LinkedHashMap<>(16, 0.75f, true) {
                        private static final long serialVersionUID = 1;

                        @Override
                        protected boolean removeEldestEntry(Map.Entry<Long, Answer> eldest) {
                            return size() > SEEN_MAX;
                        }
                    });

    // Used only by the fetcher thread.
    private final Queue<Long> listed = new ArrayDeque<>();

    /// The last reported TTL of each live lease, in seconds.
    private final Map<Long, Long> liveTtls = new HashMap<>();

    private Deadline listDue = Deadline.EXPIRED;

    private enum Answer {
        CURRENT,
        DOUBTFUL
    }

    LeaseTtlFetcher(WatchClient changes, InstantSource clock, ArchiveSettings settings) {
        this.changes = changes;
        this.clock = clock;
        this.settings = settings;
    }

    /// Records that an event refers to a lease. Must be called from a single thread.
    void observe(long lease) {
        if (lease != 0
                && seen.merge(lease, Answer.CURRENT, (_, _) -> Answer.DOUBTFUL) == Answer.CURRENT) {
            open.incrementAndGet();
            if (!pending.offer(lease)) {
                // If the lease is still live, the next listing finds it.
                open.decrementAndGet();
                seen.remove(lease);
            }
        }
    }

    /// Returns the results so far. Waits briefly for pending queries about leases from events;
    /// slower results are returned by a later call.
    List<LeaseGrant> take(Duration wait) throws InterruptedException {
        var grants = new ArrayList<LeaseGrant>();
        var deadline = Deadline.after(wait);
        while (open.get() > 0) {
            var grant = answered.poll(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
            if (grant == null) {
                break;
            }
            grants.add(grant);
            open.decrementAndGet();
        }
        found.drainTo(grants);
        return grants;
    }

    /// Processes queries until interrupted.
    void run(Connection connection) throws InterruptedException {
        while (true) {
            // An idle cluster produces no segments, so nothing drains the results.
            if (found.size() < LISTED_MAX && listDue.expired()) {
                list(connection.endpoint());
                listDue = Deadline.after(settings.listEvery());
            }
            long idle = Math.max(POLL.toNanos(), listDue.remainingNanos());
            var named = pending.poll(listed.isEmpty() ? idle : 0, TimeUnit.NANOSECONDS);
            if (named != null) {
                answered.add(query(connection, named));
            } else if (!listed.isEmpty()) {
                queryListed(connection, listed.remove());
            }
        }
    }

    private void list(Endpoint endpoint) throws InterruptedException {
        try {
            var all = changes.leases(endpoint, settings.timeout());
            var gone = new HashSet<>(liveTtls.keySet());
            gone.removeAll(all);
            liveTtls.keySet().removeAll(gone);
            gone.forEach(seen::remove);
            gone.forEach(lease ->
                    found.add(new LeaseGrant(lease, OptionalLong.empty(), clock.instant())));
            listed.clear();
            all.stream()
                    .filter(lease -> seen.get(lease) != Answer.CURRENT)
                    .sorted(Comparator.comparing(liveTtls::containsKey))
                    .limit(LISTED_MAX)
                    .forEach(listed::add);
        } catch (EtcdException unanswered) {
            LOG.atDebug().setCause(unanswered).log("cannot list leases");
        }
    }

    private void queryListed(Connection connection, long lease) throws InterruptedException {
        // An event may have triggered a query in the meantime.
        if (seen.put(lease, Answer.CURRENT) != Answer.CURRENT) {
            var previous = liveTtls.get(lease);
            var grant = query(connection, lease);
            if (grant.seconds().isPresent() && !Objects.equals(previous, liveTtls.get(lease))) {
                found.add(grant);
            }
        }
    }

    private LeaseGrant query(Connection connection, long lease) throws InterruptedException {
        var seconds = OptionalLong.empty();
        try {
            seconds = changes.grantedSeconds(connection.endpoint(), lease, settings.timeout());
            if (seconds.isPresent()) {
                liveTtls.put(lease, seconds.getAsLong());
            } else {
                seen.put(lease, Answer.DOUBTFUL);
            }
        } catch (EtcdException unanswered) {
            // If the lease is still live, the next listing finds it.
            seen.remove(lease);
        }
        return new LeaseGrant(lease, seconds, clock.instant());
    }

    /// Provides the member that is currently watched.
    @FunctionalInterface
    interface Connection {
        Endpoint endpoint() throws InterruptedException;
    }
}
