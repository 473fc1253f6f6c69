package dev.quorate.cli.backup;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ResultJson.Items;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.StoredCluster;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.cli.output.ExitCode;
import dev.quorate.cli.output.Format;
import dev.quorate.cli.output.Table;

import picocli.CommandLine.Command;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Lists the backups in a store.
@Command(
        name = "list",
        aliases = "ls",
        description = {
            "List backups, oldest first",
            "Also works for a destroyed cluster, and for a cluster that exists only in the backup"
                    + " store. If no cluster is selected, lists the clusters in --store."
        },
        footer = {
            "  quorate backup list -c prod",
            "  quorate backup list --store s3://etcd-backups",
            "  quorate backup list -c prod --store s3://etcd-backups -o wide"
        })
public final class BackupListCommand extends RepositoryCommand {
    @Override
    public Integer call() throws IOException {
        var terminal = terminal();
        try (var scope = openForReading()) {
            var listing = services().backups(scope).list(terminal);
            terminal.print(listing, output.format, this::print);
            var catalog = listing.catalog();
            for (var object : catalog.unreadable()) {
                terminal.warning(
                        "cannot use %s: %s"
                                .formatted(object.object(), Text.printable(object.reason())));
            }
            if (!catalog.orphans().isEmpty()) {
                terminal.note(
                        Text.count(catalog.orphans().size(), "object has", "objects have")
                                + " no manifest: a backup is in progress or was interrupted.");
            }
            warnOf(catalog.unread());
            Optional<Backup> suspect = catalog.awaitingAcceptance();
            if (suspect.isPresent()) {
                suggestAcceptance(scope, suspect.get());
            }
            return catalog.unreadable().isEmpty() && !catalog.unread().any()
                    ? ExitCode.DONE
                    : ExitCode.WARNINGS;
        } catch (OperatorException e) {
            var address = store.address(spec.commandLine());
            if (address.isEmpty()
                    || (e.code() != ErrorCode.NO_CLUSTER
                            && e.code() != ErrorCode.AMBIGUOUS_CLUSTER)) {
                throw e;
            }
            var clusters = StoredCluster.in(services().stores(), address.get());
            if (!clusters.isEmpty()) {
                markUnverified("signatures are checked only for one cluster at a time.");
            }
            terminal.print(
                    new Items<>(clusters), output.format, found -> printClusters(found.items()));
            return ExitCode.DONE;
        }
    }

    private void printClusters(List<StoredCluster> clusters) {
        var table = new Table("CLUSTER", "BACKUPS", "NEWEST");
        clusters.forEach(cluster ->
                table.row(
                        cluster.name(),
                        Integer.toString(cluster.backups()),
                        cluster.newest().map(Text::time).orElse("-")));
        terminal()
                .data(
                        table,
                        "No clusters found. --store must be the folder that contains the clusters'"
                                + " folders: for backups in s3://bucket/etcd/prod, use"
                                + " s3://bucket/etcd.");
        if (!clusters.isEmpty()) {
            suggest(Subcommand.BACKUP_LIST.on(clusters.getFirst().name()));
        }
    }

    private void print(BackupService.Listing listing) {
        var table =
                BackupView.table(
                        listing.items(),
                        output.format == Format.WIDE,
                        services().clock().instant());
        terminal().data(table, "No backups found.");
    }
}
