package dev.quorate.cli.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Failure;
import dev.quorate.Text;
import dev.quorate.app.doctor.Doctor;
import dev.quorate.app.host.CheckResult;
import dev.quorate.app.host.CheckStatus;
import dev.quorate.app.host.ServerCheck;
import dev.quorate.app.host.Servers;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.host.SpecSource;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/// Checks this machine or the servers of a cluster, and prints the results.
@Command(
        name = "doctor",
        description = {
            "Check this machine, or the servers of a cluster",
            "On this machine, checks Java, etcd binaries, the state directory, disk space, fsync"
                    + " latency, the clock, ports, the open file limit, required programs, and the"
                    + " protection of remote backup stores against deletion.",
            "With -c or -f, checks the cluster's servers instead, if it has any: SSH, sudo,"
                + " systemd, required programs, the architecture, addresses, ports, firewalls, the"
                + " data directory, disk space, fsync latency and the clock. Commands that add a"
                + " member run these checks automatically. On the hosts of an adopted cluster, only"
                + " SSH and sudo are checked.",
            "With -c, also reports the verdict of cluster status, lists what the cluster still"
                + " lacks for production, each as a note with its commands, and checks the CA and"
                + " the etcd version of an adopted cluster. A note does not change the exit code.",
            "Makes no lasting changes. Exits with 3 if there are warnings, with 4 if a check fails,"
                    + " and with 15 if SSH or sudo fails."
        },
        footer = {
            "  quorate doctor",
            "  quorate doctor -c prod",
            "  quorate doctor -f prod.yaml -o json"
        })
public final class DoctorCommand extends BaseCommand {
    @ArgGroup private SpecSource source = new SpecSource();
    @Mixin private OutputOptions output;

    private List<CheckResult> checklist = List.of();

    /// The checks of the machines and, with `-c`, the production checklist.
    record Result<T>(
            @JsonUnwrapped T checks,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<CheckResult> checklist) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!source.given()) {
            return checkThisMachine(List.of());
        }
        Servers servers = Servers.readAny(clusters(), source.file, source.cluster);
        List<CheckResult> outlook = List.of();
        if (source.file == null) {
            outlook = services().doctor().outlook(servers.spec().name());
            checklist = services().doctor().checklist(servers.spec().name());
        }
        if (servers.isEmpty()) {
            terminal()
                    .remark(
                            "the cluster has no hosts that are reached over SSH; checking this"
                                    + " machine");
            return checkThisMachine(outlook);
        }
        return checkServers(servers, outlook);
    }

    private int checkServers(Servers servers, List<CheckResult> outlook) throws IOException {
        ServerCheck.Report report =
                services().serverCheck(servers).run().and(servers.spec().name(), outlook);
        print(report, report.verdict(), new ServerCheckView(terminal(), output.format)::print);
        if (report.verdict() == CheckStatus.FAILED && report.accessFailed()) {
            return Failure.HOST_ACCESS.exitCode();
        }
        return exitCode(report.verdict());
    }

    private int checkThisMachine(List<CheckResult> outlook)
            throws IOException, InterruptedException {
        Doctor.Report report = services().doctor().run().and(outlook);
        print(report, report.verdict(), shown -> printText(shown, outlook));
        return exitCode(report.verdict());
    }

    private <T> void print(T checks, CheckStatus verdict, Consumer<T> text) {
        if (output.format.document() || checklist.isEmpty()) {
            terminal()
                    .print(
                            new Result<>(checks, checklist),
                            output.format,
                            _ -> text.accept(checks));
        } else if (verdict == CheckStatus.FAILED) {
            // The end of the output stays on the screen, and belongs to the failure.
            printChecklist();
            terminal().data("");
            text.accept(checks);
        } else {
            text.accept(checks);
            terminal().data("");
            printChecklist();
        }
    }

    private void printChecklist() {
        Terminal terminal = terminal();
        var table =
                new Table("PRODUCTION CHECKLIST", "STATUS", "VALUE")
                        .fitting(output.format, "VALUE");
        checklist.forEach(item -> table.row(item.check(), item.verdict().name(), item.value()));
        terminal.data(table);
        for (CheckResult item : checklist) {
            if (item.verdict() != CheckStatus.OK) {
                terminal.note("");
                terminal.remark(Text.printable(item.check() + ": " + item.value()));
                terminal.next(item.remedy());
            }
        }
    }

    private static int exitCode(CheckStatus verdict) {
        return switch (verdict) {
            case OK, NOTE -> ExitCode.DONE;
            case WARNING -> ExitCode.WARNINGS;
            case FAILED -> ExitCode.CRITICAL;
        };
    }

    private void printText(Doctor.Report report, List<CheckResult> outlook) {
        var table =
                new Table("CHECK", "STATUS", "VALUE", "EXPECTED", "FIX")
                        .fitting(output.format, "VALUE");
        for (var item : report.items()) {
            table.row(
                    item.check(),
                    item.verdict().name(),
                    item.value(),
                    item.limit(),
                    item.remedy().first().text());
        }
        terminal().data(table);
        // The table shortens long values.
        for (CheckResult item : outlook) {
            if (item.verdict() != CheckStatus.OK) {
                terminal().remark(item.check() + ": " + item.value());
                terminal().next(item.remedy());
            }
        }
    }
}
