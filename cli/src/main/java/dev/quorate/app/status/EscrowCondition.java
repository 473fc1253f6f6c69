package dev.quorate.app.status;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/// Reports a missing or outdated escrow, without contacting the backup store.
final class EscrowCondition {
    private EscrowCondition() {}

    static Optional<Condition> of(StoredClusterState state, ClusterSpec spec, boolean daemon) {
        if (EscrowService.missing(spec)) {
            return Optional.of(
                    Condition.of(
                                    Type.ESCROW_MISSING,
                                    "there is no escrow: the CAs are lost if Quorate's state is"
                                            + " lost")
                            .withRemedy(EscrowService.enable(spec.name())));
        }
        try {
            var failure =
                    spec.backup().escrow().isEmpty()
                            ? Optional.<String>empty()
                            : Escrow.failure(state);
            // The daemon uploads the escrow within seconds, and an operation does when it ends.
            if (failure.isEmpty()
                    && (daemon
                            || !Escrow.outdated(state, spec)
                            || state.locks().holder(Role.OPERATION).isPresent())) {
                return Optional.empty();
            }
            return Optional.of(
                    Condition.of(
                                    Type.ESCROW_OUTDATED,
                                    "the escrow is outdated" + failure.map(": "::concat).orElse(""))
                            .withRemedy(
                                    "quorate backup now -c %s  # also uploads the escrow"
                                            .formatted(spec.name())));
        } catch (IOException | UncheckedIOException | OperatorException unreadable) {
            // A key is being replaced or belongs to another user, or a shared state is down.
            return Optional.empty();
        }
    }
}
