package dev.quorate.cli.admin;

import dev.quorate.app.doctor.CheckResult;
import dev.quorate.app.doctor.CheckStatus;
import dev.quorate.app.doctor.Doctor;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.Document;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.List;

@Command(
        name = "doctor",
        description = {
            "Say whether this machine can run clusters: Java, etcd, disk, ports, limits.",
            "Changes nothing. Exit code 0 good, 3 with warnings, 4 when clusters cannot run here."
        },
        footer = "  quorate doctor")
public final class DoctorCommand extends BaseCommand {
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        var environment = environment();
        var findings =
                new Doctor(
                                environment.app().stateRoot(),
                                environment.variables().getOrDefault("PATH", ""),
                                app().releases(),
                                app().ports(),
                                environment.clock())
                        .examine();
        var verdict = CheckStatus.worst(findings);
        if (output.format.document()) {
            terminal.data(
                    Document.items(findings.stream().map(DoctorCommand::document).toList())
                            .with("verdict", verdict.name()),
                    output.format);
        } else {
            terminal.data(table(findings));
        }
        return switch (verdict) {
            case GOOD -> ExitCode.DONE;
            case WARNING -> ExitCode.WARNINGS;
            case BAD -> ExitCode.CRITICAL;
        };
    }

    private Table table(List<CheckResult> findings) {
        var table =
                new Table("CHECK", "VERDICT", "VALUE", "LIMIT", "REMEDY")
                        .fitting(output.format, "VALUE");
        findings.forEach(finding ->
                table.row(
                        finding.check(),
                        finding.verdict().name(),
                        finding.value(),
                        finding.limit(),
                        finding.remedy()));
        return table;
    }

    private static Document document(CheckResult finding) {
        return new Document()
                .with("check", finding.check())
                .with("verdict", finding.verdict().name())
                .with("value", finding.value())
                .with("limit", finding.limit())
                .with("remedy", finding.remedy());
    }
}
