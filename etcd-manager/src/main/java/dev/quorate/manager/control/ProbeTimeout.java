package dev.quorate.manager.control;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;

import java.time.Duration;
import java.util.List;

/// How long a member may take to answer while its cluster is being changed.
///
/// The first members of a cluster start one after the other. Until a quorum of them runs, a read
/// through it only waits for its deadline; and until all of them run, decisions go by what the
/// hosts tell and not by any answer.
final class ProbeTimeout {
    static final Duration USUAL = Duration.ofSeconds(2);
    static final Duration FOUNDING = Duration.ofMillis(50);

    private final List<Placement> founded;
    private boolean allRun;

    ProbeTimeout(Intent intent) {
        this.founded = intent.founders();
        this.allRun = founded.isEmpty();
    }

    Duration deadline() {
        return allRun ? USUAL : FOUNDING;
    }

    void saw(ClusterView view) {
        allRun =
                founded.stream()
                        .allMatch(placement ->
                                view.host(placement.host()).map(HostView::running).orElse(false));
    }
}
