package dev.quorate.app.restore;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.DrillRecords;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.VerificationEvidence;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.drill.DrillRunner;
import dev.quorate.restore.drill.LatestDrill;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.TrustedSigners;
import dev.quorate.restore.rebuild.RebuildOptions;
import dev.quorate.restore.rebuild.RestoreSource;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;

/// A drill of a known cluster: planned, held, and kept in mind, whoever asked for it.
public record DrillService(BackupScope scope, RestoreSource archive, RestorePlan plan) {
    public static DrillService of(BackupScope scope, RestoreTarget wanted, InstantSource clock)
            throws IOException, InterruptedException {
        var sources =
                RestoreSources.of(
                        scope, new TrustedSigners.Known(scope.trusted().orElseThrow()), clock);
        var choice = sources.chooser().choose(wanted).orThrow();
        var version = EtcdVersion.parse(choice.route().base().manifest().etcdVersion());
        // A drill is held to find what is damaged, not to get round it.
        return new DrillService(
                scope,
                sources.archive(wanted).withoutOthers(),
                new RestorePlan(
                        choice,
                        new RebuildOptions(
                                RevisionBump.beyond(sources.highestRevision()), false, version)));
    }

    public EtcdVersion version() {
        return plan.shape().version();
    }

    public DrillRecord hold(DrillRunner.Setting setting, DrillRunner.Listeners listeners)
            throws IOException, InterruptedException {
        return new DrillRunner(scope.home(), archive, plan, setting).run(listeners);
    }

    /// Stores what came of it, and lets estimates of restores follow it.
    public void keep(DrillRecord drill) throws IOException, InterruptedException {
        remember(scope, drill);
        var proof = proof(drill, plan.choice().route().base().manifest());
        if (proof.isPresent()) {
            scope.backups().record(proof.get(), scope.cluster().orElseThrow().pki().signer());
        }
        if (drill.passed()) {
            var home = scope.home().root();
            RestoreRates.read(home)
                    .learn(
                            plan.choice().route(),
                            scope.address().toString(),
                            drill.members(),
                            drill.took())
                    .write(home);
        }
    }

    /// This manager remembers it also when the store does not take it.
    static void remember(BackupScope scope, DrillRecord drill)
            throws IOException, InterruptedException {
        var cluster = scope.cluster().orElseThrow();
        LatestDrill.write(cluster.state(), drill);
        DrillRecords.open(scope.store(), scope.name()).record(drill, cluster.pki().signer());
    }

    /// What a drill proves of the snapshot that it started from.
    ///
    /// Changes behind it take nothing from that: before any is added, every entry of the snapshot
    /// is read and held against its manifest, so no damage hides in what was overwritten later. Of
    /// a snapshot that was cut off at an earlier revision only a part was tried out.
    static Optional<VerificationRecord> proof(DrillRecord drill, Manifest base) {
        if (!drill.passed() || drill.revision() < base.revision()) {
            return Optional.empty();
        }
        return Optional.of(
                new VerificationRecord(
                        base.id(),
                        base.lineage(),
                        base.stored(),
                        VerificationLevel.RESTORED,
                        Optional.empty(),
                        Optional.of(
                                new VerificationEvidence.Drilled(
                                        drill.etcdVersion(),
                                        drill.revision(),
                                        drill.keys(),
                                        drill.took().total().toMillis())),
                        drill.toolVersion(),
                        drill.at()));
    }
}
