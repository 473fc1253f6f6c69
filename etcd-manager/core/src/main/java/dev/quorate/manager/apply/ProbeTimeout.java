package dev.quorate.manager.apply;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;

import java.time.Duration;
import java.util.List;

/// Chooses the probe timeout during an operation.
///
/// The initial members of a cluster start one at a time. Until a quorum is running, linearizable
/// reads can only time out, and until all are running, decisions depend only on the hosts. The
/// timeout is therefore very short during bootstrap.
public final class ProbeTimeout {
    public static final Duration NORMAL = Duration.ofSeconds(2);
    public static final Duration BOOTSTRAP = Duration.ofMillis(50);

    private final List<Placement> initialMembers;
    private boolean allRun;

    public ProbeTimeout(Intent intent) {
        this.initialMembers = intent.initialMembers();
        this.allRun = initialMembers.isEmpty();
    }

    public Duration deadline() {
        return allRun ? NORMAL : BOOTSTRAP;
    }

    public void observe(ClusterView view) {
        allRun =
                initialMembers.stream()
                        .allMatch(placement ->
                                view.host(placement.host()).map(HostView::running).orElse(false));
    }
}
