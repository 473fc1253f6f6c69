package dev.quorate.manager.control;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.Journal.Operation;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// What was begun and not ended, and which of it a watch goes on with.
final class InterruptedOperations {
    /// A command that was ended in the middle is left to its person for so long before the daemon
    /// goes on with it.
    private static final Duration ADOPTED_AFTER = Duration.ofSeconds(5);

    private final ClusterState records;
    private final InstantSource clock;
    private final LongSupplier nanos;
    private @Nullable Long leftSince;
    private Optional<Operation> left = Optional.empty();

    /// @param nanos a clock that never jumps
    InterruptedOperations(ClusterState records, InstantSource clock, LongSupplier nanos) {
        this.records = records;
        this.clock = clock;
        this.nanos = nanos;
    }

    static boolean own(Operation operation) {
        return operation.intent() instanceof Intent.Repair;
    }

    /// The daemon's own operation, or one that its person has left.
    ///
    /// @param hopeless whether something else can be done, and this cannot
    Optional<Operation> next(List<Operation> operations, Predicate<Operation> hopeless)
            throws IOException {
        var open =
                operations.reversed().stream()
                        .filter(Operation::planned)
                        .filter(operation -> !operation.closed())
                        .findFirst();
        left = Optional.empty();
        if (open.isEmpty() || own(open.get())) {
            leftSince = null;
            return open;
        }
        if (abandoned(open.get())) {
            return open.filter(hopeless.negate());
        }
        left = open.filter(_ -> leftSince != null);
        return Optional.empty();
    }

    /// What [#next] has found too early to go on with. To begin something else would end it.
    Optional<Operation> left() {
        return left;
    }

    /// Somebody goes on with it: whoever leaves it again has as much time as before.
    void taken() {
        leftSince = null;
    }

    /// Whether a person's operation was ended in the middle, by a kill or when its time was over,
    /// in a way that leaves the cluster weaker until somebody goes on with it.
    private boolean abandoned(Operation operation) throws IOException {
        if (!weakens(operation.intent()) || heldBack() || holder().isPresent()) {
            leftSince = null;
            return false;
        }
        var since = leftSince;
        if (since == null) {
            leftSince = nanos.getAsLong();
            return false;
        }
        return nanos.getAsLong() - since > ADOPTED_AFTER.toNanos();
    }

    private static boolean weakens(Intent intent) {
        return switch (intent) {
            case Intent.Reconcile _, Intent.Replace _, Intent.Remove _, Intent.Promote _ -> true;
            case Intent.Repair _,
                    Intent.Create _,
                    Intent.Restore _,
                    Intent.Start _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.MoveLeader _,
                    Intent.Destroy _ ->
                    false;
        };
    }

    /// Whether a person has told to leave something alone. What persons ask for heeds no such
    /// order, so nobody but a person goes on with it then.
    boolean heldBack() throws IOException {
        return records.orders().stand(clock.instant());
    }

    /// Who has the cluster, or is about to take it.
    Optional<Holder> holder() throws IOException {
        var holds = records.locks();
        var claimant = holds.claimant(Role.OPERATION);
        return claimant.isPresent() ? claimant : holds.holder(Role.OPERATION);
    }
}
