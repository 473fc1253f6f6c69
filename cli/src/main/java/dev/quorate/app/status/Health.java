package dev.quorate.app.status;

import dev.quorate.Failure;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;

import java.util.List;

/// The overall state of a cluster.
public enum Health {
    HEALTHY,
    DEGRADED,
    CRITICAL,
    UNKNOWN;

    /// @param wanted how many voters the specification names
    public static Health of(ClusterView view, int wanted) {
        if (view.hosts().stream().noneMatch(at -> at.answered().isPresent())) {
            return UNKNOWN;
        }
        if (!view.quorum().held()) {
            return CRITICAL;
        }
        var whole =
                view.voters().size() >= wanted
                        && view.voters().stream().allMatch(MemberView::healthy)
                        && view.learners().isEmpty()
                        && alarms(view).isEmpty();
        return whole ? HEALTHY : DEGRADED;
    }

    /// What etcd itself raises, each once.
    public static List<String> alarms(ClusterView view) {
        return List.copyOf(view.alarms().keySet());
    }

    public int exitCode() {
        return switch (this) {
            case HEALTHY -> ExitCode.DONE;
            case DEGRADED -> ExitCode.WARNINGS;
            case CRITICAL -> ExitCode.CRITICAL;
            case UNKNOWN -> Failure.CLUSTER_UNREACHABLE.exitCode();
        };
    }
}
