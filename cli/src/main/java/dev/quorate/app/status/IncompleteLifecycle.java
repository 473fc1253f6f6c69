package dev.quorate.app.status;

import dev.quorate.ErrorCode;
import dev.quorate.backup.inspect.ShellText;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.util.Optional;

/// What is to be said of a cluster whose creation, restore or destruction ended early. Whatever
/// helps a cluster that has lost its data misleads there.
public final class IncompleteLifecycle {
    private IncompleteLifecycle() {}

    public static Optional<Refuse> of(Cluster cluster) throws IOException {
        var unfounded = unfounded(cluster);
        return unfounded.isPresent() ? unfounded : undestroyed(cluster);
    }

    /// Its members have no data yet that could have been lost, or none that was proven.
    public static Optional<Refuse> unfounded(Cluster cluster) throws IOException {
        return cluster.record().state() == State.BOOTSTRAPPING
                ? Optional.of(
                        new Refuse(
                                ErrorCode.NOT_BOOTSTRAPPED,
                                "%s is not founded yet: the command that began it has not come to its end"
                                        .formatted(cluster.name()),
                                "go on with it: %s; or give it up: quorate cluster destroy %s"
                                        .formatted(again(cluster), cluster.name())))
                : Optional.empty();
    }

    /// The daemon heals it no longer.
    public static Optional<Refuse> undestroyed(Cluster cluster) throws IOException {
        return cluster.record().state() == State.DESTROYING
                ? Optional.of(
                        new Refuse(
                                ErrorCode.NOT_DESTROYED,
                                "%s is not destroyed yet: the command that began it has not come to its end"
                                        .formatted(cluster.name()),
                                "finish it: quorate cluster destroy %1$s; or take it back: quorate cluster apply -c %1$s"
                                        .formatted(cluster.name())))
                : Optional.empty();
    }

    /// A creation goes on with the specification that it began with, wherever that came from. What
    /// a restore needs stands in its command alone.
    private static String again(Cluster cluster) throws IOException {
        if (cluster.record().origin().isEmpty()) {
            return "quorate cluster create %s -f %s"
                    .formatted(
                            cluster.name(),
                            ShellText.quoted(cluster.state().specFile().toString()));
        }
        return cluster.state().journal().operations().reversed().stream()
                .filter(operation ->
                        operation.planned() && operation.intent() instanceof Intent.Restore)
                .findFirst()
                .map(operation -> "quorate " + operation.command())
                .orElse("type the same `quorate restore run` again");
    }
}
