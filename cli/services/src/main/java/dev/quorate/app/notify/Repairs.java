package dev.quorate.app.notify;

import com.google.common.base.Suppliers;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.status.model.Incident;
import dev.quorate.manager.state.ReconcileStatus;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/// What the daemon will do about a cluster's members, and what was done. The functions read the
/// state once, so that a second use cannot block.
///
/// @param plan a sentence such as `Replacing prod-2 in 10s`
/// @param refusal why the daemon does not repair a member
/// @param last the daemon's last decision, if it is known
/// @param changesSince see [CompletedRepairs#since]; empty if the state is unreadable
/// @param present the members and the backups as they are now
public record Repairs(
        Optional<String> plan,
        Optional<String> refusal,
        Optional<ReconcileStatus> last,
        Function<Instant, Optional<List<String>>> changesSince,
        Supplier<Optional<Incident.Context>> present) {
    /// For a daemon that knows nothing about the cluster.
    static final Repairs UNKNOWN =
            new Repairs(
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    _ -> Optional.empty(),
                    Optional::empty);

    static Repairs of(
            StoredClusterState state, Supplier<Optional<Incident.Context>> present, Instant now) {
        List<ReconcileStatus> decisions = decisions(state);
        var changes = new HashMap<Instant, Optional<List<String>>>();
        return new Repairs(
                decisions.stream().flatMap(each -> plan(each, now).stream()).findFirst(),
                decisions.stream()
                        .filter(each -> each.kind() == ReconcileStatus.Kind.REFUSED)
                        .map(ReconcileStatus::text)
                        .findFirst(),
                decisions.stream().findFirst(),
                start -> changes.computeIfAbsent(start, _ -> changes(state, start)),
                Suppliers.memoize(present::get));
    }

    /// Returns whether the daemon has neither planned nor refused a repair. It first confirms a
    /// failure with slower probes, and inspects the host.
    boolean undecided() {
        return last.isPresent() && plan.isEmpty() && refusal.isEmpty();
    }

    /// Returns why the daemon repairs nothing now.
    Optional<String> inaction() {
        return refusal.or(() ->
                last.filter(each -> each.kind() == ReconcileStatus.Kind.WAITING)
                        .map(ReconcileStatus::text));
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

    private static Optional<String> plan(ReconcileStatus decision, Instant now) {
        if (decision.kind() == ReconcileStatus.Kind.ACTING) {
            return Optional.of("Quorate is repairing the cluster now");
        }
        Duration left =
                Duration.between(now, decision.until().orElse(now)).truncatedTo(ChronoUnit.SECONDS);
        return decision.action()
                .map(action ->
                        left.isPositive()
                                ? action + " in " + Text.duration(left)
                                : action + " now");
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
