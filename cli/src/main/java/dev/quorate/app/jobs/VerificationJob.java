package dev.quorate.app.jobs;

import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.LastBackup;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.RepositoryCheck.Known;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;
import dev.quorate.manager.state.file.StateDirectory;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;

/// Looks at a share of all that is stored again, as `backup verify --share` does.
record VerificationJob(StateDirectory home, InstantSource clock) implements Job {
    private static final int WHOLE = 100;

    @Override
    public Outcome run(Task task) throws IOException, InterruptedException {
        var cluster = task.cluster();
        var percent =
                cluster.spec()
                        .backup()
                        .verification()
                        .map(VerificationSettings::sharePercent)
                        .orElse(WHOLE);
        try (var opened = ClusterStore.open(home, cluster)) {
            var key = cluster.pki().signer();
            task.begin().begin();
            var review =
                    new RepositoryCheck(
                            opened.backups(),
                            opened.log(cluster),
                            key.verifyingKey(),
                            new VerifyOptions(
                                    Optional.of(key),
                                    BuildVersion.read(),
                                    clock,
                                    task::checkAndGiveWay),
                            Known.of(
                                    cluster.state(), LastBackup.highest(cluster, opened.address())),
                            ScratchDirectory.at(cluster.state().scratch()),
                            TransferListener.none());
            var findings = review.run(percent, VerificationLevel.HASHKV);
            if (!findings.ok()) {
                var first = findings.problems().getFirst();
                return Outcome.found(
                        "%d objects are not what they should be, such as %s: %s"
                                .formatted(
                                        findings.problems().size(),
                                        first.object(),
                                        first.problem()),
                        "quorate backup verify --all --level true -c " + cluster.name());
            }
            return Outcome.well(
                    "%d backups and %d segments are what they should be"
                            .formatted(findings.verdicts().size(), findings.segments()));
        }
    }
}
