package dev.quorate.cli.command;

import dev.quorate.Text;
import dev.quorate.app.cluster.ChangePlan;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.app.host.Servers;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.codec.SpecDiff;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.nio.file.Path;

/// The base class of commands that show a plan, ask for confirmation and then change a cluster.
public abstract class ChangeCommand extends BaseCommand {

    @Mixin protected ChangeOptions change;
    @Mixin protected OutputOptions output;

    /// Waits, as far as `--wait` allows, until no other operation is changing the cluster.
    protected final void awaitReady(Cluster cluster) throws IOException, InterruptedException {
        services().changes().awaitReady(cluster, change.lockTimeout(), terminal());
    }

    /// Returns a yes-or-no prompt.
    protected final Terminal.Prompt prompt(String question) {
        return () -> terminal().confirm(change, question);
    }

    /// Returns the file that the plan's spec was read from, or null for the stored spec.
    protected @Nullable Path specFile() {
        return null;
    }

    /// Shows a plan and, unless this is a dry run, confirms and applies it.
    ///
    /// @param outcome the start of the result line, such as `Member prod-2 replaced`
    protected final int execute(ChangePlan plan, Terminal.Prompt confirmation, String outcome)
            throws IOException, InterruptedException {
        var terminal = terminal();
        var check = services().serverCheck(new Servers(plan.desired(), specFile()));
        check.requireFor(plan.preview(), terminal);
        check.requireLogins(plan.current(), terminal);
        if (plan.isRefused()) {
            // A dry run, too, shows the changed fields and an unfinished destroy before the error.
            PlanView.print(terminal, plan);
            plan.requireAllowed();
        }
        plan.requireNoKnownFault(terminal);
        if (change.dryRun) {
            plan.requireUnblocked();
            PlanView.printDryRun(terminal, plan, output.format);
            requireComplete(plan.preview());
            return ExitCode.DONE;
        }
        PlanView.print(terminal, plan);
        SettingsConfirmation confirmed = confirm(plan, confirmation);
        ChangeResult result = apply(plan, confirmed);
        print(result, outcome);
        return result.verified() ? ExitCode.DONE : ExitCode.WARNINGS;
    }

    /// Applies a plan that the operator has confirmed.
    protected ChangeResult apply(ChangePlan plan, SettingsConfirmation confirmed)
            throws IOException, InterruptedException {
        return services()
                .changes()
                .apply(plan, change.timeouts(), caller().confirming(confirmed), terminal());
    }

    /// Confirms a plan. A smaller cluster is the only weakening here, and the command itself asks
    /// for it.
    protected SettingsConfirmation confirm(ChangePlan plan, Terminal.Prompt prompt)
            throws IOException {
        if (plan.isNoOp()) {
            return SettingsConfirmation.NONE;
        }
        return terminal()
                .confirmWeakening(
                        plan.cluster().name(),
                        SpecDiff.weakenings(plan.current(), plan.desired()),
                        prompt);
    }

    /// Fails a dry run whose steps end in a refusal, as the real run would fail.
    protected static void requireComplete(PlanPreview preview) {
        if (preview.end() instanceof Refuse refuse) {
            throw new AfterOutputException(refuse.error());
        }
    }

    /// Prints the result of a change, such as `Cluster "prod" created: 3/3 members healthy
    /// (2.10s)`.
    protected final void print(ChangeResult result, String outcome) {
        var terminal = terminal();
        terminal.print(
                result,
                output.format,
                _ ->
                        terminal.data(
                                "%s: %s (%s)"
                                        .formatted(
                                                outcome,
                                                result.result(),
                                                Text.seconds(result.took()))));
    }

    /// Returns `Cluster "NAME"`, the subject of most result lines.
    protected static String subject(Cluster cluster) {
        return "Cluster \"%s\"".formatted(cluster.name());
    }
}
