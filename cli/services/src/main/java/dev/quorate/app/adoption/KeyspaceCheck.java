package dev.quorate.app.adoption;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.adoption.ConnectionCheck.Result;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.AdoptedAccess;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Checks that a range read through each endpoint shows the keys of the cluster's snapshot. A proxy
/// with a namespace renames and hides keys in reads and watches, but not in snapshots, so its
/// archive could not be replayed. The check only reads from etcd.
final class KeyspaceCheck {
    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final int SAMPLED_KEYS = 10;

    private KeyspaceCheck() {}

    /// Returns `found`, with a warning for each endpoint that could not be checked.
    ///
    /// @throws OperatorException if an endpoint shows other keys
    static Result run(AdoptedAccess spec, Result found, ScratchDirectory scratch)
            throws IOException, InterruptedException {
        var credentials = ClientCredentials.of(spec);
        var problems = new ArrayList<String>();
        scratch.requireSpace(found.dbSize());
        var file = scratch.newFile();
        try (var etcd = new GrpcEtcd(credentials)) {
            long keys = -1;
            for (var url : spec.endpoints()) {
                var endpoint = Endpoint.of(url);
                try (var client = KeyValueClient.of(List.of(endpoint), credentials, DEADLINE)) {
                    // Fails early if the endpoint does not respond.
                    etcd.members(endpoint, true, ConnectionCheck.DEADLINE);
                    keys = keys < 0 ? download(etcd, endpoint, file) : keys;
                    compare(url, client, file, keys);
                } catch (EtcdException | SnapshotException failed) {
                    if (!found.warnings().contains(failed.getMessage())) {
                        problems.add(
                                "the keys at %s are unverified: cannot compare them with a snapshot: %s"
                                        .formatted(url, failed.getMessage()));
                    }
                }
            }
        } finally {
            Files.deleteIfExists(file);
        }
        problems.addAll(0, found.warnings());
        return new Result(
                found.clusterId(),
                found.version(),
                found.members(),
                found.revision(),
                found.dbSize(),
                problems);
    }

    /// Returns the number of keys in the snapshot.
    private static long download(GrpcEtcd etcd, Endpoint endpoint, Path file)
            throws EtcdException, IOException, InterruptedException {
        DurableFiles.replaceWithoutSync(file, new byte[0]);
        try (var out = DiskReserve.output(file)) {
            etcd.snapshot(endpoint, out, DEADLINE);
        }
        try (var snapshot = SnapshotFile.open(file)) {
            if (snapshot.verify(TrailerRule.REQUIRED)
                    instanceof SnapshotVerdict.Intact(var report)) {
                return report.keys();
            }
            throw new EtcdException(EtcdException.Kind.OTHER, "the snapshot is corrupt");
        }
    }

    private static void compare(URI url, KeyValueClient client, Path file, long keys)
            throws EtcdException, IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            long revision = snapshot.revision();
            long shown = client.countAt(revision);
            var same = shown == keys;
            for (var key : client.firstKeysAt(revision, SAMPLED_KEYS)) {
                same &= contains(snapshot, key);
            }
            if (!same) {
                throw AdoptionErrors.badInput(
                        ErrorCode.ENDPOINTS_DIFFER,
                        "%s shows other keys than its snapshot (%d and %d at revision %d), as a gRPC proxy with --namespace does"
                                .formatted(url, shown, keys, revision),
                        Remedy.check(
                                "list the client URLs of the etcd members themselves in"
                                        + " --endpoints"));
            }
        }
    }

    private static boolean contains(SnapshotFile snapshot, KeyValueClient.Entry key)
            throws IOException {
        var entry = snapshot.entriesFrom(key.modRevision());
        while (entry.next() && entry.main() == key.modRevision()) {
            if (Arrays.equals(entry.key(), key.key())) {
                return true;
            }
        }
        return false;
    }
}
