package dev.quorate.app.cluster;

import dev.quorate.app.AppContext;
import dev.quorate.app.Caller;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.state.ClusterEvent;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;

/// What a person tells the daemon to do or to leave alone: kept with the cluster, whether or not a
/// daemon runs, and found by the next round of any.
///
/// @param kind for the history: `pause`, `resume` or `maintenance`
/// @param step in a few words
public record PauseRequest(
        AppContext app,
        Terminal terminal,
        Cluster cluster,
        String kind,
        String step,
        String reason) {
    /// @return exit code
    public int give(ChangeOptions change, OutputOptions output, UnaryOperator<Suspensions> orders)
            throws IOException {
        if (!change.dryRun) {
            terminal.confirm(change, Character.toUpperCase(step.charAt(0)) + step.substring(1));
            try (var _ = app.stateDirectory().lock()) {
                cluster.state().writeOrders(orders.apply(cluster.state().orders()));
            }
            cluster.state()
                    .chronicle()
                    .append(
                            ClusterEvent.of(
                                    now(),
                                    kind,
                                    reason.isEmpty() ? step : step + ": " + reason,
                                    Caller.of(app.variables()).user()));
        }
        if (output.format.document()) {
            terminal.data(document(change.dryRun), output.format);
        } else {
            terminal.data(
                    change.dryRun
                            ? "Nothing was changed. It would %s.".formatted(step)
                            : "%s: %s".formatted(cluster.name(), done()));
        }
        return ExitCode.DONE;
    }

    public Instant now() {
        return app.clock().instant();
    }

    private String done() {
        return step + ", done";
    }

    private Document document(boolean dryRun) {
        return new Document()
                .with("operation", null)
                .with("cluster", cluster.name())
                .with(
                        "steps",
                        List.of(
                                new Document()
                                        .with("step", step)
                                        .with("reason", reason)
                                        .with("result", dryRun ? null : "done")
                                        .with("seconds", dryRun ? null : 0.0)
                                        .fields()))
                .with("result", dryRun ? null : done())
                .with("seconds", 0.0);
    }
}
