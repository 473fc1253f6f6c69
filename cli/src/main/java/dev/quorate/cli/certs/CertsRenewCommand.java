package dev.quorate.cli.certs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.OperationLock;
import dev.quorate.app.certs.CertificateRenewal;
import dev.quorate.app.certs.RenewalPlan;
import dev.quorate.app.certs.TlsEndpoint;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

@Command(
        name = "renew",
        description = {
            "Replace the certificates that are due, one member at a time, without a restart.",
            "Each member must be seen to serve its new ones before the next is touched. Exit code 3"
                    + " when a member does not run, so that there is no proof."
        },
        footer = "  quorate certs renew -c dev --all")
public final class CertsRenewCommand extends BaseCommand {
    @Option(
            names = "--member",
            paramLabel = "MEMBER",
            description = "Only those of this member: name, id or host.")
    private @Nullable String member;

    @Option(names = "--all", description = "What is not due, too.")
    private boolean all;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    /// Hosts that do not tell whose certificates they have, each in a sentence.
    private final Set<String> leftOut = new LinkedHashSet<>();

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var cluster = app().open(option.required())) {
            var plan = plan(cluster);
            if (!change.dryRun && !plan.isEmpty()) {
                OperationLock.awaitFree(cluster, change.lockTimeout(), terminal);
                // Whoever had the cluster may have removed a member.
                plan = plan(cluster);
            }
            if (member != null) {
                // It was found, and was all that was asked for.
                leftOut.clear();
            }
            leftOut.forEach(sentence -> terminal.note("warning: " + sentence));
            int least = leftOut.isEmpty() ? ExitCode.DONE : ExitCode.WARNINGS;
            if (change.dryRun || plan.isEmpty()) {
                show(terminal, cluster, plan);
                return least;
            }
            print(terminal, plan);
            terminal.confirm(change, "Renew");
            return Math.max(least, carryOut(terminal, cluster, plan));
        }
    }

    private RenewalPlan plan(Cluster cluster) throws IOException, InterruptedException {
        var statuses = CertificateStatus.of(cluster.pki(), app().clock().instant());
        return RenewalPlan.of(statuses, listeners(cluster), all, member == null);
    }

    private int carryOut(Terminal terminal, Cluster cluster, RenewalPlan plan)
            throws IOException, InterruptedException {
        var begun = System.nanoTime();
        try (var hold =
                cluster.lock(
                        Role.OPERATION, command(cluster), caller().user(), change.lockTimeout())) {
            var ended =
                    CertificateRenewal.carryOut(
                            plan,
                            cluster,
                            hold,
                            new CertificateRenewal.Request(
                                    command(cluster), caller().user(), change.timeout),
                            terminal::note,
                            app().clock());
            var took = Duration.ofNanos(System.nanoTime() - begun);
            if (output.format.document()) {
                terminal.data(
                        new Document()
                                .with("operation", ended.operation())
                                .with("cluster", cluster.name())
                                .with(
                                        "steps",
                                        ended.steps().stream()
                                                .map(CertsRenewCommand::step)
                                                .toList())
                                .with("result", ended.result())
                                .with("seconds", took.toMillis() / 1000.0),
                        output.format);
            } else {
                terminal.data(
                        "%s: %s (%s)"
                                .formatted(cluster.name(), ended.result(), Text.seconds(took)));
            }
            return ended.proven() ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private String command(Cluster cluster) {
        return "certs renew -c %s%s%s"
                .formatted(
                        cluster.name(),
                        member == null ? "" : " --member " + member,
                        all ? " --all" : "");
    }

    private List<TlsEndpoint> listeners(Cluster cluster) throws IOException, InterruptedException {
        var listeners = TlsEndpoint.of(cluster, leftOut::add);
        if (member == null) {
            return listeners;
        }
        var chosen = listeners.stream().filter(one -> one.isOf(member)).toList();
        if (chosen.isEmpty() && !leftOut.isEmpty()) {
            throw new OperatorException(
                    Failure.HOST_ACCESS,
                    ErrorCode.HOST_UNRESPONSIVE,
                    "no host that answers has member '%s', and %s"
                            .formatted(member, String.join("; ", leftOut)),
                    "Nothing was changed.",
                    "look after that disk; the others: quorate certs renew -c " + cluster.name());
        }
        if (chosen.isEmpty()) {
            throw new OperatorException(
                    Failure.NOT_FOUND,
                    ErrorCode.NO_SUCH_MEMBER,
                    "cluster %s has no member '%s'".formatted(cluster.name(), member),
                    "Nothing was changed.",
                    "quorate member list -c " + cluster.name());
        }
        return chosen;
    }

    private static void print(Terminal terminal, RenewalPlan plan) {
        terminal.note("Plan: certs renew");
        for (var renewal : plan.members()) {
            terminal.note("  %s: %s".formatted(renewal.step(), renewal.reason()));
        }
        plan.own()
                .ifPresent(reason ->
                        terminal.note("  %s: %s".formatted(RenewalPlan.OWN_STEP, reason)));
    }

    private void show(Terminal terminal, Cluster cluster, RenewalPlan plan) {
        var end = all ? "nothing is left to renew" : "no other certificate is due";
        if (output.format.document()) {
            var steps = new ArrayList<Object>();
            plan.members().forEach(renewal -> steps.add(planned(renewal.step(), renewal.reason())));
            plan.own().ifPresent(reason -> steps.add(planned(RenewalPlan.OWN_STEP, reason)));
            terminal.data(
                    new Document()
                            .with("operation", null)
                            .with("cluster", cluster.name())
                            .with("steps", steps)
                            .with("end", end),
                    output.format);
        } else if (plan.isEmpty()) {
            terminal.data("Nothing to do: no certificate is due; --all renews them all the same.");
        } else {
            print(terminal, plan);
            terminal.data("Nothing was changed.");
        }
    }

    private static Object planned(String step, String reason) {
        return new Document().with("step", step).with("reason", reason).fields();
    }

    private static Object step(CertificateRenewal.Step step) {
        return new Document()
                .with("step", step.step())
                .with("reason", step.reason())
                .with("result", step.result())
                .with("seconds", step.took().toMillis() / 1000.0)
                .fields();
    }
}
