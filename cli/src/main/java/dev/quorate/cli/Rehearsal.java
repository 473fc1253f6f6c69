package dev.quorate.cli;

import dev.quorate.backup.archive.Drill;
import dev.quorate.backup.archive.Drills;
import dev.quorate.backup.archive.Evidence;
import dev.quorate.backup.archive.Level;
import dev.quorate.backup.archive.Manifest;
import dev.quorate.backup.archive.Proof;
import dev.quorate.manager.spec.EtcdVersion;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.RestoreRates;
import dev.quorate.restore.choose.RestoreTarget;
import dev.quorate.restore.choose.Trust;
import dev.quorate.restore.drill.Driller;
import dev.quorate.restore.drill.LatestDrill;
import dev.quorate.restore.rebuild.Archive;
import dev.quorate.restore.rebuild.Bump;
import dev.quorate.restore.rebuild.Shape;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;

/// A drill of a known cluster: planned, held, and kept in mind, whoever asked for it.
record Rehearsal(BackupScope scope, Archive archive, RestorePlan plan) {
    static Rehearsal of(BackupScope scope, RestoreTarget wanted, InstantSource clock)
            throws IOException, InterruptedException {
        var sources =
                RestoreSources.of(scope, new Trust.Known(scope.trusted().orElseThrow()), clock);
        var choice = sources.chooser().choose(wanted).orThrow();
        var version = EtcdVersion.parse(choice.route().base().manifest().etcdVersion());
        // A drill is held to find what is damaged, not to get round it.
        return new Rehearsal(
                scope,
                sources.archive(wanted).withoutOthers(),
                new RestorePlan(
                        choice, new Shape(Bump.beyond(sources.highestRevision()), false, version)));
    }

    EtcdVersion version() {
        return plan.shape().version();
    }

    Drill hold(Driller.Setting setting, Driller.Listeners listeners)
            throws IOException, InterruptedException {
        return new Driller(scope.home(), archive, plan, setting).run(listeners);
    }

    /// Stores what came of it, and lets estimates of restores follow it.
    void keep(Drill drill) throws IOException, InterruptedException {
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
    static void remember(BackupScope scope, Drill drill) throws IOException, InterruptedException {
        var cluster = scope.cluster().orElseThrow();
        LatestDrill.write(cluster.home(), drill);
        Drills.open(scope.store(), scope.name()).record(drill, cluster.pki().signer());
    }

    /// What a drill proves of the snapshot that it started from.
    ///
    /// Changes behind it take nothing from that: before any is added, every entry of the snapshot
    /// is read and held against its manifest, so no damage hides in what was overwritten later. Of
    /// a snapshot that was cut off at an earlier revision only a part was tried out.
    static Optional<Proof> proof(Drill drill, Manifest base) {
        if (!drill.passed() || drill.revision() < base.revision()) {
            return Optional.empty();
        }
        return Optional.of(
                new Proof(
                        base.id(),
                        base.lineage(),
                        base.stored(),
                        Level.DRILLED,
                        Optional.empty(),
                        Optional.of(
                                new Evidence.Drilled(
                                        drill.etcdVersion(),
                                        drill.revision(),
                                        drill.keys(),
                                        drill.took().total().toMillis())),
                        drill.toolVersion(),
                        drill.at()));
    }
}
