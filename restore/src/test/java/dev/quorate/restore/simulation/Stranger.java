package dev.quorate.restore.simulation;

import dev.quorate.backup.catalog.Manifest.Source;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Checked;
import dev.quorate.backup.repository.SnapshotUploader.Draft;
import dev.quorate.backup.repository.SnapshotUploader.Surroundings;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.certs.SigningKey;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;

/// A writer with access to the store but without the cluster's signing key.
record Stranger(World world, Ground ground) {
    private static final SigningKey KEY = SigningKey.create();

    /// Publishes a backup that appears newer than all others.
    void plants(SmallEtcd like, int ahead) throws IOException, InterruptedException {
        var site = world.site();
        var life = site.machine().serving().orElseThrow();
        var other = world.fork(like, like.revision());
        for (var i = 0; i < ahead; i++) {
            world.write(other);
        }
        var file = Files.write(ground.home().root().resolve("planted"), other.snapshot());
        var program = new Program(world, "untrusted writer", Optional.empty());
        try {
            var _ =
                    BackupRepository.open(new Access(world, program), site.name())
                            .publish(
                                    file,
                                    new Draft(
                                            site.cluster().record().uid(),
                                            LineageId.of(
                                                    life.clusterId(),
                                                    site.cluster().record().incarnation()),
                                            "%016x".formatted(life.clusterId()),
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
                                    new Surroundings(() -> {}, world, TransferListener.none()));
        } finally {
            Files.delete(file);
        }
    }
}
