package dev.quorate.cli.certs;

import dev.quorate.Text;
import dev.quorate.app.certs.CertificateService;
import dev.quorate.app.cluster.ChangeResult;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ChangeOptions;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;

/// Renews member certificates and Quorate's client certificate.
@Command(
        name = "renew",
        description = {
            "Renew certificates without restarting members",
            "Renews the member certificates and Quorate's client certificate when they are due, do"
                + " not match tls.extraNames, or have not reached their server. Members are renewed"
                + " one at a time, and each must serve its new certificates before the next is"
                + " renewed. The daemon does this automatically.",
            "Exits with 3 if a host was skipped, or if a member is not running and its new"
                    + " certificates could not be verified."
        },
        footer = {
            "  quorate certs renew -c prod",
            "  quorate certs renew -c prod --member prod-2 --all --yes"
        })
public final class CertsRenewCommand extends BaseCommand {
    @Option(
            names = "--member",
            paramLabel = "MEMBER",
            description = "Renew only this member's certificates (name, ID or host).")
    private @Nullable String member;

    @Option(names = "--all", description = "Also renew certificates that are not due.")
    private boolean all;

    @Mixin private ClusterOption option;
    @Mixin private ChangeOptions change;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var service = services().certificates();
        var request =
                new CertificateService.RenewalRequest(
                        member, all, change.lockTimeout(), change.timeout);
        try (var cluster = clusters().openManaged(option.required())) {
            var planned =
                    change.dryRun
                            ? service.preview(cluster, request)
                            : service.plan(cluster, request, terminal);
            var plan = planned.steps();
            planned.skippedHosts().forEach(terminal::warning);
            var complete = planned.skippedHosts().isEmpty();
            if (change.dryRun || plan.isEmpty()) {
                terminal.print(
                        planned.preview(cluster.name()), output.format, _ -> printDryRun(plan));
            } else {
                printPlan(plan);
                terminal.confirm(change, "Renew these certificates");
                var result = service.apply(cluster, planned, caller(), terminal);
                terminal.print(result, output.format, this::printResult);
                complete &= result.verified();
            }
            return complete ? ExitCode.DONE : ExitCode.WARNINGS;
        }
    }

    private void printPlan(List<CertificateService.PlannedStep> plan) {
        terminal().note("Plan: certs renew");
        plan.forEach(step -> terminal().note("  %s: %s".formatted(step.step(), step.reason())));
    }

    private void printDryRun(List<CertificateService.PlannedStep> plan) {
        if (plan.isEmpty()) {
            terminal()
                    .data(
                            "Nothing to do: no certificate is due for renewal. Use --all to renew"
                                    + " anyway.");
        } else {
            printPlan(plan);
            terminal().data("Nothing was changed.");
        }
    }

    private void printResult(ChangeResult result) {
        terminal()
                .data(
                        "Certificates of cluster \"%s\" renewed%s (%s)"
                                .formatted(
                                        result.cluster(),
                                        result.verified() ? "" : ", but not all verified",
                                        Text.seconds(result.took())));
    }
}
