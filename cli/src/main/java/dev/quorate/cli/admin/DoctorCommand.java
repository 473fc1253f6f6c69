package dev.quorate.cli.admin;

import dev.quorate.app.doctor.Doctor;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Checks this machine and prints the results.
@Command(
        name = "doctor",
        description = {
            "Check whether this machine can run etcd clusters",
            "Checks Java, etcd binaries, the state directory, disk space, fsync latency, the clock,"
                + " ports, the open file limit, required programs, and the versioning and Object"
                + " Lock of backup buckets. Changes nothing. To check servers, use quorate host"
                + " check.",
            "Exits with 3 if there are warnings, and with 4 if clusters cannot run on this machine."
        },
        footer = {"  quorate doctor", "  quorate doctor -o json"})
public final class DoctorCommand extends BaseCommand {
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var report = services().doctor().run();
        terminal().print(report, output.format, this::printText);
        return switch (report.verdict()) {
            case OK -> ExitCode.DONE;
            case WARNING -> ExitCode.WARNINGS;
            case FAILED -> ExitCode.CRITICAL;
        };
    }

    private void printText(Doctor.Report report) {
        var table =
                new Table("CHECK", "STATUS", "VALUE", "EXPECTED", "FIX")
                        .fitting(output.format, "VALUE");
        for (var item : report.items()) {
            table.row(
                    item.check(),
                    item.verdict().name(),
                    item.value(),
                    item.limit(),
                    item.remedy().text());
        }
        terminal().data(table);
    }
}
