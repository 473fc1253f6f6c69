package dev.quorate.cli.backup;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.command.Terminal;
import dev.quorate.cli.option.ClusterOption;
import dev.quorate.cli.option.OutputOptions;
import dev.quorate.cli.option.StoreOptions;
import dev.quorate.cli.option.WaitOptions;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.LockManager.Role;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

@Command(
        name = "now",
        description = {
            "Take a backup: a snapshot of a healthy follower, checked, stored, read back and"
                    + " signed.",
            "It counts from the moment that its manifest is in the store; until then there is none."
        },
        footer = "  quorate backup now -c dev --store s3://etcd-backups/prod")
public final class BackupNowCommand extends BaseCommand {
    @Mixin private ClusterOption option;
    @Mixin private StoreOptions store;
    @Mixin private WaitOptions waiting;
    @Mixin private OutputOptions output;

    @Override
    public Integer call() throws IOException, InterruptedException {
        var terminal = terminal();
        try (var _ =
                        terminal.interruptible(
                                "There is no new backup unless all of it was stored; earlier ones"
                                        + " are as they were.");
                var scope =
                        BackupScope.required(
                                app(), option.required(), store.address(spec.commandLine()))) {
            var cluster = scope.cluster().orElseThrow();
            AppContext.requireNotDestroyed(cluster);
            if (cluster.spec().backup().recipients().isEmpty()
                    && scope.address() instanceof StoreAddress.S3 s3
                    && s3.options().inTheClear()) {
                terminal.note(
                        "warning: the backup goes to its store unencrypted by http: name an https"
                            + " endpoint, or backup.encryption.recipients in the specification");
            }
            var environment = environment();
            try (var hold =
                            cluster.lock(
                                    Role.BACKUP,
                                    "backup now -c " + cluster.name(),
                                    caller().user(),
                                    waiting.patience());
                    var progress = terminal.transfer()) {
                var captured =
                        new SnapshotBackup(
                                        cluster,
                                        scope.backups(),
                                        BuildVersion.read(),
                                        environment.clock(),
                                        progress)
                                .run(hold, scope.address());
                progress.close();
                var manifest = captured.manifest();
                var view =
                        new BackupView(
                                new Backup(
                                        manifest,
                                        new SignatureStatus.Signed(scope.trusted().orElseThrow()),
                                        captured.proof(),
                                        false),
                                scope);
                captured.warnings().forEach(text -> terminal.note("warning: " + text));
                scope.store()
                        .capabilities()
                        .caveats()
                        .forEach(text -> terminal.note("warning: " + text));
                manifest.suspicions().forEach(text -> terminal.note("suspect: " + text));
                if (output.format.document()) {
                    terminal.data(view.document(), output.format);
                } else {
                    terminal.data(
                            "backup %s: revision %d, %d keys, %s stored as %s, %s"
                                    .formatted(
                                            manifest.id(),
                                            manifest.revision(),
                                            manifest.keys(),
                                            Text.size(manifest.raw().bytes()),
                                            Text.size(manifest.stored().bytes()),
                                            view.backup().level().text()));
                    terminal.data("  " + view.location());
                }
                if (manifest.suspect()) {
                    adviseAnother(scope, terminal);
                }
                return manifest.suspect() || !captured.warnings().isEmpty()
                        ? ExitCode.WARNINGS
                        : ExitCode.DONE;
            }
        }
    }

    private void adviseAnother(BackupScope scope, Terminal terminal) {
        terminal.note("Older backups are kept while the newest is suspect.");
        try {
            scope.backups()
                    .catalogue()
                    .latest(scope.trusted().orElseThrow())
                    .ifPresent(good ->
                            terminal.note(
                                    store.completed(
                                            "next:  quorate restore plan -c %s --to-snapshot %s --as NAME --local 3"
                                                    .formatted(scope.name(), good.id()))));
        } catch (OperatorException | IOException away) {
            terminal.note("next:  quorate backup list -c " + scope.name());
        }
    }
}
