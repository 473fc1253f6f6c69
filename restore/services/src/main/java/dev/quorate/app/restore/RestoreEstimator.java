package dev.quorate.app.restore;

import dev.quorate.app.restore.RestoreRequest.NewCluster;
import dev.quorate.backup.catalog.DrillRecord.Phases;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.plan.RestoreChain;

import java.nio.file.Path;
import java.time.Duration;

/// Estimates how long a restore from one store takes, and learns from each restore and drill.
public record RestoreEstimator(Path stateRoot, String store) {
    RestorePreview.Estimate estimate(RestoreService.Plan plan) {
        RestoreRates rates = RestoreRates.read(stateRoot);
        RestoreChain chain = plan.point().chain();
        RestoreRates.Estimate estimate = rates.estimate(chain, store, plan.members());
        Duration backups = Duration.ZERO;
        if (plan.request().destination() instanceof RestoreRequest.InPlace inPlace) {
            RestoreRequest.Overhead overhead = inPlace.overhead();
            Duration upload = RestoreRates.upload(chain, overhead.uploads());
            estimate =
                    rates.estimateInPlace(chain, store, plan.members(), overhead.uploads())
                            .withWaits(upload.plus(overhead.check()), overhead.restart());
            backups = estimate.backup(overhead.before()).plus(estimate.backup(overhead.after()));
        } else if (plan.request().destination() instanceof NewCluster cluster
                && cluster.name().equals(plan.restore().base().cluster())) {
            backups = estimate.backup(RestoreRates.BackupKind.SNAPSHOT);
        }
        return new RestorePreview.Estimate(
                PhaseTimes.of(plan.planning(), estimate.phases(), backups), estimate.firstGuess());
    }

    /// @param members 0 for a file
    public void learn(RestoreChain chain, int members, Phases took) {
        RestoreRates.read(stateRoot).learn(chain, store, members, took).write(stateRoot);
    }
}
