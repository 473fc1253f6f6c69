package dev.quorate.app.jobs;

import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.backup.LastBackup;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.backup.verify.RepositoryCheck.LocalState;
import dev.quorate.backup.verify.VerifyOptions;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.ClusterSpec.VerificationSettings;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;

/// Verifies a share of the stored data, as `backup verify --share` does.
record VerificationJob(StoreOpener stores, InstantSource clock) implements Job {
    private static final int ALL_PERCENT = 100;

    @Override
    public Outcome run(Task task) throws IOException, InterruptedException {
        var cluster = task.cluster();
        var percent =
                cluster.spec()
                        .backup()
                        .verification()
                        .map(VerificationSettings::sharePercent)
                        .orElse(ALL_PERCENT);
        try (var opened = ClusterStore.open(stores, cluster)) {
            var key = cluster.pki().signer();
            task.begin().begin();
            var check =
                    new RepositoryCheck(
                            opened.repository(),
                            opened.log(cluster),
                            key.verifyingKey(),
                            new VerifyOptions(
                                    Optional.of(key),
                                    BuildVersion.read(),
                                    clock,
                                    task::checkLockAndYield),
                            LocalState.of(
                                    cluster.state(),
                                    LastBackup.highWatermark(cluster, opened.address())),
                            ScratchDirectory.at(cluster.state().scratch()),
                            TransferListener.none());
            var report = check.run(percent, VerificationLevel.HASHKV);
            if (!report.ok()) {
                var first = report.problems().getFirst();
                return Outcome.warning(
                        "verification found %s, starting with %s: %s"
                                .formatted(
                                        Text.count(report.problems().size(), "problem"),
                                        first.object(),
                                        first.problem()),
                        Subcommand.BACKUP_VERIFY
                                .on(cluster.name())
                                .with("--all", "--level", "hashkv"));
            }
            var verified =
                    "verified %s and %s"
                            .formatted(
                                    Text.count(report.verdicts().size(), "backup"),
                                    Text.count(report.segments(), "segment"));
            var unread = report.unread();
            if (!unread.any()) {
                return Outcome.succeeded(verified);
            }
            // Cold storage is the operator's choice, but some backup must be restorable without a
            // thaw.
            if (unread.allCold() && !report.verdicts().isEmpty()) {
                return Outcome.succeeded(
                        "%s; skipped %s in cold storage"
                                .formatted(verified, Text.count(unread.count(), "object")));
            }
            return Outcome.warning("verification is incomplete: " + unread.text(), unread.remedy());
        }
    }
}
