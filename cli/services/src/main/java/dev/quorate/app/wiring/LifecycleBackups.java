package dev.quorate.app.wiring;

import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.cluster.ClusterBackups;
import dev.quorate.app.status.FactReader;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;

/// Connects the services of a cluster's lifecycle with those of backup and status.
final class LifecycleBackups implements ClusterBackups {
    private final Repositories repositories;
    private final Function<BackupScope, BackupService> backups;

    LifecycleBackups(Repositories repositories, Function<BackupScope, BackupService> backups) {
        this.repositories = repositories;
        this.backups = backups;
    }

    @Override
    public boolean hasBackup(StoredClusterState state) throws IOException {
        return LatestBackup.read(state).isPresent();
    }

    @Override
    public String restorable(Cluster cluster) throws IOException {
        return FactReader.backups(cluster).restorable();
    }

    @Override
    public Set<String> hostsAwaitingExamination(Cluster cluster, ClusterView view)
            throws IOException {
        ReturnedCopies returned = ReturnedCopies.read(cluster.state(), view);
        var hosts = new HashSet<String>();
        for (HostView host : view.hosts()) {
            for (var copy : host.diagnostics().returned()) {
                if (returned.isPending(ReturnedCopies.name(host.name(), copy))) {
                    hosts.add(host.name());
                }
            }
        }
        return hosts;
    }

    @Override
    public Taken backUp(
            Cluster cluster, Duration lockTimeout, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var scope = repositories.openForWriting(cluster.name(), StoreChoice.CONFIGURED)) {
            var created = backups.apply(scope).create(caller, lockTimeout, progress);
            created.warnings().forEach(progress::warning);
            progress.done("Created and verified backup " + created.backup().id());
            return new Taken(created.backup().source().manifest().auth().enabled());
        }
    }
}
