package dev.quorate.app.jobs;

import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.backup.ClusterPruner;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.Job.Task;
import dev.quorate.backup.store.StoreOpener;

import java.io.IOException;
import java.time.InstantSource;

/// Applies the retention policy, as `backup prune` does. If more than half of the backups have
/// expired, it removes them over several runs and reports a warning.
record PruneJob(StoreOpener stores, InstantSource clock) implements Job {
    @Override
    public Outcome run(Task task) throws IOException, InterruptedException {
        var cluster = task.cluster();
        try (var opened = ClusterStore.open(stores, cluster)) {
            opened.repository()
                    .requireOwner(cluster.record().uid(), cluster.pki().signer().verifyingKey());
            var pruner =
                    new ClusterPruner(stores, cluster, task.user(), clock)
                            .of(
                                    opened.repository(),
                                    opened.address(),
                                    ClusterStore.retention(opened.repository(), cluster))
                            .thinningIn(cluster.state().scratch());
            task.begin().begin();
            var done = pruner.run(task::checkLockAndYield);
            if (done.equals(Pruner.Result.NOTHING)) {
                return Outcome.succeeded("nothing to remove");
            }
            var removed =
                    "removed %s and %s, freed %s"
                            .formatted(
                                    Text.count(done.backups().size(), "backup"),
                                    Text.count(done.segments(), "segment"),
                                    Text.size(done.bytes()));
            if (!done.corrupt().isEmpty()) {
                return Outcome.warning(
                        "%s; some snapshots were not thinned: %s"
                                .formatted(removed, done.corrupt().getFirst()),
                        Subcommand.BACKUP_VERIFY.on(cluster.name()).with("--all"));
            }
            return done.postponed() == 0
                    ? Outcome.succeeded(removed)
                    : Outcome.warning(
                            "%s; more than half of the backups or segments had expired, so later runs will remove the remaining %d"
                                    .formatted(removed, done.postponed()),
                            Subcommand.BACKUP_PRUNE.on(cluster.name()).with("--dry-run"));
        }
    }
}
