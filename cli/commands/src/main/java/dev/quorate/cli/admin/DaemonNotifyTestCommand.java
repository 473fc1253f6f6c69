package dev.quorate.cli.admin;

import dev.quorate.Failure;
import dev.quorate.app.ResultJson;
import dev.quorate.app.notify.NotificationService.Delivery;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.YesOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// Implements `daemon notify-test`.
@Command(
        name = "notify-test",
        description = {
            "Send a test alert to each notification channel",
            "Reads daemon.yaml in the state directory, and needs no running daemon. Exits with code"
                + " 1 if a channel fails. The heartbeat URL is not called, because that could hide"
                + " a missed RPO."
        },
        footer = {"  quorate daemon notify-test", "  quorate daemon notify-test -o json"})
public final class DaemonNotifyTestCommand extends BaseCommand {
    @Mixin private OutputOptions output;
    @Mixin YesOption yes;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var deliveries = services().notifications().test();
        var table = new Table("CHANNEL", "RESULT");
        for (var each : deliveries) {
            table.row(
                    each.channel(), each.error().map(why -> "FAILED: " + why).orElse("delivered"));
        }
        terminal()
                .print(
                        new ResultJson.Items<>(deliveries),
                        output.format,
                        _ -> terminal().data(table));
        return deliveries.stream().allMatch(Delivery::delivered)
                ? ExitCode.DONE
                : Failure.FAILED.exitCode();
    }
}
