package dev.quorate.cli.cluster;

import dev.quorate.cli.command.ChangeCommand;
import dev.quorate.cli.option.DiskReserveOption;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

import java.io.IOException;

/// Implements `quorate ops resume`.
@Command(
        name = "resume",
        description = {
            "Resume an operation that was interrupted or timed out",
            "This has the same effect as running the original command again. A restore, a destroy"
                    + " or a certificate renewal can be resumed only with the original command."
        },
        footer = {
            "  quorate ops resume 20260102T030405.678Z-replace",
            "  quorate ops resume 20260102T030405.678Z-replace --timeout 30m --yes"
        })
public final class OpsResumeCommand extends ChangeCommand {

    @Parameters(paramLabel = "ID", description = "Operation ID from `quorate ops list`.")
    private String id = "";

    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var service = services().operations();
        try (var cluster = clusters().open(service.findUnfinished(id, terminal()).cluster())) {
            awaitReady(cluster);
            return execute(
                    service.planResume(cluster, id, terminal()),
                    prompt("Resume"),
                    subject(cluster));
        }
    }
}
