package dev.quorate.cli.restore;

import dev.quorate.Remedy;
import dev.quorate.app.restore.RestorePreview;
import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.cli.command.AfterOutputException;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.DiskReserveOption;
import dev.quorate.cli.option.HistoryOptions;
import dev.quorate.cli.option.IdentityOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.TrustOption;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Implements `quorate restore plan`.
@Command(
        name = "plan",
        description = {
            "Preview a restore: backup, duration, data loss and warnings",
            "Changes nothing, and needs no destination. With one, it also shows how the new cluster"
                + " differs from the source. If the target cannot be restored, exits with code 8"
                + " and shows the nearest points that can."
        },
        footer = {
            "  quorate restore plan -c prod --to-time now-15m",
            "  quorate restore plan -c prod --latest --as prod-new -f prod-new.yaml",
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
    @Mixin private HistoryOptions history;
    @Mixin private OutputOptions output;
    @Mixin DiskReserveOption reserve;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var request = restore.request(services().clock().instant(), false, spec.commandLine());
        var terminal = terminal();
        try (var source =
                restore.open(
                        services(),
                        option,
                        store.address(spec.commandLine()),
                        identity,
                        trust,
                        history,
                        terminal)) {
            switch (source.service().preview(request, inspect, terminal)) {
                case RestorePreview.Reachable preview -> {
                    var next = runCommand(source.service(), preview);
                    terminal.print(
                            preview,
                            output.format,
                            _ -> {
                                RestoreView.plan(preview).forEach(terminal::data);
                                terminal.next(next);
                            });
                }
                case RestorePreview.Unreachable unreachable -> {
                    terminal.print(unreachable, output.format, _ -> {});
                    throw new AfterOutputException(unreachable.error());
                }
            }
            return ExitCode.DONE;
        }
    }

    /// Returns the command that runs this plan: the same options, and whatever a run needs besides.
    private Remedy runCommand(RestoreService service, RestorePreview.Reachable preview)
            throws IOException {
        var name = service.scope().name();
        var options =
                RestoreOptions.repeated(
                        spec.commandLine(), name, preview.inputs().request().target());
        if (preview.inputs().plan().point().chain().base().manifest().encryption().isPresent()) {
            options.putIfAbsent("--identity", List.of("--identity", "FILE"));
        }
        if (!(preview.inputs().request().destination() instanceof RestoreRequest.Undecided)) {
            return RestoreOptions.runCommand(options);
        }
        Optional<ClusterSpec> managed =
                preview.inputs().source().filter(source -> source.can(Capability.PROVISION));
        if (managed.isEmpty()) {
            return RestoreOptions.runCommand(options).with("--to-file", name + "-restored.db");
        }
        if (!managed.get().onServers()) {
            return RestoreOptions.runCommand(options)
                    .with(
                            "--as",
                            service.freeName(),
                            "--local",
                            managed.get().membersForNewCluster());
        }
        options.remove("--etcd-version");
        EtcdVersion version = preview.inputs().plan().options().version();
        return RestoreOptions.runCommand(options)
                .with("--as", service.freeName(), "-f", "SPEC")
                .comment(
                        "SPEC is a spec file with this name, the new hosts and version " + version);
    }
}
