package dev.quorate.app.revert;

import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.app.UnlockedOperation;
import dev.quorate.manager.control.Cluster;
import dev.quorate.restore.keys.KeyPlan;
import dev.quorate.restore.keys.KeyWriter;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.revert.ChangedKeys;
import dev.quorate.restore.revert.RevertAdvice;
import dev.quorate.restore.revert.RevertWindow;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The writes of a revert. Closing removes their files.
public final class RevertPlan implements AutoCloseable {
    private final RevertRequest request;
    private final RevertAdvice advice;
    private final WindowPipeline.Evidence evidence;
    private final ChangedKeys changed;
    private final KeyPlan keys;
    private volatile @Nullable RecordedWrites writes;

    RevertPlan(
            RevertRequest request,
            WindowPipeline.Evidence evidence,
            ChangedKeys changed,
            KeyPlan keys) {
        this.changed = changed;
        this.request = request;
        this.advice = evidence.advice();
        this.evidence = evidence;
        this.keys = keys;
    }

    public String cluster() {
        return advice.cluster();
    }

    public KeyPlan keys() {
        return keys;
    }

    public OnConflict policy() {
        return request.policy();
    }

    public long writes() {
        return keys.summary().writes(policy());
    }

    /// Returns how many of the [#writes] are deletions.
    public long deletions() {
        return keys.summary().deletions(policy());
    }

    WindowPipeline.Evidence evidence() {
        return evidence;
    }

    ChangedKeys changed() {
        return changed;
    }

    /// Returns the command that lists the changes to the selected keys.
    public Remedy log() {
        return advice.log();
    }

    /// Returns the arguments of this revert without a policy. They name the exact revisions.
    private List<String> arguments(boolean withLineage) {
        var arguments = new ArrayList<>(request.selection().arguments());
        if (request.window() instanceof RevertWindow.Operation(String id)) {
            arguments.addAll(List.of("--operation", id));
        } else {
            arguments.addAll(
                    List.of(
                            "--revisions",
                            evidence.window().orElseThrow().revisions().argument(withLineage)));
        }
        return arguments;
    }

    private Remedy commandWithoutPolicy() {
        return Subcommand.REVERT.on(cluster()).withAll(arguments(advice.severalLineages()));
    }

    /// Returns the command that repeats or continues this revert.
    public Remedy command() {
        return policy().addTo(commandWithoutPolicy());
    }

    /// Returns the entry for the cluster's history. Runs with another policy continue each other.
    UnlockedOperation operation(Cluster cluster, InstantSource clock) {
        String target = "revert -c " + cluster() + ShellText.arguments(arguments(true));
        return new UnlockedOperation(
                cluster,
                target,
                target
                        + " --on-conflict "
                        + policy().text()
                        + ShellText.arguments(request.accessArguments()),
                clock);
    }

    /// @throws dev.quorate.OperatorException if there are conflicts and the policy is to fail
    public void checkConflicts() {
        if (evidence.window().isPresent()) {
            String problem =
                    evidence.unknownLater().isEmpty()
                            ? "changed since the window"
                            : "changed, or may have changed, since the window";
            keys.requireNoConflicts(policy(), problem, commandWithoutPolicy());
        }
    }

    /// Returns the result of writing nothing.
    public RevertResult unapplied(boolean dryRun) {
        return result(
                dryRun,
                KeyWriter.Outcome.ofNothing(keys, policy()),
                Optional.empty(),
                Optional.empty());
    }

    RevertResult unwritten(KeyWriter.Outcome outcome) {
        return result(false, outcome, Optional.empty(), Optional.empty());
    }

    RevertResult applied(KeyWriter.Outcome outcome, String operation, WrittenRevisions written) {
        return result(
                false,
                outcome,
                Optional.of(operation),
                Optional.of(WrittenRevisions.text(written.revisions())));
    }

    private RevertResult result(
            boolean dryRun,
            KeyWriter.Outcome outcome,
            Optional<String> operation,
            Optional<String> revisions) {
        Remedy takeBack = Remedy.NONE;
        if (operation.isPresent()) {
            takeBack =
                    Subcommand.REVERT
                            .on(cluster())
                            .withAll(request.selection().keys().option())
                            .with("--operation", operation.get())
                            .comment("takes this revert back");
        }
        return new RevertResult(
                cluster(),
                dryRun,
                evidence.window(),
                keys.summary().counts(),
                keys.summary().prefixes(),
                evidence.unknownLater(),
                outcome.written(),
                outcome.skipped(),
                outcome.changed(),
                operation,
                revisions,
                takeBack);
    }

    void startedWriting(RecordedWrites recorded) {
        writes = recorded;
    }

    /// Stops the writes and records them, because the process is about to exit.
    public void interrupt() {
        RecordedWrites started = writes;
        if (started != null) {
            try {
                started.interrupt();
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (keys) {
            changed.close();
        }
    }
}
