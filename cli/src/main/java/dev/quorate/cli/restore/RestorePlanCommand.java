package dev.quorate.cli.restore;

import dev.quorate.app.restore.RestorePreview;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// Implements `quorate restore plan`.
@Command(
        name = "plan",
        description = {
            "Preview a restore: backup, duration, data loss and warnings",
            "Changes nothing. If the target cannot be restored, exits with code 8 and shows the"
                    + " nearest points that can."
        },
        footer = {
            "  quorate restore plan -c prod --latest --as prod-new -f prod-new.yaml",
            "  quorate restore plan -c prod --to-time now-15m --as scratch --local 1",
            "  quorate restore plan -c prod --before-delete /config/users --to-file prod.db"
        })
public final class RestorePlanCommand extends BaseCommand {
    @Option(
            names = "--inspect",
            description =
                    "Download the backup to count keys and leases and to list the required"
                            + " Kubernetes encryption keys. This is automatic up to 64 MiB.")
    private boolean inspect;

    @Mixin private RestoreOptions restore;
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private IdentityOption identity;
    @Mixin private TrustOption trust;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var request = restore.request(app().clock().instant(), spec.commandLine());
        var terminal = terminal();
        try (var source =
                restore.open(
                        app(),
                        option,
                        store.address(spec.commandLine()),
                        identity,
                        trust,
                        terminal)) {
            switch (source.service().preview(request, inspect, terminal)) {
                case RestorePreview.Reachable preview ->
                        terminal.print(
                                preview,
                                output.format,
                                _ ->
                                        RestoreView.plan(preview).stream()
                                                .map(store::addTo)
                                                .forEach(terminal::data));
                case RestorePreview.Unreachable unreachable -> {
                    terminal.print(unreachable, output.format, _ -> {});
                    throw new AfterOutputException(unreachable.error());
                }
            }
            return ExitCode.DONE;
        }
    }
}
