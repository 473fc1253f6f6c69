package dev.quorate.cli.restore;

import static dev.quorate.cli.restore.RestoreView.field;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.recovery.InPlacePlan;
import dev.quorate.app.recovery.InPlacePreview;
import dev.quorate.app.recovery.InPlaceResult;
import dev.quorate.app.recovery.InPlaceRun;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.restore.rescue.Verdict;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The options, plan, confirmation and result of the commands that restore a cluster in place.
final class InPlaceFlow extends InPlaceOptions {
    @Option(
            names = "--confirm",
            paramLabel = "NAME",
            description =
                    "Cluster name, to confirm replacing its data or weakening its protection; --yes"
                            + " is not enough.")
    private @Nullable String confirm;

    @Mixin ChangeOptions change;

    @Override
    Timeouts timeouts() {
        return change.timeouts();
    }

    @Nullable String confirm() {
        return confirm;
    }

    /// Shows a plan and, unless this is a dry run, confirms and applies it.
    ///
    /// @param recovery whether the cluster had lost quorum, so that an undo is no way back
    int execute(InPlaceRun run, InPlacePlan plan, boolean recovery, Terminal terminal)
            throws IOException, InterruptedException {
        InPlacePreview shown = plan.preview();
        if (change.dryRun) {
            terminal.warnOfWeakening(shown.cluster(), run.weakenings(plan));
            printDryRun(run, plan, output.format, terminal, terminal::note);
            return ExitCode.DONE;
        }
        lines(plan, terminal.verbose()).forEach(terminal::note);
        run.requireConsent();
        String consequence =
                (shown.resumed() && shown.discards().isEmpty()
                                ? "This finishes the restore of cluster \"%s\"."
                                : "This stops cluster \"%s\" and replaces its data. The current"
                                        + " data is quarantined, not deleted.")
                        .formatted(shown.cluster());
        SettingsConfirmation confirmed =
                terminal.confirmWeakening(
                        shown.cluster(),
                        run.weakenings(plan),
                        () ->
                                terminal.confirmByName(
                                        change, confirm, shown.cluster(), consequence));
        var result = run.apply(plan, confirmed);
        terminal.print(result, output.format, _ -> print(result, recovery, terminal));
        return ExitCode.DONE;
    }

    /// @param details receives the lines before the summary
    static void printDryRun(
            InPlaceRun run,
            InPlacePlan plan,
            Format format,
            Terminal terminal,
            Consumer<String> details) {
        if (!format.document()) {
            lines(plan, terminal.verbose()).forEach(details);
        }
        run.requireConsent();
        if (format.document()) {
            terminal.data(plan.preview(), format);
            return;
        }
        List<String> steps = plan.preview().steps();
        for (int i = 0; i < steps.size(); i++) {
            details.accept("%4d. %s".formatted(i + 1, steps.get(i)));
        }
        terminal.data(
                "Would take %s. Nothing was changed.".formatted(Text.count(steps.size(), "step")));
    }

    private static List<String> dataLoss(InPlacePreview plan, Optional<RestoreService.Plan> named) {
        var losses = new ArrayList<String>();
        plan.discards().ifPresent(lost -> losses.add(lost.description()));
        String label = plan.fromCluster().map("of cluster %s: "::formatted).orElse("so far: ");
        named.ifPresent(restore -> {
            // A loss of users and roles must be in the first line.
            int position = restore.lost().usersAndRoles().isPresent() ? 0 : losses.size();
            losses.add(position, label + RestoreView.loss(restore));
        });
        losses.addAll(plan.sourceLacks());
        if (losses.isEmpty()) {
            losses.add(
                    plan.resumed()
                            ? "none beyond what the interrupted restore has discarded"
                            : "none expected: a majority has complete logs, which are read again"
                                    + " after the stop");
        }
        return lossLines(losses);
    }

    private static List<String> dataLoss(InPlaceResult.Recovered recovered) {
        if (!recovered.dataLoss().isEmpty()) {
            return recovered.dataLoss();
        }
        String none = "none: the complete logs of a majority were read after the stop";
        if (recovered.mayHideEarlierLoss()) {
            return List.of(
                    none,
                    "If members rejoined with empty disks before this command, etcd may have lost"
                            + " writes then.");
        }
        return List.of(none);
    }

    private static List<String> lossLines(List<String> losses) {
        var lines = new ArrayList<String>();
        losses.forEach(
                loss -> lines.add(field(lines.isEmpty() ? RestoreView.DATA_LOSS : "", loss)));
        return lines;
    }

    private static List<String> lines(InPlacePlan planned, boolean verbose) {
        InPlacePreview plan = planned.preview();
        var lines = new ArrayList<>(dataLoss(plan, planned.named()));
        plan.fromCluster()
                .ifPresent(name -> lines.add(field("Source", "the backups of cluster " + name)));
        if (!plan.sources().isEmpty()) {
            lines.add("");
            var table = new Table("SOURCE", "LOCATION", "REVISION", "VERDICT", "NOTE");
            plan.sources()
                    .forEach(source ->
                            table.row(
                                    source.name(),
                                    source.location(),
                                    source.revision().map(String::valueOf).orElse("-"),
                                    source.verdict().map(Verdict::label).orElse("-"),
                                    Text.printable(
                                            source.problem()
                                                    .map(Problem::text)
                                                    .orElse(
                                                            plan.source()
                                                                            .equals(
                                                                                    Optional.of(
                                                                                            source
                                                                                                    .name()))
                                                                    ? "selected"
                                                                    : "-"))));
            lines.addAll(table.lines());
            lines.add("");
        }
        planned.named()
                .ifPresentOrElse(
                        restore -> RestoreView.planAfterLoss(restore, verbose).forEach(lines::add),
                        () -> lines.add(field("Target", target(plan))));
        if (plan.restore().isEmpty()) {
            plan.estimate().ifPresent(estimate -> lines.add(RestoreView.estimate(estimate, true)));
        }

        lines.addAll(RestoreView.notes(plan.notes(), verbose));
        lines.add(
                field(
                        "Members",
                        plan.members().stream()
                                .map(at -> at.member() + " on " + at.host())
                                .collect(Collectors.joining(", "))));
        return lines;
    }

    private static void print(InPlaceResult result, boolean recovery, Terminal terminal) {
        terminal.data(
                "Restored revision %d into cluster \"%s\" (%s)%s"
                        .formatted(
                                result.revision(),
                                result.cluster(),
                                Text.count(result.members(), "member"),
                                result.outageSeconds()
                                        .map(outage ->
                                                "; it was unavailable for " + Text.duration(outage))
                                        .orElse("")));
        var losses = new ArrayList<String>();
        result.usersAndRolesLoss().ifPresent(losses::add);
        result.recovered().ifPresent(recovered -> losses.addAll(dataLoss(recovered)));
        lossLines(losses).forEach(terminal::note);
        terminal.note(field("Revision", "bumped to " + result.servedRevision()));
        terminal.note(verification(result));
        terminal.note(field("Time", result.seconds().text(true)));
        RestoreView.warnOfAssumedLeases(
                result.assumedLeases(), Optional.of(result.cluster()), terminal);
        var undo =
                Subcommand.RESTORE_UNDO
                        .on(result.cluster())
                        .comment("to return to the state before this command");
        Remedy remaining = result.remaining();
        terminal.next(
                remaining
                        .then(Subcommand.CLUSTER_STATUS.on(result.cluster()))
                        .then(recovery ? Remedy.NONE : undo));
    }

    private static String verification(InPlaceResult result) {
        if (result.keys().isEmpty()) {
            return "warning: the members were not compared with the source";
        }
        if (!result.matchesSource()) {
            return "warning: the members match each other, but cannot be compared"
                    + " with the source: the cluster was compacted after the"
                    + " restore";
        }
        return field(
                "Verified",
                "%s the source (%s)"
                        .formatted(
                                result.verifiedMembers() == result.members()
                                        ? "every member matches"
                                        : "%d/%d members responded and match"
                                                .formatted(
                                                        result.verifiedMembers(), result.members()),
                                Text.count(result.keys().orElseThrow(), "key")));
    }

    private static String target(InPlacePreview plan) {
        if (plan.resumed() && plan.revision() == 0) {
            return "the data that is already installed; its revision is unknown";
        }
        String source = plan.source().map(name -> " from " + name).orElse("");
        return "revision %d%s, served as revision %d"
                .formatted(plan.revision(), source, plan.servedRevision());
    }
}
