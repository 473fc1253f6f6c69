package dev.quorate.app.notify;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/// The planned and the completed repairs of a cluster's members. The functions read the state once,
/// so that a second use cannot block.
///
/// @param decisions the daemon's last decision, followed by the outstanding ones; empty if unknown
/// @param changesSince see [CompletedRepairs#since]; empty if the state is unreadable
/// @param present the members and the backups as they are now
public record Repairs(
        List<ReconcileStatus> decisions,
        Instant now,
        Function<Instant, Optional<List<String>>> changesSince,
        Supplier<Optional<Incident.Context>> present) {
    /// For a daemon that knows nothing about the cluster.
    static final Repairs UNKNOWN =
            new Repairs(List.of(), Instant.EPOCH, _ -> Optional.empty(), Optional::empty);

    /// The time in which the daemon confirms a failure with slower probes, and inspects the host.
    static final Duration DECISION_TIME = Duration.ofSeconds(20);

    static Repairs of(
            StoredClusterState state, Supplier<Optional<Incident.Context>> present, Instant now) {
        var changes = new HashMap<Instant, Optional<List<String>>>();
        return new Repairs(
                decisions(state),
                now,
                start -> changes.computeIfAbsent(start, _ -> changes(state, start)),
                once(present));
    }

    private static <T> Supplier<T> once(Supplier<T> source) {
        var read = new ArrayList<T>();
        return () -> {
            if (read.isEmpty()) {
                read.add(source.get());
            }
            return read.getFirst();
        };
    }

    /// Returns the planned repairs of an incident, such as `Replacing prod-2 in 10s`. Without
    /// quorum there are none, because a plan from before the outage may still be on record.
    List<String> plans(Incident incident) {
        if (incident.root() != Condition.Reason.MEMBER_UNHEALTHY
                || incident.first().type() == Condition.Type.AVAILABILITY) {
            return List.of();
        }
        return incident.faults().stream()
                .flatMap(fault -> plan(fault).stream())
                .distinct()
                .toList();
    }

    /// Returns whether the daemon repairs every fault of an incident.
    boolean cover(Incident incident) {
        return !plans(incident).isEmpty()
                && incident.faults().stream().allMatch(fault -> plan(fault).isPresent());
    }

    private Optional<String> plan(Condition fault) {
        for (ReconcileStatus decision : decisions) {
            if (decision.kind() == ReconcileStatus.Kind.ACTING) {
                return Optional.of("Quorate is repairing the cluster now");
            }
            String action = decision.action().orElse("");
            if (!action.isEmpty() && List.of(action.split(" ")).contains(fault.subject())) {
                Duration left =
                        Duration.between(now, decision.until().orElse(now))
                                .truncatedTo(ChronoUnit.SECONDS);
                return Optional.of(
                        left.isPositive()
                                ? action + " in " + Text.duration(left)
                                : action + " now");
            }
        }
        return Optional.empty();
    }

    /// Returns why the daemon repairs nothing: a refusal, or a wait that no repair follows and that
    /// has outlasted the [#DECISION_TIME].
    Optional<String> obstacle() {
        return decisions.stream()
                .filter(each -> each.kind() == ReconcileStatus.Kind.REFUSED || isStalled(each))
                .map(ReconcileStatus::text)
                .findFirst();
    }

    private boolean isStalled(ReconcileStatus decision) {
        return decision.kind() == ReconcileStatus.Kind.WAITING
                && decision.action().isEmpty()
                && !decision.since().plus(DECISION_TIME).isAfter(now);
    }

    /// Returns whether the daemon may still come up with a plan for an incident.
    boolean undecided(Incident incident) {
        return !decisions.isEmpty() && !cover(incident) && obstacle().isEmpty();
    }

    private static List<ReconcileStatus> decisions(StoredClusterState state) {
        if (state.store().problem().isPresent()) {
            return List.of();
        }
        try {
            return state.reconcileStatus().stream().flatMap(ReconcileStatus::all).toList();
        } catch (IOException | UncheckedIOException | OperatorException _) {
            return List.of();
        }
    }

    private static Optional<List<String>> changes(StoredClusterState state, Instant start) {
        if (state.store().problem().isPresent()) {
            return Optional.empty();
        }
        try {
            return Optional.of(CompletedRepairs.since(state, start));
        } catch (IOException | UncheckedIOException | OperatorException _) {
            return Optional.empty();
        }
    }
}
