package dev.quorate.app.status;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Text;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.backup.status.SecondaryStatus;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The status of a cluster's secondary store, according to the state directory.
///
/// @param currentAsOf the secondary has everything that the primary had at this time; empty before
///   the first complete copy
/// @param lagSeconds the time since then, or else since the cluster was created
public record SecondaryReport(
        String store,
        Optional<Instant> currentAsOf,
        Duration lagSeconds,
        @JsonIgnore List<Condition> conditions) {
    static SecondaryReport of(
            StoredClusterState state, StoreAddress store, boolean daemon, Instant now)
            throws IOException {
        var status = SecondaryStatus.read(state, store);
        var lag = Duration.between(status.currentAsOf().orElse(state.record().createdAt()), now);
        var copy = status.problem();
        if (copy.isEmpty() && daemon && lag.compareTo(SecondaryStatus.LAG_MAX) > 0) {
            copy =
                    status.currentAsOf().isPresent()
                            ? "more than %s behind".formatted(Text.age(SecondaryStatus.LAG_MAX))
                            : "the first copy is not complete";
        }
        var there = " -c " + state.name() + ShellText.arguments(store.arguments());
        var conditions = new ArrayList<Condition>();
        add(conditions, "copy", copy, "quorate backup copy -c " + state.name());
        add(
                conditions,
                "retention",
                status.pruneProblem(),
                "quorate backup prune" + there + " --dry-run");
        add(
                conditions,
                "drill",
                SecondaryStatus.Drills.read(state, store).problem(),
                "quorate dr drill" + there);
        return new SecondaryReport(
                store.toString(),
                status.currentAsOf(),
                lag.isNegative() ? Duration.ZERO : lag,
                conditions);
    }

    private static void add(
            List<Condition> conditions, String task, String problem, String remedy) {
        if (!problem.isEmpty()) {
            var message = "secondary store, %s: %s".formatted(task, problem);
            conditions.add(
                    Condition.of(Condition.Type.SECONDARY_FAILING, task, message)
                            .withRemedy(remedy));
        }
    }
}
