package dev.quorate.manager.control;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.ReconcileStatus;

import java.time.Duration;
import java.util.List;

/// Receives a reconciler's observations and decisions, on the reconciler's thread.
public interface ReconcileListener {
    ReconcileListener NONE =
            new ReconcileListener() {
                @Override
                public void observed(ClusterSpec spec, ClusterView view, Duration took) {}

                @Override
                public void decided(ReconcileStatus status) {}

                @Override
                public void read(List<Operation> operations) {}
            };

    /// @param took the duration of the observation
    void observed(ClusterSpec spec, ClusterView view, Duration took);

    /// Reports a changed status, and at startup the status left by the previous daemon.
    void decided(ReconcileStatus status);

    /// Reports that the journal has grown.
    void read(List<Operation> operations);
}
