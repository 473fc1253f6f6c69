package dev.quorate.app.cluster;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.Caller;
import dev.quorate.app.OperationLock;
import dev.quorate.app.status.IncompleteLifecycle;
import dev.quorate.app.status.RecoveryStatus;
import dev.quorate.cli.command.PlanView;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.OperationReport;
import dev.quorate.manager.control.OperationReport.StepReport;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.VersionChangeGuard;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.Restorer;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// One change of a cluster by command: plan, show, ask, do, report.
///
/// @param cluster is closed by the caller
/// @param command as a person types it, for others and for the journal
/// @param wanted the specification to converge on; it is written before anything else is done
public record ClusterOperation(
        AppContext app,
        Terminal terminal,
        Cluster cluster,
        Intent intent,
        ClusterSpec wanted,
        String command) {

    /// How much a change asks for before it begins.
    public interface Consent {
        void ask() throws IOException;
    }

    /// To be called before anything is read that the change is made from: the operation of another
    /// person changes the specification and the members.
    ///
    /// @throws OperatorException [Failure#NOT_FOUND] when the cluster was destroyed, [Failure#BUSY]
    ///   when somebody holds it for longer than is to be waited
    public static void prepare(Terminal terminal, Cluster cluster, ChangeOptions options)
            throws IOException, InterruptedException {
        AppContext.requireNotDestroyed(cluster);
        OperationLock.awaitFree(cluster, options.lockTimeout(), terminal);
    }

    /// @return exit code
    public int run(ChangeOptions options, OutputOptions output, Consent consent)
            throws IOException, InterruptedException {
        var known = cluster.spec();
        var preview = preview();
        if (options.dryRun) {
            var refused = preview.end() instanceof Refuse && !worthBeginning(preview);
            return show(refused ? new PlanPreview(List.of(), preview.end()) : preview, output);
        }
        if (preview.end() instanceof Refuse refuse && !worthBeginning(preview)) {
            throw refused(refuse);
        }
        PlanView.print(terminal, command, preview);
        if (!asItIs(preview)) {
            consent.ask();
        }
        var report = carryOut(options, known);
        print(report, output);
        return ExitCode.DONE;
    }

    /// Where only a restore may be left, it says what that would bring back.
    private PlanPreview preview() throws IOException, InterruptedException {
        var unfounded = IncompleteLifecycle.unfounded(cluster);
        if (unfounded.isPresent() && intent instanceof Intent.Reconcile) {
            return new PlanPreview(List.of(), unfounded.get());
        }
        if (!(intent instanceof Intent.Destroy)) {
            IncompleteLifecycle.undestroyed(cluster)
                    .ifPresent(found ->
                            terminal.note(
                                    "note:  %s; %s".formatted(found.hazard(), found.remedy())));
        }
        var otherEtcd = otherEtcd();
        if (otherEtcd.isPresent()) {
            return new PlanPreview(List.of(), otherEtcd.get());
        }
        var preview = cluster.preview(intent, wanted);
        // Whoever has intact data may start whatever the cluster's state.
        if (unfounded.isPresent()
                && intent instanceof Intent.Start
                && preview.steps().isEmpty()
                && preview.end() instanceof Refuse) {
            return new PlanPreview(List.of(), unfounded.get());
        }
        if (preview.end() instanceof Refuse(var code, var hazard, var remedy, var waited)
                && code == ErrorCode.QUORUM_LOST) {
            var kept = RecoveryStatus.of(cluster, app.clock().instant()).restorable();
            return new PlanPreview(
                    preview.steps(), new Refuse(code, hazard + "; " + kept, remedy, waited));
        }
        return preview;
    }

    /// Whatever else is asked may start members on the way.
    private Optional<Refuse> otherEtcd() throws IOException {
        return intent instanceof Intent.Stop || intent instanceof Intent.Destroy
                ? Optional.empty()
                : cluster.startedEtcd()
                        .filter(had -> !had.equals(wanted.version()))
                        .map(had -> VersionChangeGuard.refusal(wanted, had));
    }

    /// Whether there is nothing that a person could say no to.
    private boolean asItIs(PlanPreview preview) throws IOException {
        return preview.steps().isEmpty()
                && preview.end() instanceof Converged
                && cluster.spec().equals(wanted)
                && !(intent instanceof Intent.Destroy);
    }

    /// Does it without showing a plan first: for what begins with nothing.
    public OperationReport carryOut(ChangeOptions options)
            throws IOException, InterruptedException {
        return carryOut(options, wanted);
    }

    /// @param known the specification when the plan was made
    private OperationReport carryOut(ChangeOptions options, ClusterSpec known)
            throws IOException, InterruptedException {
        try (var hold =
                        cluster.lock(
                                Role.OPERATION,
                                command,
                                Caller.of(app.variables()).user(),
                                options.lockTimeout());
                var _ = terminal.resumable()) {
            requireStill(known);
            requireNoOtherGoes(known);
            cluster.context().requireFree(intent);
            var binaries = app.binaries(wanted.version(), terminal);
            if (!cluster.spec().equals(wanted)) {
                app.clusters().change(cluster, wanted);
            }
            // From here on the daemon heals nothing of what is destroyed, whatever becomes of this
            // command, and all of what is taken back.
            var destroys = intent instanceof Intent.Destroy;
            if (cluster.record().state() == (destroys ? State.ACTIVE : State.DESTROYING)) {
                cluster.state()
                        .write(cluster.record().in(destroys ? State.DESTROYING : State.ACTIVE));
            }
            if (destroys && cluster.record().state() == State.BOOTSTRAPPING) {
                Restorer.giveUp(cluster, binaries);
            }
            try {
                return cluster.run(
                        new Cluster.Request(
                                intent,
                                command,
                                Caller.of(app.variables()).user(),
                                options.timeout),
                        hold,
                        binaries,
                        Optional.empty(),
                        terminal.steps());
            } catch (OperatorException ended) {
                throw wanted.equals(known) ? ended : withSpecification(ended);
            }
        }
    }

    /// The specification was written before the first step, and the daemon goes by it.
    private OperatorException withSpecification(OperatorException ended) {
        return ended.withUnchanged(
                "%s The specification has the change all the same%s."
                        .formatted(
                                ended.unchanged().equals("Nothing was changed.")
                                        ? "No member was changed."
                                        : ended.unchanged(),
                                intent instanceof Intent.Reconcile
                                        ? "; what is left to do: quorate cluster plan "
                                                + cluster.name()
                                        : ""));
    }

    /// Where the daemon has replaced the member while a person was asked, one that nobody named
    /// would be too many.
    private void requireNoOtherGoes(ClusterSpec known) throws IOException, InterruptedException {
        if (!(intent instanceof Intent.Remove(var victim)) || wanted.equals(known)) {
            return;
        }
        var others =
                cluster.observe(AppContext.PROBE_TIMEOUT).voters().stream()
                        .filter(voter -> !voter.member().id().equals(victim))
                        .count();
        if (others > wanted.members()) {
            throw new OperatorException(
                    Failure.BUSY,
                    ErrorCode.CONFLICT,
                    "member %s of cluster %s was replaced since this plan was made"
                            .formatted(victim, cluster.name()),
                    "Nothing was changed by this command.",
                    "see who is there now: quorate member list -c " + cluster.name());
        }
    }

    /// Whoever was faster, while a person was asked, must not be undone.
    private void requireStill(ClusterSpec known) throws IOException {
        if (!cluster.spec().equals(known)) {
            throw new OperatorException(
                    Failure.BUSY,
                    ErrorCode.CONFLICT,
                    "the specification of cluster %s was changed since this plan was made"
                            .formatted(cluster.name()),
                    "Nothing was changed by this command.",
                    "run the same command again: it makes a new plan");
        }
    }

    /// Shows what would be done, and does nothing.
    public int show(OutputOptions output) throws IOException, InterruptedException {
        AppContext.requireNotDestroyed(cluster);
        return show(preview(), output);
    }

    /// To converge, or to start members, is worth each step that can be taken; anything else that a
    /// person asked for by name is done as a whole or not begun.
    private boolean worthBeginning(PlanPreview preview) {
        return (intent instanceof Intent.Reconcile || intent instanceof Intent.Start)
                && !preview.steps().isEmpty();
    }

    private int show(PlanPreview preview, OutputOptions output) {
        if (output.format.document()) {
            terminal.data(PlanView.document(cluster.name(), preview), output.format);
        } else {
            PlanView.show(
                    terminal,
                    command,
                    preview,
                    "Nothing was changed. %d steps would be taken."
                            .formatted(preview.steps().size()));
        }
        return ExitCode.DONE;
    }

    static OperatorException refused(Refuse refuse) {
        return new OperatorException(
                Failure.REFUSED,
                refuse.code(),
                refuse.hazard(),
                "Nothing was changed.",
                refuse.remedy());
    }

    public void print(OperationReport report, OutputOptions output) {
        if (output.format.document()) {
            terminal.data(document(report), output.format);
            return;
        }
        terminal.data(
                "%s: %s (%s)"
                        .formatted(report.cluster(), report.result(), Text.seconds(report.took())));
    }

    static Document document(OperationReport report) {
        return new Document()
                .with("operation", report.operation())
                .with("cluster", report.cluster())
                .with("steps", steps(report.steps()))
                .with("result", report.result())
                .with("seconds", report.took().toMillis() / 1000.0);
    }

    private static List<Object> steps(List<StepReport> steps) {
        return steps.stream()
                .<Object>map(step ->
                        new Document()
                                .with("step", step.step())
                                .with("reason", step.reason())
                                .with("result", step.result())
                                .with("seconds", step.took().toMillis() / 1000.0)
                                .fields())
                .toList();
    }
}
