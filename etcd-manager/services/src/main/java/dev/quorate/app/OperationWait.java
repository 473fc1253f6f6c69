package dev.quorate.app;

import dev.quorate.Deadline;
import dev.quorate.Failure;
import dev.quorate.NoticeListener.Kind;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;

/// Waits until no other user holds a cluster's operation lock, without acquiring it.
///
/// A plan is useful only while no other operation is changing the cluster. The daemon's lock is
/// ignored, because the daemon releases it when a confirmed command asks for it.
public final class OperationWait {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private OperationWait() {}

    /// Returns once the lock is free.
    ///
    /// @throws OperatorException [Failure#BUSY] if the lock is still held after `timeout`
    public static void awaitFree(Cluster cluster, Duration timeout, ProgressListener progress)
            throws IOException, InterruptedException {
        var deadline = Deadline.after(timeout, cluster.clock());
        var announced = false;
        while (true) {
            var holder =
                    cluster.state().locks().holder(Role.OPERATION).filter(held -> !held.yields());
            if (holder.isEmpty()) {
                return;
            }
            if (deadline.expired()) {
                throw LockManager.busy(holder.get());
            }
            if (!announced) {
                progress.report(
                        Kind.WAITING,
                        "Waiting for \"%s\" by %s"
                                .formatted(holder.get().command(), holder.get().user()));
                announced = true;
            }
            cluster.clock().pause(POLL_INTERVAL);
        }
    }

    /// Waits for a cluster that may not exist yet, in case another command is creating it.
    public static void awaitFree(
            Clusters clusters, String name, Duration timeout, ProgressListener progress)
            throws IOException, InterruptedException {
        if (clusters.managerState().cluster(name).isPresent()) {
            try (var cluster = clusters.registry().open(name)) {
                awaitFree(cluster, timeout, progress);
            }
        }
    }
}
