package dev.quorate.app.jobs;

import dev.quorate.Text;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.schedule.Job;
import dev.quorate.manager.state.file.StateDirectory;

import java.io.IOException;
import java.time.InstantSource;

/// Removes what the rules of retention no longer need, as `backup prune` does. What a person should
/// look at twice goes little by little, and is told.
record PruneJob(StateDirectory home, InstantSource clock) implements Job {
    @Override
    public Outcome run(Task task) throws IOException, InterruptedException {
        var cluster = task.cluster();
        try (var opened = ClusterStore.open(home, cluster)) {
            opened.backups()
                    .refuseOthers(cluster.record().uid(), cluster.pki().signer().verifyingKey());
            var retention =
                    new Pruner(
                            opened.backups(),
                            opened.log(cluster),
                            cluster.pki().signer(),
                            ClusterStore.retention(cluster),
                            clock);
            task.begin().begin();
            var done = retention.run(task::checkAndGiveWay);
            if (done.equals(Pruner.Done.NOTHING)) {
                return Outcome.well("nothing to remove");
            }
            var removed =
                    "removed %d backups and %d segments, %s freed"
                            .formatted(
                                    done.backups().size(),
                                    done.segments(),
                                    Text.size(done.bytes()));
            return done.waiting() == 0
                    ? Outcome.well(removed)
                    : Outcome.found(
                            "%s; %d more go the next times: by the rules, more than half are no longer needed"
                                    .formatted(removed, done.waiting()),
                            "quorate backup prune -c %s --dry-run".formatted(cluster.name()));
        }
    }
}
