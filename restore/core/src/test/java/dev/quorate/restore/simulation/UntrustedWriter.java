package dev.quorate.restore.simulation;

import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Context;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.value.ClusterId;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;

/// A writer with access to the store but without the cluster's signing key.
record UntrustedWriter(World world, RunDirectory runDirectory) {
    private static final SigningKey KEY = SigningKey.create();

    /// Publishes a backup that appears newer than all others.
    void forgeBackup(SmallEtcd like, int ahead) throws IOException, InterruptedException {
        var site = world.currentCluster();
        var life = site.machine().serving().orElseThrow();
        var other = world.fork(like, like.revision());
        for (var i = 0; i < ahead; i++) {
            world.write(other);
        }
        var file =
                Files.write(
                        runDirectory.stateDirectory().root().resolve("planted"), other.snapshot());
        var program = new SimulatedProcess(world, "untrusted writer", Optional.empty());
        try {
            var _ =
                    BackupRepository.open(new FaultyStore(world, program), site.name())
                            .publish(
                                    file,
                                    new Draft(
                                            site.cluster().record().uid(),
                                            LineageId.of(
                                                    life.clusterId(),
                                                    site.cluster().record().incarnation()),
                                            new ClusterId(life.clusterId()),
                                            World.VERSION,
                                            new Source(life.name(), life.member(), 1),
                                            other.revision(),
                                            "planted",
                                            world.now(),
                                            new AgeRecipients(List.of()),
                                            () ->
                                                    new Checked(
                                                            ModelRestore.report(file), List.of())),
                                    KEY,
                                    new Context(() -> {}, world, TransferListener.none()));
        } finally {
            Files.delete(file);
        }
    }
}
