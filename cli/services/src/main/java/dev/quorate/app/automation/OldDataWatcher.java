package dev.quorate.app.automation;

import dev.quorate.Backoff;
import dev.quorate.Deadline;
import dev.quorate.OperatorException;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.recovery.SplitBrainService;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Makes the daemon examine the quarantined data of members that have outlived an in-place restore.
public final class OldDataWatcher {
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(OldDataWatcher.class);

    private final AutomationService automation;
    private final StoredClusterState state;
    private final SplitBrainService service;

    /// An attempt can copy several databases.
    private final Backoff retries = new Backoff(Duration.ofSeconds(10), Duration.ofMinutes(10));

    private Deadline nextAttempt;
    private List<String> attempted = List.of();

    OldDataWatcher(
            AutomationService automation, StoredClusterState state, SplitBrainService service) {
        this.automation = automation;
        this.state = state;
        this.service = service;
        this.nextAttempt = Deadline.after(Duration.ZERO, automation.clock());
    }

    /// Examines the copies that are due. A failure is logged; the status reports it too.
    ///
    /// @param view the daemon's last observation
    public void run(Optional<ClusterView> view) throws InterruptedException {
        try {
            if (view.isPresent() && automation.stateAvailable() && !isFencing(view.get())) {
                examineIfDue(view.get());
            }
        } catch (OperatorException | IOException failed) {
            LOG.atWarn()
                    .addKeyValue("cluster", state.name())
                    .log("cannot examine the data of old members: {}", failed.getMessage());
        }
    }

    /// Copies that return together are examined together.
    private boolean isFencing(ClusterView view) throws IOException {
        return view.hosts().stream().anyMatch(HostView::superseded)
                && state.locks().holder(Role.OPERATION).isPresent();
    }

    private void examineIfDue(ClusterView view) throws IOException, InterruptedException {
        List<String> pending =
                ReturnedCopies.read(state, view).pending().stream()
                        .map(ReturnedCopies.Pending::copy)
                        .toList();
        if (!attempted.containsAll(pending)) {
            retries.reset();
        } else if (pending.isEmpty() || !nextAttempt.expired()) {
            return;
        }
        attempted = pending;
        try (Cluster cluster = automation.open(state)) {
            automation.watch(state).check();
            for (String open :
                    service.examine(
                                    cluster,
                                    new Caller(ClusterReconciler.USER),
                                    ProgressListener.NONE)
                            .describeOpen()) {
                LOG.atWarn().addKeyValue("cluster", state.name()).log("{}", open);
            }
        } finally {
            nextAttempt = Deadline.after(retries.next(), automation.clock());
        }
    }
}
