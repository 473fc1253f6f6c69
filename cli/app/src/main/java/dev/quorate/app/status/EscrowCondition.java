package dev.quorate.app.status;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.backup.ControlPlaneBackup;
import dev.quorate.app.backup.EscrowService;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;

/// Reports a missing or outdated escrow, without contacting the backup store.
final class EscrowCondition {
    private static final String UNREAD = "this manager has not read the control plane files yet";

    private EscrowCondition() {}

    /// Advises the escrow if the members' TLS fails although the certificates in the state are
    /// valid. Only the escrow has CAs that are newer than the state.
    static Optional<Refuse> otherAuthorities(
            StoredClusterState state, ClusterSpec spec, ClusterView view) {
        var rejected =
                view.hosts().stream()
                        .filter(host -> host.owned() && host.running())
                        .anyMatch(host ->
                                host.probe() instanceof NoResponse(var reason, var _)
                                        && reason.contains("TLS failed"));
        if (!rejected
                || !view.answers().isEmpty()
                || spec.backup().escrow().isEmpty()
                || state.store().shared()) {
            return Optional.empty();
        }
        var directory = state.directory();
        var quarantine = directory.resolveSibling("").resolveSibling(spec.name() + ".outdated");
        return Optional.of(
                new Refuse(
                        ErrorCode.TLS_FAILED,
                        "TLS connections fail: the members may use other CAs than the state has",
                        "check whether the state is a copy from before a CA rotation; if it is, stop the daemon and run:\nmv%s\n%s"
                                .formatted(
                                        ShellText.arguments(
                                                List.of(
                                                        "-T",
                                                        directory.toString(),
                                                        quarantine.toString())),
                                        ClusterRegistry.RECOVER_MANAGER)));
    }

    static Optional<Condition> of(StoredClusterState state, ClusterSpec spec, boolean daemon) {
        var unprotected = ControlPlaneBackup.unprotected(spec);
        if (unprotected.isPresent()) {
            return Optional.of(
                    Condition.of(Type.ESCROW_MISSING, unprotected.get())
                            .withRemedy(ControlPlaneBackup.enable(spec)));
        }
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
            if (failure.isEmpty() && ControlPlaneBackup.enabled(spec)) {
                failure =
                        ControlPlaneBackup.LastCheck.file(state)
                                .readIfValid()
                                .map(last -> last.problems().stream().findFirst())
                                .orElse(Optional.of(UNREAD));
            }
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
                                    (failure.equals(Optional.of(UNREAD))
                                                    ? "the escrow may be outdated"
                                                    : "the escrow is outdated")
                                            + failure.map(": "::concat).orElse(""))
                            .withRemedy(
                                    "quorate backup now -c %s  # also uploads the escrow"
                                            .formatted(spec.name())));
        } catch (IOException | UncheckedIOException | OperatorException unreadable) {
            // A key is being replaced or belongs to another user, or a shared state is down.
            return Optional.empty();
        }
    }
}
